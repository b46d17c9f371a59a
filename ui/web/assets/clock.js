// Shows times in the browser's own time zone. The server writes them in UTC.

/** @param {Intl.DateTimeFormatOptions} form */
const form = (form) => new Intl.DateTimeFormat('en-GB', form)
/** @type {Record<string, Intl.DateTimeFormat>} */
const forms = {
  minute: form({ hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }),
  second: form({ hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' }),
  day: form({ day: 'numeric', month: 'short' }),
}

/** @param {ParentNode} [part] of the page; all of it without one */
export function localTimes(part = document) {
  for (const e of part.querySelectorAll('[data-at]')) {
    const text = forms[e.getAttribute('data-form') ?? 'minute'].format(new Date(e.getAttribute('data-at') ?? ''))
    if (e.textContent !== text) e.textContent = text
  }
}

localTimes()
document.addEventListener('shown', () => localTimes())
