// The page that is shown: asked for again when something changed, and replaced by another one in
// the same document. Scripts that serve one page start with it and end with it.
import { attributes, morph } from './morph.js'

/** The least time between two fetches of the same page, in milliseconds. */
const rest = 250
/** The pause after a fetch is this many times the server's time for it, so that a tab takes about 5 % of a core at most. */
const restFactor = 20
/** The longest pause, in milliseconds. */
const longestRest = 10_000

/** A server that has not answered after this long is gone, in milliseconds: its host may be, and then nothing closes the connection. */
const patience = 10_000

/** @type {((left: AbortSignal) => void)[]} */
const starts = []
let shown = new AbortController()
/** The page that people see. The browser's own address is ahead of it while another page is on its way. */
let address = here()
/** The address whose content is in the document. It differs from address until a search has its results. */
let rendered = address
let busy = false, timer = 0
/** When the next fetch is wanted, and when the pause after the last one ends. */
let due = Infinity, rested = 0
/** The newest change that the browser was told of. */
let newest = 0
/** Whether the browser may be waiting for the response to a form of this page. */
let submitted = false
addEventListener('submit', (e) => { submitted ||= !e.defaultPrevented })

/** The browser's address, without the place on the page. */
function here() { return location.href.replace(/#.*/, '') }

/**
 * Calls start for this page and for each later one. The signal ends when people leave the page.
 * @param {(left: AbortSignal) => void} start
 */
export function onPages(start) {
  starts.push(start)
  start(shown.signal)
}

/**
 * Calls leave, unless the response to a form replaces the page first. A navigation would discard that response, which has
 * the new cookie if the form has ended the session.
 * @param {() => void} leave
 */
export function afterForm(leave) { setTimeout(leave, submitted ? patience : 0) }

/** @param {number} index of a change, which this page may not show */
export function changed(index) { newest = Math.max(newest, index) }

/**
 * Fetches the page again, as soon as its pause allows.
 * @param {number} [delay] the time that the fetch can wait in any case, in milliseconds
 */
export function refresh(delay = 0) {
  if ('answer' in document.body.dataset) return // it answers a form, and its address shows something else
  due = Math.min(due, Date.now() + delay)
  schedule()
}

function schedule() {
  clearTimeout(timer)
  if (due < Infinity && !busy && !document.hidden) timer = setTimeout(load, Math.max(due, rested) - Date.now(), shown.signal)
}

/**
 * Shows the same page with other parameters, immediately. Focus and typed text stay.
 * @param {string} url
 */
export function retarget(url) {
  if (!arrived()) return
  history.replaceState(null, '', address = url)
  rested = 0
  refresh()
}

/**
 * Asks for a page.
 * @param {string} address
 * @param {AbortSignal} left
 * @param {RequestInit} [more]
 */
export const ask = (address, left, more) =>
  fetch(address, { headers: { Accept: 'text/html' }, signal: AbortSignal.any([left, AbortSignal.timeout(patience)]), ...more })

/** @param {AbortSignal} left */
async function load(left) {
  const asked = address
  let pause = rest
  busy = true
  due = Infinity
  try {
    const answer = await ask(asked, left)
    pause = restFactor * Number(answer.headers.get('Server-Timing')?.match(/dur=(\d+)/)?.[1] ?? 0)
    if (answer.redirected) return afterForm(() => asked === here() && location.assign(answer.url)) // the next page leads there by itself
    if (answer.status >= 500) throw new Error(answer.statusText) // what is there is better than an error
    const html = answer.headers.get('Content-Type')?.startsWith('text/html') && await answer.text()
    left.throwIfAborted() // another page may have come with the last of this one
    if (!html || asked !== address) return
    // Rows under the pointer would keep their place, but search results are a new list.
    if (rendered !== address) for (const rows of document.querySelectorAll('main tbody')) rows.replaceChildren()
    put(parse(html), morph)
  } catch {
    pause = rest
    if (!left.aborted) refresh(500) // browsers drop connections when a network comes or goes on their host
  } finally {
    rested = asked === address ? Date.now() + Math.min(longestRest, Math.max(rest, pause)) : 0
    busy = false
    schedule()
  }
}

/** @param {string} html */
export const parse = (html) => new DOMParser().parseFromString(html, 'text/html')

/** Reports whether the page that people see is the one that the browser's address names. */
export const arrived = () => address === here()

/**
 * Shows another page. The one before it was live until now.
 * @param {Document} next
 * @param {string} its address, without a place on it
 */
export function replace(next, its) {
  shown.abort()
  shown = new AbortController()
  address = its
  submitted = false
  due = Infinity
  rested = 0
  clearTimeout(timer)
  for (const d of document.querySelectorAll('dialog')) d.close()
  put(next, (now, part) => {
    attributes(now, part)
    now.replaceChildren(...part.childNodes)
  })
  document.getElementById('main')?.removeAttribute('aria-busy')
  for (const start of starts) start(shown.signal)
  if (Number(document.body.dataset.index) < newest) refresh() // something changed while it was on its way
}

/**
 * @param {Document} next
 * @param {(now: Element, next: Element) => void} change
 */
function put(next, change) {
  rendered = address
  document.title = next.title
  attributes(document.body, next.body)
  for (const id of ['crumbs', 'manual', 'rail', 'main']) {
    const [now, part] = [document.getElementById(id), next.getElementById(id)]
    if (now && part) change(now, part)
  }
  document.dispatchEvent(new Event('shown'))
}

document.addEventListener('visibilitychange', schedule)
