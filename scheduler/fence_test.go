package scheduler

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// fence simulates a cluster with autonomous nodes. The state does not know the containers of a node that is
// partitioned, or that the leader considers down.
type fence struct {
	*sim
	rt    *rapid.T
	hosts []*machine
	where map[cluster.VolumeID]*machine // the node that has the data
}

// machine is one host with its agent.
type machine struct {
	id     cluster.NodeID
	linked bool // the leader and it hear each other
	alive  bool
	told   []*cluster.Allocation
	runs   map[cluster.AllocationID]*running
}

// running is one container.
type running struct {
	app      cluster.AppName
	typ      cluster.ProcessType
	mounts   []cluster.Mount
	stopping bool
}

func newFence(rt *rapid.T) *fence {
	f := &fence{sim: newSim(rt), rt: rt, where: map[cluster.VolumeID]*machine{}}
	for range 3 {
		f.join()
	}
	f.app("blog", formation{"web": 1, "worker": 1})
	f.volume("blog", "data", rapid.SampledFrom([]cluster.ProcessType{"web", "worker"}).Draw(rt, "to"))
	f.deploy("blog", fine, "web", "worker")
	f.deploy(f.app("cron", formation{"web": 1}), fine, "web")
	return f
}

func (f *fence) join() {
	id := f.node(fmt.Sprintf("node-%d", len(f.hosts)), "a")
	f.hosts = append(f.hosts, &machine{id: id, linked: true, alive: true, runs: map[cluster.AllocationID]*running{}})
}

func (f *fence) some() *machine { return rapid.SampledFrom(f.hosts).Draw(f.rt, "host") }

// live runs one step of a node: it receives its assignments, stops surplus containers, and starts those that no
// container with the same volume blocks.
func (f *fence) live(m *machine) {
	if !m.alive {
		return
	}
	_, err := f.state.Node(m.id)
	hears := m.linked && err == nil
	if hears {
		m.told = f.state.AllocationsOn(m.id)
	}
	for _, id := range sortedKeys(m.runs) {
		i := slices.IndexFunc(m.told, func(a *cluster.Allocation) bool { return a.ID == id })
		switch r := m.runs[id]; {
		case i >= 0 && m.told[i].Desired != cluster.DesiredStop:
		case r.stopping:
			delete(m.runs, id)
		default:
			r.stopping = true
		}
	}
	for _, a := range m.told {
		if a.Desired != cluster.DesiredStop && !a.Observed.State.Terminal() && m.runs[a.ID] == nil && !m.bars(a) {
			m.runs[a.ID] = &running{app: a.App, typ: a.Type, mounts: a.Mounts}
			f.mounted(m, a)
		}
		if hears {
			f.report(m, a.ID)
		}
	}
	if hears {
		f.rid(m)
	}
}

// users returns the containers that have a volume.
func (m *machine) users(id cluster.VolumeID) (users []*running) {
	for _, r := range m.runs {
		if slices.ContainsFunc(r.mounts, func(x cluster.Mount) bool { return x.Volume == id }) {
			users = append(users, r)
		}
	}
	return users
}

// bars is the agent's half of the fence: a replica waits for its volumes, unless it shares them with other types.
func (m *machine) bars(a *cluster.Allocation) bool {
	return slices.ContainsFunc(a.Mounts, func(x cluster.Mount) bool {
		return slices.ContainsFunc(m.users(x.Volume), func(r *running) bool {
			return !x.Shared || r.typ == a.Type && (x.Owner == "" || r.app == a.App)
		})
	})
}

// mounted notes where data is, and that it is nowhere else.
func (f *fence) mounted(m *machine, a *cluster.Allocation) {
	for _, x := range a.Mounts {
		if at := f.where[x.Volume]; at != nil && at != m {
			f.rt.Fatalf("%s has volume %s on %s, its data is on %s\n%s", a.ID, x.Volume, m.id, at.id, f.dump())
		}
		f.where[x.Volume] = m
	}
}

// report records the observed state of an allocation.
func (f *fence) report(m *machine, id cluster.AllocationID) {
	a, err := f.state.Allocation(id)
	if err != nil || a.Observed.State.Terminal() {
		return
	}
	switch r := m.runs[id]; {
	case r == nil && a.Desired == cluster.DesiredStop:
		f.observe(a, cluster.Observation{State: cluster.AllocationStopped})
	case r != nil && !r.stopping && a.Observed.State != cluster.AllocationHealthy:
		f.observe(a, cluster.Observation{State: cluster.AllocationHealthy, ContainerID: "c-" + string(id), Address: "10.0.0.1:80", HealthySince: f.now})
	}
}

// rid removes the data of destroyed volumes that nothing uses.
func (f *fence) rid(m *machine) {
	for _, v := range f.state.DestroyedOn(m.id) {
		if len(m.users(v.ID)) == 0 {
			f.change(func(d *cluster.Draft) { d.RemoveVolume(v) })
		}
	}
}

// judge is the leader's belief, which lags.
func (f *fence) judge(m *machine) {
	if _, err := f.state.Node(m.id); err != nil {
		return
	}
	f.set(m.id, func(n *cluster.Node) {
		n.State = cluster.NodeDown
		if m.linked && m.alive {
			n.State = cluster.NodeUp
		}
	})
}

