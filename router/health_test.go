package router

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"paas/router/certs/certstest"
)

func TestHealthChecksPassOnlyWithRoutesAndUntilAStop(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	want := func(status int) {
		t.Helper()
		for _, head := range []string{"GET /healthz HTTP/1.0\r\n\r\n", "HEAD /healthz HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n"} {
			plain, err := net.Dial("tcp", r.HTTPAddr().String())
			if err != nil {
				t.Fatal(err)
			}
			_, _ = io.WriteString(plain, head)
			if got := readResponse(t, bufio.NewReader(plain)).StatusCode; got != status {
				t.Errorf("%q gets %d, want %d", head, got, status)
			}
			_ = plain.Close()
		}
	}
	want(http.StatusServiceUnavailable)
	r.SetTable(below("apps.example.com", tableOf(1, routeTo("a.apps.example.com", backend(t, "a-1", say("the app's own"))))))
	answers(t, r)
	for _, step := range []struct {
		change func()
		status int
	}{
		{func() {}, http.StatusOK},
		{func() { r.SetDraining(true) }, http.StatusServiceUnavailable},
		{func() { r.SetDraining(false) }, http.StatusOK},
	} {
		step.change()
		want(step.status)
		for _, c := range []*http.Client{r.client(t), r.client1(t)} {
			if got, body := get(t, c, "https://nobody.apps.example.com/healthz"); got != step.status {
				t.Errorf("over TLS: %d %q, want %d", got, body, step.status)
			}
			if _, body := get(t, c, "https://a.apps.example.com/healthz"); body != "the app's own" {
				t.Errorf("an app's path gets %q", body)
			}
		}
	}
}

func TestAStopWaitsOnlyAsLongAsLoadBalancersNeed(t *testing.T) {
	for name, tt := range map[string]struct {
		checks          int
		interval, pause time.Duration
		want            time.Duration
	}{
		"no load balancer": {},
		"one request":      {checks: 1},
		"every 2 s":        {checks: 5, interval: 2 * time.Second, want: 7 * time.Second},
		"every 30 s":       {checks: 2, interval: 30 * time.Second, want: maxWithdrawal},
		"no longer":        {checks: 5, interval: 2 * time.Second, pause: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, say("app"), func(t *testing.T, b *bubble) {
				b.r.SetTable(tableOf(9))
				c := b.client(t, "http/1.1")
				for range tt.checks {
					time.Sleep(tt.interval)
					if status, body := get(t, c, "https://a.localhost/healthz"); status != http.StatusOK {
						t.Fatalf("%d %q", status, body)
					}
				}
				time.Sleep(tt.pause)
				synctest.Wait()
				began := time.Now()
				b.r.Withdraw(t.Context())
				if time.Since(began) != tt.want {
					t.Errorf("it has waited %s, want %s", time.Since(began), tt.want)
				}
				if status, _ := get(t, c, "https://a.localhost/healthz"); status != http.StatusServiceUnavailable {
					t.Errorf("afterwards, a check gets %d", status)
				}
			})
		})
	}
}

func TestADrainMovesKeptConnectionsOnlyBehindALoadBalancer(t *testing.T) {
	for _, proto := range []string{"http/1.1", "h2"} {
		for _, checks := range []int{0, 3} {
			inBubble(t, say("app"), func(t *testing.T, b *bubble) {
				for range checks {
					b.r.health.record(checker{client: "10.0.0.9"}, time.Now())
					time.Sleep(2 * time.Second)
				}
				c := b.client(t, proto)
				for second := 0; second <= 8; second += 2 {
					b.r.SetDraining(true)
					time.Sleep(time.Second)
					get(t, c, "https://a.localhost/")
					time.Sleep(time.Second)
					if moved := len(b.clients) > 1; moved != (checks > 0 && second == 8) {
						t.Errorf("%s, %d checks: %d connections after %d s", proto, checks, len(b.clients), second)
					}
				}
			})
		}
	}
}
