package router

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"paas/wait"
)

// Certificates are wanted for the hosts of the table and for nothing else. Each
// host has one goroutine, from its first appearance until it has its certificate
// in memory; certmagic's maintenance renews it from then on. A public certificate
// can take days to come, so its host is served with one of the edge CA meanwhile.
// That takes milliseconds, and handshakes that come earlier wait.
//
// A client that names no server, or a host of the cluster's own domain that nobody
// has, gets the fallback's certificate and is told so with a page. Whoever names
// another host outside the table is refused with unrecognized_name: no certificate
// could be the right one.

// issuing is how many certificates of one kind are obtained at once.
const issuing = 16

// certs obtains, keeps and serves certificates.
type certs struct {
	r     *Router
	wake  chan struct{} // capacity 1; sent by refresh, never closed
	local *localStorage
	// fallback is nil before open.
	fallback *fallback
	uploads  *uploads
	moved    chan struct{} // capacity 1; sent by refresh, for the fallback
	// signers is nil before open. It is read without a lock because certmagic
	// asks for it with its cache locked.
	signers atomic.Pointer[signers]

	// caches hold the certificates in memory, by kind. They are separate because
	// certmagic renews whatever is in a cache with that cache's issuer.
	caches [2]*certmagic.Cache

	mu      sync.Mutex
	acme    ACMEConfig
	hosts   map[string]*hostCert
	issuers map[string]bool // keys of all ACME issuers there ever were
}

// signers is who signs certificates at present. It is never changed.
type signers struct {
	edge   *certmagic.Config
	public *certmagic.Config // nil without an ACME directory
	issuer acmeIssuer        // of public
}

func (s *signers) kind(rt *route) certKind {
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
	kind   certKind
	ready  chan struct{}      // closed when a certificate is in memory, of any kind
	own    bool               // one of this kind is in memory
	cancel context.CancelFunc // ends its goroutine; nil if that did not begin
}

// release lets the handshakes that wait go on. certs.mu is held.
func (h *hostCert) release() {
	select {
	case <-h.ready:
	default:
		close(h.ready)
	}
}

// certKind says who signs.
type certKind uint8

const (
	kindEdge certKind = iota
	kindACME
)

func newCerts(r *Router) *certs {
	c := &certs{r: r, wake: make(chan struct{}, 1), moved: make(chan struct{}, 1), acme: r.config.ACME, hosts: map[string]*hostCert{},
		issuers: map[string]bool{}, local: newLocalStorage(r.dir)}
	c.uploads = newUploads(c.local, r.config.Certificates, r.log)
	return c
}

// refresh makes run look at the table again.
func (c *certs) refresh() {
	wait.Notify(c.wake)
	wait.Notify(c.moved)
}

func (c *certs) setACME(a ACMEConfig) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.acme == a {
		return
	}
	c.acme = a
	if c.signers.Load() != nil {
		c.signers.Store(c.signersLocked())
	}
	c.refresh()
	wait.Notify(c.r.unsaved)
}

func (c *certs) settings() ACMEConfig {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.acme
}

// open must come before the first handshake, and run after it.
func (c *certs) open() {
	for kind := range c.caches {
		c.caches[kind] = certmagic.NewCache(certmagic.CacheOptions{GetConfigForCert: c.configFor(certKind(kind)), Logger: c.zap()})
	}
	c.fallback = c.newFallback()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.signers.Store(c.signersLocked())
}

// run obtains what the table needs until ctx ends.
func (c *certs) run(ctx context.Context) error {
	for _, cache := range c.caches {
		defer cache.Stop()
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { c.fallback.follow(ctx, c, c.moved) })
	wg.Go(func() { c.tidy(ctx) })
	slots := [2]chan struct{}{make(chan struct{}, issuing), make(chan struct{}, issuing)}
	c.refresh()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.wake:
		}
		if t := c.r.table.Load(); t.source.Index > 0 {
			c.uploads.reconcile(ctx, t, &wg)
		}
		for host, h := range c.reconcile(ctx) {
			wg.Go(func() { c.provide(h.ctx, host, h.hostCert, slots) })
		}
	}
}

