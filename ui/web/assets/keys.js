// What people do on a page without leaving it: keys, filters, copies, day and night.

import { showQuestion } from './dialog.js'
import { showPalette } from './palette.js'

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
  if (b.dataset.open === 'palette' || b.dataset.switch) showPalette(b.dataset.switch)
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
  const from = location.pathname, response = await fetch(address)
  if (location.pathname !== from) return // the question is about a page that the user has left
  if (!await showQuestion(response)) location.assign(address)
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
})

document.addEventListener('shown', filter)
document.addEventListener('change', (e) => {
  if (e.target instanceof HTMLSelectElement && 'submit' in e.target.dataset) e.target.form?.requestSubmit()
})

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
const appPlaces = { a: '', d: '/deploys', l: '/logs', m: '/metrics', r: '/deploys', e: '/config', s: '/scale' }

/** @param {string} letter */
function place(letter) {
  const app = document.body.dataset.topic
  return places[letter] ?? (app !== '*' && letter in appPlaces ? `/apps/${app}${appPlaces[letter]}` : '')
}
let going = false

document.addEventListener('keydown', (e) => {
  if ((e.metaKey || e.ctrlKey) && e.key === 'k') {
    e.preventDefault()
    return showPalette()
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
