package carrier

import "sync"

// Counts limits the open connections per owner. The zero value is ready, and it is safe for concurrent use.
type Counts[Owner comparable] struct {
	mu sync.Mutex
	of map[Owner]int
}

// Enter counts a connection. It reports false if the owner already has most.
func (c *Counts[Owner]) Enter(o Owner, most int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of[o] >= most {
		return false
	}
	if c.of == nil {
		c.of = map[Owner]int{}
	}
	c.of[o]++
	return true
}

// Leave undoes one Enter.
func (c *Counts[Owner]) Leave(o Owner) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.of[o]--
	if c.of[o] == 0 {
		delete(c.of, o)
	}
}
