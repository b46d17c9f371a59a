package certs

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/setting"
)

// internalSamples reports the domains of Uncertified, for an alert.
func (m *Manager) internalSamples(st *cluster.State, expiries *expiryCache) (all []metric.SampleSet) {
	for _, host := range m.uncertified(st, expiries) {
		s := metric.SampleSet{Labels: []string{"host", host}}
		s.Add(metric.CertificateInternal, 1)
		all = append(all, s)
	}
	return all
}

// Uncertified returns the public domains that have no valid public certificate, sorted. The default domains of apps are
// reported together as *.DOMAIN, because they fail for one reason.
func (m *Manager) Uncertified(st *cluster.State) []string {
	return m.uncertified(st, m.newExpiryCache())
}

func (m *Manager) newExpiryCache() *expiryCache {
	return &expiryCache{sealer: m.Sealer, known: map[string]expiry{}}
}

func (m *Manager) uncertified(st *cluster.State, expiries *expiryCache) []string {
	if v := m.EffectiveSettings(st); v.Directory() == "" && v[setting.TrustProxy] != "" {
		return nil // the proxy has the public certificates
	}
	valid, now := map[string]bool{}, time.Now()
	for f := range st.Files("certificates/") {
		if name, ok := strings.CutSuffix(path.Base(f.Key), ".crt"); ok && expiries.get(f).until.After(now) {
			valid[name] = true
		}
	}
	hosts := map[string]bool{}
	for app := range m.cfg.Routes(st).All() {
		for _, rt := range app.Routes {
			host := string(rt.Host)
			if rt.Host.Private() || rt.Certificate != "" || valid[host] || rt.Idle && !rt.Wakes {
				continue
			}
			if rt.App != "" && st.Settings().AppOf(rt.Host) == rt.App {
				host = "*" + strings.TrimPrefix(host, string(rt.App))
			}
			hosts[host] = true
		}
	}
	return slices.Sorted(maps.Keys(hosts))
}