// exclusive checks that two containers have one volume only if they are of different types and one was told to share.
// That they are on one host follows from the check in mounted.
func (f *fence) exclusive() {
	type user struct {
		id     cluster.AllocationID
		typ    string
		shared bool
	}
	users := map[cluster.VolumeID][]user{}
	for _, m := range f.hosts {
		for _, id := range sortedKeys(m.runs) {
			for _, x := range m.runs[id].mounts {
				me := user{id, fmt.Sprint(m.runs[id].app, "/", m.runs[id].typ), x.Shared}
				for _, other := range users[x.Volume] {
					if other.typ == me.typ || !other.shared && !me.shared {
						f.rt.Fatalf("%s and %s run with volume %s\n%s", other.id, id, x.Volume, f.dump())
					}
				}
				users[x.Volume] = append(users[x.Volume], me)
			}
		}
	}
}

// share attaches a volume to the second process type too.
func (f *fence) share(v *cluster.Volume) {
	other := map[cluster.ProcessType]cluster.ProcessType{"web": "worker", "worker": "web"}[v.Process]
	shared := *v
	shared.SetAttachments(append(v.Attachments(), cluster.Attachment{Process: other, Path: v.Path})...)
	f.change(func(d *cluster.Draft) { d.PutVolume(shared) })
	f.restart("blog", other)
}

// operate simulates an operator's action.
func (f *fence) operate(t *rapid.T) {
	if _, err := f.state.App("blog"); err != nil {
		f.app("blog", formation{"web": 1, "worker": 1})
		f.deploy("blog", fine, "web", "worker")
		if _, err := f.state.Volume("blog", "data"); err == nil {
			f.attach("blog", "data", "web") // the data of the app before
		}
		return
	}
	v, err := f.state.Volume("blog", "data")
	switch rapid.SampledFrom([]string{"restart", "deploy", "volume", "volume", "destroy"}).Draw(t, "what") {
	case "restart":
		f.restart("cron", "web")
		f.restart("blog", rapid.SampledFrom([]cluster.ProcessType{"web", "worker"}).Draw(t, "type"))
	case "deploy":
		if f.state.ActiveDeployment("blog") == nil {
			f.deploy("blog", rapid.SampledFrom([]fate{fine, crashes}).Draw(t, "fate"), "web", "worker")
		}
	case "destroy":
		f.setApp("blog", func(a *cluster.App) { a.Destroying = true })
		if err == nil && v.Attached() {
			f.detach("blog", "data")
		}
	case "volume":
		switch {
		case err != nil:
			f.volume("blog", "data", "web")
		case v.Attached() && len(v.Shared) == 0 && rapid.Bool().Draw(t, "share"):
			f.share(v)
		case v.Attached() && v.PathIn("cron", "web") == "" && rapid.Bool().Draw(t, "lend"):
			f.lend(v, "cron")
		case v.Attached():
			f.detach("blog", "data")
		case rapid.Bool().Draw(t, "end it"):
			f.destroyVolume(v)
		default:
			f.attach("blog", "data", rapid.SampledFrom([]cluster.ProcessType{"web", "worker"}).Draw(t, "to"))
		}
	}
}

// destroyVolume refuses as the store does.
func (f *fence) destroyVolume(v *cluster.Volume) {
	n, err := f.state.Node(v.Node)
	if a := f.state.HolderOf(v); a != nil && (n.State != cluster.NodeDown || a.Desired != cluster.DesiredStop) {
		return
	}
	f.change(func(d *cluster.Draft) {
		if err != nil {
			d.RemoveVolume(v)
			return
		}
		gone := *v
		gone.Destroyed = true
		d.PutVolume(gone)
	})
}

// Hosts die, are cut off, return, and are removed while they run. Whatever the leader believes, a volume is used only
// as attached, and only on the host with its data. The test fails without machine.bars.
func TestVolumesAreFenced(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFence(t)
		t.Repeat(map[string]func(*rapid.T){
			"cut":  func(*rapid.T) { f.some().linked = false },
			"heal": func(*rapid.T) { f.some().linked = true },
			"die":  func(*rapid.T) { m := f.some(); m.alive = false; clear(m.runs) },
			"boot": func(*rapid.T) { f.some().alive = true },
			"remove": func(t *rapid.T) {
				m := f.some()
				if rapid.IntRange(0, 3).Draw(t, "really") == 0 {
					f.change(func(d *cluster.Draft) { d.RemoveNode(m.id) })
					f.join()
				}
			},
			"judge":   func(*rapid.T) { f.judge(f.some()) },
			"operate": f.operate,
			"one":     func(*rapid.T) { f.live(f.some()) },
			"all": func(t *rapid.T) {
				for range rapid.IntRange(1, 8).Draw(t, "rounds") {
					f.now = f.now.Add(time.Second)
					for _, m := range f.hosts {
						f.judge(m)
						if rapid.Bool().Draw(t, "plans first") {
							f.plan()
						}
						f.live(m)
						f.exclusive()
					}
					f.acknowledge()
					f.plan()
				}
			},
			"": func(*rapid.T) { f.exclusive() },
		})
	})
}

// plan plans and commits, without the simulator's other promises: its agents are
// not these.
func (f *fence) plan() {
	p := Compute(f.input())
	f.commit(&p)
}
