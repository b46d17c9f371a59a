package control_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/server/control/controltest"
)

func TestRepeatAlignsOnlyFrequentLoops(t *testing.T) {
	for name, c := range map[string]struct {
		every  time.Duration
		err    error
		wantMs []int64
	}{
		"frequent": {time.Second, nil, []int64{300, 1000, 2000}},
		"failing":  {time.Second, errors.New("unreachable"), []int64{300, 1300, 2300}},
		"slow":     {15 * time.Second, nil, []int64{300, 15300, 30300}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := controltest.New(t)
				start := time.Now().Truncate(time.Minute).Add(time.Minute)
				time.Sleep(time.Until(start) + 300*time.Millisecond)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				var got []int64
				p.Repeat(ctx, c.every, "db", "work failed", func(context.Context) error {
					if got = append(got, time.Since(start).Milliseconds()); len(got) == len(c.wantMs) {
						cancel()
					}
					return c.err
				})
				if !slices.Equal(got, c.wantMs) {
					t.Errorf("ran at %v ms, want %v", got, c.wantMs)
				}
			})
		})
	}
}
