package fleet

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/cluster"
)

// Unplaced holds the replicas that the last scheduler pass could not place, with the reasons. It is kept in the
// leader's memory, because the next pass recomputes it.
type Unplaced struct {
	mu      sync.Mutex
	index   uint64                                 // of the state that was planned for; guarded by mu
	all     map[cluster.AppName][]cluster.Unplaced // likewise
	changed chan struct{}                          // closed when index or all changes; likewise
}

func newUnplaced() *Unplaced { return &Unplaced{changed: make(chan struct{})} }

// planned takes over what a plan says.
func (u *Unplaced) planned(p *cluster.Plan) {
	all := map[cluster.AppName][]cluster.Unplaced{}
	for _, x := range p.Unplaced {
		all[x.App] = append(all[x.App], x)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	same := len(all) == 0 && len(u.all) == 0 || reflect.DeepEqual(all, u.all)
	if same && p.Index == u.index {
		return
	}
	u.index, u.all = p.Index, all
	close(u.changed)
	u.changed = make(chan struct{})
}

// Of returns an app's unplaced replicas. The channel is closed when the list of any app changes, or when a newer state
// was planned with the same result, which is the only signal for a caller that waits for that pass.
func (u *Unplaced) Of(app cluster.AppName) ([]cluster.Unplaced, <-chan struct{}) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.all[app], u.changed
}

// Index returns the index of the state that was last planned.
func (u *Unplaced) Index() uint64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.index
}

// whyNot returns why no node accepts a replacement for a: the reasons recorded for its slot, or else for another
// slot of the same process type.
func (u *Unplaced) whyNot(a *cluster.Allocation) []string {
	list, _ := u.Of(a.App)
	var reasons []string
	for _, x := range list {
		if x.Type == a.Type && (x.Slot == a.Slot || reasons == nil) {
			reasons = x.Reasons
		}
	}
	return slices.Clone(reasons)
}

// Stranded extends list with the replicas that must also leave their node but are queued behind unplaced replicas of
// their type. The scheduler moves only a few at a time.
func Stranded(st *cluster.State, app cluster.AppName, list []cluster.Unplaced) []cluster.Unplaced {
	out := slices.Clone(list)
	for a := range st.ReplicasOf(app) {
		n, err := st.Node(a.Node)
		if err != nil || !n.Draining || a.Desired != cluster.DesiredRun || !a.Live() || len(a.Mounts) > 0 || hasSuccessor(st, a) {
			continue
		}
		same := func(u cluster.Unplaced) bool { return u.Type == a.Type && u.Slot == a.Slot }
		i := slices.IndexFunc(out, func(u cluster.Unplaced) bool { return u.Type == a.Type })
		if i >= 0 && !slices.ContainsFunc(out, same) {
			out = append(out, cluster.Unplaced{App: app, Type: a.Type, Slot: a.Slot, Reasons: out[i].Reasons})
		}
	}
	slices.SortStableFunc(out, func(a, b cluster.Unplaced) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Slot, b.Slot))
	})
	return out
}

// hasSuccessor reports whether another replica is starting or running in the slot of a.
func hasSuccessor(st *cluster.State, a *cluster.Allocation) bool {
	for o := range st.ReplicasOf(a.App) {
		if o.Type == a.Type && o.Slot == a.Slot && o.Attempt > a.Attempt && o.Desired == cluster.DesiredRun && o.Live() {
			return true
		}
	}
	return false
}

// whyEach lists replicas and their reasons; what has the same ones is listed together.
func whyEach(list []api.NodeReplica) string {
	var order []string
	names := map[string][]string{}
	for _, r := range list {
		why := strings.Join(r.Stays, "; ")
		if names[why] == nil {
			order = append(order, why)
		}
		names[why] = append(names[why], string(r.App)+" "+r.Instance)
	}
	var parts []string
	for _, why := range order {
		parts = append(parts, strings.Join(names[why], ", ")+": "+why)
	}
	return strings.Join(parts, " / ")
}
