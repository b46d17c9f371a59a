package rest

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func TestThrottleIsBoundedAndForgets(t *testing.T) {
	th, now := newThrottle(), time.Unix(1e9, 0)
	for i := range ThrottleBurst {
		if w := th.wait("a", now); w != 0 {
			t.Fatalf("after %d: wait %s", i, w)
		}
		th.charge("a", now)
	}
	if w := th.wait("a", now); w != throttleRefill {
		t.Errorf("empty bucket: wait %s, want %s", w, throttleRefill)
	}
	if w := th.wait("b", now); w != 0 {
		t.Errorf("another source: wait %s", w)
	}
	if w := th.wait("a", now.Add(throttleRefill)); w != 0 {
		t.Errorf("after the refill: wait %s", w)
	}
	for i := range 3 * throttleSources {
		th.charge(fmt.Sprint(i), now)
	}
	if n := len(th.fullAt); n > throttleSources+1 {
		t.Errorf("%d buckets, want at most %d", n, throttleSources+1)
	}
	later := now.Add(100 * time.Hour)
	th.charge("z", later)
	if n := len(th.fullAt); n > 2 {
		t.Errorf("%d buckets after all were full again, want them forgotten", n)
	}
}

// A single source cannot lock a user out, but many sources together are slowed down.
func TestGuessesAreCountedForTheNameToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		th := newThrottle()
		wrong := func(source, name string) error {
			ctx := withAddress(t.Context(), source+":1")
			return th.Guess(ctx, cluster.UserName(name), func() error {
				return cluster.Errorf(cluster.KindUnauthenticated, CodeWrongPassword, "wrong")
			})
		}
		tries := func(source, name string) (n int) {
			for cluster.KindOf(wrong(source, name)) == cluster.KindUnauthenticated {
				n++
			}
			return n
		}
		if n := tries("192.0.2.1", "maria"); n != ThrottleBurst {
			t.Errorf("one source has %d tries, want %d", n, ThrottleBurst)
		}
		if n := tries("192.0.2.2", "maria"); n != ThrottleBurst {
			t.Errorf("the next source has %d tries, want %d", n, ThrottleBurst)
		}
		all := 2 * ThrottleBurst
		for i := 3; i < 20; i++ {
			all += tries(fmt.Sprintf("192.0.2.%d", i), "maria")
		}
		if all != nameShare*ThrottleBurst {
			t.Errorf("one name takes %d tries, want %d", all, nameShare*ThrottleBurst)
		}
		if n := tries("192.0.2.30", "sam"); n != ThrottleBurst {
			t.Errorf("another name takes %d tries, want %d", n, ThrottleBurst)
		}
		time.Sleep(ThrottleBurst * throttleRefill)
		if n := tries("192.0.2.1", "maria"); n != ThrottleBurst {
			t.Errorf("later there are %d tries, want %d", n, ThrottleBurst)
		}
	})
}

// Codes are short, so a user gets three attempts in a row from all sources together.
func TestCodesAreHardToGuess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		th, tries := newThrottle(), 0
		for i := range 20 {
			ctx := withAddress(t.Context(), "192.0.2."+string(rune('0'+i%10))+":1")
			_, err := GuessCode(ctx, th, "maria", func() (int, error) {
				return 0, cluster.Errorf(cluster.KindUnauthenticated, CodeWrongCode, "wrong")
			})
			var e *cluster.Error
			if errors.As(err, &e) && e.Code == CodeWrongCode {
				tries++
			}
		}
		if tries != 3 {
			t.Errorf("%d codes were tried, want 3", tries)
		}
		if n, err := GuessCode(t.Context(), th, "sam", func() (int, error) { return 7, nil }); n != 7 || err != nil {
			t.Errorf("another person's code: %d %v", n, err)
		}
	})
}
