// Reports a task whose response has ended without an outcome. It polls, because a browser fires no
// load event and runs no deferred script after a broken response.
const timer = setInterval(() => {
  if (document.readyState === 'loading') return
  clearInterval(timer)
  if (document.querySelector('.task .outcome')) return
  document.querySelector('.task .running')?.remove()
  document.getElementById('interrupted')?.removeAttribute('hidden')
}, 250)

export {}
