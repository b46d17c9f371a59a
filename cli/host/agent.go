//go:build linux

package host

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"paas/agent"
	"paas/agent/upgrade"
	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/builder/worker"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/identity/release"
	"paas/server"
)

// agentSettings is what flags say of an agent's host.
type agentSettings struct {
	dir       string
	listen    string // of the port between hosts
	advertise netip.Addr
	zone      string
	name      string
	labels    map[string]string
	router    *agent.RouterConfig // nil without --router
	offered   []uint16
	share     agent.Share
	ports     *portStore
	keys      []release.Key
	join      *identity.JoinString // nil without --join
}

func runAgent(ctx context.Context, in *command.Invocation) error {
	logger, err := newLogger(in)
	if err != nil {
		return err
	}
	s, err := readAgentSettings(in)
	if err != nil {
		return err
	}
	if err := engineFor(ctx, in, s.dir); err != nil {
		return err
	}
	if _, err := checkedShare(ctx, in); err != nil {
		return err
	}
	goFirst()
	lock, err := command.LockData(s.dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	m, err := joinAgent(ctx, in, s)
	if err != nil {
		return err
	}
	life, err := newLifecycle(in, s.dir, s.keys, s.ports, logger)
	if err != nil {
		return err
	}
	a, err := s.newAgent(m, in.Version, life.upgrader, logger)
	if err != nil {
		return err
	}
	life.describe = func(context.Context, service.ConsoleQuery) service.Node {
		return service.Node{Name: s.name, Role: "agent", Version: in.Version}
	}
	return life.run(ctx, a, func(ctx context.Context, ready func() error) error { return runReady(ctx, a, ready) })
}

// runReady runs a until ctx ends, and calls ready once when it works.
func runReady(ctx context.Context, a *agent.Agent, ready func() error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return a.Run(ctx) })
	g.Go(func() error {
		select {
		case <-a.Ready():
			return ready()
		case <-ctx.Done():
			return nil
		}
	})
	return g.Wait()
}

// readAgentSettings reads the flags.
func readAgentSettings(in *command.Invocation) (agentSettings, error) {
	s := agentSettings{zone: in.String("zone"), name: in.String("name")}
	var err error
	if s.dir, err = agentDataDir(in); err != nil {
		return s, err
	}
	if s.offered, err = offeredPorts(in); err != nil {
		return s, err
	}
	if s.keys, err = releaseKeys(in); err != nil {
		return s, err
	}
	if s.share, err = hostShare(in); err != nil {
		return s, err
	}
	if s.join, err = joinString(in); err != nil {
		return s, err
	}
	if s.labels, err = hostLabels(in.StringSlice("label")); err != nil {
		return s, err
	}
	if err := cluster.ValidateLabel("zone", s.zone); err != nil {
		return s, err
	}
	if text := in.String("advertise"); text != "" {
		if s.advertise, err = netip.ParseAddr(text); err != nil {
			return s, cluster.Invalid("advertise", "--advertise is not an IP address").
				WithHint("use an address that other nodes can reach: --advertise 192.0.2.20")
		}
		if err := checkReachable(s.advertise); err != nil {
			return s, err
		}
	}
	if s.name == "" {
		s.name = server.DefaultName("agent")
	}
	if err := cluster.ValidateLine("node name", s.name); err != nil {
		return s, err
	}
	return s, agentPorts(in, &s)
}

// agentPorts reads where the agent listens, and sees whether it can.
func agentPorts(in *command.Invocation, s *agentSettings) error {
	s.listen = withWildcardHost(in.String("listen"))
	trusted, err := trustedProxies(in)
	if err != nil {
		return err
	}
	var routed []string
	if in.Bool("router") {
		if err := checkDistinct(in.String, "listen", "http", "https"); err != nil {
			return err
		}
		routed = []string{withWildcardHost(in.String("http")), withWildcardHost(in.String("https"))}
	}
	s.ports = inheritPorts(in.Env, routed...)
	if routed != nil {
		s.router = &agent.RouterConfig{HTTP: routed[0], HTTPS: routed[1], Trusted: trusted, Listen: s.ports.listen}
	}
	if s.router, err = withEntryFlags(in, s.router); err != nil {
		return err
	}
	for _, flag := range []string{"listen", "http", "https"} {
		addr := withWildcardHost(in.String(flag))
		if _, err := cluster.ParseAddress(flag, addr); err != nil {
			return err
		}
		if flag != "listen" && s.router == nil {
			continue
		}
		if err := s.ports.free(flag, addr); err != nil {
			return err
		}
	}
	if s.router != nil {
		s.router.HTTP3, err = useHTTP3(in, s.router.HTTPS)
	}
	return err
}

func agentDataDir(in *command.Invocation) (string, error) {
	if in.String("data") == "" {
		return "", cluster.Invalid("data", "no data directory specified").WithHint("specify one: paas agent --data /var/lib/paas")
	}
	if err := command.ValidatePath("data", in.String("data")); err != nil {
		return "", err
	}
	return filepath.Abs(in.String("data"))
}

