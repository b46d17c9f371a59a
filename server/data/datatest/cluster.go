package datatest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/data/archive"
	"paas/server/data/backups"
	"paas/server/deploy"
	"paas/server/deploy/buildpool"
	"paas/server/deploy/datarefs"
	"paas/server/fleet"
	"paas/store/command"
)

// Cluster has one leader, and the nodes A and B. Its helpers fail the test themselves.
type Cluster struct {
	*control.Plane
	T        *testing.T
	Fleet    *fleet.Fleet
	Deployer *deploy.Deployer
	Backups  *backups.Manager
	A, B     *Node
	// Scripts plays the scripts of databases. With nil, they succeed without output. Set it before one runs.
	Scripts ScriptFunc
	// BrokenImage is an image that cannot be pulled.
	BrokenImage string

	endTerm func()
}

// New returns a Cluster whose nodes are up. Its features need Lead.
func New(t *testing.T) *Cluster {
	p := controltest.New(t)
	p.Databases = datarefs.Databases(p)
	c := &Cluster{Plane: p, T: t, endTerm: func() {}}
	c.Fleet = fleet.New(p, fleet.Config{Welcome: func() mesh.Welcome { return mesh.Welcome{} }})
	controltest.Run(t, c.Fleet.Part().Leading...)
	c.A, c.B = newNode(c, "000000000000000a", "a"), newNode(c, "000000000000000b", "b")
	images, temp := images{broken: &c.BrokenImage}, t.TempDir()
	c.Deployer = deploy.New(p, deploy.Config{Images: images, Fleet: c.Fleet, Node: c.Node, LogDir: t.TempDir(), TempDir: temp,
		Pool: buildpool.New(p, buildpool.Config{Images: images, CheckRoom: c.Fleet.Spaces().CheckRoom, TempDir: temp})})
	c.Backups = backups.New(p, backups.Config{Sessions: c, OneOffs: c.Fleet.OneOffs(), Reports: c.Fleet.Volumes(),
		Spaces: c.Fleet.Spaces().Of, ServerName: "leader", Folder: archive.Folder{Dir: t.TempDir(), Temp: temp}})
	t.Cleanup(func() { c.endTerm() })
	return c
}

// Lead ends the current term, and begins one that runs the backups and the loops of parts. For a change of the leader, pass
// the parts of new features.
func (c *Cluster) Lead(parts ...control.Part) {
	c.endTerm()
	ctx, cancel := context.WithCancel(context.Background())
	end := c.BeginTerm(ctx)
	var loops sync.WaitGroup
	for _, part := range append(parts, c.Backups.Part()) {
		for _, l := range part.Leading {
			loops.Go(func() {
				if err := l.Run(ctx); err != nil {
					c.T.Errorf("%s: %v", l.Name, err)
				}
			})
		}
	}
	c.endTerm = func() {
		cancel()
		loops.Wait()
		end()
	}
}

// Context returns the test's context with the rights of an owner.
func (c *Cluster) Context() context.Context { return control.AsPlatform(c.T.Context()) }

// Propose applies commands that must succeed.
func (c *Cluster) Propose(commands ...command.Command) {
	c.T.Helper()
	controltest.Propose(c.T, c.Plane, commands...)
}

// Release starts a deployment of an app with a web process.
func (c *Cluster) Release(app cluster.AppName) {
	c.T.Helper()
	c.Propose(command.CreateRelease{By: control.Platform(), App: app, Description: "Deploy", Image: imageOf(app, "web"),
		Processes: map[cluster.ProcessType]cluster.Process{"web": {MemoryBytes: 64 << 20, Port: 8080}},
		Rollout:   cluster.Rollout{MinHealthy: time.Millisecond}})
}

// Deploy is like Release, and waits for the end of the deployment.
func (c *Cluster) Deploy(app cluster.AppName) {
	c.T.Helper()
	c.Release(app)
	c.AwaitDeployment(app)
}

// AwaitDeployment waits until an app has no deployment in progress.
func (c *Cluster) AwaitDeployment(app cluster.AppName) {
	c.T.Helper()
	c.Await("the deployment ends", func(st *cluster.State) bool { return st.ActiveDeployment(app) == nil })
}

// App returns the record of an app that must exist.
func (c *Cluster) App(name cluster.AppName) *cluster.App {
	c.T.Helper()
	app, err := c.Store.State().App(name)
	c.Must(err)
	return app
}

// VolumeOf returns the record of a volume that must exist.
func (c *Cluster) VolumeOf(app cluster.AppName, name cluster.VolumeName) *cluster.Volume {
	c.T.Helper()
	v, err := c.Store.State().Volume(app, name)
	c.Must(err)
	return v
}

// Read returns the content of a volume on its node.
func (c *Cluster) Read(v *cluster.Volume) string {
	if n := c.nodeWithID(v.Node); n != nil {
		return n.Read(v.ID)
	}
	return ""
}

// Write replaces the content of a volume on its node.
func (c *Cluster) Write(v *cluster.Volume, content string) { c.nodeWithID(v.Node).Write(v.ID, content) }

// BackUp makes a backup of a volume.
func (c *Cluster) BackUp(v *cluster.Volume) {
	c.T.Helper()
	_, err := c.Backups.BackUp(c.Context(), v.App, v.Name, api.BackUp{Action: api.BackUpNow}, nil)
	c.Must(err)
}

// ClearFaults removes the faults of both nodes.
func (c *Cluster) ClearFaults() {
	c.A.SetFaults(Faults{})
	c.B.SetFaults(Faults{})
}

// Lose disconnects a node, and waits until it counts as down.
func (c *Cluster) Lose(n *Node) {
	n.Disconnect()
	c.Await("node "+n.Name+" is down", func(st *cluster.State) bool { return st.NodeLost(n.ID) })
}

// LeaveFree makes the leader believe that each node has this much free disk space.
func (c *Cluster) LeaveFree(freeBytes int64) {
	for _, n := range []*Node{c.A, c.B} {
		c.Fleet.Spaces().Record(n.ID, []cluster.Space{{Path: "/", TotalBytes: 2 * freeBytes, FreeBytes: freeBytes}})
	}
}

// images pulls every image but the broken one.
type images struct {
	deploy.Images
	broken *string
}

func (i images) Build(_ context.Context, r builder.Request) (*builder.Result, error) {
	if r.Image != "" && r.Image == *i.broken {
		return nil, cluster.Errorf(cluster.KindBuildFailed, "image", "image %s cannot be pulled", r.Image)
	}
	return &builder.Result{Method: "image", Image: imageOf(r.App, r.Image)}, nil
}

func (images) Ensure(context.Context, cluster.Image) error { return nil }

func imageOf(app cluster.AppName, source string) cluster.Image {
	return cluster.Image{Repository: "apps/" + string(app), Digest: fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(source))), Arch: "amd64"}
}
