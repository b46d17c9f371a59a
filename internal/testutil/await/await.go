package await

import (
	"fmt"
	"strings"
	"time"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Timeout is the limit of True. Only a failing test waits that long.
const Timeout = 30 * time.Second

// True polls cond until it holds, and fails the test after Timeout. The description appears in the failure.
func True(t TB, what string, cond func() bool) {
	t.Helper()
	Within(t, what, Timeout, func() string {
		if cond() {
			return ""
		}
		return "the condition is still false"
	})
}

// Within polls problem until it returns "", and fails the test with the last problem after timeout. The interval grows
// from 1 ms to 50 ms. It polls once more after the deadline, so a stalled machine alone fails no test.
func Within(t TB, what string, timeout time.Duration, problem func() string) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for interval := time.Millisecond; ; interval = min(interval*5/4, 50*time.Millisecond) {
		expired := time.Now().After(deadline)
		last := problem()
		if last == "" {
			return
		}
		if expired {
			t.Fatalf("not within %v: %s\n%s", timeout, what, last)
			return
		}
		time.Sleep(interval)
	}
}

// Receive returns the next value of c, and fails the test if none comes within Timeout.
func Receive[T any](t TB, what string, c <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-c:
	case <-time.After(Timeout):
		t.Fatalf("not within %v: %s", Timeout, what)
	}
	return value
}

// Text waits until a log contains want.
func Text(t TB, log fmt.Stringer, want string) {
	t.Helper()
	Within(t, fmt.Sprintf("the log contains %q", want), Timeout, func() string {
		if text := log.String(); !strings.Contains(text, want) {
			return "it is:\n" + text
		}
		return ""
	})
}

// Closed reports, without waiting, whether c is closed. Nothing may be sent on c.
func Closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
