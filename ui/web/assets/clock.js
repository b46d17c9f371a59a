// Shows times in the browser's own time zone. The server writes them in UTC.

import { refresh } from './page.js'

/** @param {Intl.DateTimeFormatOptions} form */
const form = (form) => new Intl.DateTimeFormat('en-GB', form)
/** @type {Record<string, Intl.DateTimeFormat>} */
const forms = {
  minute: form({ hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }),
  second: form({ hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' }),
  day: form({ day: 'numeric', month: 'short' }),
  long: form({ day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' }),
  full: form({ day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' }),
}

// The server aligns the ticks of charts to this zone, and reads the times in forms in it.
const zone = `paas-zone=${forms.minute.resolvedOptions().timeZone}`
if (!document.cookie.split('; ').includes(zone)) {
  document.cookie = `${zone}; path=/; max-age=31536000; samesite=lax`
  if (document.querySelector('.chart, [name=zone], [name=timezone]')) refresh()
}

/**
 * @param {string} name of a form
 * @param {Date} time
 */
export const formatTime = (name, time) => forms[name].format(time)

/** @param {ParentNode} [part] of the page; all of it without one */
export function localTimes(part = document) {
  for (const e of part.querySelectorAll('[data-at]')) {
    const text = forms[e.getAttribute('data-form') ?? 'minute'].format(new Date(e.getAttribute('data-at') ?? ''))
    if (e.textContent !== text) e.textContent = text
  }
}

/** Converts the times within the server's messages. Values and the output of apps stay as they are. */
function localMessages() {
  for (const e of document.querySelectorAll('.say p, .needs p, .feed p, .facts dd, p.note, p.soft, td.l, .task .cut .text')) {
    for (const node of e.childNodes) {
      if (!(node instanceof Text) || !node.data.includes(' UTC')) continue
      node.data = node.data.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d)(:\d\d)? UTC/g, (text, day, minute, second = '') => {
        const time = new Date(`${day}T${minute}${second}Z`)
        return isNaN(time.getTime()) ? text : formatTime(second ? 'full' : 'long', time)
      })
      // A time without a date takes the zone's offset on the day of its event. A daily time is set in UTC, so it shows both.
      const day = (e.closest('li, tr')?.querySelector('time')?.dateTime || new Date().toISOString()).slice(0, 10)
      node.data = node.data.replace(/\b(\d\d:\d\d)(:\d\d)? UTC(?! \(\S+ local)/g, (text, minute, second = '') => {
        const time = new Date(`${day}T${minute}${second}Z`)
        if (isNaN(time.getTime()) || !time.getTimezoneOffset()) return text
        return second ? formatTime('second', time) : `${text} (${formatTime('minute', time)} local time)`
      })
    }
  }
}

function localize() {
  localTimes()
  localMessages()
}
localize()
document.addEventListener('shown', localize)
