// Draws a terminal that the server emulates, and sends it the user's input. A text area takes that input, because input
// methods and the keyboards of phones need one.

import { onPages, parse } from './page.js'

const scrollbackLines = 2000
/** In characters. The server buffers 1 MiB. */
const longestPaste = 250_000

/** @typedef {(message: object) => void} Send */

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id))

onPages((left) => {
  /** @type {HTMLElement | null} */
  let started = null
  const look = () => {
    const pane = document.getElementById('console')
    if (pane === started || !pane?.dataset.shell) return // no replica runs yet
    started = pane
    start(pane.dataset.shell, left)
  }
  look()
  document.addEventListener('shown', look, { signal: left })
})

/**
 * @param {string} address
 * @param {AbortSignal} left
 */
function start(address, left) {
  const term = part('term'), input = /** @type {HTMLTextAreaElement} */ (part('term-input'))
  const socket = new WebSocket(address)
  /** @type {Send} */
  const send = (message) => { if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message)) }
  const sizes = new ResizeObserver(() => {
    send(measure(term))
    term.scrollTop = term.scrollHeight
  })
  let ended = 'The connection was lost.'
  left.addEventListener('abort', () => socket.close())
  socket.onopen = () => {
    sizes.observe(term)
    input.focus({ preventScroll: true })
  }
  socket.onmessage = (e) => {
    const update = JSON.parse(e.data)
    ended = update.ended ?? ended
    if (term.isConnected) draw(term, update)
  }
  socket.onclose = () => {
    sizes.disconnect()
    if (!term.isConnected) return
    input.readOnly = true
    part('term-status').textContent = ended
    part('term-keys').hidden = true
    part('term-again').hidden = false
  }
  part('term-again').addEventListener('click', () => location.reload())
  readInput(term, input, (message) => {
    term.scrollTop = term.scrollHeight
    send(message)
  })
}

/** Returns the number of characters that fit. @param {HTMLElement} term */
function measure(term) {
  const probe = Object.assign(document.createElement('span'), { textContent: 'm'.repeat(100) })
  term.append(probe)
  const width = probe.getBoundingClientRect().width / 100, style = getComputedStyle(term)
  probe.remove()
  return {
    Cols: Math.floor((term.clientWidth - 2 * parseFloat(style.paddingLeft)) / width),
    Rows: Math.floor(term.clientHeight / parseFloat(style.lineHeight)),
  }
}

/** @param {string[]} lines of HTML, which the server has escaped */
const rowsOf = (lines) => [...parse(lines.map((line) => `<div>${line}</div>`).join('')).body.children]

/**
 * @param {HTMLElement} term
 * @param {{rows: number, lines?: Record<string, string>, scrolled?: string[]}} update
 */
function draw(term, { rows, lines = {}, scrolled = [] }) {
  const screen = part('screen'), scrollback = part('scrollback')
  const atEnd = term.scrollHeight - term.scrollTop - term.clientHeight < 8
  scrollback.append(...rowsOf(scrolled))
  for (let over = scrollback.children.length - scrollbackLines; over > 0; over--) scrollback.firstElementChild?.remove()
  while (screen.children.length < rows) screen.append(document.createElement('div'))
  while (screen.children.length > rows) screen.lastElementChild?.remove()
  const changed = rowsOf(Object.values(lines))
  Object.keys(lines).forEach((row, i) => screen.children[Number(row)].replaceWith(changed[i]))
  const cursor = screen.querySelector('.cur')
  if (cursor instanceof HTMLElement) {
    Object.assign(part('term-input').style, { left: `${cursor.offsetLeft}px`, top: `${cursor.parentElement?.offsetTop}px` })
  }
  if (atEnd) term.scrollTop = term.scrollHeight
}

/**
 * Reports whether a key goes to the program by its name. Characters arrive as text instead.
 * @param {KeyboardEvent} e
 */
function isControlKey(e) {
  if (e.isComposing || e.keyCode === 229) return false // Safari ends a composition before its last key
  if (e.metaKey || e.ctrlKey && (e.shiftKey || e.key === 'v') || e.shiftKey && /^(Tab|Insert)$/.test(e.key)) return false
  if (e.key.length > 1) return /^(Enter|Backspace|Tab|Escape|Delete|Insert|Arrow\w+|Home|End|Page\w+)$/.test(e.key)
  // Many keyboards need Alt, or Ctrl and Alt, for characters such as @ and [.
  return e.ctrlKey ? !e.altKey : e.altKey && /^[a-z0-9.]$/i.test(e.key)
}

/**
 * @param {HTMLElement} term
 * @param {HTMLTextAreaElement} input
 * @param {Send} send
 */
function readInput(term, input, send) {
  const ctrl = part('term-ctrl'), focus = () => input.focus({ preventScroll: true })
  const flush = () => {
    const text = input.value.replaceAll('\n', '\r')
    input.value = input.className = ''
    if (!text) return
    send(ctrl.ariaPressed === 'true' && text.length === 1 ? { key: text, Ctrl: true } : { text })
    ctrl.ariaPressed = 'false'
  }
  input.addEventListener('compositionstart', () => { input.className = 'composing' })
  input.addEventListener('compositionend', flush)
  input.addEventListener('input', (e) => {
    if (!(e instanceof InputEvent && e.isComposing) || ctrl.ariaPressed === 'true') flush()
  })
  input.addEventListener('beforeinput', (e) => { // the keyboards of phones do not name their keys
    if (e.inputType === 'deleteContentBackward' && !input.value) send({ key: 'Backspace' })
  })
  term.addEventListener('keydown', (e) => {
    e.stopPropagation() // the dashboard's shortcuts do not apply
    if (input.readOnly || e.target !== input && (e.ctrlKey || e.metaKey || e.key === 'Shift')) return // a selection can be copied
    focus()
    if (!isControlKey(e)) return
    e.preventDefault()
    if (e.shiftKey && e.key.startsWith('Page')) term.scrollBy(0, (e.key === 'PageUp' ? -0.9 : 0.9) * term.clientHeight)
    else send({ key: e.key, Ctrl: e.ctrlKey, Alt: e.altKey })
  })
  term.addEventListener('paste', (e) => {
    e.preventDefault()
    const paste = e.clipboardData?.getData('text') ?? ''
    if (paste.length <= longestPaste) send({ paste })
    else part('term-status').textContent = `Nothing was pasted: the limit is ${longestPaste.toLocaleString('en-GB')} characters.`
  })
  term.addEventListener('click', () => { if (getSelection()?.isCollapsed) focus() })
  part('term-keys').addEventListener('mousedown', (e) => e.preventDefault()) // a phone's keyboard stays open
  part('term-keys').addEventListener('click', (e) => {
    flush()
    if (e.target === ctrl) ctrl.ariaPressed = String(ctrl.ariaPressed !== 'true')
    else if (e.target instanceof HTMLButtonElement) send({ key: e.target.dataset.key })
    focus()
  })
}
