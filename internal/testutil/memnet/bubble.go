package memnet

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// Test is synctest.Test for tests that use yamux. yamux keeps timers in a global pool, and a timer must not enter or
// leave a bubble, so the pool is emptied before and after. For the same reason the test must not be parallel.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	emptyPools()
	defer emptyPools()
	synctest.Test(t, test)
}

// emptyPools empties every sync.Pool, which takes two collections.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
