// What people do on a page without leaving it: keys, search, filters, copies, day and night.

import { onPages } from './page.js'

// On a phone the rail scrolls sideways. Its page is measured in the next frame, because browsers restore scroll positions first.
onPages(() => requestAnimationFrame(() => {
  const rail = document.getElementById('rail'), here = rail?.querySelector('[aria-current]')
  if (rail && here instanceof HTMLElement) rail.scrollLeft = here.offsetLeft - (rail.clientWidth - here.offsetWidth) / 2
}))

/** @param {string} id */
const open = (id) => {
  const d = document.getElementById(id)
  if (d instanceof HTMLDialogElement && !d.open) d.showModal()
}

const root = document.documentElement
const night = () => (root.dataset.theme || (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark'
const theme = document.getElementById('theme')
const nameTheme = () => { if (theme) theme.textContent = night() ? 'Light' : 'Dark' }
function turn() {
  root.dataset.theme = night() ? 'light' : 'dark'
  document.cookie = `paas-theme=${root.dataset.theme}; path=/; max-age=31536000; samesite=lax`
  nameTheme()
}
nameTheme()

document.addEventListener('click', async (e) => {
  if (!(e.target instanceof Element)) return
  if (e.target instanceof HTMLDialogElement) return e.target.close() // the backdrop
  const ask = e.target.closest('a[data-dialog]')
  if (ask instanceof HTMLAnchorElement && !e.metaKey && !e.ctrlKey) {
    e.preventDefault()
    return question(ask.href)
  }
  const b = e.target.closest('button')
  if (!b) return
  if (b.id === 'theme') turn()
  if (b.dataset.open) show(b.dataset.open)
  if (b.dataset.copy) {
    await navigator.clipboard?.writeText(document.getElementById(b.dataset.copy)?.textContent ?? '')
    b.textContent = 'Copied'
    setTimeout(() => { b.textContent = 'Copy' }, 1500)
  }
})

/**
 * Shows a page that asks something in a dialog, with its own form and buttons.
 * @param {string} address
 */
async function question(address) {
  const answer = await fetch(address)
  const form = new DOMParser().parseFromString(await answer.text(), 'text/html').querySelector('form.confirm')
  if (!form || answer.redirected) return location.assign(address)
  const d = document.createElement('dialog')
  d.append(document.importNode(form, true))
  d.addEventListener('close', () => d.remove())
  d.addEventListener('click', (e) => {
    if (e.target instanceof Element && e.target.closest('form.confirm a')) {
      e.preventDefault()
      d.close()
    }
  })
  document.body.append(d)
  d.showModal()
}

/** Hides the rows that a filter does not match. */
function filter() {
  for (const field of document.querySelectorAll('input[data-filter]')) {
    if (!(field instanceof HTMLInputElement)) continue
    const words = field.value.toLowerCase().split(/\s+/)
    for (const row of document.querySelectorAll(`#${field.dataset.filter} > tbody > tr, #${field.dataset.filter} > li`)) {
      const text = row.textContent?.toLowerCase() ?? ''
      row.toggleAttribute('hidden', !words.every((w) => text.includes(w)))
    }
  }
}
document.addEventListener('input', (e) => {
  if (e.target instanceof Element && e.target.matches('[data-filter]')) filter()
  if (e.target !== find) return
  search()
  if (partial) loading = loadPlaces(100)
})

document.addEventListener('shown', filter)
document.addEventListener('change', (e) => {
  if (e.target instanceof HTMLSelectElement && 'submit' in e.target.dataset) e.target.form?.requestSubmit()
})

const find = document.querySelector('#palette input'), found = document.getElementById('found')

/** Set if the cluster has more places than the palette loads at once, so that the server has to search. */
let partial = false
let loading = Promise.resolve(), loads = 0

/** @param {string} id */
function show(id) {
  open(id)
  if (id === 'palette') loading = loadPlaces(0)
}

/** Loads the places for the typed words, unless another key follows within the delay. @param {number} delay */
async function loadPlaces(delay) {
  const mine = ++loads
  await new Promise((done) => setTimeout(done, delay))
  if (mine !== loads || !found || !(find instanceof HTMLInputElement)) return
  const q = find.value, query = new URLSearchParams({ app: document.body.dataset.topic?.replace('*', '') ?? '', q })
  const response = await fetch(`/palette?${query}`)
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  if (mine !== loads) return
  if (!response.ok) { // keep the results, and try again at the next key
    partial = true
    return
  }
  partial = !!page.querySelector('#places[data-partial]')
  found.replaceChildren(...page.querySelectorAll('#places > a'))
  search()
  if (partial && q !== find.value) await loadPlaces(0)
}

/** Shows what matches, and marks the first of it. */
function search() {
  const words = find instanceof HTMLInputElement ? find.value.toLowerCase().split(/\s+/) : []
  const links = [...(found?.querySelectorAll('a') ?? [])]
  for (const a of links) {
    const text = `${a.textContent} ${a.dataset.words ?? ''}`.toLowerCase()
    a.hidden = !words.every((w) => text.includes(w))
    a.classList.remove('on')
  }
  const first = links.find((a) => !a.hidden)
  first?.classList.add('on')
  document.getElementById('nothing')?.toggleAttribute('hidden', !!first || !links.length)
}

/** @param {number} by */
function step(by) {
  const links = [...(found?.querySelectorAll('a:not([hidden])') ?? [])]
  const at = links.findIndex((a) => a.classList.contains('on'))
  links[at]?.classList.remove('on')
  const next = links[(at + by + links.length) % links.length]
  next?.classList.add('on')
  next?.scrollIntoView({ block: 'nearest' })
}

/** Moves the focus to the next or the previous row of the page's list. @param {number} by */
function row(by) {
  const links = [...document.querySelectorAll('main tbody tr:not([hidden]) th a')]
  const at = links.indexOf(/** @type {Element} */ (document.activeElement))
  const next = links[at < 0 ? 0 : Math.min(links.length - 1, Math.max(0, at + by))]
  if (next instanceof HTMLElement) next.focus()
}

/** Where a letter after g leads. @type {Record<string, string>} */
const places = { o: '/', c: '/cluster', p: '/people' }
/** The same for an app's pages. @type {Record<string, string>} */
const appPlaces = { a: '', d: '/deploys', l: '/logs', m: '/metrics', r: '/releases', e: '/config', s: '/scale' }

/** @param {string} letter */
function place(letter) {
  const app = document.body.dataset.topic
  return places[letter] ?? (app !== '*' && letter in appPlaces ? `/apps/${app}${appPlaces[letter]}` : '')
}
let going = false

document.addEventListener('keydown', (e) => {
  if ((e.metaKey || e.ctrlKey) && e.key === 'k') {
    e.preventDefault()
    return show('palette')
  }
  if (e.target === find && (e.key === 'ArrowDown' || e.key === 'ArrowUp' || e.key === 'Enter')) {
    e.preventDefault()
    if (e.key !== 'Enter') return step(e.key === 'ArrowDown' ? 1 : -1)
    return loading.finally(() => {
      const on = found?.querySelector('a.on')
      if (on instanceof HTMLAnchorElement) location.assign(on.href)
    })
  }
  if (e.metaKey || e.ctrlKey || e.altKey || !(e.target instanceof Element) || e.target.matches('input, textarea, select') || document.querySelector('dialog[open]')) return
  const was = going
  going = e.key === 'g'
  if (was && place(e.key)) return location.assign(place(e.key))
  const field = document.querySelector('main [data-filter], main input[type=search]')
  if (e.key === '/' && field instanceof HTMLElement) {
    e.preventDefault()
    field.focus()
  }
  if (e.key === 'j') row(1)
  if (e.key === 'k') row(-1)
  if (e.key === 't') turn()
  if (e.key === '?') open('keys')
})
