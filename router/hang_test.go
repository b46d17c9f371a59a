package router

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/memnet"
	"paas/internal/wait"
)

// rawApp handles a request, and does not notice that its client leaves. sleep ends early when the test does.
type rawApp func(c net.Conn, r *http.Request, sleep func(time.Duration))

// serveRaw makes app the replica, with a number of workers that each take one connection at a time.
func (b *bubble) serveRaw(t *testing.T, workers int, app rawApp) {
	var network memnet.Network
	l, err := network.Listen("tcp", "10.0.0.1:80")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	b.dial = func(ctx context.Context, _ cluster.Upstream) (net.Conn, error) {
		return network.Dial(ctx, "tcp", "10.0.0.1:80")
	}
	busy := make(chan struct{}, workers)
	serve := func(c net.Conn) {
		busy <- struct{}{}
		defer func() { _ = c.Close(); <-busy }()
		if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
			app(c, r, func(d time.Duration) { _ = wait.Sleep(t.Context(), d) })
		}
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go serve(c)
		}
	}()
}

const rawHead = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"

// taking returns an app that takes d for all but some targets.
func taking(d time.Duration, but ...string) rawApp {
	return func(c net.Conn, r *http.Request, sleep func(time.Duration)) {
		if !slices.Contains(but, r.RequestURI) {
			sleep(d)
		}
		_, _ = io.WriteString(c, rawHead)
	}
}

func TestOnlyAReplicaWithoutSignsOfLifeIsHung(t *testing.T) {
	download := func(c net.Conn, _ *http.Request, sleep func(time.Duration)) {
		for range 26 {
			_, _ = io.WriteString(c, rawHead)
			sleep(10 * time.Second)
		}
	}
	// Behind nginx, a client that has left gets no response, and a probe waits in the app's long queue.
	overloaded := func(c net.Conn, r *http.Request, sleep func(time.Duration)) {
		if r.RequestURI == "/page" {
			sleep(time.Hour)
		}
		taking(150*time.Second, "*")(c, r, sleep)
	}
	// The only worker behind such a server takes 25 s for each request, and its queue grows.
	var mu sync.Mutex
	var freeAt time.Time
	queued := func(c net.Conn, r *http.Request, sleep func(time.Duration)) {
		mu.Lock()
		if r.RequestURI != "*" {
			freeAt = cluster.Later(freeAt, time.Now()).Add(25 * time.Second)
		}
		took := time.Until(freeAt)
		mu.Unlock()
		if r.RequestURI == "/page" && took > cluster.DefaultTimeout {
			took = time.Hour
		}
		taking(took, "*")(c, r, sleep)
	}
	for name, tt := range map[string]struct {
		workers int
		app     rawApp
		hungAt  int // in seconds; 0 is never
	}{
		"frozen":                      {100, taking(time.Hour), 30},
		"frozen behind a live server": {100, taking(time.Hour, "*"), 219},
		"slow":                        {100, taking(25 * time.Second), 0},
		"slow behind a fast server":   {100, taking(25*time.Second, "*"), 0},
		"overloaded behind a server":  {100, overloaded, 0},
		"slow queue behind a server":  {100, queued, 0},
		"slow with a growing queue":   {1, taking(25 * time.Second), 0},
		"long polling":                {100, taking(time.Hour, "*", "/"), 0},
		"ignores unknown paths":       {100, taking(time.Hour, "/"), 0},
		"one worker sends a download": {1, download, 0},
	} {
		t.Run(name, func(t *testing.T) {
			amongFrozen(t, func(t *testing.T, b *bubble) {
				b.serveRaw(t, tt.workers, tt.app)
				var clients sync.WaitGroup
				defer clients.Wait()
				c := b.client(t, "h2")
				for second := range 240 {
					if second%10 == 0 {
						clients.Go(func() { _, _ = fetchAll(c, "https://a.localhost/page") })
					}
					time.Sleep(time.Second)
					synctest.Wait()
					hung := len(b.r.Status().Hung) > 0
					if hung && (tt.hungAt == 0 || second < tt.hungAt) || !hung && tt.hungAt > 0 && second > tt.hungAt+5 {
						t.Errorf("after %d s, hung is %t", second, hung)
						return
					}
				}
			})
		})
	}
}

func TestAReplicaThatOnlyRespondsToPingsRecoversWithItsApp(t *testing.T) {
	amongFrozen(t, func(t *testing.T, b *bubble) {
		thaw := time.Now().Add(time.Minute)
		b.serveRaw(t, 100, func(c net.Conn, r *http.Request, sleep func(time.Duration)) {
			taking(time.Until(thaw), "*")(c, r, sleep)
		})
		_, _ = fetchAll(b.client(t, "h2"), "https://a.localhost/page") // it times out
		for _, want := range []int{1, 0, 0, 0} {
			time.Sleep(20 * time.Second)
			synctest.Wait()
			if s := b.r.Status(); len(s.Hung) > 0 || len(s.Silent) != want {
				t.Fatalf("%s before the thaw: %+v", time.Until(thaw), s)
			}
		}
	})
}

func fetchAll(c *http.Client, url string) ([]byte, error) {
	resp, err := c.Get(url)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}
