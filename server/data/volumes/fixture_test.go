package volumes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/datatest"
	"paas/store/command"
)

// world is a cluster in which blog runs on node a with the volume data, whose content is "old".
type world struct {
	*datatest.Cluster
	api.Services
	manager *Manager
}

// inWorld runs a subtest with a new world in fake time.
func inWorld(t *testing.T, name string, test func(*world)) {
	t.Run(name, func(t *testing.T) { withWorld(t, test) })
}

func withWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) { test(newWorld(datatest.New(t))) })
}

func newWorld(c *datatest.Cluster) *world {
	w := &world{Cluster: c}
	w.changeLeader()
	w.Propose(command.CreateApp{By: control.Platform(), Name: "blog"})
	w.Propose(command.CreateVolume{By: control.Platform(), App: "blog", Name: "data", Node: w.A.ID})
	w.attach("data")
	w.Deploy("blog")
	w.Write(w.awaitInUse("data"), "old")
	return w
}

// changeLeader replaces the manager with one that knows only the state.
func (w *world) changeLeader() {
	w.manager = New(w.Plane, Config{Backups: w.Cluster.Backups, Sessions: w.Cluster, Reports: w.Fleet.Volumes(), Spaces: w.Fleet.Spaces().Of})
	part := w.manager.Part()
	part.API(&w.Services)
	w.Lead(part)
}

func (w *world) create(name cluster.VolumeName) {
	w.T.Helper()
	w.Propose(command.CreateVolume{By: control.Platform(), App: "blog", Name: name})
}

func (w *world) attach(name cluster.VolumeName) {
	w.T.Helper()
	w.Propose(command.AttachVolume{By: control.Platform(), App: "blog", Name: name, Process: "web", Path: "/" + string(name)})
}

// addVolume gives the replica of blog another volume.
func (w *world) addVolume(name cluster.VolumeName) *cluster.Volume {
	w.T.Helper()
	w.create(name)
	w.attach(name)
	return w.awaitInUse(name)
}

// addDatabase records the database db, which never runs, and returns the name of its volume.
func (w *world) addDatabase() cluster.VolumeName {
	service := cluster.Service{Kind: "valkey", Version: "8", Port: 6379}
	w.Propose(command.CreateService{By: control.Platform(), Name: "db", Path: "/data", Service: service, Node: w.A.ID})
	return service.Volume()
}

// addDirectory gives blog the volume music in an existing directory, which no replica has mounted.
func (w *world) addDirectory() {
	w.A.Offer("/mnt/big")
	in := api.CreateVolume{Name: "music", Location: cluster.VolumeLocation{Directory: "/mnt/big/music"}}
	w.Must(datatest.ErrorOf(w.Volumes.CreateVolume(w.Context(), "blog", in)))
}

func (w *world) volume(name cluster.VolumeName) *cluster.Volume {
	w.T.Helper()
	return w.VolumeOf("blog", name)
}

func (w *world) info(name cluster.VolumeName) *api.VolumeInfo {
	w.T.Helper()
	info, err := w.Volumes.Volume(w.Context(), "blog", name)
	w.Must(err)
	return info
}

// serves reports whether a healthy replica of app has a volume, and is meant to keep running.
func serves(st *cluster.State, app cluster.AppName, name cluster.VolumeName) bool {
	v, err := st.Volume(app, name)
	a := st.Member(app, "web")
	return err == nil && v.Written && a != nil && a.Holds(v.ID) && a.Desired == cluster.DesiredRun &&
		a.Observed.State == cluster.AllocationHealthy
}

func (w *world) awaitInUse(name cluster.VolumeName) *cluster.Volume {
	w.T.Helper()
	w.Await("a replica serves with volume "+string(name), func(st *cluster.State) bool { return serves(st, "blog", name) })
	return w.volume(name)
}

// wantVolumes checks all volumes of blog, each as "NAME@NODE=CONTENT", once the nodes have removed the destroyed ones.
func (w *world) wantVolumes(want ...string) {
	w.T.Helper()
	datatest.Pass(3 * time.Second)
	var got []string
	st := w.Store.State()
	for v := range st.VolumesOf("blog") {
		got = append(got, fmt.Sprintf("%s@%s=%s", v.Name, control.NodeName(st, v.Node), w.Read(v)))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.T.Errorf("blog has the volumes %q, want %q", got, want)
	}
}

// copyData copies the volume data, and returns the progress.
func (w *world) copyData(in api.CopyVolume) (output string, err error) {
	var out datatest.Output
	_, err = w.Services.Backups.CopyVolume(w.Context(), "blog", "data", in, out.Add)
	return out.String(), err
}

func (w *world) mustCopyData(in api.CopyVolume) (output string) {
	w.T.Helper()
	output, err := w.copyData(in)
	w.Must(err)
	return output
}

// startCopy is copyData in the background. It returns when the copy can get no further.
func (w *world) startCopy(in api.CopyVolume) *datatest.Request {
	service := w.Services.Backups
	r := w.Start(func(ctx context.Context) error {
		return datatest.ErrorOf(service.CopyVolume(ctx, "blog", "data", in, nil))
	})
	datatest.Pass(3 * time.Second)
	return r
}

// awaitCopies waits until no copy is left in the state.
func (w *world) awaitCopies() {
	w.T.Helper()
	w.Await("all copies have ended", func(st *cluster.State) bool {
		return !slices.ContainsFunc(slices.Collect(st.Volumes()), func(v *cluster.Volume) bool { return v.Incomplete && !v.Destroyed })
	})
}

func (w *world) removeNode(n *datatest.Node) {
	w.Lose(n)
	w.Propose(command.RemoveNode{By: control.Platform(), ID: n.ID, Force: true})
}

// refusal is a request that must fail, and change nothing.
type refusal struct {
	prepare func(*world) // may be nil
	request func(*world) error
	kind    cluster.Kind
	text    string
}

func testRefusals(t *testing.T, all map[string]refusal) {
	for name, c := range all {
		inWorld(t, name, func(w *world) {
			if c.prepare != nil {
				c.prepare(w)
			}
			e := w.WantRefusal(func() error { return c.request(w) }, c.kind, c.text)
			if strings.Contains(e.Hint, "paas logs") {
				w.T.Errorf("the hint %q names the logs, which show nothing about it", e.Hint)
			}
		})
	}
}
