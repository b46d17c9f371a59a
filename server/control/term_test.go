package control

import (
	"context"
	"testing"
)

// Between the end of a tenure and that of its loops nothing new begins here.
func TestATenureThatEndsTakesNothingNew(t *testing.T) {
	ten := newTenure()
	ctx, cancel := context.WithCancel(t.Context())
	end := ten.begin(ctx)
	if now, _ := ten.now(); now == nil {
		t.Fatal("it has not begun")
	}
	cancel()
	now, changed := ten.now()
	if now != nil {
		t.Error("it goes on")
	}
	end()
	select {
	case <-changed:
	default:
		t.Error("its end wakes nobody")
	}
}
