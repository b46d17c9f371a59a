package nodes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

type clusterPage struct {
	Heading, Line string
	Status        *api.ClusterStatus
	Facts         []fact
	Zones         []nodeZone
	// Apps are the choices for Shown. With too many for a menu, it is nil and the user types a name.
	Apps        []cluster.AppName
	Shown       cluster.AppName
	Zone, State web.Choice
	Pager       web.Pager
	WhatIf      whatIfSection
}

// maxAppChoices limits the menu of apps.
const maxAppChoices = 200

type fact struct{ Name, Text string }

type nodeZone struct {
	Name  string
	Total int // nodes on all pages, whatever the filters
	Nodes []nodeCard
}

// nodeCard is a node on the cluster map. Shares are percentages.
type nodeCard struct {
	api.NodeInfo
	Condition      health.Condition
	Word           string
	Builds         string // the label that selects or excludes the node for builds, or ""
	Alone          bool   // below the node's name and state
	ShowRoles      bool   // unset for the only node, which has all of them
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
	State health.Condition // "" is healthy
}

func showCluster(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &clusterPage{Status: v.Status, Shown: cluster.AppName(v.Request.URL.Query().Get("app")),
		State: v.Choice("state", "State", "up", "down", "cordoned", "draining"), Zone: v.Choice("zone", "Zone")}
	q := api.NodeQuery{Query: v.Paging(), Zone: v.Filter("zone"), State: v.Filter("state"), Usage: true}
	if v.Status.Nodes > q.Limit { // its replicas would be spread over the pages
		q.App = p.Shown
	}
	var nodes, down paging.Page[api.NodeInfo]
	var zones []api.ZoneInfo
	var apps []api.AppSummary
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { nodes, err = v.API.ListNodes(ctx, q); return err })
	g.Go(func() (err error) { zones, err = v.API.Zones(ctx); return err })
	g.Go(func() error { p.WhatIf = loadWhatIf(ctx, v); return nil })
	if v.Status.Apps <= maxAppChoices {
		g.Go(func() (err error) { apps, err = v.AppSummaries(ctx, api.AppQuery{}); return err })
	}
	if v.Status.NodesUp == v.Status.Nodes-1 {
		g.Go(func() (err error) {
			down, err = v.API.ListNodes(ctx, api.NodeQuery{State: []string{"down"}})
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for i := range apps {
		p.Apps = append(p.Apps, apps[i].Name)
	}
	p.Pager = web.PagerOf(v, "nodes", nodes)
	p.groupByZone(nodes.Items, zones, v.Now)
	p.headline(zones, down.Items)
	page := v.ClusterView("cluster", "Cluster", "/cluster")
	page.Command, page.Request, page.Body = "paas nodes", "/v1/nodes", p
	if p.Shown != "" {
		page.Watch = []string{string(p.Shown)}
	}
	return page, nil
}

// groupByZone puts the nodes of the page into their zones.
func (p *clusterPage) groupByZone(nodes []api.NodeInfo, zones []api.ZoneInfo, now time.Time) {
	cards := map[string][]nodeCard{}
	for i := range nodes {
		n := cardOf(&nodes[i], now)
		n.ShowRoles = p.Status.Nodes > 1
		for _, r := range n.Usage.Replicas {
			list := &n.Replicas
			if r.App == p.Shown {
				list = &n.Chosen
			}
			*list = append(*list, replicaGroup{App: r.App, Name: string(r.App) + "." + r.Instance})
		}
		for _, list := range [][]replicaGroup{n.Chosen, n.Replicas} {
			slices.SortFunc(list, func(a, b replicaGroup) int { return cluster.CompareNames(a.Name, b.Name) })
		}
		cards[n.Zone] = append(cards[n.Zone], n)
	}
	for _, z := range zones {
		p.Zone.Values = append(p.Zone.Values, z.Name)
		if len(cards[z.Name]) > 0 {
			p.Zones = append(p.Zones, nodeZone{Name: z.Name, Total: z.Nodes, Nodes: cards[z.Name]})
		}
	}
}

func cardOf(n *api.NodeInfo, now time.Time) nodeCard {
	c := nodeCard{NodeInfo: *n, Condition: health.Healthy, Word: "up", Builds: n.BuildMode()}
	switch {
	case n.State != cluster.NodeUp:
		c.Condition, c.Word = health.Broken, "down for "+humanize.Ago(n.StateAt, now)
	case n.Draining:
		c.Condition, c.Word = health.Changing, "draining"
	case n.Cordoned:
		c.Condition, c.Word = health.Degraded, "cordoned"
	}
	if u := n.Usage; u != nil {
		c.MemoryUsed, c.CPUUsed = int(u.MemoryPercent), int(u.CPUPercent)
	}
	if n.MemoryBytes > 0 {
		c.MemoryReserved = int(n.ReservedBytes * 100 / n.MemoryBytes)
	}
	for _, s := range n.Space {
		c.Disk = max(c.Disk, s.Percent())
	}
	return c
}

// headline describes the whole cluster. down holds the node that is down, if there is exactly one.
func (p *clusterPage) headline(zones []api.ZoneInfo, down []api.NodeInfo) {
	s, replicas := p.Status, 0
	for _, z := range zones {
		replicas += z.Allocations
	}
	p.Heading, p.Line = "1 node is up", "Add 2 more servers to survive the loss of one."
	switch {
	case len(down) == 1:
		p.Heading, p.Line = fmt.Sprintf("%d of %d nodes are up. %s is down.", s.NodesUp, s.Nodes, down[0].Name),
			"Its replicas are rescheduled to other nodes."
	case s.NodesUp < s.Nodes:
		p.Heading, p.Line = fmt.Sprintf("%d of %d nodes are up", s.NodesUp, s.Nodes),
			"Replicas of the nodes that are down are rescheduled."
	case s.Nodes > 1:
		p.Heading, p.Line = fmt.Sprintf("All %d nodes are up", s.Nodes),
			fmt.Sprintf("%s in %s.", humanize.Capital(humanize.Count(s.Nodes, "node", "nodes")), humanize.Count(len(zones), "zone", "zones"))
	}
	p.Facts = []fact{{"Replicas", fmt.Sprint(replicas)}, {"Version", s.Version}, {"App domains", "APP." + string(s.Domain)}}
	if s.Nodes > 1 {
		p.Facts = slices.Insert(p.Facts, 1, fact{"Servers", fmt.Sprintf("%d, leader: %s", s.Servers, cmp.Or(s.Leader, "none"))})
	}
	if e := s.Entry; e != nil && e.Kind == api.EntryFloating {
		p.Facts = append(p.Facts, fact{"Floating address", fmt.Sprintf("%s, on %s", strings.Join(e.Addresses, " and "), cmp.Or(e.Holder, "no router"))})
	}
}

type nodePage struct {
	Node     *api.NodeDetail
	Card     nodeCard
	Replicas []nodeReplica
	history
}

type nodeReplica struct {
	api.NodeReplica
	Condition health.Condition
	Word      string
}

func showNode(ctx context.Context, v *web.Visit) (*web.View, error) {
	n, err := v.API.Node(ctx, v.Request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	listed, err := v.API.ListNodes(ctx, api.NodeQuery{IDs: []string{string(n.ID)}, Usage: true})
	if err != nil {
		return nil, err
	}
	if len(listed.Items) > 0 { // otherwise it was removed just now
		n.Usage = listed.Items[0].Usage
	}
	p := &nodePage{Node: n, Card: cardOf(&n.NodeInfo, v.Now)}
	p.history = loadHistory(ctx, v, &n.NodeInfo)
	p.Card.Alone, p.Card.ShowRoles = true, v.Status.Nodes > 1
	for _, r := range n.Replicas {
		p.Replicas = append(p.Replicas, nodeReplica{r, health.OfReplica(&r.AllocationInfo), health.ReplicaState(&r.AllocationInfo)})
	}
	page := v.ClusterView("node", n.Name, "/cluster")
	page.Command, page.Request, page.Body = "paas nodes info "+n.Name, "/v1/nodes/"+n.Name, p
	for _, r := range n.Replicas {
		page.Watch = append(page.Watch, string(r.App))
	}
	page.Watch = slices.Compact(page.Watch)
	return page, nil
}

func scheduleNode(ctx context.Context, v *web.Visit) (string, error) {
	node := v.Request.PathValue("node")
	var to cluster.NodeSchedule
	if err := to.UnmarshalText([]byte(v.Request.PostFormValue("schedule"))); err != nil {
		return "", err
	}
	_, err := v.API.UpdateNode(ctx, node, api.UpdateNode{Schedule: to})
	return "/nodes/" + node, err
}

func askDrainNode(ctx context.Context, v *web.Visit) (*web.View, error) {
	n, err := v.API.Node(ctx, v.Request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	all, err := v.API.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	at := "/nodes/" + n.Name
	c := &web.Confirmation{Question: "Drain " + n.Name + "?",
		Text:   []string{"Its replicas move to other nodes, except those with a volume. It gets no new ones until you uncordon it."},
		Action: at + "/schedule", Fields: map[string]string{"schedule": "draining"}, Button: "Drain", Keep: "Cancel", Back: at}
	if !slices.ContainsFunc(all, func(o api.NodeInfo) bool { return o.ID != n.ID && o.Schedulable() && !o.Reserved() }) {
		c.Warning, c.Risky = "No other node can run replicas, so deployments and config changes will fail.", true
	}
	return web.Confirm(v.ClusterView("", n.Name, "/cluster"), c, "paas nodes drain "+n.Name), nil
}

func askRemoveNode(ctx context.Context, v *web.Visit) (*web.View, error) {
	n, err := v.API.Node(ctx, v.Request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	at := "/nodes/" + n.Name
	return web.Confirm(v.ClusterView("", n.Name, "/cluster"), &web.Confirmation{Question: "Remove " + n.Name + " from the cluster?",
		Text:   []string{"The node must be down or drained. Rejoining requires a new join token."},
		Action: at + "/remove", Name: n.Name, Button: "Remove", Keep: "Cancel", Back: at, Risky: true},
		"paas nodes remove "+n.Name), nil
}

func removeNode(ctx context.Context, v *web.Visit) (string, error) {
	node := v.Request.PathValue("node")
	if err := v.CheckTypedName(node); err != nil {
		return "", err
	}
	_, err := v.API.RemoveNode(ctx, node, api.RemoveNode{})
	return "/cluster", err
}
