package wait

import "sync"

// Counter counts operations in progress. Unlike a sync.WaitGroup, it can be awaited in a select, and operations may
// begin while it is awaited. The zero value is ready for use, and it is safe for concurrent use.
type Counter struct {
	mu      sync.Mutex
	count   int
	drained chan struct{} // nil until Drain is called; closed when count is 0 after that
}

// Begin counts an operation, which must be ended with End. It reports false, and counts nothing, once the Counter has
// drained.
func (c *Counter) Begin() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.drained != nil && c.count == 0 {
		return false
	}
	c.count++
	return true
}

// End ends an operation.
func (c *Counter) End() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count--
	if c.count == 0 && c.drained != nil {
		close(c.drained)
	}
}

// Drain returns a channel that is closed as soon as no operation is in progress. It must be called only once.
func (c *Counter) Drain() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drained = make(chan struct{})
	if c.count == 0 {
		close(c.drained)
	}
	return c.drained
}
