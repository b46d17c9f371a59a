package ports

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/routeset"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// routerWait limits the wait for the routers' status after a port was opened, and pollInterval is its step.
const (
	routerWait   = 3 * time.Second
	pollInterval = 20 * time.Millisecond
)

// Config configures a Manager.
type Config struct {
	// Routers returns the last status of each router.
	Routers func() map[cluster.NodeID]cluster.RouterStatus
	// Routes returns the table that routers get for a state.
	Routes func(*cluster.State) *routeset.Set
	// Own returns the addresses on which the servers listen, as HOST:PORT. Their ports cannot be opened.
	Own func() []string
}

// Manager implements api.PortService.
type Manager struct {
	*control.Plane
	config Config
}

// New returns a Manager.
func New(p *control.Plane, c Config) *Manager { return &Manager{p, c} }

func (m *Manager) Ports(ctx context.Context, name cluster.AppName) ([]api.PortInfo, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	var all []api.PortInfo
	for _, p := range app.Ports {
		all = append(all, m.describe(st, app, p))
	}
	return all, nil
}

// describe adds the problems of a port.
func (m *Manager) describe(st *cluster.State, app *cluster.App, p cluster.PublicPort) api.PortInfo {
	info, statuses := api.PortInfo{PublicPort: p}, m.config.Routers()
	problem := func(format string, args ...any) { info.Problems = append(info.Problems, fmt.Sprintf(format, args...)) }
	for n := range st.Nodes() {
		status, reported := statuses[n.ID]
		unbound := status.Unbound[p.Public]
		if p.UDP {
			unbound = status.UnboundUDP[p.Public]
		}
		switch {
		case (n.Router || n.Apps) && !n.Supports(cluster.LevelProjects):
			problem("node %s runs version %s, which does not support public ports; upgrade it", n.Name, n.Version)
		case (n.Router || n.Apps) && p.UDP && !n.Supports(cluster.LevelRouting):
			problem("node %s runs version %s, which does not forward UDP; upgrade it", n.Name, n.Version)
		case !n.Router:
		case n.State != cluster.NodeUp || !reported:
			problem("the router of node %s is not reporting its status", n.Name)
		case unbound != "":
			problem("node %s cannot listen on it: %s", n.Name, unbound)
		}
	}
	if rel, err := st.Release(app.Name, app.Current); err == nil && app.Service == nil && rel.LinkedProcess() == "" {
		problem("no process of %s has a port; set one in paas.toml: [process.NAME] port = %d", app.Name, p.Target)
	}
	return info
}

// CheckOwn returns an error if a server listens on the public port of p. The state does not have these ports, so
// command.SetPorts cannot refuse them.
func (m *Manager) CheckOwn(p cluster.PublicPort) error {
	for _, address := range m.config.Own() {
		if _, port, _ := net.SplitHostPort(address); port == strconv.Itoa(p.Public) {
			return cluster.PortRefused(p, "paas itself listens on it")
		}
	}
	return nil
}

func (m *Manager) OpenPort(ctx context.Context, name cluster.AppName, port int, in api.OpenPort) (*api.PortInfo, error) {
	return m.open(ctx, name, cluster.PublicPort{Public: port, Target: in.Target, Allow: in.Allow})
}

func (m *Manager) OpenUDPPort(ctx context.Context, name cluster.AppName, port int, in api.OpenPort) (*api.PortInfo, error) {
	return m.open(ctx, name, cluster.PublicPort{Public: port, Target: in.Target, Allow: in.Allow, UDP: true})
}

func (m *Manager) open(ctx context.Context, name cluster.AppName, p cluster.PublicPort) (*api.PortInfo, error) {
	_, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if app.Service != nil {
		p.Target = cmp.Or(p.Target, app.Service.Port)
	}
	p.Target = cmp.Or(p.Target, p.Public)
	ports, err := cluster.NormalizePorts([]cluster.PublicPort{p})
	if err != nil {
		return nil, err
	}
	if err := m.CheckOwn(p); err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetPorts{By: m.By(ctx), App: name, Ports: ports, Only: p.Public, OnlyUDP: p.UDP}); err != nil {
		return nil, err
	}
	st := m.Store.State()
	m.awaitRouters(ctx, st)
	return new(m.describe(st, app, ports[0])), nil
}

// awaitRouters waits briefly until the routers that are up serve st, so that their status covers a change.
func (m *Manager) awaitRouters(ctx context.Context, st *cluster.State) {
	ctx, cancel := context.WithTimeout(ctx, routerWait)
	defer cancel()
	index := m.config.Routes(st).Index
	for n := range st.Nodes() {
		for n.Router && n.State == cluster.NodeUp && m.config.Routers()[n.ID].Index < index {
			if wait.Sleep(ctx, pollInterval) != nil {
				return
			}
		}
	}
}

func (m *Manager) ClosePort(ctx context.Context, name cluster.AppName, port int) error {
	return m.close(ctx, name, cluster.PublicPort{Public: port})
}

func (m *Manager) CloseUDPPort(ctx context.Context, name cluster.AppName, port int) error {
	return m.close(ctx, name, cluster.PublicPort{Public: port, UDP: true})
}

func (m *Manager) close(ctx context.Context, name cluster.AppName, p cluster.PublicPort) error {
	_, app, err := m.FindApp(ctx, name)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(app.Ports, p.SameName) {
		return cluster.NotFound("port", "%s has no public %s", name, p.Title()).
			WithFix("list them", "paas ports -a %s", name)
	}
	if _, err := m.Store.Propose(ctx, command.SetPorts{By: m.By(ctx), App: name, Only: p.Public, OnlyUDP: p.UDP}); err != nil {
		return err
	}
	m.awaitRouters(ctx, m.Store.State())
	return nil
}
