// Forms with data-passkey are sent with the answer of a passkey. That names the address which has
// the question. Without a browser that knows passkeys, the forms stay hidden.

if ('PublicKeyCredential' in window) document.documentElement.dataset.passkeys = ''

/**
 * Lets the browser answer a question of the server.
 * @param {any} options
 */
async function answer(options) {
  const credential = options.user
    ? await navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(options) })
    : await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(options) })
  return JSON.stringify(credential)
}

/** @param {HTMLFormElement} form @param {string} name @param {string} value */
function put(form, name, value) {
  const field = form.elements.namedItem(name)
  if (field instanceof HTMLInputElement) field.value = value
}

document.addEventListener('submit', async (e) => {
  const form = e.target
  if (!(form instanceof HTMLFormElement) || !form.dataset.passkey) return
  e.preventDefault()
  const problem = form.querySelector('[role=alert]')
  try {
    const key = form.elements.namedItem('key')
    const question = await fetch(form.dataset.passkey, { method: 'POST', body: new URLSearchParams({ key: key instanceof HTMLInputElement ? key.value : '' }) })
    if (!question.ok) throw new Error(await question.text())
    const { ticket, options } = await question.json()
    put(form, 'answer', await answer(options))
    put(form, 'ticket', ticket)
    form.submit()
  } catch (why) {
    if (!problem) return
    const name = why instanceof DOMException ? why.name : ''
    problem.textContent = name === 'NotAllowedError' ? 'No passkey was used. Try again, or continue without one.'
      : name === 'InvalidStateError' ? 'This device already has a passkey for your account.'
        : why instanceof Error ? why.message : 'The browser did not return a passkey.'
    problem.removeAttribute('hidden')
  }
})
