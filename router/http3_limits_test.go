package router

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// The successor of a killed router resets its connections immediately.
func TestHTTP3ClientsAreResetAfterACrash(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	table := tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x"))))
	r.SetTable(table)
	c := r.client3(t)
	get(t, c, "https://a.localhost/")
	if err := errors.Join(r.quic.socket.Close(), r.secure.Close()); err != nil { // nothing is said to the client
		t.Fatal(err)
	}
	next := start(t, r.store, func(c *Config) { c.HTTP3, c.Dir, c.HTTPS = true, r.config.Dir, r.HTTPSAddr().String() })
	next.SetTable(table)
	c.Timeout = 20 * time.Second // less than the client's idle timeout of 30 s
	resp, err := c.Get("https://a.localhost/")
	if err != nil && !os.IsTimeout(err) {
		resp, err = c.Get("https://a.localhost/")
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = readAll(t, resp)
}

// TestHTTP3HasTheSameLimits: clients that send or take nothing lose their request, and no replica waits for them.
func TestHTTP3HasTheSameLimits(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { withHTTP3(c); c.Limits.Idle = brief })
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, err := io.Copy(io.Discard, req.Body)
		for ; err == nil; _, err = w.Write(make([]byte, 32<<10)) {
		}
	})))))
	t.Run("a body that stops", func(t *testing.T) {
		in, out := io.Pipe()
		go func() { _, _ = io.WriteString(out, "half") }()
		resp, err := r.client3(t).Post("https://a.localhost/", "text/plain", in)
		if err != nil {
			t.Fatal(err)
		}
		_ = out.Close()
		if body := readAll(t, resp); resp.StatusCode != 408 || !strings.Contains(body, failSlowClient.code) {
			t.Errorf("answer %d %q", resp.StatusCode, body)
		}
		await.True(t, "the replica to be free", func() bool { return r.load("a-1") == 0 })
	})
	t.Run("an answer that is not read", func(t *testing.T) {
		before := r.Metrics().SlowClients
		resp := getResponse(t, r.client3(t), "https://a.localhost/")
		defer resp.Body.Close()
		await.True(t, "the replica to be free", func() bool { return r.load("a-1") == 0 })
		r.rest(t)
		if got := r.Metrics().SlowClients - before; got != 1 {
			t.Errorf("%d slow clients were counted, want 1", got)
		}
		if _, err := io.Copy(io.Discard, resp.Body); err == nil {
			t.Error("the answer has an end")
		}
	})
	t.Run("a name that nobody has", func(t *testing.T) {
		before := r.Metrics().Handshakes
		if _, err := r.client3(t).Get("https://nobody.example.com/"); err == nil || !strings.Contains(err.Error(), "unrecognized name") {
			t.Errorf("the handshake ended with %v", err)
		}
		await.True(t, "the handshake to be counted", func() bool { return r.Metrics().Handshakes == before+1 })
		await.True(t, "no handshake to be under way", func() bool { return r.quic.handshakes.Load() == 0 })
	})
}
