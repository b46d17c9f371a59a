// Shows the value under the pointer on a chart, and zooms into the period across which the user drags. A click on a
// backup timeline fills in that time.

import { formatTime } from './clock.js'

/** A shorter drag is a click, in pixels. */
const least = 8

/** @type {{figure: HTMLElement, x: number} | undefined} */
let drag
/** @type {PointerEvent | undefined} */
let last

/**
 * Returns the position of x on a chart's time axis, from 0 to 1.
 * @param {Element} figure
 * @param {number} x
 */
function shareOf(figure, x) {
  const axis = figure.querySelector(':scope > svg > line')?.getBoundingClientRect()
  return axis ? Math.min(1, Math.max(0, (x - axis.left) / axis.width)) : 0
}

/**
 * Adds an element that the next call of clear removes.
 * @param {Element} figure
 * @param {string} tag
 * @param {Record<string, string>} attributes
 */
function draw(figure, tag, attributes) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, value] of Object.entries({ ...attributes, 'data-hover': '' })) e.setAttribute(name, value)
  figure.querySelector(':scope > svg')?.append(e)
  return e
}

const clear = () => { for (const e of document.querySelectorAll('[data-hover]')) e.remove() }

/** @param {number} share */
const percent = (share) => `${share * 100}%`

/** @param {HTMLElement} figure */
const valuesOf = (figure) => (figure.dataset.values ?? '').split(',')

/**
 * Returns the Unix time at a position of a chart.
 * @param {HTMLElement} figure
 * @param {number} share
 */
const timeOf = (figure, share) => Math.round(Number(figure.dataset.start) + share * (valuesOf(figure).length - 1) * Number(figure.dataset.step))

/** @param {PointerEvent} e */
const figureOf = (e) => /** @type {HTMLElement | undefined} */ (e.target instanceof Element ? e.target.closest('.chart[data-values] > svg')?.parentElement : undefined)

/** Marks the time under the pointer on all charts of the page. @param {PointerEvent} e */
function show(e) {
  clear()
  last = e
  const here = drag?.figure ?? figureOf(e)
  if (!here?.isConnected) return
  const share = shareOf(here, e.clientX)
  for (const figure of document.querySelectorAll('.chart[data-values]')) {
    if (!(figure instanceof HTMLElement)) continue
    const values = valuesOf(figure), i = Math.round(share * (values.length - 1)), at = i / (values.length - 1)
    draw(figure, 'line', { class: 'cross', x1: percent(at), x2: percent(at), y1: '20', y2: '132' })
    const label = draw(figure, 'text', { class: 'reading', x: percent(at), y: '34', dx: at > 0.5 ? '-6' : '6', 'text-anchor': at > 0.5 ? 'end' : 'start' })
    const value = values[i] || 'no data'
    label.textContent = `${value}, ${formatTime(Number(figure.dataset.step) > 600 ? 'long' : 'minute', new Date(timeOf(figure, at) * 1000))}`
  }
  if (drag) {
    const from = shareOf(here, drag.x)
    draw(here, 'rect', { class: 'selection', x: percent(Math.min(from, share)), width: percent(Math.abs(share - from)), y: '20', height: '112' })
  }
}

document.addEventListener('pointermove', show)
document.addEventListener('shown', () => { if (last) show(last) }) // an update has removed the marks
document.addEventListener('pointerdown', (e) => {
  const figure = figureOf(e)
  drag = figure?.dataset.zoom && e.button === 0 ? { figure, x: e.clientX } : undefined
  show(e)
})
document.addEventListener('pointercancel', () => {
  drag = last = undefined
  clear()
})
document.addEventListener('pointerup', (e) => {
  const ended = drag
  drag = undefined
  if (!ended || Math.abs(e.clientX - ended.x) < least) return
  const [from, to] = [ended.x, e.clientX].map((x) => timeOf(ended.figure, shareOf(ended.figure, x))).sort((a, b) => a - b)
  if (from < to) location.assign(`${ended.figure.dataset.zoom}?since=${from}-${to}`)
})

document.addEventListener('click', (e) => {
  const span = e.target instanceof Element && e.target.closest('.timeline [data-from]')
  const field = span && span.closest('section')?.querySelector('input[type=datetime-local]')
  if (!(span instanceof SVGElement) || !(field instanceof HTMLInputElement)) return
  const box = span.getBoundingClientRect(), from = Number(span.dataset.from), to = Number(span.dataset.to)
  const at = from + Math.min(1, Math.max(0, (e.clientX - box.left) / box.width)) * (to - from)
  const timeZone = field.form?.querySelector('[name=zone]')?.getAttribute('value') ?? 'UTC'
  field.value = new Date(Math.round(at) * 1000).toLocaleString('sv-SE', { timeZone }).replace(' ', 'T')
  field.focus()
})

// The list below the timeline picks the time of one backup.
document.addEventListener('click', (e) => {
  if (!(e.target instanceof HTMLButtonElement) || !e.target.dataset.time) return
  const field = e.target.closest('section')?.querySelector('input[type=datetime-local]')
  if (!(field instanceof HTMLInputElement)) return
  field.value = e.target.dataset.time
  field.focus()
})
