package agent

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	goruntime "runtime"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"paas/agent/carrier"
	"paas/agent/diskcheck"
	"paas/agent/engine"
	"paas/agent/gateway"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/router"
)

// resumable is with how many hosts a handshake may be shortened: a third of its time
// (BenchmarkTunnel), and a router opens connections all day.
const resumable = 256

// Agent runs one node. All methods are safe for concurrent use; Run is called once.
type Agent struct {
	config       Config
	log          *slog.Logger
	docker       *engine.Docker // nil without Apps and Builds
	claim        *Claim         // nil without Apps and Builds
	memory       *memory
	board        *board
	origins      *origins // nil without Apps
	reconciler   *reconciler
	inventory    *inventory
	calls        *calls
	space        *spaceWatch
	meter        *meter
	disks        *diskcheck.Checker
	retention    *retention     // nil without a mirror
	router       *router.Router // nil without one
	certificates *newestSession
	life         string // of this process
	fenced       atomic.Bool
	hosts        *hosts
	caller       *caller // nil without CallAddress
	dialer       *mesh.Dialer
	tunnels      *tunnels
	gateway      *gateway.Gateway          // nil without Apps
	carrier      *carrier.Client           // nil without Apps
	wall         *engine.Firewall          // nil until Run, and without Apps and Builds
	mirror       *mirror                   // nil without Apps, and where a server has a registry
	port         atomic.Pointer[mesh.Port] // nil until Run, and without Config.Listener

	ready     chan struct{} // closed by Run, see Ready
	met       chan struct{} // closed by the first welcome
	connected sync.Once     // closes met
	settled   chan struct{} // closed by the first good pass over a server's set
	once      sync.Once     // closes settled
}

// New claims the cluster on this host if it needs the engine, opens Config.Dir and
// binds the router's listeners. It starts nothing; Run must follow, for it also
// closes them. A *ClaimedError says that another process serves the cluster here.
func New(c Config) (*Agent, error) {
	if c.Node == nil || c.Cluster == "" || len(c.Servers) == 0 {
		return nil, errors.New("agent: Config.Node, Cluster and Servers are required")
	}
	if c.Name == "" {
		c.Name, _ = os.Hostname() // a node without a name is shown by its ID
	}
	me := c.Node()
	a := &Agent{config: c, certificates: &newestSession{}, ready: make(chan struct{}), met: make(chan struct{}), settled: make(chan struct{}),
		log: cmp.Or(c.Logger, slog.New(slog.DiscardHandler)).With("component", "agent", "node", me.ID)}
	if err := a.open(); err != nil {
		if a.claim != nil {
			a.claim.Release()
		}
		if a.caller != nil {
			_ = a.caller.conn.Close() // nothing was heard
		}
		return nil, err
	}
	return a, nil
}

// open takes what New promises. What it leaves after an error is the claim.
func (a *Agent) open() (err error) {
	c, rt := a.config, engine.Runtime{}
	if c.Apps || c.Builds {
		if a.claim, err = NewClaim(c.Cluster, c.Data); err != nil {
			return err
		}
		if a.docker, err = engine.NewDocker(c.Cluster); err != nil {
			return err
		}
	}
	if c.Apps {
		rt, a.gateway = a.docker.Runtime(), a.newGateway()
		rt.Containers = a.gateway.Watch(rt.Containers)
	}
	if err := a.remember(rt); err != nil {
		return err
	}
	a.space = &spaceWatch{dir: c.Dir, root: a.engineRoot, filled: make(chan struct{}, 1), told: c.Measured}
	a.meter.spaces = a.space.last
	if a.gateway != nil {
		a.meter.links = a.gateway.Readings
	}
	if a.mirror != nil {
		a.retain(rt)
	}
	a.listenForCalls()
	if c.Router == nil {
		return nil
	}
	a.router, err = router.New(router.Config{HTTP: c.Router.HTTP, HTTPS: c.Router.HTTPS, HTTPSPort: c.Router.HTTPSPort, HTTP3: c.Router.HTTP3, Trusted: c.Router.Trusted, PlainLoopback: c.Router.PlainLoopback,
		Listen: c.Router.Listen, Node: c.Node().ID, Zone: c.Zone, Dir: filepath.Join(c.Dir, "router"), Certificates: a.certificates,
		Dial: a.dialUpstream, Probe: reach{a.dialer.Dial}.probe, Logger: c.Logger, Limits: router.Limits{InFlight: router.InFlightFor(hostMemory())},
		CacheBytes: router.CacheFor(hostMemory()), CacheDiskBytes: router.CacheDiskFor(c.Dir)})
	if err != nil {
		return errors.Join(err, a.closeMirror(), a.memory.close())
	}
	a.meter.traffic, a.meter.routed, a.calls.router = a.router.Traffic, a.router.Readings, a.router
	a.meter.canaries = a.router.Canaries
	if out := a.reconciler.shared.outputs; out != nil {
		out.requests = a.router.Requests
	}
	return nil
}

