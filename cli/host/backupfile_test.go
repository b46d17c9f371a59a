package host

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A large backup says how far it is; a small one says nothing.
func TestBackupProgressShowsItsSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said []string
		g := &sizeReporter{interval: time.Second, report: func(text string) { said = append(said, text) }}
		for range 5 {
			_, _ = g.Write(make([]byte, 1<<20))
			time.Sleep(600 * time.Millisecond)
		}
		g.end()
		if want := []string{"3.0 MiB so far", "5.0 MiB so far", ""}; !slices.Equal(said, want) {
			t.Errorf("it said %q, want %q", said, want)
		}
		said = nil
		small := &sizeReporter{interval: time.Second, report: g.report}
		_, _ = small.Write(make([]byte, 1<<20))
		small.end()
		if said != nil {
			t.Errorf("a small one said %q", said)
		}
	})
}
