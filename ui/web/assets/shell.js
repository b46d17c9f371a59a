// Draws a terminal that the server emulates, and tells it which keys were pressed.

import { onPages } from './page.js'

onPages((left) => {
  let started = false
  const look = () => {
    const term = document.getElementById('term')
    if (started || !term?.dataset.shell) return // no replica runs yet
    started = true
    start(term, term.dataset.shell, left)
  }
  look()
  document.addEventListener('shown', look, { signal: left })
})

/**
 * @param {HTMLElement} term
 * @param {string} address
 * @param {AbortSignal} left
 */
function start(term, address, left) {
  const socket = new WebSocket(address)
  left.addEventListener('abort', () => socket.close())
  /** @param {object} what */
  const say = (what) => { if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(what)) }

  /** Tells how many characters fit. */
  const measure = () => {
    const probe = document.createElement('span')
    probe.textContent = 'm'.repeat(100)
    term.append(probe)
    const { width, height } = probe.getBoundingClientRect()
    probe.remove()
    say({ Cols: Math.floor((term.clientWidth - 24) / (width / 100)), Rows: Math.max(10, Math.floor((innerHeight - term.offsetTop - 120) / height)) })
  }
  socket.onopen = () => {
    measure()
    term.focus()
  }
  addEventListener('resize', measure, { signal: left })

  socket.onmessage = (e) => {
    const picture = JSON.parse(e.data)
    if (picture.ended) {
      const end = document.createElement('p')
      end.className = 'soft'
      end.textContent = picture.ended
      term.after(end)
      return
    }
    while (term.children.length < picture.rows) term.append(document.createElement('div'))
    while (term.children.length > picture.rows) term.lastElementChild?.remove()
    for (const [row, html] of Object.entries(picture.lines ?? {})) {
      const line = new DOMParser().parseFromString(`<pre>${html}\n</pre>`, 'text/html').querySelector('pre')
      term.children[Number(row)].replaceChildren(...(line?.childNodes ?? []))
    }
  }

  term.addEventListener('keydown', (e) => {
    if (e.metaKey || e.ctrlKey && e.shiftKey || e.ctrlKey && e.key === 'v') return // the browser's own
    if (e.key.length > 1 && !/^(Enter|Backspace|Tab|Escape|Delete|Insert|Arrow\w+|Home|End|Page\w+)$/.test(e.key)) return
    e.preventDefault()
    e.stopPropagation()
    // Many keyboards need Alt, or Ctrl and Alt, for characters such as @ and [.
    const text = e.key.length === 1 && (e.ctrlKey === e.altKey || e.altKey && !/^[a-z0-9.]$/i.test(e.key))
    if (text) say({ text: e.key })
    else say({ key: e.key, Ctrl: e.ctrlKey, Alt: e.altKey })
  })
  term.addEventListener('paste', (e) => say({ text: e.clipboardData?.getData('text') ?? '' }))
}