func (c *certs) zap() *zap.Logger { return zap.New(zapCore{handler: c.r.log.Handler()}) }

// edgeConfig makes certmagic ask the edge CA.
func (c *certs) edgeConfig() certmagic.Config {
	return certmagic.Config{
		Storage: c.local, Issuers: []certmagic.Issuer{edgeIssuer{c.r.config.Certificates}}, Logger: c.zap(),
		OCSP:                certmagic.OCSPConfig{DisableStapling: true}, // public CAs have given it up
		DisableStorageCheck: true,                                        // it would send 10 KiB through Raft
		DisableARI:          true,
	}
}

// signersLocked makes certmagic's configurations for the present settings.
func (c *certs) signersLocked() *signers {
	base := c.edgeConfig()
	s := &signers{edge: certmagic.New(c.caches[kindEdge], base)}
	if c.acme.Directory == "" {
		return s
	}
	storage := newStorage(c.local, c.r.config.Certificates, c.r.config.Node, c.r.log)
	base.Storage = storage
	base.DisableARI = false
	public := certmagic.New(c.caches[kindACME], base)
	issuer, err := c.r.newACMEIssuer(public, storage, c.acme, c.zap())
	if err != nil {
		c.r.log.Error("no ACME certificates", "err", err)
		return s
	}
	public.Issuers = c.withSecond(public, storage, issuer)
	for _, i := range public.Issuers {
		c.issuers[i.IssuerKey()] = true
	}
	s.public, s.issuer = public, issuer
	return s
}

// configFor tells certmagic how the certificates of a kind are renewed.
func (c *certs) configFor(k certKind) func(certmagic.Certificate) (*certmagic.Config, error) {
	return func(cert certmagic.Certificate) (*certmagic.Config, error) {
		if len(cert.Names) == 0 {
			return nil, errors.New("certificate without a name")
		}
		cfg := c.signers.Load().config(k)
		if c.r.table.Load().routes[cert.Names[0]] == nil || cfg == nil {
			return nil, fmt.Errorf("host %s needs no such certificate any more", cert.Names[0])
		}
		return cfg, nil
	}
}

type startedCert struct {
	*hostCert
	ctx context.Context
}

// reconcile compares the hosts with the table: it drops what left and returns
// what needs a goroutine now.
func (c *certs) reconcile(ctx context.Context) map[string]startedCert {
	c.mu.Lock()
	defer c.mu.Unlock()
	signers, routes := c.signers.Load(), c.r.table.Load().routes
	for host, h := range c.hosts {
		if rt := routes[host]; rt == nil {
			c.stopLocked(host, h)
			c.drop(host, kindEdge, kindACME)
		} else if h.kind != signers.kind(rt) {
			c.stopLocked(host, h) // its certificate serves until the other kind is there
		}
	}
	start := map[string]startedCert{}
	for host, rt := range routes {
		h := c.hostLocked(signers, host, rt)
		if h.cancel == nil {
			var hctx context.Context
			hctx, h.cancel = context.WithCancel(ctx)
			start[host] = startedCert{h, hctx}
		}
	}
	return start
}

// drop removes a host's certificates of these kinds from memory.
func (c *certs) drop(host string, kinds ...certKind) {
	for _, k := range kinds {
		c.caches[k].RemoveManaged([]certmagic.SubjectIssuer{{Subject: host}})
	}
}

func (c *certs) stopLocked(host string, h *hostCert) {
	if h.cancel != nil {
		h.cancel()
	}
	delete(c.hosts, host)
}

func (c *certs) hostLocked(s *signers, host string, rt *route) *hostCert {
	h := c.hosts[host]
	if h == nil {
		h = &hostCert{kind: s.kind(rt), ready: make(chan struct{})}
		if c.find(host, h.kind) != nil {
			close(h.ready) // the other kind's, which is good enough meanwhile
		}
		c.hosts[host] = h
	}
	return h
}

