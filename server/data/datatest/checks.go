package datatest

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
)

// Pass advances the fake time, and waits for what that has caused.
func Pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// ErrorOf drops the first result of a call.
func ErrorOf[T any](_ T, err error) error { return err }

// Await waits until the state meets a condition, for at most 5 minutes of fake time.
func (c *Cluster) Await(what string, met func(*cluster.State) bool) {
	c.T.Helper()
	for began := time.Now(); !met(c.Store.State()); Pass(50 * time.Millisecond) {
		if time.Since(began) > 5*time.Minute {
			c.T.Fatalf("timed out waiting until %s", what)
		}
	}
}

// AwaitEvent waits for an event whose text has a fragment.
func (c *Cluster) AwaitEvent(fragment string) {
	c.T.Helper()
	c.Await("an event has "+fragment, func(st *cluster.State) bool {
		return slices.ContainsFunc(slices.Collect(st.EventsSince(0)), func(e *cluster.Event) bool { return strings.Contains(e.Text, fragment) })
	})
}

// Must ends the test on an error.
func (c *Cluster) Must(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatal(err)
	}
}

// WantText checks that text contains a fragment.
func (c *Cluster) WantText(text, fragment string) {
	c.T.Helper()
	if !strings.Contains(text, fragment) {
		c.T.Errorf("%q is not in:\n%s", fragment, text)
	}
}

// WantError requires an error for users, of a kind and with a fragment in its text or its hint.
func (c *Cluster) WantError(err error, kind cluster.Kind, fragment string) *cluster.Error {
	c.T.Helper()
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok {
		c.T.Fatalf("got %v, want an error for users with %q", err, fragment)
	}
	if e.Kind != kind {
		c.T.Errorf("%q is of kind %s, want %s", e, e.Kind, kind)
	}
	c.WantText(e.Error()+"\n"+e.Hint, fragment)
	return e
}

// WantRefusal is WantError for a request that must change no app, release or volume.
func (c *Cluster) WantRefusal(request func() error, kind cluster.Kind, fragment string) *cluster.Error {
	c.T.Helper()
	before := c.Store.State().Snapshot()
	e := c.WantError(request(), kind, fragment)
	after := c.Store.State().Snapshot()
	for what, pair := range map[string][2]any{
		"apps":     {before.Apps, after.Apps},
		"releases": {before.Releases, after.Releases},
		"volumes":  {before.Volumes, after.Volumes},
	} {
		if !reflect.DeepEqual(pair[0], pair[1]) {
			c.T.Errorf("the refusal has changed the %s from\n%+v to\n%+v", what, pair[0], pair[1])
		}
	}
	return e
}

// Output collects the progress of a request. The zero value is ready, and it is not safe for concurrent use.
type Output struct{ strings.Builder }

// Add appends the text of p as a line.
func (o *Output) Add(p api.Progress) { o.WriteString(p.Text + "\n") }

// Request is a call that runs in the background.
type Request struct {
	// Interrupt ends its context, as a client does that disconnects.
	Interrupt context.CancelFunc
	result    chan error
}

// Start runs call in the background. The end of the test interrupts it.
func (c *Cluster) Start(call func(context.Context) error) *Request {
	ctx, cancel := context.WithCancel(c.Context())
	r := &Request{Interrupt: cancel, result: make(chan error, 1)}
	var running sync.WaitGroup
	running.Go(func() { r.result <- call(ctx) })
	c.T.Cleanup(running.Wait)
	return r
}

// Wait returns the result. Call it only once.
func (r *Request) Wait() error { return <-r.result }
