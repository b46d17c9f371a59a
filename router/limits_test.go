package router

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// trickle writes one byte per pause until the connection ends.
func trickle(c net.Conn, pause time.Duration, endless string) {
	for i := 0; ; i++ {
		if _, err := c.Write([]byte{endless[i%len(endless)]}); err != nil {
			return
		}
		time.Sleep(pause) // fake time
	}
}

func TestSlowHeadsAreCut(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		took, _ := ended(b.connectPlain())
		between(t, "silent connection closed", took, 9*time.Second, 11*time.Second)
		took, _ = ended(b.connectTo(""))
		between(t, "silent TLS connection without SNI closed", took, 9*time.Second, 11*time.Second)
		took, _ = ended(b.connect())
		between(t, "unused TLS connection closed", took, 59*time.Second, 61*time.Second)

		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n")
			trickle(c, time.Second, "X-A: b\r\n")
		}()
		took, _ = ended(c)
		between(t, "slow head cut", took, 9*time.Second, 11*time.Second)
	})
}

func drain(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }

func TestClientsThatStopSendingAreCut(t *testing.T) {
	for _, framing := range []string{"Content-Length: 1000000", "Transfer-Encoding: chunked"} {
		inBubble(t, http.HandlerFunc(drain), func(t *testing.T, b *bubble) {
			c := b.connect()
			go func() {
				_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\n"+framing+"\r\n\r\n")
				time.Sleep(50 * time.Second)
				_, _ = io.WriteString(c, "1\r\nx\r\n")
			}()
			took, answer := ended(c)
			between(t, "silent body cut", took, 104*time.Second, 107*time.Second)
			if !strings.Contains(answer, " 408 ") {
				t.Errorf("answer = %q, want 408", answer)
			}
		})
	}
}

// TestSlowBodiesAreCutWhenAnAppIsCrowded: with room to spare they cost nobody anything.
func TestSlowBodiesAreCutWhenAnAppIsCrowded(t *testing.T) {
	inBubble(t, http.HandlerFunc(drain), func(t *testing.T, b *bubble) {
		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 1000000\r\n\r\n")
			trickle(c, time.Second, "x")
		}()
		time.Sleep(10 * time.Minute)
		load := b.r.table.Load().routes.Get("a.localhost").load
		if n := load.n.Load(); n != 1 {
			t.Fatalf("%d requests in flight after 10 minutes, want the slow one", n)
		}
		load.n.Add(int64(b.r.limits.InFlight / 2))
		took, answer := ended(c)
		between(t, "slow body cut", took, 0, 2*b.r.limits.Idle+time.Second)
		if !strings.Contains(answer, " 408 ") {
			t.Errorf("answer = %q, want 408", answer)
		}
	})
}

func TestSteadyUploadMayTakeForEver(t *testing.T) {
	count := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, n, err)
	})
	inBubble(t, count, func(t *testing.T, b *bubble) {
		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 102400\r\n\r\n")
			for range 100 { // 1 KiB each 50 s
				time.Sleep(50 * time.Second)
				_, _ = c.Write(make([]byte, 1024))
			}
		}()
		if status, body := readRaw(t, c); status != 200 || body != "102400 <nil>" {
			t.Errorf("answer = %d %q", status, body)
		}
	})
}

// TestSlowReadersAreCut runs in real time: ReverseProxy holds a mutex while it
// writes, and a goroutine that waits for one stops a bubble's clock.
func TestSlowReadersAreCut(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Idle = brief })
	gone := make(chan struct{}, 1)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		defer func() { gone <- struct{}{} }()
		for {
			if _, err := w.Write(make([]byte, 32<<10)); err != nil {
				return
			}
		}
	})))))
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		resp := getResponse(t, c, "https://a.localhost/")
		select {
		case <-gone:
		case <-time.After(20 * time.Second):
			t.Errorf("%s: a client that reads nothing is still served", name)
		}
		await.True(t, "the request to end", func() bool { return r.load("a-1") == 0 })
		_ = resp.Body.Close()
	}
}

// load is how many requests a replica has in flight.
func (r *Router) load(id cluster.AllocationID) (n int64) {
	for u := range r.replicas.All() {
		if u.Allocation == id {
			n += u.InFlight()
		}
	}
	return n
}

func TestFirstByteTakesAtMost30Seconds(t *testing.T) {
	never := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	})
	inBubble(t, never, func(t *testing.T, b *bubble) {
		c := b.connect()
		start := time.Now()
		_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 2\r\n\r\n")
		time.Sleep(20 * time.Second)
		_, _ = io.WriteString(c, "xx") // the clock starts when the request is complete
		status, body := readRaw(t, c)
		between(t, "504", time.Since(start), 50*time.Second, 51*time.Second)
		if status != 504 || !strings.Contains(body, "H-timeout") || !strings.Contains(body, "within 30s") {
			t.Errorf("answer = %d %q", status, body)
		}
	})
}

func TestSilentAnswersAreCutAndNoisyOnesAreNot(t *testing.T) {
	beats := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rc := http.NewResponseController(w)
		for range 20 {
			_, _ = io.WriteString(w, ":\n")
			_ = rc.Flush()
			time.Sleep(50 * time.Second)
		}
		time.Sleep(time.Hour)
	})
	inBubble(t, beats, func(t *testing.T, b *bubble) {
		c := b.connect()
		go io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
		took, answer := ended(c)
		between(t, "silent answer cut", took, 19*50*time.Second+54*time.Second, 19*50*time.Second+56*time.Second)
		if strings.Count(answer, ":\n") < 20 {
			t.Errorf("answer = %q", answer)
		}
	})
}

