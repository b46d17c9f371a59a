// Searches a paged list as the user types. Without this script, Enter sends the form.
import { retarget } from './page.js'

/** The time between the last key and the request, in milliseconds. */
const delay = 120
let timer = 0

document.addEventListener('input', (e) => {
  const form = e.target instanceof HTMLInputElement && e.target.matches('[data-search]') && e.target.form
  if (!form) return
  clearTimeout(timer)
  timer = setTimeout(() => {
    if (!form.isConnected) return // the user has left the page
    const url = new URL(location.pathname, location.href)
    new FormData(form).forEach((value, name) => { if (value) url.searchParams.set(name, String(value)) })
    retarget(url.href)
  }, delay)
})
