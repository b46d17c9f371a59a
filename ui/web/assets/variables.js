// The Variables page: values are revealed and edited in their rows, and the preview opens above the form.

import { showQuestion } from './dialog.js'
import { onPages, parse } from './page.js'

/** The current values of the revealed fields. @type {WeakMap<HTMLTextAreaElement, string>} */
const revealed = new WeakMap()

onPages((left) => {
  const form = document.getElementById('variables')
  if (!(form instanceof HTMLFormElement)) return
  document.addEventListener('click', (e) => {
    if (e.target instanceof HTMLElement && e.target.matches('[data-reveal], #reveal-all')) report(toggle(form, e.target))
  }, { signal: left })
  form.addEventListener('input', (e) => {
    if (e.target instanceof HTMLTextAreaElement) e.target.classList.toggle('unchanged', revealed.get(e.target) === e.target.value)
    addSpareRow()
  })
  form.addEventListener('keydown', (e) => {
    if (e.key !== 'Enter' || !e.ctrlKey && !e.metaKey) return
    e.preventDefault()
    form.requestSubmit()
  })
  form.addEventListener('formdata', ({ formData }) => {
    for (const field of form.querySelectorAll('textarea')) {
      if (!revealed.has(field)) continue
      formData.delete(field.name) // with "set.", an empty value would mean no change
      if (field.value !== revealed.get(field)) formData.set(field.name.replace('set.', 'put.'), field.value)
    }
  })
  form.addEventListener('submit', (e) => {
    e.preventDefault()
    report(preview(form, left))
  })
})

/** Shows the error of a request, if any. @param {Promise<void>} request */
async function report(request) {
  const note = /** @type {HTMLElement} */ (document.getElementById('variables-error'))
  note.textContent = ''
  await request.catch((error) => {
    note.textContent = error instanceof TypeError ? 'The server did not respond. Try again.' : error.message
  })
}

/**
 * @param {HTMLFormElement} form
 * @param {AbortSignal} left keeps a late preview from opening above the page of another app
 */
async function preview(form, left) {
  const body = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]))
  const response = await fetch(form.action, { method: 'POST', body, signal: left })
  if (response.redirected) throw new Error('Your session has ended. Copy your changes, and sign in again.')
  if (await showQuestion(response.clone())) return
  const page = parse(await response.text())
  const problem = page.querySelector('.note[role=alert]')?.textContent ?? [...page.querySelectorAll('.say > *')].map((e) => e.textContent).join('. ')
  throw new Error(problem || `The server responded with status ${response.status}. Try again.`)
}

/** Keeps an empty row below the new variables. */
function addSpareRow() {
  const last = document.querySelector('#new-variables > :last-child')
  if (!last?.querySelector('input')?.value) return
  const row = /** @type {Element} */ (last.cloneNode(true))
  for (const field of [...row.querySelectorAll('input'), ...row.querySelectorAll('textarea')]) field.value = ''
  last.after(row)
}

/**
 * Reveals or hides the value of a button's row, or all values.
 * @param {HTMLFormElement} form
 * @param {HTMLElement} button
 */
async function toggle(form, button) {
  const variable = button.dataset.reveal ?? '', hide = button.textContent?.startsWith('Hide')
  let values = new Map()
  if (!hide) {
    const body = new URLSearchParams({ key: String(new FormData(form).get('key')), variable })
    const response = await fetch(new URL('values', form.action), { method: 'POST', body })
    if (!response.ok) throw new Error(await response.text())
    values = new Map(Object.entries(await response.json()))
  }
  for (const b of variable ? [button] : form.querySelectorAll('[data-reveal]')) show(b, values.get(b.getAttribute('data-reveal')))
  if (!variable) button.textContent = hide ? 'Reveal all' : 'Hide all'
}

/**
 * Shows the current value in a row, or below the field if the user has typed another one.
 * @param {Element} button
 * @param {string | undefined} value undefined hides it
 */
function show(button, value) {
  const row = button.closest('tr'), field = row?.querySelector('textarea'), note = row?.querySelector('small')
  if (!row || !field || !note) return
  const hide = value === undefined, edited = field.value !== (revealed.get(field) ?? '')
  button.textContent = hide ? 'Reveal' : 'Hide'
  button.ariaLabel = `${button.textContent} ${button.getAttribute('data-reveal')}`
  note.textContent = edited && !hide ? `Current value: ${value}` : ''
  row.toggleAttribute('data-keep', edited || !hide)
  if (edited) return
  field.value = value ?? ''
  field.placeholder = hide ? '••••••••••••' : 'empty'
  field.classList.add('unchanged')
  if (hide) revealed.delete(field)
  else revealed.set(field, field.value) // the field has normalized the line ends
}
