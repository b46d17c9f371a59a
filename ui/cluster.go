package ui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
)

// clusterView starts the view of a cluster-wide page.
func (v *visit) clusterView(page, title, here string) *view {
	return &view{page: page, Title: title, Here: here, Rail: v.rail()}
}

type clusterPage struct {
	Heading, Line string
	Status        *api.ClusterStatus
	Facts         []fact
	Zones         []nodeZone
	Apps          []cluster.AppName
	Shown         cluster.AppName
}

type fact struct{ Name, Text string }

type nodeZone struct {
	Name  string
	Nodes []nodeCard
}

// nodeCard is a node on the cluster map. Shares are percentages.
type nodeCard struct {
	api.NodeInfo
	Condition      condition
	Word           string
	Alone          bool // below the node's name and state
	MemoryUsed     int
	MemoryReserved int
	CPUUsed        int
	Disk           int
	Chosen         []replicaGroup // replicas of the selected app
	Replicas       []replicaGroup // all others
}

// replicasShown limits the replicas that a node card lists. Longer lists are folded, to keep the other nodes in view.
const replicasShown = 12

// Folded reports whether the card shows the number of replicas instead of their names.
func (c nodeCard) Folded() bool { return len(c.Replicas) > replicasShown }

// replicaGroup holds the replicas of one process type on a node.
type replicaGroup struct {
	App   cluster.AppName
	Name  string
	State condition // "" is healthy
}

func showCluster(ctx context.Context, v *visit) (*view, error) {
	var nodes []api.NodeInfo
	var apps []api.AppInfo
	var usage *api.Usage
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { nodes, err = v.api.Nodes(ctx); return err })
	g.Go(func() (err error) { apps, err = v.api.Apps(ctx); return err })
	g.Go(func() (err error) { usage, err = v.api.Usage(ctx, ""); return ignoreMetricsError(err) })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := &clusterPage{Status: v.status, Shown: cluster.AppName(v.request.URL.Query().Get("app"))}
	for i := range apps {
		p.Apps = append(p.Apps, apps[i].Name)
	}
	p.groupByZone(nodes, usage, v.now)
	p.headline(nodes)
	page := v.clusterView("cluster", "Cluster", "/cluster")
	page.Command, page.Request, page.Body = "paas nodes", "/v1/nodes", p
	return page, nil
}

// groupByZone puts nodes into their zones.
func (p *clusterPage) groupByZone(nodes []api.NodeInfo, usage *api.Usage, now time.Time) {
	hosts, running := map[string]api.HostUsage{}, map[string][]api.ReplicaUsageNow{}
	if usage != nil {
		for _, h := range usage.Hosts {
			hosts[h.Name] = h
		}
		for _, r := range usage.Replicas {
			running[r.Node] = append(running[r.Node], r)
		}
	}
	zones := map[string]*nodeZone{}
	for i := range nodes {
		n := cardOf(&nodes[i], hosts, now)
		for _, r := range running[n.Name] {
			list := &n.Replicas
			if r.App == p.Shown {
				list = &n.Chosen
			}
			*list = append(*list, replicaGroup{App: r.App, Name: string(r.App) + "." + r.Instance})
		}
		for _, list := range [][]replicaGroup{n.Chosen, n.Replicas} {
			slices.SortFunc(list, func(a, b replicaGroup) int { return cluster.CompareNames(a.Name, b.Name) })
		}
		z := zones[n.Zone]
		if z == nil {
			z = &nodeZone{Name: n.Zone}
			zones[n.Zone] = z
		}
		z.Nodes = append(z.Nodes, n)
	}
	for _, z := range zones { // sorted below
		slices.SortFunc(z.Nodes, func(a, b nodeCard) int { return cluster.CompareNames(a.Name, b.Name) })
		p.Zones = append(p.Zones, *z)
	}
	slices.SortFunc(p.Zones, func(a, b nodeZone) int { return cluster.CompareNames(a.Name, b.Name) })
}

