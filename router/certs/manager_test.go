package certs

import (
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/caddyserver/certmagic"
	"go.uber.org/goleak"

	"paas/cluster"
	"paas/cluster/routeset"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
	"paas/router/statedir"
)

func TestMain(m *testing.M) {
	// certmagic keeps one rate limiter per ACME account for the life of the process.
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/caddyserver/certmagic.(*RingBufferRateLimiter).permit"))
}

// hostList is a route table without wildcards.
type hostList struct{ cluster.RouteTable }

func (l *hostList) Source() routeset.Set             { return routeset.FromTable(&l.RouteTable) }
func (l *hostList) Match(host string) *cluster.Route { return l.Exact(host) }

func (l *hostList) Exact(host string) *cluster.Route {
	for i := range l.Routes {
		if string(l.Routes[i].Host) == host {
			return &l.Routes[i]
		}
	}
	return nil
}

// startManager runs a Manager until the test ends. serve replaces the hosts of its table.
func startManager(t *testing.T, s *certstest.Store, acme ACMEConfig) (m *Manager, serve func(hosts ...cluster.Hostname)) {
	t.Helper()
	return startManagerIn(t, statedir.New(certstest.TempDir(t)), s, acme)
}

func startManagerIn(t *testing.T, dir *statedir.Dir, s *certstest.Store, acme ACMEConfig) (*Manager, func(...cluster.Hostname)) {
	t.Helper()
	l := fixture.Listen(t) // occupies the port, so that certmagic does not listen itself
	var table atomic.Pointer[hostList]
	table.Store(&hostList{})
	m := New(Config{
		Node: "n1", Dir: dir, Remote: s, ACME: acme, Lookup: certstest.LookupLoopback,
		Dial:   certstest.DialRefused,
		Table:  func() Table { return table.Load() },
		Addrs:  func() (net.Addr, net.Addr) { return l.Addr(), l.Addr() },
		Logger: slog.New(slog.DiscardHandler),
	})
	m.Open()
	var wg sync.WaitGroup
	wg.Go(func() { _ = m.Run(t.Context()) })
	t.Cleanup(wg.Wait)
	return m, func(hosts ...cluster.Hostname) {
		next := &hostList{cluster.RouteTable{Index: 1}}
		for _, host := range hosts {
			next.Routes = append(next.Routes, cluster.Route{Host: host})
		}
		table.Store(next)
		m.Refresh()
	}
}

func TestCertificatesFollowTheTable(t *testing.T) {
	m, serve := startManager(t, certstest.NewStore(t), ACMEConfig{})
	serve("a.localhost")
	await.True(t, "the certificate", func() bool { return m.find("a.localhost", kindEdge) != nil })
	serve()
	await.True(t, "the certificate to be dropped", func() bool { return m.find("a.localhost", kindEdge) == nil })
}

func TestEdgeCertificateWithAnotherKeyIsReplaced(t *testing.T) {
	const host = "a.localhost"
	m, serve := startManager(t, certstest.NewStore(t), ACMEConfig{})
	if err := m.signers.Load().edge.ObtainCertSync(t.Context(), host); err != nil {
		t.Fatal(err)
	}
	key := certmagic.StorageKeys.SitePrivateKey(edgeIssuerKey, host)
	if err := m.local.Store(t.Context(), key, certstest.PrivateKey(t)); err != nil {
		t.Fatal(err)
	}
	serve(host)
	await.True(t, "the certificate", func() bool { return m.find(host, kindEdge) != nil })
}

func TestCertificateIsObtainedWhileWritesFail(t *testing.T) {
	m, serve := startManagerIn(t, unwritableDir(t), certstest.NewStore(t), ACMEConfig{})
	serve("a.localhost")
	await.True(t, "the certificate", func() bool { return m.find("a.localhost", kindEdge) != nil })
}

// unwritableDir returns an empty directory in which writes fail until its Create method is called.
func unwritableDir(t *testing.T) *statedir.Dir {
	return statedir.New(filepath.Join(certstest.TempDir(t), "missing"))
}
