package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/store/command"
)

// Input is all that a prediction depends on.
type Input struct {
	State *cluster.State
	// Learners are the servers that do not vote yet.
	Learners []cluster.NodeID
	Now      time.Time
}

// Same reports whether in and an earlier input have the same nodes, apps, replicas and volumes.
func (in Input) Same(earlier Input) bool {
	if earlier.State == nil || !slices.Equal(in.Learners, earlier.Learners) {
		return false
	}
	d := in.State.Since(earlier.State)
	return !d.NodesChanged() && len(d.ChangedApps()) == 0
}

// Prediction is the result of a scenario for all apps. It is immutable.
type Prediction struct {
	*baseline
	scenario  Scenario
	added     []string
	freeBytes int64
	losses    []*loss
}

// Predict runs a scenario. It returns KindNotFound for an unknown node, zone or app, and the store's error for a scale
// that it would refuse.
func Predict(in Input, s Scenario) (*Prediction, error) {
	p, added := &Prediction{scenario: s}, map[cluster.NodeID]bool{}
	d := in.State.Draft(in.State.Index() + 1)
	for _, x := range s.add {
		n, err := x.template(in)
		if err != nil {
			return nil, err
		}
		for range x.count {
			n.Name = fmt.Sprint("added-", len(added)+1)
			n.ID = cluster.NodeID(n.Name)
			added[n.ID] = true
			d.PutNode(n)
		}
		p.added = append(p.added, fmt.Sprintf("%s with %s in zone %s", format.Count(x.count, x.role), format.Memory(n.MemoryBytes), n.Zone))
	}
	in.State = d.State()
	title, lost, err := s.lostNodes(in.State)
	if err != nil {
		return nil, err
	}
	for _, x := range sortedProcesses(s.scale) {
		if in.State, err = scaled(in, x, s.scale[x]); err != nil {
			return nil, err
		}
	}
	p.baseline = newBaseline(in, added)
	if len(lost) > 0 {
		p.losses = []*loss{p.lose(title, lost)}
	} else {
		p.losses = slices.DeleteFunc([]*loss{p.worstLoss(cluster.LossNode), p.worstLoss(cluster.LossZone)},
			func(l *loss) bool { return l == nil })
	}
	p.freeBytes, p.planner = p.freeMemory(), nil
	return p, nil
}

// template returns a new node without a name. By default it resembles the largest node for apps, preferably of its zone.
func (x newNodes) template(in Input) (cluster.Node, error) {
	like := &cluster.Node{}
	for n := range in.State.Nodes() {
		if cmp.Or(count(n.Apps && !n.Reserved())-count(like.Apps && !like.Reserved()),
			count(x.zone != "" && n.Zone == x.zone)-count(x.zone != "" && like.Zone == x.zone),
			cmp.Compare(n.MemoryBytes, like.MemoryBytes)) > 0 {
			like = n
		}
	}
	var labels map[string]string
	if x.like != "" {
		var err error
		if like, err = in.State.FindNode(x.like); err != nil {
			return cluster.Node{}, err
		}
		labels = like.AllLabels()
	}
	return cluster.Node{Zone: cmp.Or(x.zone, like.Zone), Server: x.role == "server", Router: x.role != "agent", Apps: true,
		State: cluster.NodeUp, StateAt: in.Now.Add(-settledFor), Labels: labels, Arch: like.Arch,
		FeatureLevel: cluster.FeatureLevel, MemoryBytes: cmp.Or(x.memoryBytes, like.MemoryBytes), CPUMilli: like.CPUMilli}, nil
}

// scaled returns the state in which p wants n replicas, even if it is autoscaled or stopped.
func scaled(in Input, p process, n int) (*cluster.State, error) {
	found := in.State.LookupApp(p.app)
	if found == nil {
		return nil, cluster.NotFound("app", "no app %s", cluster.Quote(string(p.app))).WithFix("list them", "paas apps")
	}
	if err := found.NoService(string(p.app) + " cannot have more or fewer replicas"); err != nil {
		return nil, err
	}
	if found.Current == 0 {
		return nil, cluster.Conflict("scale", "the size of the replicas of %s is unknown", p.app).Because("it has no release yet").
			WithFix("deploy it first", "paas deploy -a %s", p.app)
	}
	app, d := *found, in.State.Draft(in.State.Index()+1)
	app.Autoscale = maps.Clone(app.Autoscale)
	delete(app.Autoscale, p.typ)
	app.Stopped = slices.DeleteFunc(slices.Clone(app.Stopped), func(t cluster.ProcessType) bool { return t == p.typ })
	d.PutApp(app)
	st, _, err := command.Apply(d.State(), d.State().Index()+1,
		command.Scale{By: command.By{At: in.Now}, App: p.app, Quantities: map[cluster.ProcessType]int{p.typ: n}})
	return st, err
}

// lostNodes returns the distinct nodes that s selects, and their name for users.
func (s Scenario) lostNodes(st *cluster.State) (title string, lost []*cluster.Node, err error) {
	var titles []string
	for _, x := range s.lose {
		nodes, err := x.find(st)
		if err != nil {
			return "", nil, err
		}
		if x.kind == cluster.LossNode {
			x.name = nodes[0].Name
		}
		titles, lost = append(titles, string(x.kind)+" "+x.name), append(lost, nodes...)
	}
	slices.SortFunc(lost, func(a, b *cluster.Node) int { return cmp.Compare(a.ID, b.ID) })
	return strings.Join(titles, " and "), slices.Compact(lost), nil
}

func (x selector) find(st *cluster.State) (nodes []*cluster.Node, err error) {
	if x.kind == cluster.LossNode {
		n, err := st.FindNode(x.name)
		return []*cluster.Node{n}, err
	}
	zones := map[string]bool{}
	for n := range st.Nodes() {
		zones[n.Zone] = true
		if n.Zone == x.name {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) == 0 {
		return nil, cluster.NotFound("node", "no node is in zone %s", cluster.Quote(x.name)).
			Because("the zones are %s", list(slices.Sorted(maps.Keys(zones)))).WithFix("list the nodes", "paas nodes")
	}
	return nodes, nil
}

// maxNames keeps a sentence short in a large cluster.
const maxNames = 5

func list[T ~string](names []T) string {
	text := strings.Join(format.Strings(names[:min(len(names), maxNames)]), ", ")
	if len(names) > maxNames {
		text += fmt.Sprintf(" and %d more", len(names)-maxNames)
	}
	return text
}
