package memnet

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// Test is synctest.Test for tests that use yamux. yamux keeps timers in a global pool, and a timer must not enter or
// leave a bubble, so the pool is emptied before and after. For the same reason the test must not be parallel.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	emptyPools()
	defer emptyPools()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(AwaitLingeringClose)
		test(t)
	})
}

// AwaitLingeringClose sleeps for as long as an http.Server keeps a connection whose request it has not read completely.
// Closing the server does not end that wait, and a bubble must not end before its goroutines.
func AwaitLingeringClose() {
	synctest.Wait()
	time.Sleep(500 * time.Millisecond)
	synctest.Wait()
}

// emptyPools empties every sync.Pool, which takes two collections.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
