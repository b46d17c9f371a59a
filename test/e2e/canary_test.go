//go:build e2e

package e2e

import (
	"context"
	"io"
	"strings"
	"sync"
	"testing"
	"time"
)

// releaseCounter sends requests at a fixed rate and counts the responses of each release.
type releaseCounter struct {
	mu       sync.Mutex
	answers  map[string]int // by the text after "release=", or "500"
	lost     []string       // requests that no release served
	cancel   context.CancelFunc
	finished sync.WaitGroup
}

func (h *host) share(url string, rate int) *releaseCounter {
	s := &releaseCounter{answers: map[string]int{}}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.finished.Go(func() {
		tick := time.NewTicker(time.Second / time.Duration(rate))
		defer tick.Stop()
		for ctx.Err() == nil {
			s.finished.Go(func() { s.ask(h, url) })
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
		}
	})
	return s
}

func (s *releaseCounter) ask(h *host, url string) {
	res, err := h.client.Get(url)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.lost = append(s.lost, err.Error())
		return
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	_, release, known := strings.Cut(string(body), "release=")
	switch {
	case err != nil || !known || res.Header.Get("X-Router-Error") != "":
		s.lost = append(s.lost, res.Status+" "+string(body))
	default:
		release, _, _ = strings.Cut(release, " ")
		s.answers[release]++
		if res.StatusCode == 500 {
			s.answers["500"]++
		}
	}
}

// stop returns how many requests each release served since the last call, and fails the test if one was lost.
func (s *releaseCounter) stop(t *testing.T) map[string]int {
	t.Helper()
	s.cancel()
	s.finished.Wait()
	if len(s.lost) > 0 {
		t.Errorf("%d requests were lost, the first: %s", len(s.lost), s.lost[0])
	}
	return s.answers
}

// With 10 % of the requests, a release that does as well as the previous one is promoted, and a release with 10 %
// errors is rolled back.
func TestFailingCanaryIsRolledBack(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "finch")
	h.push(dir)
	const rate = 50
	manifest := "[deploy]\ncanary = \"10%\"\ncanary_time = \""

	h.write(dir, "paas.toml", manifest+"20s\"\n")
	h.commit(dir, "Begin as a canary")
	asked := h.share("https://finch.localhost/", rate)
	said := h.push(dir)
	contains(t, "push", said, "v2 gets 10% of requests", "0% for v1", "v2 is live")
	t.Logf("the good release: %v", asked.stop(t))

	h.write(dir, "paas.toml", manifest+"3m\"\n")
	h.write(dir, "Procfile", "web: /probe -fails 10\n")
	h.commit(dir, "Fail every tenth request")
	asked = h.share("https://finch.localhost/", rate)
	began := time.Now()
	said, code := h.git(dir, "push", "paas", "main")
	took := time.Since(began).Round(time.Second)
	answers := asked.stop(t)
	t.Logf("the bad release: %v, taken back after %v", answers, took)
	if code == 0 || took > 2*time.Minute {
		t.Errorf("the push of a release that fails exits with %d after %v", code, took)
	}
	contains(t, "push", said, "v3 failed as a canary; v2 is still live", "requests failed, compared with 0% for v2")
	if all := answers["v2"] + answers["v3"]; answers["v3"] > all/8 {
		t.Errorf("it got %d of %d requests, want a tenth", answers["v3"], all)
	}
	out, errs, _ := h.paas(dir, "status")
	contains(t, "status", out+errs, "v3 failed as a canary", "requests failed")
	contains(t, "events", h.must(dir, "events"), "v3 gets 10% of requests", "v3 failed")
	h.serves("https://finch.localhost/", "release=v2")
}