func cardOf(n *api.NodeInfo, hosts map[string]api.HostUsage, now time.Time) nodeCard {
	c := nodeCard{NodeInfo: *n, Condition: healthy, Word: "up"}
	switch {
	case n.State != cluster.NodeUp:
		c.Condition, c.Word = broken, "down for "+ago(n.StateAt, now)
	case n.Draining:
		c.Condition, c.Word = changing, "draining"
	case n.Cordoned:
		c.Condition, c.Word = degraded, "cordoned"
	}
	if h, ok := hosts[n.Name]; ok {
		c.MemoryUsed, c.CPUUsed = int(h.MemoryPercent), int(h.CPUPercent)
	}
	if n.MemoryBytes > 0 {
		c.MemoryReserved = int(n.ReservedBytes * 100 / n.MemoryBytes)
	}
	for _, s := range n.Space {
		c.Disk = max(c.Disk, s.Percent())
	}
	return c
}

func (p *clusterPage) headline(nodes []api.NodeInfo) {
	s := p.Status
	var down []string
	replicas := 0
	for i := range nodes {
		replicas += nodes[i].Allocations
		if nodes[i].State != cluster.NodeUp {
			down = append(down, nodes[i].Name)
		}
	}
	p.Heading, p.Line = "1 node is up", "To add more nodes, run: paas join create"
	switch {
	case len(down) == 1:
		p.Heading, p.Line = fmt.Sprintf("%d of %d nodes are up. %s is down.", s.NodesUp, s.Nodes, down[0]),
			"Its replicas are rescheduled to other nodes."
	case len(down) > 1:
		p.Heading, p.Line = fmt.Sprintf("%d of %d nodes are up", s.NodesUp, s.Nodes),
			"Replicas of the nodes that are down are rescheduled."
	case s.Nodes > 1:
		p.Heading, p.Line = fmt.Sprintf("All %d nodes are up", s.Nodes),
			fmt.Sprintf("%s in %s.", capital(count(s.Nodes, "node", "nodes")), count(len(p.Zones), "zone", "zones"))
	}
	p.Facts = []fact{{"Replicas", fmt.Sprint(replicas)},
		{"Servers", fmt.Sprintf("%d, leader: %s", s.Servers, cmp.Or(s.Leader, "none"))}, {"Version", s.Version},
		{"App domains", "APP." + string(s.Domain)}}
}

type nodePage struct {
	Node     *api.NodeDetail
	Card     nodeCard
	Replicas []nodeReplica
}

type nodeReplica struct {
	api.NodeReplica
	Condition condition
	Word      string
}

func showNode(ctx context.Context, v *visit) (*view, error) {
	var n *api.NodeDetail
	var usage *api.Usage
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { n, err = v.api.Node(ctx, v.request.PathValue("node")); return err })
	g.Go(func() (err error) { usage, err = v.api.Usage(ctx, ""); return ignoreMetricsError(err) })
	if err := g.Wait(); err != nil {
		return nil, err
	}
	hosts := map[string]api.HostUsage{}
	if usage != nil {
		for _, h := range usage.Hosts {
			hosts[h.Name] = h
		}
	}
	p := &nodePage{Node: n, Card: cardOf(&n.NodeInfo, hosts, v.now)}
	p.Card.Alone = true
	for _, r := range n.Replicas {
		p.Replicas = append(p.Replicas, nodeReplica{r, conditionOf(&r.AllocationInfo), replicaState(&r.AllocationInfo)})
	}
	page := v.clusterView("node", n.Name, "/cluster")
	page.Command, page.Request, page.Body = "paas nodes info "+n.Name, "/v1/nodes/"+n.Name, p
	return page, nil
}

func scheduleNode(ctx context.Context, v *visit) (string, error) {
	node := v.request.PathValue("node")
	var to cluster.NodeSchedule
	if err := to.UnmarshalText([]byte(v.request.PostFormValue("schedule"))); err != nil {
		return "", err
	}
	_, err := v.api.UpdateNode(ctx, node, api.UpdateNode{Schedule: to})
	return "/nodes/" + node, err
}