// hostLabels reads "key=value" words.
func hostLabels(words []string) (map[string]string, error) {
	labels := map[string]string{}
	for _, w := range words {
		key, value, found := strings.Cut(w, "=")
		if !found {
			return nil, cluster.Invalid("label", "--label %s has no value", format.OneLine(w)).
				WithHint("use KEY=VALUE: --label disk=ssd")
		}
		if err := errors.Join(cluster.ValidateLabel("label", key), cluster.ValidateLabel("label value", value)); err != nil {
			return nil, err
		}
		labels[key] = value
	}
	return labels, nil
}

// joinAgent is the host's place in its cluster: what it joins now, if --join says so,
// or what it joined before.
func joinAgent(ctx context.Context, in *command.Invocation, s agentSettings) (*agent.Membership, error) {
	joins, err := needsJoin(in, s.join, s.dir, identity.RoleAgent)
	if err != nil {
		return nil, err
	}
	if joins {
		address, err := s.address(s.join.Addresses)
		if err != nil {
			return nil, err
		}
		if err := checkJoin(s.join, address.Addr()); err != nil {
			return nil, err
		}
		warnElsewhere(in, address.Addr())
		in.Out.Notef("Joining the cluster at %s …\n", strings.Join(s.join.Addresses, ", "))
		r, err := agent.Join(ctx, s.dir, *s.join,
			api.JoinRequest{Name: s.name, Zone: s.zone, Labels: s.labels, Address: address.String(),
				Router: s.router != nil, Apps: true})
		if err != nil {
			return nil, err
		}
		if err := warnNamesake(in, r, s.dir); err != nil {
			return nil, err
		}
	}
	m, err := agent.LoadMembership(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cluster.Invalid("join", "the agent cannot start").Because("the data directory %s has not joined a cluster", s.dir).
			WithHint("create a join token: paas join create\nthen start the agent with it: PAAS_JOIN='paas://…' paas agent --data " +
				display.ShellWord(s.dir))
	}
	if err != nil {
		return nil, err
	}
	if m.Node().Role != identity.RoleAgent {
		return nil, cluster.Conflict("role", "the agent cannot start from %s", s.dir).
			Because("that data directory belongs to a server").
			WithHint("start it as a server: paas server --data " + display.ShellWord(s.dir))
	}
	return m, nil
}

// address is that of the host's port between hosts, as others reach it.
func (s agentSettings) address(servers []string) (netip.AddrPort, error) {
	ap, err := netip.ParseAddrPort(s.listen)
	if err != nil {
		return ap, err
	}
	ip := ap.Addr()
	if s.advertise.IsValid() {
		ip = s.advertise
	}
	if !ip.IsUnspecified() {
		return netip.AddrPortFrom(ip, ap.Port()), nil
	}
	for _, server := range servers {
		// Nothing is sent: the kernel only says which address it would send from.
		conn, err := net.Dial("udp", server)
		if err != nil {
			continue
		}
		own := conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr()
		_ = conn.Close() // it was only to see
		return netip.AddrPortFrom(own.Unmap(), ap.Port()), nil
	}
	return ap, cluster.Invalid("advertise", "cannot determine the address to advertise").
		Because("no route to any server").
		WithHint("specify it: --advertise IP")
}

// callAddress is where hosts that lost the others are heard: nowhere if nobody else
// can reach this one.
func (s agentSettings) callAddress() string {
	if ap, err := netip.ParseAddrPort(s.listen); err != nil || ap.Addr().IsLoopback() {
		return ""
	}
	return s.listen
}

// newAgent opens the agent of a host that is in a cluster, and records it for "down"
// and "doctor".
func (s agentSettings) newAgent(m *agent.Membership, version string, upgrader *upgrade.Upgrader,
	logger *slog.Logger) (*agent.Agent, error) {
	address, err := s.address(m.Servers)
	if err != nil {
		return nil, err
	}
	builds, err := worker.NewStandalone(builder.Config{Dir: workerDir(s.dir), Cluster: m.Cluster,
		Limits: shareOfBuilds(s.share), Logger: logger})
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", s.listen)
	if err != nil {
		return nil, errors.Join(CheckFree("listen", s.listen), err)
	}
	a, err := agent.New(agent.Config{Carrier: carrierCommand(), Dir: agentDir(s.dir), Data: s.dir, Node: m.Node,
		Renew: m.Renew, Cluster: m.Cluster, Name: s.name, Zone: s.zone,
		Version: version, Labels: s.labels, Address: address.String(), CallAddress: s.callAddress(), Listener: listener,
		Apps: true, Servers: m.Servers, Router: s.router, Offer: s.offered, IPv6: containerIPv6(), Share: s.share,
		Worker: builds, EngineUsage: engineUsageOf(builds), OnDiskUsage: builds.Measured, Upgrader: upgrader, Logger: logger})
	if err != nil {
		return nil, errors.Join(claimed(s.dir, err), listener.Close())
	}
	r := &command.UpRecord{Cluster: m.Cluster, Version: version, Listen: listener.Addr().String(), Data: s.dir,
		PID: os.Getpid(), Began: command.ProcessStart(os.Getpid())}
	if s.router != nil {
		r.HTTP, r.HTTPS = s.router.HTTP, s.router.HTTPS
	}
	return a, r.Write(s.dir)
}

func engineUsageOf(builds *worker.Standalone) func(context.Context) (mesh.EngineUsage, error) {
	return func(ctx context.Context) (mesh.EngineUsage, error) {
		usage, err := builds.EngineUsage(ctx)
		return mesh.EngineUsage(usage), err
	}
}
