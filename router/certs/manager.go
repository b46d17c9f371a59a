package certs

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"paas/cluster"
	"paas/internal/wait"
)

// Certificates are obtained only for the hosts of the table. Each host has one goroutine until its certificate is in
// memory; certmagic's maintenance renews it from then on. A public certificate can take days, so the host is served
// with a certificate of the edge CA meanwhile. Signing that takes milliseconds, and earlier handshakes wait for it.
//
// A client without SNI, or with an unrouted name in the cluster's domain, gets the fallback certificate and an error
// page. Any other unrouted name is refused with unrecognized_name, because no certificate would match.

// maxConcurrentOrders limits how many certificates of one kind are obtained concurrently.
const maxConcurrentOrders = 16

// Manager obtains, keeps and serves certificates.
type Manager struct {
	config Config
	log    *slog.Logger
	wake   chan struct{} // capacity 1; signaled by Refresh, never closed
	local  *localStorage
	// fallback is nil before Open.
	fallback *fallback
	uploads  *uploads
	moved    chan struct{} // like wake, for the fallback
	repairs  chan struct{} // like wake, for keepRepairing
	// signers is nil before Open. It is read without a lock because certmagic needs it while holding its cache lock.
	signers atomic.Pointer[signers]

	// caches hold the certificates in memory, by kind. They are separate because
	// certmagic renews whatever is in a cache with that cache's issuer.
	caches [2]*certmagic.Cache

	mu      sync.Mutex
	acme    ACMEConfig
	hosts   map[string]*hostCert
	issuers map[string]bool // keys of all ACME issuers used so far
}

// signers holds the current certmagic configurations. It is immutable.
type signers struct {
	edge   *certmagic.Config
	public *certmagic.Config // nil without an ACME directory
	issuer acmeIssuer        // of public
}

func (s *signers) kind(rt *cluster.Route) certKind {
	if rt.Internal || rt.Certificate != "" && !rt.Ends || s.public == nil {
		return kindEdge
	}
	return kindACME
}

// config is nil for kindACME without an ACME directory.
func (s *signers) config(k certKind) *certmagic.Config {
	if k == kindACME {
		return s.public
	}
	return s.edge
}

// hostCert is the certificate of one host.
type hostCert struct {
	kind    certKind
	ready   chan struct{}                   // closed when a certificate is in memory, of any kind
	signers *signers                        // that its goroutine uses
	kept    atomic.Pointer[tls.Certificate] // see keepPublic
	own     bool                            // a certificate of this kind is in memory
	cancel  context.CancelFunc              // stops its goroutine; nil if that has not started
}

// release unblocks the waiting handshakes. The caller holds Manager.mu.
func (h *hostCert) release() {
	select {
	case <-h.ready:
	default:
		close(h.ready)
	}
}

// certKind distinguishes the edge CA from ACME.
type certKind uint8

const (
	kindEdge certKind = iota
	kindACME
)

// New returns a Manager. It starts nothing: call Open and then Run.
func New(cfg Config) *Manager {
	c := &Manager{
		config: cfg, log: cfg.Logger, acme: cfg.ACME, local: newLocalStorage(cfg.Dir, cfg.Logger),
		wake: make(chan struct{}, 1), moved: make(chan struct{}, 1), repairs: make(chan struct{}, 1),
		hosts: map[string]*hostCert{}, issuers: map[string]bool{},
	}
	c.uploads = newUploads(c.local, cfg.Remote, c.log)
	return c
}

// Refresh makes Run read the table again.
func (c *Manager) Refresh() {
	wait.Notify(c.wake)
	wait.Notify(c.moved)
}

// SetACME replaces the ACME settings and reports whether they changed. Certificates stay in use until new ones arrive.
func (c *Manager) SetACME(a ACMEConfig) (changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.acme == a {
		return false
	}
	c.acme = a
	if c.signers.Load() != nil {
		c.signers.Store(c.signersLocked())
	}
	c.Refresh()
	return true
}

// ACME returns the current ACME settings.
func (c *Manager) ACME() ACMEConfig {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.acme
}

// Open creates the caches. Call it before the first handshake, and then call Run.
func (c *Manager) Open() {
	for kind := range c.caches {
		c.caches[kind] = certmagic.NewCache(certmagic.CacheOptions{GetConfigForCert: c.configFor(certKind(kind)), Logger: c.zap()})
	}
	c.fallback = c.newFallback()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.signers.Store(c.signersLocked())
}

// Run obtains the certificates for the table until ctx ends.
func (c *Manager) Run(ctx context.Context) error {
	for _, cache := range c.caches {
		defer cache.Stop()
	}
	defer c.local.dir.flush()
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { c.local.dir.retryWrites(ctx) })
	wg.Go(func() { c.fallback.follow(ctx, c, c.moved) })
	wg.Go(func() { c.deleteExpired(ctx) })
	wg.Go(func() { c.replacePremature(ctx) })
	wg.Go(func() { c.keepRepairing(ctx) })
	slots := [2]chan struct{}{make(chan struct{}, maxConcurrentOrders), make(chan struct{}, maxConcurrentOrders)}
	c.Refresh()
	for {
		if !wait.For(ctx, c.wake) {
			return nil
		}
		if t := c.config.Table().Source(); t.Index > 0 {
			c.uploads.reconcile(ctx, t.Table(), &wg)
		}
		for host, h := range c.reconcile(ctx) {
			wg.Go(func() { c.provide(h.ctx, host, h, slots) })
		}
	}
}

