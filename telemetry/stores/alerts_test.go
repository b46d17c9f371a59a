package stores

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/telemetry"
)

// The alert fires early enough to act on, but not before renewal is due, however short the certificate's lifetime.
func TestCertificatesAlertBeforeTheyEnd(t *testing.T) {
	const day = 24 * time.Hour
	s := openTemp(t)
	now := time.Now()
	m := telemetry.Moment{At: now.UnixMilli()}
	for host, c := range map[cluster.Hostname]struct{ life, left time.Duration }{
		"quarter-late": {90 * day, 13 * day}, "quarter-fine": {90 * day, 15 * day},
		"week-late": {160 * time.Hour, day}, "week-fine": {160 * time.Hour, 3 * day},
		"year-late": {365 * day, 13 * day}, "year-fine": {365 * day, 30 * day},
	} {
		m.Readings = append(m.Readings, metric.CertificateSamples(host, now.Add(c.left-c.life), now.Add(c.left)))
	}
	if err := write(t, s, &telemetry.Batch{At: m.At, Moments: []telemetry.Moment{m}}); err != nil {
		t.Fatal(err)
	}
	rules := cluster.DefaultAlertRules()
	rule := rules[slices.IndexFunc(rules, func(r cluster.AlertRule) bool { return r.Name == "certificate-expiry" })]
	got := ask(t, s, "query", url.Values{"query": {rule.Query}, "time": {now.Format(time.RFC3339Nano)}})
	if strings.Count(got, "-late") != 3 || strings.Contains(got, "-fine") {
		t.Errorf("alerts for %s, want the three late ones", got)
	}
}
