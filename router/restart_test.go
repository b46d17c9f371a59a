package router

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
	"paas/router/socket"
)

// heldPort is a port that stays open between two routers, as those do that systemd holds.
func heldPort(t *testing.T) *os.File {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	f, err := l.File()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// The requests are POSTs, which no client repeats after a broken connection.
func TestRestartsUnderLoadLoseNoRequest(t *testing.T) {
	store, dir := certstest.NewStore(t), t.TempDir()
	held := map[string]*os.File{"http": heldPort(t), "https": heldPort(t)}
	config := func(c *Config) {
		c.Dir, c.HTTP, c.HTTPS = dir, "http", "https"
		c.Listen = func(_, address string) (net.Listener, error) { return net.FileListener(held[address]) }
	}
	var served, answered, stalled atomic.Int64
	r := start(t, store, config)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		served.Add(1)
		body, _ := io.ReadAll(req.Body)
		_, _ = w.Write(body)
	})))))
	fresh := r.client1(t)
	fresh.Transport.(*http.Transport).DisableKeepAlives = true
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	for name, c := range map[string]*http.Client{"new connections": fresh, "HTTP/1.1": r.client1(t), "HTTP/2": r.client(t)} {
		load.Go(func() {
			for last := time.Now(); ctx.Err() == nil; {
				before := last
				last = time.Now()
				resp, err := c.Post("https://a.localhost/", "text/plain", strings.NewReader("order"))
				if err != nil && name == "HTTP/1.1" && time.Since(before) >= nextRequestTime-socket.Tick && stalled.Add(1) <= 2 {
					continue // a router that ends does not wait so long for the next request on a connection
				}
				if err != nil {
					t.Errorf("%s: %v", name, err)
					return
				}
				if body := readAll(t, resp); body != "order" {
					t.Errorf("%s: %s %q", name, resp.Status, body)
					return
				}
				answered.Add(1)
			}
		})
	}
	for range 10 {
		before := answered.Load()
		await.True(t, "more answers", func() bool { return answered.Load() > before+100 || t.Failed() })
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r = start(t, store, config)
	}
	cancel()
	load.Wait()
	if lost := served.Load() - answered.Load(); lost < 0 || lost > stalled.Load() {
		t.Errorf("the app got %d requests, and clients got %d answers", served.Load(), answered.Load())
	}
	t.Logf("%d requests", answered.Load())
}

func TestNewConnectionIsServedDuringShutdown(t *testing.T) {
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Shutdown = time.Minute })
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.NotFoundHandler()))))
	f := r.frames(t)
	stopped := make(chan error, 1)
	go func() { stopped <- r.stop() }()
	await.True(t, "the end to begin", r.clock.Draining)
	if status, reset := f.ended(f.ask("GET", "/", true)); status != "404" {
		t.Errorf("status %q, reset %v", status, reset)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
