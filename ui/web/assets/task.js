// Reports a task whose response has broken off. A browser fires no event for that, and the document
// stays "loading", so the only sign is that the server's heartbeats no longer arrive.

/** The seconds without a heartbeat after which the task counts as interrupted. */
const patience = 10

const task = /** @type {HTMLElement} */ (document.querySelector('.task'))
let silence = 0
new MutationObserver(() => { silence = 0 }).observe(task, { childList: true, subtree: true })

const timer = setInterval(() => {
  const ended = task.querySelector('.outcome') !== null
  const interrupted = !ended && ++silence > patience
  task.querySelector('.running')?.toggleAttribute('hidden', interrupted)
  task.querySelector('#interrupted')?.toggleAttribute('hidden', !interrupted)
  if (ended) clearInterval(timer)
}, 1000)

export {}
