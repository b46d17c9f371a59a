package githost

import (
	"context"
	"net"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/pipeline"
	"paas/server/git"
)

// Config configures a Host.
type Config struct {
	Deployer *deploy.Deployer
	Peers    *control.Peering
	// ApplyPush applies a commit to a project; see gitops.Manager.ApplyPush.
	ApplyPush ApplyPushFunc
	// Dir holds the repositories, and HookDir the hook that git runs before it accepts a push.
	Dir, HookDir, TempDir string
	// Socket is the path at which the hook reaches the server.
	Socket string
	// Listen replaces the Unix socket in tests that run no hook.
	Listen func(network, address string) (net.Listener, error)
}

// New returns a Host, and opens the socket of its hook. Call RunHooks or Close.
func New(p *control.Plane, c Config) (*Host, error) {
	listener, path, remove, err := listenHooks(c)
	if err != nil {
		return nil, err
	}
	g := &Host{
		Plane: p, deployer: pipeline.Pipeline{Deployer: c.Deployer}, hook: path, tmp: c.TempDir, pushes: map[string]*push{},
		written: map[string]time.Time{}, applyPush: c.ApplyPush, projectTurns: deploy.NewQueue(),
		repos: git.New(c.Dir, c.HookDir, p.Log),
	}
	g.copies = &copier{Plane: p, git: g, peers: c.Peers, turns: deploy.NewQueue()}
	g.hooks = &hookServer{git: g, listen: listener, remove: remove}
	return g, nil
}

// Part returns the loops and the routes that replicate repositories between servers, and apply their retention.
func (g *Host) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "branch retention", Run: g.hourly(g.ExpireBranches)}},
		Always:  []control.Loop{{Name: "copies", Run: g.copies.Run}, {Name: "git retention", Run: g.hourly(g.Collect)}},
		Routes: []control.PeerRoute{
			control.ServerRoute("POST /git/{app}/pack", g.copies.servePack),
			control.ServerRoute("POST /git/{app}/copy", g.copies.serveCopy),
			control.ServerRoute("POST /git/{app}/large", g.copies.serveLFS),
		},
	}
}

// RunHooks serves git's hooks until ctx ends.
func (g *Host) RunHooks(ctx context.Context) error { return g.hooks.Run(ctx) }

// Close closes the socket of a Host whose hooks never ran.
func (g *Host) Close() error { return g.hooks.Close() }

// Repositories returns this server's repositories.
func (g *Host) Repositories() *git.Repositories { return g.repos }

// Sync brings this server's repository of an app up to date with the state.
func (g *Host) Sync(ctx context.Context, app cluster.AppName) error {
	return g.copies.align(ctx, app)
}

// Pushes returns the number of pushes in progress.
func (g *Host) Pushes() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.pushes)
}