// listenForCalls opens the port for calls. Without it the node is only not found by
// hosts that lost everybody.
func (a *Agent) listenForCalls() {
	if a.config.CallAddress == "" {
		return
	}
	var err error
	a.caller, err = newCaller(a.config.CallAddress, a.config.Node, func(id cluster.NodeID, role identity.Role, address string) {
		a.hosts.meet(id, address)
		if role == identity.RoleServer {
			a.hosts.meetStranger(id, address)
		}
		if a.config.Met != nil {
			a.config.Met(id, address)
		}
	}, a.log)
	if err != nil {
		a.log.Warn("hosts that lost the others cannot call this one", "err", err)
	}
}

// remember opens the agent's memory and makes what works from it.
func (a *Agent) remember(rt engine.Runtime) error {
	var err error
	if a.memory, err = openMemory(a.config.Dir); err != nil {
		return err
	}
	set, err := a.memory.assignments()
	if err != nil {
		a.log.Warn("last assignments are lost; waiting for a server", "err", err)
		set = nil
	}
	roster, err := a.memory.roster()
	if err != nil {
		a.log.Warn("last list of hosts is lost; waiting for a server", "err", err)
	}
	a.hosts = newHosts(a.config.Node().ID, roster)
	a.dialer = &mesh.Dialer{Node: a.config.Node, Addresses: a.hosts.addresses, Met: a.hosts.meet, Sessions: tls.NewLRUClientSessionCache(resumable)}
	if a.config.Apps && a.config.Registry == nil {
		if err := a.openMirror(); err != nil {
			return errors.Join(err, a.memory.close())
		}
	}
	seen, err := a.memory.observed()
	if err != nil {
		return errors.Join(err, a.closeMirror(), a.memory.close())
	}
	a.board = newBoard(seen, a.keep, a.drop)
	confirm := func(context.Context, cluster.Upstream) error { return errNoApps }
	if a.config.Apps {
		a.origins = newOrigins(a.board, rt.Containers.Inspect)
		confirm = a.origins.confirmFor
	}
	a.tunnels = newTunnels(a.hosts.member, confirm, tunnelsFor(hostMemory()), a.log)
	a.tunnels.gateway = a.gateway
	a.meter, a.inventory = newMeter(), newInventory()
	archive, life := newArchive(), randomName()
	var out *outputs
	if a.config.Apps || a.config.Router != nil {
		client := &http.Client{Transport: a.dialer.Transport(mesh.ALPNPeer, serverDialTime)}
		if out, err = newOutputs(a.config.Dir, rt.Logs, a.sendOutput(client), a.log); err != nil {
			return errors.Join(err, a.closeMirror(), a.memory.close())
		}
	}
	a.reconciler = newReconciler(&shared{cluster: a.config.Cluster, life: life, runtime: rt, probe: checkReplica, board: a.board, archive: archive,
		registry: a.endpoint, listening: listeningPorts, starts: make(chan struct{}, startLimit(goruntime.NumCPU())), users: newUsers(), pins: newPins(),
		volumesChanged: a.inventory.dirty, meter: a.meter, outputs: out, log: a.log}, set)
	a.life, a.meter.assignment = life, a.reconciler.assignment
	a.disks = a.reconciler.newDiskCheck()
	a.meter.volumes = a.disks.Readings
	a.calls = &calls{cluster: a.config.Cluster, life: life, runtime: rt, board: a.board, archive: archive, volumesChanged: a.inventory.dirty,
		assignment: a.reconciler.assignment, registry: a.endpoint, pins: a.reconciler.shared.pins, outputs: out}
	return nil
}