func (c *Manager) zap() *zap.Logger { return zap.New(zapCore{handler: c.log.Handler()}) }

// edgeConfig returns the certmagic configuration for the edge CA.
func (c *Manager) edgeConfig() certmagic.Config {
	return certmagic.Config{
		Storage: c.local, Issuers: []certmagic.Issuer{edgeIssuer{c.config.Remote}}, Logger: c.zap(),
		OCSP:                certmagic.OCSPConfig{DisableStapling: true}, // public CAs have discontinued OCSP
		DisableStorageCheck: true,                                        // it would send 10 KiB through Raft
		DisableARI:          true,
		// The default, P-384, takes several times as long to sign a handshake.
		KeySource: certmagic.StandardKeyGenerator{KeyType: certmagic.P256},
	}
}

// signersLocked makes certmagic's configurations for the present settings.
func (c *Manager) signersLocked() *signers {
	base := c.edgeConfig()
	s := &signers{edge: certmagic.New(c.caches[kindEdge], base)}
	if c.acme.Directory == "" {
		return s
	}
	storage := newStorage(c.local, c.config.Remote, c.config.Node, c.log)
	base.Storage = storage
	base.DisableARI = false
	public := certmagic.New(c.caches[kindACME], base)
	issuer, err := c.newACMEIssuer(public, storage, c.acme, c.zap())
	if err != nil {
		c.log.Error("no ACME certificates", "err", err)
		return s
	}
	public.Issuers = c.withSecond(public, storage, issuer)
	for _, i := range public.Issuers {
		c.issuers[i.IssuerKey()] = true
	}
	s.public, s.issuer = public, issuer
	return s
}

// configFor returns the callback with which certmagic finds the configuration for renewing a certificate.
func (c *Manager) configFor(k certKind) func(certmagic.Certificate) (*certmagic.Config, error) {
	return func(cert certmagic.Certificate) (*certmagic.Config, error) {
		if len(cert.Names) == 0 {
			return nil, errors.New("certificate without a name")
		}
		cfg := c.signers.Load().config(k)
		if c.config.Table().Exact(cert.Names[0]) == nil || cfg == nil {
			return nil, fmt.Errorf("domain %s no longer needs this certificate", cert.Names[0])
		}
		return cfg, nil
	}
}

type startedCert struct {
	*hostCert
	ctx     context.Context
	issuers func() []string // see storedIssuers
}

// reconcile drops the hosts that left the table, and returns the hosts that need a goroutine.
func (c *Manager) reconcile(ctx context.Context) map[string]startedCert {
	c.mu.Lock()
	defer c.mu.Unlock()
	signers, routes := c.signers.Load(), c.config.Table()
	for host, h := range c.hosts {
		if rt := routes.Exact(host); rt == nil {
			c.stopLocked(host, h)
			c.drop(host, kindEdge, kindACME)
		} else if h.kind != signers.kind(rt) || h.kind == kindACME && h.signers != signers {
			c.stopLocked(host, h) // its certificate serves until the next one is there
			c.hostLocked(signers, host, rt).kept.CompareAndSwap(nil, h.kept.Load())
		}
	}
	start, issuers := map[string]startedCert{}, c.storedIssuers(ctx)
	for _, rt := range routes.Source().Table().Routes {
		host := strings.ToLower(string(rt.Host))
		h := c.hostLocked(signers, host, routes.Exact(host))
		if h.cancel == nil {
			var hctx context.Context
			hctx, h.cancel = context.WithCancel(ctx)
			start[host] = startedCert{h, hctx, issuers}
		}
	}
	return start
}

// drop removes a host's certificates of these kinds from memory.
func (c *Manager) drop(host string, kinds ...certKind) {
	for _, k := range kinds {
		c.caches[k].RemoveManaged([]certmagic.SubjectIssuer{{Subject: host}})
	}
}

func (c *Manager) stopLocked(host string, h *hostCert) {
	if h.cancel != nil {
		h.cancel()
	}
	delete(c.hosts, host)
}

func (c *Manager) hostLocked(s *signers, host string, rt *cluster.Route) *hostCert {
	h := c.hosts[host]
	if h == nil {
		h = &hostCert{kind: s.kind(rt), signers: s, ready: make(chan struct{})}
		h.kept.Store(c.cached(host, kindACME))
		if c.find(host, h.kind) != nil {
			close(h.ready) // the other kind serves meanwhile
		}
		c.hosts[host] = h
	}
	return h
}