func askDrainNode(ctx context.Context, v *visit) (*view, error) {
	n, err := v.api.Node(ctx, v.request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	all, err := v.api.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	at := "/nodes/" + n.Name
	c := &confirmation{Question: "Drain " + n.Name + "?",
		Text:   []string{"Its replicas move to other nodes, except those with a volume. It gets no new ones until you uncordon it."},
		Action: at + "/schedule", Fields: map[string]string{"schedule": "draining"}, Button: "Drain", Keep: "Cancel", Back: at}
	if !slices.ContainsFunc(all, func(o api.NodeInfo) bool { return o.ID != n.ID && o.Schedulable() }) {
		c.Warning, c.Risky = "No other node can run replicas, so deployments and config changes will fail.", true
	}
	return confirm(v.clusterView("", n.Name, "/cluster"), c, "paas nodes drain "+n.Name), nil
}

func askRemoveNode(ctx context.Context, v *visit) (*view, error) {
	n, err := v.api.Node(ctx, v.request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	at := "/nodes/" + n.Name
	return confirm(v.clusterView("", n.Name, "/cluster"), &confirmation{Question: "Remove " + n.Name + " from the cluster?",
		Text:   []string{"The node must be down or drained. Rejoining requires a new join token."},
		Action: at + "/remove", Name: n.Name, Button: "Remove", Keep: "Cancel", Back: at, Risky: true},
		"paas nodes remove "+n.Name), nil
}

func removeNode(ctx context.Context, v *visit) (string, error) {
	node := v.request.PathValue("node")
	if err := v.checkTypedName(node); err != nil {
		return "", err
	}
	_, err := v.api.RemoveNode(ctx, node, api.RemoveNode{})
	return "/cluster", err
}

type eventsPage struct {
	App    cluster.AppName
	Apps   []api.AppInfo
	Events []cluster.Event
	More   bool
}

const eventsListed, eventsAll = 100, 1000

func showEvents(ctx context.Context, v *visit) (*view, error) {
	var err error
	p := &eventsPage{App: cluster.AppName(v.request.URL.Query().Get("app"))}
	limit := eventsListed
	if v.request.URL.Query().Has("all") {
		limit = eventsAll
	}
	if p.Events, err = v.api.Events(ctx, p.App, limit); err != nil {
		return nil, err
	}
	if p.Apps, err = v.api.Apps(ctx); err != nil {
		return nil, err
	}
	p.More = len(p.Events) == eventsListed
	slices.Reverse(p.Events)
	page := v.clusterView("events", "Events", "/events")
	page.Command, page.Request, page.Body = "paas events", "/v1/events", p
	if p.App != "" {
		page.Command, page.Request = page.Command+" -a "+string(p.App), page.Request+"?app="+string(p.App)
	}
	return page, nil
}

type buildsPage struct{ Rows []buildRow }

type buildRow struct {
	App cluster.AppName
	deployRow
}

// showBuilds lists the newest builds of all apps that the user may see.
func showBuilds(ctx context.Context, v *visit) (*view, error) {
	apps, err := v.api.Apps(ctx)
	if err != nil {
		return nil, err
	}
	rows := make([][]buildRow, len(apps))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(16)
	for i := range apps {
		g.Go(func() error {
			builds, err := v.api.Builds(ctx, apps[i].Name)
			for _, b := range builds[:min(5, len(builds))] {
				rows[i] = append(rows[i], buildRow{apps[i].Name, rowOf(&deploy{ID: string(b.ID), Build: &b}, v.now)})
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := &buildsPage{Rows: slices.Concat(rows...)}
	slices.SortFunc(p.Rows, func(a, b buildRow) int { return b.At.Compare(a.At) })
	p.Rows = p.Rows[:min(100, len(p.Rows))]
	page := v.clusterView("builds", "Builds", "/builds")
	page.Command, page.Body = "paas builds -a APP", p
	return page, nil
}
