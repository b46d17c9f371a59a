//go:build linux

package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"paas/agent"
	"paas/agent/upgrade"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server"
	gitserver "paas/server/git"
)

// host is one machine's server and agent in one process: what "up" and "server"
// both run.
type host struct {
	server *server.Server
	agent  *agent.Agent
}

// newHost opens both. Nothing runs yet, and after an error nothing is held.
func newHost(s server.Config, router *agent.RouterConfig, apps placing, offered []uint16, share agent.Share,
	upgrader *upgrade.Upgrader) (*host, error) {
	srv, err := server.New(s)
	if err != nil {
		return nil, err
	}
	a, err := agent.New(agent.Config{Dir: agentDir(s.Dir), Data: s.Dir, Node: srv.Node, Cluster: srv.ClusterID(),
		Name: s.Name, Zone: zoneOf(s),
		Version: s.Version, Address: srv.Address(), Apps: apps == withApps, Builds: true, Share: share,
		Servers: []string{dialable(srv.Addr())}, Router: router, Offer: offered, IPv6: containerIPv6(), Carrier: carrierCommand(),
		Registry: srv.Registry, CallAddress: callAddress(s), OnPeerAddress: srv.Meet, Removed: srv.Dismiss, OnDiskUsage: srv.Measured,
		SendLogs: srv.AddLogs, Upgrader: upgrader, OpenArchive: srv.OpenArchive, ServerReport: srv.Report(offered), Logger: s.Logger})
	if err != nil {
		return nil, errors.Join(claimed(s.Dir, err), srv.Close())
	}
	srv.InheritACME(a.ACME())
	srv.ServeTunnels(a.ServeTunnel)
	return &host{srv, a}, nil
}

// callAddress is where hosts that lost the others are heard: nowhere if nobody else
// can reach this one.
func callAddress(s server.Config) string {
	ap, err := netip.ParseAddrPort(s.Listen)
	if err != nil || s.Alone || ap.Addr().IsLoopback() {
		return ""
	}
	return s.Listen
}

// claimed says for the state in dir that another process serves its cluster on
// this host, if that is what err says.
func claimed(dir string, err error) error {
	var c *agent.ClaimedError
	if !errors.As(err, &c) {
		return err
	}
	return cluster.Conflict("cluster_claimed", "cannot start cluster %s from %s", c.Cluster, dir).
		Because("%s already runs it on this host; a copied or restored data directory is the same cluster", holder(c)).
		WithHint(stopHolder(c) + "\nor start this one on another host").Wrap(err)
}

// stopHolder says how to stop the process that has a claim.
func stopHolder(c *agent.ClaimedError) string {
	switch {
	case c.Data != "":
		return "stop it first: paas down --data " + display.ShellWord(format.OneLine(c.Data))
	case c.PID != 0:
		return fmt.Sprintf("stop it first: kill %d", c.PID)
	}
	return "stop the other process first"
}

// holder names the process that has a claim. What it said of itself is no more
// than what somebody on this host said.
func holder(c *agent.ClaimedError) string {
	who := "another process"
	if c.PID != 0 {
		who = fmt.Sprintf("process %d", c.PID)
	}
	if c.Data != "" {
		who += " (state in " + format.OneLine(c.Data) + ")"
	}
	return who
}

// placing says whether a host runs replicas.
type placing uint8

const (
	withApps placing = iota
	withoutApps
)

// readPlacing reads --no-apps.
func readPlacing(in *command.Invocation) placing {
	if in.Bool("no-apps") {
		return withoutApps
	}
	return withApps
}

func zoneOf(s server.Config) string {
	return cmp.Or(s.Zone, "default")
}

// dialable is a listener's address as this host reaches it.
func dialable(addr net.Addr) string {
	a, ok := addr.(*net.TCPAddr)
	if !ok || !a.IP.IsUnspecified() {
		return addr.String()
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(a.Port))
}

// run serves until ctx ends, and calls ready once when requests are answered. A server
// that was removed from the cluster ends before, and leaves the agent to do what a
// removed node's does: a process that ended would be started again and again.
func (h *host) run(ctx context.Context, ready func(context.Context) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		err := h.server.Run(ctx)
		if errors.Is(err, server.ErrRemoved) {
			if ctx.Err() == nil {
				h.agent.Fence()
			}
			<-ctx.Done()
			return nil
		}
		return err
	})
	g.Go(func() error { return h.agent.Run(ctx) })
	g.Go(func() error {
		for _, c := range []<-chan struct{}{h.server.Ready(), h.agent.Ready()} {
			if !wait.For(ctx, c) {
				return nil
			}
		}
		return ready(ctx)
	})
	return g.Wait()
}

// newLogger writes to stderr.
func newLogger(in *command.Invocation) (*slog.Logger, error) {
	level, err := logLevel(in)
	if err != nil {
		return nil, err
	}
	opts := &slog.HandlerOptions{Level: level}
	var h slog.Handler = slog.NewTextHandler(in.Out.Err, opts)
	if in.Bool("log-json") {
		h = slog.NewJSONHandler(in.Out.Err, opts)
	}
	adoptGlobalLog(h)
	return slog.New(h), nil
}

func logLevel(in *command.Invocation) (level slog.Level, err error) {
	if err := level.UnmarshalText([]byte(in.String("log-level"))); err != nil {
		return 0, cluster.Invalid("log-level", "invalid --log-level value %s", format.OneLine(in.String("log-level"))).
			WithHint("use: debug, info, warn or error")
	}
	return level, nil
}

// adoptGlobalLog sends what libraries say through the process's global logger to
// h, at debug level: net/http's transport has no other way to speak, and any
// replica can make it ("Unsolicited response received on idle HTTP channel").
func adoptGlobalLog(h slog.Handler) {
	log.SetFlags(0)
	log.SetOutput(slog.NewLogLogger(h, slog.LevelDebug).Writer())
}

// executable is this program's path, as hooks and images need it.
func executable() (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(exe)
}

// warnGit says at the start of a server that it cannot take pushes. All else works.
func warnGit(ctx context.Context, in *command.Invocation) {
	if _, err := GitVersion(ctx); err != nil {
		e := display.AsError(err)
		in.Out.Warnf("git push to this node will not work: %s (%s); %s", e.Message, e.Reason, e.Hint)
	}
}

// GitVersion returns the version of this host's git, or an error if a server cannot use it.
func GitVersion(ctx context.Context) (string, error) { return gitserver.Check(ctx) }

// ownPriority is the niceness of a host's process where it may choose: heartbeats,
// requests and leases are what the host's apps depend on, and cost little. A host
// that starts forty containers at once has no processor left for seconds.
const ownPriority = -10

// goFirst gives this process processors before the host's containers and builds. It
// is called before much runs: threads that are made later are like those that make
// them. Without root nothing changes, and under systemd control groups do the same.
func goFirst() { setPriority(ownPriority) }

// storesPriority is the niceness of the metrics and logs stores, which would otherwise inherit that of the router.
const storesPriority = 0

func setPriority(niceness int) {
	tasks, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return
	}
	for _, t := range tasks {
		if id, err := strconv.Atoi(t.Name()); err == nil {
			_ = unix.Setpriority(unix.PRIO_PROCESS, id, niceness) // not permitted, or the thread has ended
		}
	}
}

// containerIPv6 reports whether this process may set up IPv6 for containers.
func containerIPv6() bool { return os.Geteuid() == 0 && os.Getenv("PAAS_CONTAINER_IPV6") != "off" }
