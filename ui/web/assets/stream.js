// One stream of changes for all tabs of a browser. Browsers open six connections to a server
// that speaks HTTP/1.1, so one tab reads the stream and tells the others.

/**
 * @typedef {{index: number, apps?: string[], cluster?: boolean, all?: boolean}} Changes
 * @typedef {{changed: (c: Changes) => void, state: (alive: boolean, seen: number) => void, ended: () => void}} Listener
 */

/** After this long without a sign of life the connection counts as lost, in milliseconds. */
const silence = 5000

/**
 * Tells listener of everything that changes after index.
 * @param {number} index
 * @param {Listener} listener
 */
export function follow(index, listener) {
  const others = new BroadcastChannel('paas')
  let seen = Date.now(), reading = false

  /** @param {{kind: string, changes?: Changes, index?: number}} news */
  const hear = (news) => {
    if (news.kind === 'hello') {
      if (reading) others.postMessage({ kind: 'beat', index })
      return
    }
    if (news.kind === 'end') return listener.ended()
    seen = Date.now()
    listener.state(true, seen)
    if (news.changes) {
      index = Math.max(index, news.changes.index)
      listener.changed(news.changes)
    } else if (news.index && news.index > index) { // something changed before this tab listened
      index = news.index
      listener.changed({ index, all: true })
    }
  }
  /** @param {{kind: string, changes?: Changes}} news */
  const tell = (news) => {
    others.postMessage(news)
    hear(news)
  }

  others.onmessage = (e) => hear(e.data)
  others.postMessage({ kind: 'hello' })
  setInterval(() => { if (Date.now() - seen > silence) listener.state(false, seen) }, 1000)

  const read = () => new Promise(() => { // the lock is free again when the tab is closed
    reading = true
    /** @type {EventSource | undefined} */
    let stream
    let opened = 0
    const open = () => {
      stream?.close()
      opened = Date.now()
      stream = new EventSource(`/live?since=${index}`)
      stream.onmessage = (e) => tell({ kind: 'change', changes: JSON.parse(e.data) })
      stream.addEventListener('beat', () => tell({ kind: 'beat' }))
      stream.addEventListener('end', () => { stream?.close(); tell({ kind: 'end' }) })
    }
    // A host that is gone closes nothing, and some errors end a stream for good. A new request
    // makes the browser look whether its connection still works.
    setInterval(() => { if (Date.now() - Math.max(seen, opened) > (stream?.readyState === EventSource.CLOSED ? 1000 : silence)) open() }, 1000)
    open()
  })
  if (navigator.locks) navigator.locks.request('paas-live', read)
  else read()
}
