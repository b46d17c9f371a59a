//go:build e2e && faults

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// On a server with 512 MiB, 45 replicas with 1,000 series each exceed the share of the metrics store that replicas get.
func TestFaultMetricsStoreFull(t *testing.T) {
	h := placeSmallHost(t)
	h.start()

	dir := h.repo("static")
	var metrics strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&metrics, "jobs{queue=\"%d\"} 1\n", i)
	}
	h.write(dir, "metrics.txt", metrics.String())
	h.write(dir, "paas.toml", "[process.web]\nmetrics = \"/metrics.txt\"\n")
	h.commit(dir, "Metrics")
	h.must(dir, "apps", "create", "site")
	h.push(dir)
	h.awaitMetric("one replica fits", `count(jobs)`, 1000)
	if out := h.must(dir, "alerts"); strings.Contains(out, "is full") {
		t.Errorf("the alert fires too early:\n%s", out)
	}

	h.must(dir, "scale", "web=45")
	h.await("the alert fires", 3*time.Minute, func() string {
		return lacks(h.must(dir, "alerts"), "add memory or a remote write drain")
	})
	h.awaitMetric("old series continue", `count(timestamp(jobs{instance="web.1"}) > time() - 30)`, 1000)
	h.awaitMetric("metrics of apps continue", `paas_app_instances{app="site",state="healthy"}`, 45)
	h.serves("https://site.localhost/", "static site")
}
