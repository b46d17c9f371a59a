package router

import (
	"bufio"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func TestClientsThatIgnoreRetryAfterAreSlowedDown(t *testing.T) {
	const inFlight, clients, seconds = 10, 25, 10
	hang := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(2 * seconds * time.Second) })
	inBubble(t, hang, func(t *testing.T, b *bubble) {
		b.r.limits.InFlight = inFlight
		began := time.Now()
		var refused atomic.Int64
		var all sync.WaitGroup
		for range clients {
			c := b.connect()
			all.Go(func() {
				// Without a delay, fake time would never pass, so the count ends the loop too.
				for in := bufio.NewReader(c); time.Since(began) < seconds*time.Second && refused.Load() < 10_000; {
					_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
					resp := readResponse(t, in)
					_, _ = io.Copy(io.Discard, resp.Body)
					if resp.StatusCode == http.StatusServiceUnavailable {
						refused.Add(1)
					}
				}
			})
		}
		all.Wait()
		if got, want := refused.Load(), int64(seconds*(promptRefusals+clients-inFlight)); got != want {
			t.Errorf("%d refusals, want %d", got, want)
		}
	})
}

func TestRateLimitedStreamsWaitUnlessTheyUpload(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		rt := routeTo("a.localhost", cluster.Upstream{Allocation: "a-1", Zone: "a"})
		rt.Traffic = &cluster.TrafficRules{Rate: cluster.Rate{Requests: 1, Per: time.Hour}}
		b.r.SetTable(tableOf(2, rt))
		client := b.client(t, "h2")
		for range 1 + promptRefusals {
			get(t, client, "https://a.localhost/")
		}
		began := time.Now()
		resp, err := client.Post("https://a.localhost/", "text/plain", strings.NewReader("x"))
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if took := time.Since(began); resp.StatusCode != http.StatusTooManyRequests || took != 0 {
			t.Errorf("POST: %s after %v, want 429 at once", resp.Status, took)
		}
		if status, _ := get(t, client, "https://a.localhost/"); status != http.StatusTooManyRequests || time.Since(began) != refusalDelay {
			t.Errorf("GET: %d after %v, want 429 after %v", status, time.Since(began), refusalDelay)
		}
	})
}

func TestRateLimitedWebSocketsWaitOverHTTP2(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		rt := routeTo("a.localhost", cluster.Upstream{Allocation: "a-1", Zone: "a"})
		rt.Traffic = &cluster.TrafficRules{Rate: cluster.Rate{Requests: 1, Per: time.Hour}}
		b.r.SetTable(tableOf(2, rt))
		client := b.client(t, "h2")
		for range 1 + promptRefusals {
			get(t, client, "https://a.localhost/")
		}
		c, err := b.connect2(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		f, began := newFrames(t, c), time.Now()
		status, _ := f.ended(f.ask(http.MethodConnect, "/", false, ":protocol", "websocket"))
		if took := time.Since(began); status != "429" || took != refusalDelay {
			t.Errorf("%s after %v, want 429 after %v", status, took, refusalDelay)
		}
	})
}

func TestDelayedRefusalsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, beyond = 5, 7
		var p refusalPacer
		for range 2 { // the first round leaves nothing behind
			var sent atomic.Int64
			var all sync.WaitGroup
			for range promptRefusals + limit + beyond {
				all.Go(func() {
					p.pace(limit)
					sent.Add(1)
				})
			}
			synctest.Wait()
			if got := sent.Load(); got != promptRefusals+beyond {
				t.Errorf("%d refusals were sent at once, want %d", got, promptRefusals+beyond)
			}
			all.Wait()
		}
	})
}