func TestReplicaThatReadsNothingIsGivenUp(t *testing.T) {
	stuck := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { time.Sleep(time.Hour) })
	inBubble(t, stuck, func(t *testing.T, b *bubble) {
		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 10000000\r\n\r\n")
			_, _ = c.Write(make([]byte, 10000000))
		}()
		start := time.Now()
		status, _ := readRaw(t, c)
		between(t, "504", time.Since(start), 54*time.Second, 56*time.Second)
		if status != 504 {
			t.Errorf("status = %d, want 504", status)
		}
		_ = c.Close()
	})
}

func TestEarlyAnswerDoesNotWaitForTheRestOfTheRequest(t *testing.T) {
	early := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "too much", http.StatusRequestEntityTooLarge)
	})
	inBubble(t, early, func(t *testing.T, b *bubble) {
		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 1000000\r\n\r\n")
			_, _ = c.Write(make([]byte, 2000)) // and no more
		}()
		took, answer := ended(c)
		between(t, "connection closed", took, 0, 2*time.Second)
		if !strings.Contains(answer, " 413 ") || !strings.Contains(answer, "too much") {
			t.Errorf("answer = %q", answer)
		}
		if n := (&running{Router: b.r}).load("a-1"); n != 0 {
			t.Errorf("%d requests are still counted", n)
		}
	})
}

func TestSilentUpgradedConnectionsLive(t *testing.T) {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, brw, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
		_, _ = io.Copy(c, brw)
	})
	inBubble(t, echo, func(t *testing.T, b *bubble) {
		c := b.connect()
		_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
		br := bufio.NewReader(c)
		resp, err := http.ReadResponse(br, nil)
		if err != nil || resp.StatusCode != 101 {
			t.Fatal(resp, err)
		}
		for range 3 {
			time.Sleep(10 * time.Minute)
			_, _ = io.WriteString(c, "\x00\xffecho\r\n")
			if line, err := br.ReadString('\n'); err != nil || line != "\x00\xffecho\r\n" {
				t.Fatalf("after silence: %q, %v", line, err)
			}
		}
		_ = c.Close()
	})
}

func TestIdleClientsAreClosed(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		c := b.connect()
		go io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
		took, _ := ended(c)
		between(t, "idle connection closed", took, 59*time.Second, 61*time.Second)
	})
}

func TestKeptAliveConnectionHasNoOldDeadlines(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		c := b.connect()
		br := bufio.NewReader(c)
		for range 5 {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 1\r\n\r\nx")
			resp := readResponse(t, br)
			_ = readAll(t, resp)
			time.Sleep(50 * time.Second)
		}
	})
}

// lateEnd is a connection whose end takes 10 ms to arrive, as over a network.
type lateEnd struct{ net.Conn }

func (c lateEnd) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		time.Sleep(10 * time.Millisecond)
	}
	return n, err
}

func TestPOSTHardlyMeetsAClosingConnection(t *testing.T) {
	// The replica closes what is idle for 2 s, as gunicorn does. POSTs come at
	// every distance around it; none may be lost.
	synctest.Test(t, func(t *testing.T) {
		back := newHandoff(nil)
		replica := &http.Server{Handler: say("x"), IdleTimeout: 2 * time.Second}
		go replica.Serve(back)
		r := newRouter(Config{Dial: func(context.Context, cluster.Upstream) (net.Conn, error) {
			client, server := net.Pipe()
			back.give(server)
			return lateEnd{client}, nil
		}})
		up := r.replicas.List(cluster.Upstream{})
		go r.clock.Run(t.Context(), r.replicas.ExpireIdle)
		q := request{method: []byte("POST"), out: []byte("POST / HTTP/1.1\r\nHost: replica\r\nContent-Length: 4\r\n\r\nbody"), progress: &progressTimer{limits: &r.limits}}
		for gap := time.Second; gap < 3*time.Second; gap += 5 * time.Millisecond {
			a, err := r.sendTo(&exchange{}, up, &q)
			if err != nil {
				t.Fatalf("after %v: %v", gap, err)
			}
			if data, done, err := a.Part(true); string(data) != "x" || !done || err != nil {
				t.Fatalf("after %v: %q, %v", gap, data, err)
			}
			a.Done(q.progress.stopWaiting())
			time.Sleep(gap)
		}
		r.replicas.CloseIdle()
		if err := replica.Close(); err != nil && !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
		synctest.Wait()
	})
}

func TestClientsThatStopSendingOverHTTP2AreCut(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Idle = brief })
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(drain)))))
	pr, pw := io.Pipe()
	go io.WriteString(pw, "x")
	req, _ := http.NewRequest("POST", "https://a.localhost/", pr)
	resp := roundTrip(t, r.client(t), req)
	defer resp.Body.Close()
	if resp.StatusCode != 408 || resp.ProtoMajor != 2 {
		t.Errorf("answer = %d over %s, want 408", resp.StatusCode, resp.Proto)
	}
	_ = pr.Close()
}
