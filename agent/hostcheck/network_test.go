package hostcheck

import (
	"os"
	"syscall"
	"testing"
)

func TestOnlyTimeoutsAreRepeated(t *testing.T) {
	lost := os.ErrDeadlineExceeded
	for _, results := range [][]error{{nil}, {lost, lost, nil}, {lost, lost, lost}, {syscall.ECONNREFUSED}} {
		calls := 0
		err := retryTimeouts(func() error { calls++; return results[calls-1] })
		if calls != len(results) || err != results[calls-1] {
			t.Errorf("%v: %v after %d calls", results, err, calls)
		}
	}
}
