// Goes to other pages without loading them whole. A page is asked for when the pointer rests on
// its link, so that it is often there at the click. Browsers without the Navigation API load
// pages as they always do.
import { arrived, ask, parse, replace } from './page.js'

/** The pointer rests on a link after this long, in milliseconds. */
const rests = 40
/** A page that was asked for ahead is shown for this long, in milliseconds. */
const fresh = 5000
/** Between two tries to reach a server, in milliseconds. */
const pause = 500

/**
 * A page on its way; null if only the browser itself can go there.
 * @typedef {Promise<Document | null>} Coming
 * @typedef {{address: string, at: number, page: Coming, stop: AbortController}} Ahead
 */
/** @type {Ahead | undefined} */
let ahead

/**
 * @param {string} address
 * @param {AbortSignal} signal
 * @returns {Coming}
 */
async function bring(address, signal) {
  const answer = await ask(address, signal, { redirect: 'manual' })
  const page = answer.headers.get('Content-Type')?.startsWith('text/html') && parse(await answer.text())
  if (page && page.getElementById('main') && scriptOf(page) === scriptOf(document)) return page
  if (answer.status > 501) throw new Error(answer.statusText) // a router reaches no server
  return null
}

/** Where a page has its script from: the address differs by version. @param {Document} page */
const scriptOf = (page) => page.querySelector('script')?.src

/** @param {string} address */
function askAhead(address) {
  if (ahead?.address === address && Date.now() - ahead.at < fresh) return
  ahead?.stop.abort()
  const stop = new AbortController()
  ahead = { address, at: Date.now(), page: bring(address, stop.signal), stop }
  ahead.page.catch(() => { if (ahead?.stop === stop) ahead = undefined })
}

/** The page that a link leads to; '' if it leads elsewhere. @param {Event} e */
function linkOf(e) {
  const a = e.target instanceof Element && e.target.closest('a[href]')
  if (!(a instanceof HTMLAnchorElement) || a.origin !== location.origin || a.target || a.hasAttribute('download')) return ''
  return a.pathname + a.search === location.pathname + location.search ? '' : a.origin + a.pathname + a.search
}

/** @param {NavigateEvent} e */
async function arrive(e) {
  const address = e.destination.url.replace(/#.*/, '')
  document.getElementById('main')?.setAttribute('aria-busy', 'true')
  while (!e.signal.aborted) {
    try {
      const coming = ahead?.address === address && Date.now() - ahead.at < fresh ? ahead.page : bring(address, e.signal)
      ahead = undefined
      const next = await coming
      if (e.signal.aborted) break
      if (!next) return location.reload()
      replace(next, address)
      return e.scroll() // now, because a frame that is drawn first can cancel the restoration
    } catch {
      await new Promise((done) => setTimeout(done, pause))
    }
  }
  setTimeout(resume)
}

/** Loads the page that the address names, if a person stopped the browser on its way there. */
function resume() {
  if (!arrived() && !navigation.transition) location.reload()
}

if ('navigation' in window) {
  navigation.addEventListener('navigate', (e) => {
    if (!e.canIntercept || e.hashChange || e.formData || e.downloadRequest !== null || e.navigationType === 'reload') return
    if (e.navigationType === 'replace' && e.destination.sameDocument) return // see retarget
    e.intercept({ handler: () => arrive(e) })
  })
  let resting = 0
  document.addEventListener('pointerover', (e) => {
    clearTimeout(resting)
    const address = linkOf(e)
    if (address) resting = setTimeout(askAhead, rests, address)
  })
  document.addEventListener('pointerdown', (e) => {
    const address = e.button === 0 && linkOf(e)
    if (address) askAhead(address)
  })
}
