// The command palette, which also serves as the app switcher.

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById('palette'))
const field = /** @type {HTMLInputElement} */ (dialog.querySelector('input'))
const found = /** @type {HTMLElement} */ (document.getElementById('found'))
const placeholder = field.placeholder

/** Set if the cluster has more places than the palette loads at once, so that the server has to search. */
let partial = false
let loading = Promise.resolve(), loads = 0
let switchFrom = ''

/** @param {string} [from] the URL of an app's page, to list only the same page of other apps */
export function showPalette(from = '') {
  if (from || switchFrom) {
    field.value = ''
    found.replaceChildren()
  }
  switchFrom = from
  field.placeholder = field.ariaLabel = from ? 'Switch to another app' : placeholder
  if (!dialog.open) dialog.showModal()
  field.select()
  loading = loadPlaces(0)
}

/** Loads the places for the typed words, unless another key follows within the delay. @param {number} delay */
async function loadPlaces(delay) {
  const mine = ++loads
  await new Promise((done) => setTimeout(done, delay))
  if (mine !== loads) return
  const q = field.value, app = document.body.dataset.topic?.replace('*', '') ?? ''
  const response = await fetch(`/palette?${new URLSearchParams({ app, q, switch: switchFrom })}`)
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  if (mine !== loads) return
  if (!response.ok) { // keep the results, and try again at the next key
    partial = true
    return
  }
  partial = !!page.querySelector('#places[data-partial]')
  found.replaceChildren(...page.querySelectorAll('#places > a'))
  search()
  if (partial && q !== field.value) await loadPlaces(0)
}

/**
 * Reports whether a text has a word, allowing for one wrong, missing, extra or swapped letter.
 * @param {string} text
 * @param {string} word
 */
function hasNearly(text, word) {
  if (!/^[a-z]{4,}$/.test(word)) return text.includes(word)
  const variants = [...word].map((letter, i) => {
    const before = word.slice(0, i), after = word.slice(i + 1)
    return `${before}\\w?${letter}?${after}|${before}${after.slice(0, 1)}${letter}${after.slice(1)}`
  })
  return new RegExp(`\\b(${variants.join('|')})`).test(text)
}

/** Shows what matches, and marks the first of it. Typos count only if nothing matches exactly. */
function search() {
  const words = field.value.toLowerCase().split(/\s+/), links = [...found.querySelectorAll('a')]
  /** @param {(text: string, word: string) => boolean} has */
  const matching = (has) => links.filter((a) => {
    const text = [...[...a.children].map((c) => c.textContent), a.dataset.words].join(' ').toLowerCase()
    return words.every((w) => has(text, w))
  })
  let shown = matching((text, word) => text.includes(word))
  if (!shown.length) shown = matching(hasNearly)
  for (const a of links) {
    a.hidden = !shown.includes(a)
    a.classList.toggle('on', a === shown[0])
  }
  document.getElementById('nothing')?.toggleAttribute('hidden', shown.length > 0 || !links.length)
}

/** @param {number} by */
function step(by) {
  const links = [...found.querySelectorAll('a:not([hidden])')]
  const at = links.findIndex((a) => a.classList.contains('on'))
  links[at]?.classList.remove('on')
  const next = links[(at + by + links.length) % links.length]
  next?.classList.add('on')
  next?.scrollIntoView({ block: 'nearest' })
}

field.addEventListener('input', () => {
  search()
  if (partial) loading = loadPlaces(100)
})
field.addEventListener('keydown', (e) => {
  if (e.key !== 'ArrowDown' && e.key !== 'ArrowUp' && e.key !== 'Enter') return
  e.preventDefault()
  if (e.key !== 'Enter') return step(e.key === 'ArrowDown' ? 1 : -1)
  loading.finally(() => {
    const on = found.querySelector('a.on')
    if (on instanceof HTMLAnchorElement) location.assign(on.href)
  })
})
