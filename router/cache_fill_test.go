package router

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/router/wire"
)

// endless is a response that yields another byte every ten seconds.
type endless struct {
	parts int
	ended bool
}

func (e *endless) Interrupt()            {}
func (e *endless) Head() *wire.Head      { return &wire.Head{} }
func (e *endless) ReadHead([]byte) error { return nil }
func (e *endless) Trailers() []byte      { return nil }
func (e *endless) Done(whole bool)       { e.ended = !whole }

func (e *endless) Part(bool) ([]byte, bool, error) {
	time.Sleep(10 * time.Second)
	synctest.Wait() // lets the clock tick
	e.parts++
	return []byte("x"), e.parts > 100, nil
}

// An endless response that no client reads would keep its replica busy.
func TestEndlessResponseIsNotReadForTheCacheAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(Config{Node: "0123456789abcdef", Zone: "a"})
		go r.clock.Run(t.Context(), func() {})
		from := &endless{}
		f := &cacheFill{r: r, lookup: &cacheLookup{r: r}, from: from, room: 1000}
		f.more.L = &f.mu
		if !r.cache.store.Reserve(f.room) {
			t.Fatal("the cache has no room")
		}
		f.Interrupt()
		f.readAll(&progressTimer{limits: &r.limits})
		if from.parts != 6 || !from.ended {
			t.Errorf("%d parts were read, want 6: a minute's; ended %v", from.parts, from.ended)
		}
	})
}
