//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// An app's metrics and logs are stored, can be queried after its containers are gone, and survive a restart of the
// telemetry process.
func TestTelemetry(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	dir := h.repo("static")
	h.write(dir, "metrics.txt", "# TYPE jobs_total counter\njobs_total{queue=\"mail\"} 12\n")
	h.write(dir, "paas.toml", "[process.web]\nmetrics = \"/metrics.txt\"\n")
	h.commit(dir, "Metrics")
	h.must(dir, "apps", "create", "site")
	h.push(dir)
	for i := range 20 {
		h.get(fmt.Sprintf("https://site.localhost/page-%d?secret=1", i))
	}
	h.awaitMetric("the router's requests", `sum(paas_router_requests_total{code_class="4xx"})`, 20)
	h.awaitMetric("the first requests in rates", `sum(increase(paas_router_requests_total{code_class="4xx"}[10m])) > bool 19`, 1)
	h.awaitMetric("the app's own metrics", `jobs_total{queue="mail",instance="web.1"}`, 12)
	h.awaitMetric("the replica's memory", `paas_instance_memory_bytes{app="site"} > bool 1e6`, 1)
	h.awaitMetric("healthy replicas", `paas_app_instances{app="site",state="healthy"}`, 1)
	h.awaitLines(dir, 20, "--source", "router", "--grep", "/page-", "-n", "100")
	h.awaitLines(dir, 1, "--source", "build", "--grep", "Storing the image")
	h.awaitLines(dir, 1, "--source", "audit", "--grep", "app site created")
	if out := h.must(dir, "logs", "--source", "router", "-n", "100"); strings.Contains(out, "secret") {
		t.Errorf("queries are written down:\n%s", out)
	}

	t.Run("the process dies", func(t *testing.T) {
		h.t = t
		pid := h.telemetry()
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		h.serves("https://site.localhost/", "static site")
		h.push(h.changed(dir))
		h.awaitMetric("what was measured before", `max_over_time(jobs_total[10m])`, 12)
		h.awaitLines(dir, 20, "--source", "router", "--grep", "/page-", "-n", "100")
		if now := h.telemetry(); now == pid {
			t.Errorf("process %d was not started again", pid)
		}
	})
	h.t = t

	h.must(dir, "scale", "web=0")
	h.await("no container is left", 30*time.Second, func() string { return h.containers("site") })
	h.awaitLines(dir, 1, "--source", "app", "--grep", "serving static site")
	if out := h.must(dir, "logs"); !strings.Contains(out, "serving static site") {
		t.Errorf("paas logs of an app without replicas:\n%s", out)
	}
}

// changed commits something and returns dir.
func (h *host) changed(dir string) string {
	h.t.Helper()
	h.write(dir, "now.txt", time.Now().String())
	h.commit(dir, "Another page")
	return dir
}

// awaitMetric waits until the newest value of a query is want.
func (h *host) awaitMetric(what, query string, want float64) {
	h.t.Helper()
	h.await(what+": "+query, 60*time.Second, func() string {
		out, errs, code := h.paas(h.home, "metrics", query, "--since", "10m", "--json")
		var series []struct {
			Points []struct{ Value float64 }
		}
		if code != 0 || json.Unmarshal([]byte(out), &series) != nil || len(series) != 1 || len(series[0].Points) == 0 {
			return fmt.Sprintf("exit %d: %.500s%s", code, out, errs)
		}
		if got := series[0].Points[len(series[0].Points)-1].Value; got != want {
			return fmt.Sprintf("it is %v, want %v", got, want)
		}
		return ""
	})
}

// awaitLines waits until paas logs finds exactly want lines, or at least one if want is 1.
func (h *host) awaitLines(dir string, want int, args ...string) {
	h.t.Helper()
	h.await(fmt.Sprintf("%d lines of paas logs %v", want, args), 30*time.Second, func() string {
		out, errs, code := h.paas(dir, append([]string{"logs", "--since", "1h"}, args...)...)
		if n := strings.Count(out, "\n"); code != 0 || n != want && (want != 1 || n < 1) {
			return fmt.Sprintf("exit %d, %d lines:\n%s%s", code, n, tail(out, 5), errs)
		}
		return ""
	})
}

// telemetry returns the PID of the host's telemetry process, or 0 if it does not run.
func (h *host) telemetry() int {
	h.t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		h.t.Fatal(err)
	}
	for _, dir := range all {
		line, _ := os.ReadFile(filepath.Join(dir, "cmdline")) // it may have ended
		cwd, _ := os.Readlink(filepath.Join(dir, "cwd"))
		if strings.Contains(string(line), "telemetry-stores") && cwd == filepath.Join(h.data, "telemetry") {
			pid, err := strconv.Atoi(filepath.Base(dir))
			if err != nil {
				h.t.Fatal(err)
			}
			return pid
		}
	}
	return 0
}
