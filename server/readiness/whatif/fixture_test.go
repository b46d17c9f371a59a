package whatif

import (
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/server/data/archive"
)

// world builds a state. It also implements Backups.
type world struct {
	*cluster.Draft
	rights   cluster.Rights
	learners []cluster.NodeID
	// copies has the age of the newest backup on each server, and in the bucket under "".
	copies map[cluster.NodeID]time.Duration
	state  *api.StateBackup
	entry  *api.Entry
}

// newWorld has the nodes h1, h2 … with 1 GiB in the given zones. The first 3 are servers and routers.
func newWorld(zones string) *world {
	w := &world{Draft: (&cluster.State{}).Draft(1), rights: cluster.Rights{Role: cluster.RoleOwner}}
	w.PutSettings(cluster.Settings{ID: "0123456789abcdef", FeatureLevel: cluster.FeatureLevel})
	for i, zone := range zones {
		n := scale.Node(i)
		n.Name, n.Zone, n.Server, n.Router, n.MemoryBytes = fmt.Sprint("h", i+1), string(zone), i < 3, i < 3, 1<<30
		n.ID = cluster.NodeID(n.Name)
		w.PutNode(n)
	}
	return w
}

func (w *world) editNode(id cluster.NodeID, edit func(*cluster.Node)) {
	found, _ := w.State().Node(id)
	n := *found
	edit(&n)
	w.PutNode(n)
}

func (w *world) editApp(name cluster.AppName, edit func(*cluster.App)) {
	app := *w.State().LookupApp(name)
	edit(&app)
	w.PutApp(app)
}

func (w *world) release(app cluster.AppName, v cluster.ReleaseVersion, p cluster.Process, types ...cluster.ProcessType) {
	r := cluster.Release{App: app, Version: v, State: cluster.ReleaseSucceeded, Processes: map[cluster.ProcessType]cluster.Process{}}
	for _, t := range types {
		r.Processes[t] = p
	}
	w.PutRelease(r)
}

func sized(mib int) cluster.Process {
	return cluster.Process{MemoryBytes: int64(mib) << 20, CPUMilli: cluster.DefaultCPUMilli}
}

func (w *world) web(name cluster.AppName, replicas, mib int) {
	w.PutApp(cluster.App{Name: name, Current: 1, Formation: map[cluster.ProcessType]int{"web": replicas}})
	w.release(name, 1, sized(mib), "web")
}

func (w *world) volume(app cluster.AppName, name cluster.VolumeName, t cluster.ProcessType, node cluster.NodeID) {
	w.PutVolume(cluster.Volume{ID: cluster.VolumeID(fmt.Sprint("v-", w.NextSequence())), App: app, Name: name, Node: node,
		Process: t, Path: "/data", Written: true})
}

// database adds db on h1, with its standby on h2, and the app shop that uses it.
func (w *world) database(pair *cluster.Pair) {
	s := &cluster.Service{Kind: "postgres", Version: "17"}
	w.PutApp(cluster.App{Name: "db", Current: 1, Service: s, Pair: pair,
		Formation: map[cluster.ProcessType]int{s.Process(): 1, s.Standby(): count(pair != nil)}})
	w.release("db", 1, sized(64), s.Process(), s.Standby())
	w.volume("db", s.Volume(), s.Process(), "h1")
	if pair != nil {
		w.volume("db", s.StandbyVolume(), s.Standby(), "h2")
	}
	w.PutArchive(cluster.Archive{ID: "x", App: "db", Volume: s.Volume(), Scheduled: true})
	w.web("shop", 3, 64)
	w.link("shop", "db")
}

func (w *world) link(from, to cluster.AppName) {
	w.editApp(from, func(a *cluster.App) { a.Links = append(a.Links, cluster.Link{To: to, Variable: "URL"}) })
}

// settle starts all replicas that fit.
func (w *world) settle() {
	st := newBaseline(w.input(), nil).st
	w.Draft = st.Draft(st.Index() + 1)
}

func (w *world) input() Input { return Input{State: w.State(), Learners: w.learners, Now: scale.Now()} }

func (w *world) Remainder(_ cluster.ArchiveID, lost map[cluster.NodeID]bool) (r archive.Remainder) {
	for place, age := range w.copies {
		if !lost[place] {
			r.Until = cluster.Later(r.Until, scale.Now().Add(-age))
		}
	}
	return r
}

func (w *world) StateBackup() *api.StateBackup { return w.state }

// ask runs a query such as "lose zone=a add count=2".
func (w *world) ask(flags string) (*api.WhatIf, error) {
	values := map[string][]string{}
	for words := strings.Fields(flags); len(words) > 1; words = words[2:] {
		values[words[0]] = append(values[words[0]], words[1])
	}
	s, err := Parse(api.WhatIfQuery{Lose: values["lose"], Add: values["add"], Scale: values["scale"]})
	if err != nil {
		return nil, err
	}
	p, err := Predict(w.input(), s)
	if err != nil {
		return nil, err
	}
	return p.Report(View{State: w.State(), Backups: w, Entry: w.entry, Rights: w.rights, Now: scale.Now()}), nil
}
