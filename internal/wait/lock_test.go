package wait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheWaitForALockEndsWithItsContextOrItsRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLock()
		if l.Held() || !l.TryAcquire() || !l.Held() {
			t.Fatal("a new lock was not free, or was not taken")
		}
		time.AfterFunc(time.Minute, l.Release)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := l.Acquire(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("while it is held: %v", err)
		}
		if err := l.Acquire(t.Context()); err != nil || l.TryAcquire() {
			t.Errorf("it was not taken after its release: %v", err)
		}
	})
}
