//go:build faults

package router

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/wait"
	"paas/router/certs/certstest"
)

// soakRound is the time under load between two checks of the router's resources.
const soakRound = time.Minute

// TestFaultSoak keeps a router busy for PAAS_SOAK (half an hour) while its table changes a hundred times a second. No
// request may fail, and the resources of the idle process must not grow.
func TestFaultSoak(t *testing.T) {
	length, err := time.ParseDuration(cmp.Or(os.Getenv("PAAS_SOAK"), "30m"))
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, certstest.NewStore(t), func(c *Config) { c.HTTP3, c.Limits.UpstreamIdle = true, 5*time.Second })
	s := &soak{running: r, rested: make(chan struct{}, 1)}
	for i := range s.replicas {
		s.replicas[i] = backend(t, cluster.AllocationID(fmt.Sprint("a-", i)), http.HandlerFunc(soaked))
	}
	go s.change(t.Context())
	var goroutines []int
	var heap []uint64
	for began := time.Now(); time.Since(began) < length; {
		s.load(t, min(soakRound, length/4))
		await.True(t, "requests to end", func() bool { return r.load("a-0")+r.load("a-1")+r.load("a-2") == 0 })
		time.AfterFunc(6*time.Second, func() { wait.Notify(s.rested) })
		<-s.rested // connections to replicas end
		heap, goroutines = append(heap, inUse()>>10), append(goroutines, runtime.NumGoroutine())
		t.Logf("%v: %d requests, %d table changes, %d goroutines, %d KB", time.Since(began).Round(time.Second),
			s.requests.Load(), s.changes.Load(), goroutines[len(goroutines)-1], heap[len(heap)-1])
	}
	first, last := 1, len(heap)-1 // the first round fills pools
	if goroutines[last] > goroutines[first]+20 || heap[last] > heap[first]*5/4+2<<10 {
		t.Errorf("grew from %d to %d goroutines, and from %d to %d KB", goroutines[first], goroutines[last], heap[first], heap[last])
	}
}

// soak is the load of TestFaultSoak.
type soak struct {
	*running
	replicas          [3]cluster.Upstream
	rested            chan struct{}
	requests, changes atomic.Int64
}

// soaked responds with the number of bytes in the query, echoes request bodies, and speaks WebSocket.
func soaked(w http.ResponseWriter, req *http.Request) {
	if req.Header.Get("Upgrade") != "" {
		c, err := websocket.Accept(w, req, nil)
		if err != nil {
			return
		}
		defer func() { _ = c.CloseNow() }()
		for {
			kind, p, err := c.Read(req.Context())
			if err != nil || c.Write(req.Context(), kind, p) != nil {
				return
			}
		}
	}
	if req.Method == http.MethodPost {
		body, _ := io.ReadAll(req.Body) // the client counts the echoed bytes
		_, _ = w.Write(body)
		return
	}
	n, _ := strconv.Atoi(req.URL.RawQuery) // without a number, the response is empty
	_, _ = w.Write(bytes.Repeat([]byte{'x'}, n))
}

// change takes another replica out of the table every 10 ms.
func (s *soak) change(ctx context.Context) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ; i++ {
		s.SetTable(tableOf(uint64(i+1), routeTo("a.localhost", s.replicas[i%3], s.replicas[(i+1)%3])))
		if s.changes.Add(1)%100 == 0 {
			s.Requests() // as the agent does every second
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// load lets clients of all kinds ask for a while.
func (s *soak) load(t *testing.T, length time.Duration) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, c := range []*http.Client{s.client1(t), s.client(t), s.client3(t)} {
		for _, ask := range []func(context.Context, *http.Client) error{s.get, s.get, s.echo, s.abandon, s.talk} {
			all.Go(func() {
				defer c.CloseIdleConnections()
				tick := time.NewTicker(50 * time.Millisecond)
				defer tick.Stop()
				for began := time.Now(); time.Since(began) < length; <-tick.C {
					if err := ask(t.Context(), c); err != nil {
						t.Error(err)
					}
					s.requests.Add(1)
				}
			})
		}
	}
}

const soakURL = "https://a.localhost/"

func (s *soak) get(ctx context.Context, c *http.Client) error {
	n := rand.IntN(200_000)
	return expect(ctx, c, http.MethodGet, fmt.Sprint(soakURL, "?", n), nil, n)
}

func (s *soak) echo(ctx context.Context, c *http.Client) error {
	body := bytes.Repeat([]byte{'y'}, rand.IntN(200_000))
	return expect(ctx, c, http.MethodPost, soakURL, body, len(body))
}

// abandon disconnects in the middle of a response.
func (s *soak) abandon(ctx context.Context, c *http.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, soakURL+"?5000000", nil)
	if err != nil {
		return err
	}
	resp, err := c.Do(req)
	if err != nil {
		return fmt.Errorf("abandoned: %w", err)
	}
	_, _ = io.CopyN(io.Discard, resp.Body, 1000)
	return resp.Body.Close()
}

// talk sends a message over a WebSocket, on a new HTTP/1 connection.
func (s *soak) talk(ctx context.Context, _ *http.Client) error {
	c, resp, err := websocket.Dial(ctx, soakURL,
		&websocket.DialOptions{HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: s.tls("a.localhost"), DialContext: s.dialer(), DisableKeepAlives: true}}})
	if err != nil {
		return fmt.Errorf("WebSocket: %v: %w", resp, err)
	}
	defer func() { _ = c.CloseNow() }()
	for range 10 {
		if err := c.Write(ctx, websocket.MessageText, []byte("hello")); err != nil {
			return err
		}
		if _, p, err := c.Read(ctx); string(p) != "hello" {
			return fmt.Errorf("WebSocket said %q: %v", p, err)
		}
	}
	return nil
}

// expect asks for n bytes.
func expect(ctx context.Context, c *http.Client, method, url string, body []byte, n int) error {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	got, err := io.Copy(io.Discard, resp.Body)
	if err == nil && (got != int64(n) || resp.StatusCode != http.StatusOK) {
		err = fmt.Errorf("%s %s: %d with %d of %d bytes", method, url, resp.StatusCode, got, n)
	}
	return err
}
