package projects

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/api"
	"paas/cluster"
)

func TestBoxesNeverOverlapAndEdgesLeadRight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []*node
		for i := range rapid.IntRange(1, 12).Draw(t, "services") {
			all = append(all, &node{ID: fmt.Sprint(i), Volumes: make([]*node, rapid.IntRange(0, 2).Draw(t, "volumes"))})
		}
		pick := func() *node { return all[rapid.IntRange(0, len(all)-1).Draw(t, "service")] }
		for range rapid.IntRange(0, 30).Draw(t, "edges") { // with cycles
			pick().use(pick())
		}
		g, edges := layOut([]*node{{ID: "domain", next: []*node{pick()}}}, all), 0
		for i, a := range g.Nodes {
			overlaps := func(b *node) bool { return a.X == b.X && a.Y < b.Y+b.Height() && b.Y < a.Y+a.Height() }
			edges += len(a.next)
			if slices.ContainsFunc(g.Nodes[:i], overlaps) || a.Y < 0 || a.X+boxWidth > g.Width || a.Y+a.Height() > g.Height {
				t.Errorf("box %s at %d,%d overlaps another or the border", a.ID, a.X, a.Y)
			}
			if slices.ContainsFunc(a.next, func(to *node) bool { return to.X <= a.X }) {
				t.Errorf("an edge of %s does not lead right", a.ID)
			}
		}
		if len(g.Nodes) != len(all)+1 || len(g.Edges) != edges {
			t.Errorf("%d boxes and %d edges, want %d and %d", len(g.Nodes), len(g.Edges), len(all)+1, edges)
		}
	})
}

func TestTheGraphOmitsTheLinksThatAllServicesHave(t *testing.T) {
	app := func(service string, dependsOn []string, links ...cluster.Link) api.AppInfo {
		return api.AppInfo{App: cluster.App{Name: cluster.AppName(service), Links: links,
			Project: &cluster.ProjectMember{Service: service, DependsOn: dependsOn}}}
	}
	volume, domain := cluster.Volume{App: "db", Name: "data"}, cluster.Domain{App: "web", Host: "shop.test"}
	f := &facts{ProjectInfo: &api.ProjectInfo{Volumes: []cluster.Volume{volume}, Domains: []cluster.Domain{domain},
		Apps: []api.AppInfo{app("db", nil, cluster.Link{To: "web"}), app("web", []string{"db"}, cluster.Link{To: "db"}, cluster.Link{To: "mail"})}},
		domains: [][]api.DomainInfo{nil, {{Domain: domain, Record: "an A record"}}},
		volumes: [][]api.VolumeInfo{{{Volume: volume, NodeDown: true}}, nil}}
	var got []string
	for _, n := range graphOf(f).Nodes {
		for _, to := range n.next {
			got = append(got, n.Name+" → "+to.Name)
		}
		for _, v := range n.Volumes {
			got = append(got, n.Name+" has "+v.Name+": "+v.Status)
		}
		if n.Kind == "domain" {
			got = append(got, n.Status)
		}
	}
	if want := []string{"shop.test → web", "needs a DNS record", "web → db", "web → mail", "db has data: node down"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
