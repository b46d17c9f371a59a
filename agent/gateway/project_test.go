package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/miekg/dns"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

func TestAliasesResolveOnlyWithinTheProject(t *testing.T) {
	links := []mesh.Link{
		{Link: cluster.Link{To: "shop-db", Host: "shop-db.internal", Number: 2}, Aliases: []string{"db", "my_db.local"}},
		{Link: cluster.OwnLink("shop-web"), Aliases: []string{"web"}},
	}
	all := []mesh.Assignment{{ID: "other", App: "other"}, {ID: "job", App: "shop-web", Links: links},
		{ID: "replica", App: "shop-web", Links: links, Callers: []cluster.AppName{"shop-web"}}}
	containers, resolver := &oneAddress{}, hostResolver(t)
	g := New(Config{Network: containers, Shortcut: func([]engine.Shortcut) error { return nil },
		Resolvers: func() []netip.AddrPort { return []netip.AddrPort{resolver} }, Assignments: func() []mesh.Assignment { return all }})
	expect := func(container, name, want string) {
		t.Helper()
		_ = g.Watch(containers).Start(t.Context(), container)
		response := g.resolve(t.Context(), "udp", new(dns.Msg).SetQuestion(name, dns.TypeA), netip.MustParseAddr("192.0.2.7"))
		if len(response.Answer) != 1 || response.Answer[0].(*dns.A).A.String() != want {
			t.Errorf("%s in %s: got %v, want %s", name, container, response.Answer, want)
		}
	}
	const outside = "192.0.2.1"
	expect("replica", "DB.", "198.19.255.12")
	expect("replica", "my_db.local.", "198.19.255.12")
	expect("replica", "shop-db.internal.", "198.19.255.12")
	expect("replica", "web.", "192.0.2.7")
	expect("job", "web.", "198.19.255.250")
	expect("other", "db.", outside)
	expect("replica", "cache.", outside)
	all = slices.Clone(all)
	all[2].Links = append(links, mesh.Link{Link: cluster.Link{To: "shop-cache", Number: 5}, Aliases: []string{"cache"}})
	expect("replica", "cache.", "198.19.255.15")

	if entries := all[1].HostEntries(); !slices.Contains(entries, "db:198.19.255.12") || !slices.Contains(entries, "web:198.19.255.250") {
		t.Errorf("/etc/hosts of a job: %v", entries)
	}
	if entries := all[2].HostEntries(); slices.Contains(entries, "web:198.19.255.250") {
		t.Errorf("/etc/hosts hides the replica's own address: %v", entries)
	}
}

func TestPort80IsMappedOnlyForOrdinaryLinks(t *testing.T) {
	for _, c := range []struct {
		declared, called uint16
		exact            bool
		want             uint16
	}{{3000, 80, false, 3000}, {3000, 80, true, 80}, {3000, 81, false, 81}, {0, 80, false, 80}, {0, 6379, true, 6379}} {
		g := New(Config{
			Assignments: func() []mesh.Assignment {
				return []mesh.Assignment{{App: "api", Desired: cluster.DesiredRun, Callers: []cluster.AppName{"web"}}}
			},
			Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) {
				return netip.AddrPortFrom(netip.MustParseAddr("192.0.2.2"), c.declared), true
			},
		})
		var got uint16
		for _, address := range g.replicasFor(t.Context(), Call{From: "web", To: "api", Port: c.called, Exact: c.exact}) {
			got = address.Port()
		}
		if got != c.want {
			t.Errorf("%+v: got port %d", c, got)
		}
	}
}

func (e *oneAddress) Create(context.Context, engine.Spec) (string, error) { return "created", nil }

func TestOnlyASingleServiceStartsWithoutTheGateway(t *testing.T) {
	g := New(Config{})
	own := mesh.Link{Link: cluster.OwnLink("web")}
	for _, links := range [][]mesh.Link{{own}, {own, {Link: cluster.Link{To: "db"}}}} {
		go func() { <-g.opens <- errors.New("not root") }()
		_, err := g.Watch(&oneAddress{}).Create(t.Context(), engine.Spec{Assignment: mesh.Assignment{App: "web", Links: links}})
		if (err == nil) != (len(links) == 1) {
			t.Errorf("with %d links: %v", len(links), err)
		}
	}
}

// BenchmarkExternalName measures the search for an alias on a node that runs all 200 services of a project.
func BenchmarkExternalName(b *testing.B) {
	all := make([]mesh.Assignment, 200)
	for i := range all {
		for to := range all {
			all[i].Links = append(all[i].Links, mesh.Link{Aliases: []string{fmt.Sprint("service-", to)}})
		}
	}
	g := New(Config{Assignments: func() []mesh.Assignment { return all }})
	for b.Loop() {
		if _, found := g.addressOf(b.Context(), "example.com.", netip.Addr{}); found {
			b.Fatal("an external name is an alias")
		}
	}
}

func TestALinkIsAuthorizedByTheIDsOfBothApps(t *testing.T) {
	current := &mesh.Assignment{App: "db", AppID: "db_2", Callers: []cluster.AppName{"blog"}, CallerIDs: []cluster.AppID{"blog_2"}}
	old := &mesh.Assignment{App: "db", Callers: []cluster.AppName{"blog"}}
	for name, c := range map[string]struct {
		call    Call
		replica *mesh.Assignment
		ok      bool
	}{
		"linked":                      {Call{From: "blog", FromID: "blog_2", To: "db", ToID: "db_2"}, current, true},
		"a destroyed caller":          {Call{From: "blog", FromID: "blog_1", To: "db", ToID: "db_2"}, current, false},
		"a destroyed target":          {Call{From: "blog", FromID: "blog_2", To: "db", ToID: "db_1"}, current, false},
		"both were renamed":           {Call{From: "news", FromID: "blog_2", To: "pg", ToID: "db_2"}, current, true},
		"from an older node":          {Call{From: "blog", To: "db"}, current, true},
		"assigned by an older server": {Call{From: "blog", FromID: "blog_2", To: "db", ToID: "db_2"}, old, true},
	} {
		if got := c.call.isFor(c.replica) && c.call.isAllowedBy(c.replica); got != c.ok {
			t.Errorf("%s: accepted = %t, want %t", name, got, c.ok)
		}
	}
}