// keep and drop make the board durable. It is a convenience of restarts: an
// agent that cannot write still runs its node.
func (a *Agent) keep(o mesh.Observed) {
	if err := a.memory.saveObserved(o); err != nil {
		a.log.Warn("observation not saved", "alloc", o.ID, "err", err)
	}
}

func (a *Agent) drop(id cluster.AllocationID) {
	if a.origins != nil {
		a.origins.forget(id)
	}
	if err := a.memory.forget(id); err != nil {
		a.log.Warn("observation not dropped", "alloc", id, "err", err)
	}
}

// Run works until ctx ends. The containers go on: that is how an agent is
// upgraded. The order of the end: session, replicas and router stop together,
// then the claim goes and the memory closes.
func (a *Agent) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	if a.docker != nil {
		a.wall = a.firewall()
		g.Go(func() error { return a.wall.Run(ctx) })
		g.Go(func() error { return a.claim.answer(ctx) })
	}
	if a.gateway != nil {
		defer a.carrier.Close()
		g.Go(func() error { return a.gateway.Run(ctx) })
	}
	if a.config.Apps {
		g.Go(func() error { return a.runApps(ctx) })
	} else {
		a.once.Do(func() { close(a.settled) })
	}
	if a.mirror != nil {
		g.Go(func() error { return a.mirror.run(ctx) })
	}
	if a.router != nil {
		g.Go(func() error { return a.router.Run(ctx) })
	}
	if a.caller != nil {
		g.Go(func() error { return a.caller.run(ctx) })
	}
	g.Go(func() error { return a.keepSession(ctx) })
	if a.config.Renew != nil {
		g.Go(func() error { return a.keepCertificate(ctx) })
	}
	if a.config.Listener != nil {
		g.Go(func() error { return a.servePort(ctx) })
	}
	g.Go(func() error { return a.space.run(ctx) })
	g.Go(func() error { return a.meter.run(ctx) })
	g.Go(func() error { return newScraper(a.offersMetrics, a.meter.tookMetrics).run(ctx) })
	if out := a.reconciler.shared.outputs; out != nil {
		g.Go(func() error { return out.run(ctx) })
	}
	g.Go(func() error { return a.announce(ctx) })
	err := g.Wait()
	if a.docker != nil {
		_ = a.docker.Close() // idle connections only
		a.claim.Release()
	}
	if closing := a.memory.close(); closing != nil {
		err = errors.Join(err, fmt.Errorf("close agent memory: %w", closing))
	}
	return err
}

// runApps keeps the replicas.
func (a *Agent) runApps(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return a.reconciler.watch(ctx) })
	g.Go(func() error { return a.disks.Run(ctx) })
	g.Go(func() error { return a.inventory.run(ctx, a.reconciler.shared.runtime.Volumes, a.log) })
	g.Go(func() error {
		return a.reconciler.run(ctx, func() { a.once.Do(func() { close(a.settled) }) })
	})
	if a.retention != nil {
		g.Go(func() error { return a.retention.begin(ctx, a.settled) })
	}
	return g.Wait()
}

// firewall offers containers what this node offers to everybody: its router and
// its port between hosts, where each caller has to say who it is; and what its
// operator said.
func (a *Agent) firewall() *engine.Firewall {
	offered := []string{a.config.Address}
	if a.router != nil {
		offered = append(offered, a.router.HTTPAddr().String(), a.router.HTTPSAddr().String())
	}
	ports := slices.Concat(engine.OfferedPorts(offered...), a.config.Offer)
	slices.Sort(ports)
	return engine.NewFirewall(a.config.Cluster, slices.Compact(ports), a.docker, a.log)
}

// announce closes ready when everything was met.
func (a *Agent) announce(ctx context.Context) error {
	for _, c := range []chan struct{}{a.met, a.settled} {
		select {
		case <-c:
		case <-ctx.Done():
			return nil
		}
	}
	close(a.ready)
	return nil
}

// Ready is closed when a session is up, the first full set of assignments was
// reconciled, and the router (if any) listens.
func (a *Agent) Ready() <-chan struct{} { return a.ready }

// HTTPSAddr is where the router answers HTTPS; nil without a router.
func (a *Agent) HTTPSAddr() net.Addr {
	if a.router == nil {
		return nil
	}
	return a.router.HTTPSAddr()
}