// provide gets host's certificate into memory: from disk, which needs no server,
// else from storage or its issuer, as often as it takes.
func (c *certs) provide(ctx context.Context, host string, h *hostCert, slots [2]chan struct{}) {
	cfg := c.signers.Load().config(h.kind)
	if cfg == nil { // ACME has just been turned off, and reconcile comes again
		return
	}
	if cert, err := cfg.CacheManagedCertificate(diskOnly(ctx), host); err == nil {
		c.provided(host, h)
		if cert.NeedsRenewal(cfg) {
			_ = c.caches[h.kind].RenewManagedCertificates(ctx) // never an error: it only queues
		}
		return
	}
	if h.kind == kindACME {
		if _, err := cfg.CacheManagedCertificate(ctx, host); err == nil { // another router ordered it
			c.provided(host, h)
			return
		}
		var interim sync.WaitGroup
		defer interim.Wait()
		ictx, cancel := context.WithCancel(ctx)
		defer cancel()
		interim.Go(func() { c.bridge(ictx, host, h, slots[kindEdge]) })
	}
	if c.persist(ctx, cfg, host, h.kind, slots[h.kind]) {
		c.provided(host, h)
	}
}

// bridge has host served with a certificate of the edge CA until the public one is there.
func (c *certs) bridge(ctx context.Context, host string, h *hostCert, slots chan struct{}) {
	if c.persist(ctx, c.signers.Load().edge, host, kindEdge, slots) {
		c.bridged(host, h)
	}
}

// persist obtains a certificate until that succeeds, and reports whether it did
// before ctx ended.
func (c *certs) persist(ctx context.Context, cfg *certmagic.Config, host string, k certKind, slots chan struct{}) bool {
	for retry := (retry{kind: k}); ; {
		select {
		case <-ctx.Done():
			return false
		case slots <- struct{}{}:
		}
		err := c.obtain(ctx, cfg, host)
		<-slots
		if err == nil {
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		delay, level := retry.next(err)
		c.r.log.Log(ctx, level, "certificate not obtained", "host", host, "err", err)
		_ = wait.Sleep(ctx, delay)
	}
}

// obtain loads host's certificate from storage, ordering one if there is none.
func (c *certs) obtain(ctx context.Context, cfg *certmagic.Config, host string) error {
	_, err := cfg.CacheManagedCertificate(ctx, host)
	if err == nil {
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", errStorage, err)
	}
	if err := follow(ctx, cfg.Issuers, host); err != nil { // before anything is locked
		return err
	}
	if err := cfg.ObtainCertSync(ctx, host); err != nil {
		return err
	}
	_, err = cfg.CacheManagedCertificate(ctx, host)
	return err
}

// provided lets handshakes go on with host's own certificate, and drops those that
// served before it: of the other kind, and of former ACME issuers.
func (c *certs) provided(host string, h *hostCert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.hosts[host]
	if now == nil { // it left the table meanwhile
		c.drop(host, h.kind)
	}
	if now != h {
		return
	}
	h.own = true
	h.release()
	if h.kind == kindEdge {
		c.drop(host, kindACME)
		return
	}
	c.drop(host, kindEdge)
	mine := c.signers.Load().public
	for key := range c.issuers {
		if mine != nil && !slices.ContainsFunc(mine.Issuers, func(i certmagic.Issuer) bool { return i.IssuerKey() == key }) {
			c.caches[kindACME].RemoveManaged([]certmagic.SubjectIssuer{{Subject: host, IssuerKey: key}})
		}
	}
}

// bridged lets handshakes go on with the edge CA's certificate of a public host.
func (c *certs) bridged(host string, h *hostCert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.hosts[host]
	if now == nil || now == h && h.own { // it left the table, or has its own meanwhile
		c.drop(host, kindEdge)
	}
	if now == h {
		h.release()
	}
}
