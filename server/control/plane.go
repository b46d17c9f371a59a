package control

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/cluster/setting"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control/outgoing"
	"paas/store"
)

// CleanupTime limits the writes that continue after a caller has disconnected.
const CleanupTime = 10 * time.Second

// Config describes a Plane. Only Store and Sealer are required.
type Config struct {
	Store  *store.Store
	Sealer *identity.Sealer
	Log    *slog.Logger
	// Self and Zone are this server's node ID and zone.
	Self cluster.NodeID
	Zone string
	// Book has the addresses of the other nodes.
	Book *AddressBook
	// Address is the host:port of this server's API in URLs.
	Address string
	// Names are the further host names and addresses in this server's certificate.
	Names []string
	// Flags are the settings that this server seeds.
	Flags setting.Values
	// PlainLoopback is that of cluster.WebPorts.
	PlainLoopback bool
	// Alone is set if no other node can join.
	Alone bool
	// NodePorts returns the addresses on which nodes listen for each other. Outgoing requests must not reach them.
	NodePorts func() []netip.AddrPort
	// CaughtUp is closed when this server has applied everything that was committed before it started.
	CaughtUp <-chan struct{}
}

// Plane gives a feature access to the cluster state and to this server's place in the cluster. It holds no state of
// any feature. It is safe for concurrent use.
type Plane struct {
	Store  *store.Store
	Sealer *identity.Sealer
	Log    *slog.Logger
	Self   cluster.NodeID
	// Databases tells the store which databases a release uses. It is set before the features start, or stays nil.
	Databases effect.Databases

	config    Config
	term      *leaderTerm
	inherited setting.Values
	settings  atomic.Pointer[settingsView] // caches EffectiveSettings
	// HoldsFloating reports whether a node is known to hold the floating address. It is set before the server runs, and is nil
	// if the API does not listen there.
	HoldsFloating func(cluster.NodeID) bool
	// foreignDomain holds the base domain, a cluster.Hostname, while DNS sends it to another host; see WatchDomain.
	foreignDomain atomic.Value
}

// New returns a Plane. It starts nothing.
func New(c Config) *Plane {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Book == nil {
		c.Book = &AddressBook{self: c.Self, log: c.Log, current: &cluster.Roster{}}
	}
	if c.NodePorts == nil {
		c.NodePorts = func() []netip.AddrPort { return nil }
	}
	if c.CaughtUp == nil {
		c.CaughtUp = c.Store.CaughtUp()
	}
	return &Plane{Store: c.Store, Sealer: c.Sealer, Log: c.Log, Self: c.Self, config: c, term: newLeaderTerm()}
}

// CaughtUp returns a channel that is closed when this server has applied everything that was committed before it
// started. Until then its state may lack acknowledged writes.
func (p *Plane) CaughtUp() <-chan struct{} { return p.config.CaughtUp }

// Address returns the host:port of this server's API in URLs.
func (p *Plane) Address() string { return p.config.Address }

// Guard returns the policy for outgoing connections. local allows this host's own addresses and its containers.
func (p *Plane) Guard(local bool) outgoing.Guard {
	return outgoing.Guard{Inside: local, Ports: p.config.NodePorts}
}

// ReadState returns a state that includes every acknowledged write, or the local state if the caller allows stale
// reads.
func (p *Plane) ReadState(ctx context.Context) (*cluster.State, error) {
	if rest.Stale(ctx) {
		return p.Store.State(), nil
	}
	return p.Store.Read(ctx)
}

// FindApp returns the current state and an app in it. It returns a conflict if the app is being destroyed.
func (p *Plane) FindApp(ctx context.Context, name cluster.AppName) (*cluster.State, *cluster.App, error) {
	st, err := p.ReadState(ctx)
	if err != nil {
		return nil, nil, err
	}
	app, err := st.App(name)
	if err != nil {
		return nil, nil, err
	}
	if app.Destroying {
		return nil, nil, cluster.Conflict("destroying", "app %s is being destroyed", name)
	}
	return st, app, nil
}

// Until waits until done returns true or an error. It is level-triggered and may skip states.
func (p *Plane) Until(ctx context.Context, done func(*cluster.State) (bool, error)) error {
	for {
		st := p.Store.State()
		if ok, err := done(st); ok || err != nil {
			return err
		}
		if !wait.For(ctx, p.Store.Changed(st.Index())) {
			return context.Cause(ctx)
		}
	}
}

// AwaitChange waits until the state is newer than st or d has passed. It returns an error only if ctx is done.
func (p *Plane) AwaitChange(ctx context.Context, st *cluster.State, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-p.Store.Changed(st.Index()):
	case <-t.C:
	case <-ctx.Done():
	}
	return context.Cause(ctx) // nil unless ctx is done
}

// CleanupContext returns a context with the values of ctx that ignores its cancellation and expires after CleanupTime.
// Use it to record the result of work whose caller may have disconnected.
func CleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), CleanupTime)
}

// AppURL returns an app's URL. For a database, it returns the private host:port without a scheme, and for a private
// service of a project, a worker or a child without a route its private host name.
func (p *Plane) AppURL(st *cluster.State, app cluster.AppName) string {
	if a, err := st.App(app); err == nil && a.Service != nil {
		return fmt.Sprintf("%s:%d", app.PrivateHost(), a.Service.Port)
	} else if err == nil && (st.PrivateChild(a) || a.OwnBuildSettings().Worker && (a.Current == 0 || !st.ServesWeb(a))) {
		return string(app.PrivateHost())
	} else if err == nil && (a.Project != nil || a.IsReview()) {
		target := a.Current
		if x := st.ActiveDeployment(app); x != nil {
			target = x.Release
		}
		if r, err := st.Release(app, target); err == nil && r.Declaration != nil && r.Declaration.Type() != cluster.ProcessWeb {
			return string(app.PrivateHost())
		}
	}
	return p.WebPorts().URL(st.Settings().Host(app))
}

// catchUpTimeout limits how long a request waits for a starting server to catch up.
const catchUpTimeout = 10 * time.Second

// AwaitCaughtUp waits for CaughtUp. It returns an error of KindUnavailable after catchUpTimeout.
func (p *Plane) AwaitCaughtUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	select {
	case <-p.CaughtUp():
		return nil
	case <-ctx.Done():
		return cluster.Errorf(cluster.KindUnavailable, "starting", "the server cannot check tokens yet").
			Because("it is still loading the cluster state").WithHint("try again in a few seconds")
	}
}
