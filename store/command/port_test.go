package command

import (
	"slices"
	"testing"

	"paas/cluster"
)

func openPort(app cluster.AppName, public, target int, allow ...string) SetPorts {
	return SetPorts{By: by(3), App: app, Only: public, Ports: []cluster.PublicPort{{Public: public, Target: target, Allow: allow}}}
}

func TestPublicPortsAreNormalizedAndRouted(t *testing.T) {
	r := withNeighbours(t)
	before := r.state.Index()
	r.must(openPort("blog", 9000, 9000, "::/0"), openPort("blog", 2222, 22, "192.0.2.9/24", "192.0.2.0/24", "10.0.0.1"))
	r.same(openPort("blog", 2222, 22, "10.0.0.1/32", "192.0.2.0/24"))
	want := []cluster.PublicPort{{Public: 2222, Target: 22, Allow: []string{"10.0.0.1/32", "192.0.2.0/24"}},
		{Public: 9000, Target: 9000, Allow: []string{"::/0"}}}
	if got := r.app("blog").Ports; !cluster.SamePorts(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	r.must(SetPorts{By: by(4), App: "blog", Only: 9000})
	if got := r.actions(before); !slices.Equal(got, []string{"port.opened", "port.opened", "port.closed"}) {
		t.Errorf("events: %v", got)
	}
	r.must(RenameApp{By: by(5), Name: "blog", To: "news"})
	if routes := r.state.Routes().Ports; len(routes) != 1 || routes[0].App != "news" || !routes[0].PublicPort.Equal(want[0]) {
		t.Errorf("routes: %+v", routes)
	}
	r.must(DestroyApp{By: by(6), Name: "news"}, openPort("db", 2222, 5432, "::/0"))
	if routes := r.state.Routes().Ports; len(routes) != 1 || !routes[0].Database {
		t.Errorf("routes after the port passed to a database: %+v", routes)
	}
}

func TestBadPublicPortsAreRefused(t *testing.T) {
	r := withNeighbours(t)
	r.must(openPort("shop", 2222, 22, "::/0"))
	r.refuse(openPort("blog", 2222, 22, "::/0"), cluster.KindConflict, "port_taken")
	r.refuse(openPort("blog", 3000, 3000), cluster.KindInvalid, "allow")
	r.refuse(openPort("blog", 3000, 3000, "everybody"), cluster.KindInvalid, "allow")
	r.refuse(openPort("blog", 70000, 22, "::/0"), cluster.KindInvalid, "port")
	r.refuse(openPort("blog", 3000, 0, "::/0"), cluster.KindInvalid, "port")
	r.refuse(openPort("db", 5432, 22, "::/0"), cluster.KindInvalid, "port")
	twice := openPort("blog", 3000, 3000, "::/0")
	twice.Ports = append(twice.Ports, twice.Ports...)
	r.refuse(twice, cluster.KindInvalid, "port")
	r.putNode(cluster.Node{ID: "n1", Router: true, Address: "192.0.2.1:9443", FeatureLevel: cluster.LevelProjects})
	for _, reserved := range []int{22, 53, 80, 443, 2375, 7443, 9443} {
		r.refuse(openPort("blog", reserved, 3000, "::/0"), cluster.KindConflict, "port_reserved")
	}
}

// putNode writes a node past the checks of the commands.
func (r *replica) putNode(n cluster.Node) {
	d := r.state.Draft(r.state.Index() + 1)
	d.PutNode(n)
	r.state = d.State()
}

func TestAnOldRouterBlocksOpeningButNotClosing(t *testing.T) {
	r := withApp(t)
	r.must(openPort("blog", 2222, 22, "::/0"))
	r.putNode(cluster.Node{ID: "n1", Router: true, FeatureLevel: cluster.LevelProjects - 1})
	r.refuse(openPort("blog", 3000, 3000, "::/0"), cluster.KindConflict, "upgrade")
	r.refuse(AddDomain{By: by(4), App: "blog", Host: "admin.example.com", Port: 9000}, cluster.KindConflict, "upgrade")
	r.must(SetPorts{By: by(4), App: "blog"})
}

func TestADomainsPortChangesInPlace(t *testing.T) {
	r := withNeighbours(t)
	add := AddDomain{By: by(3), App: "blog", Host: r.state.Settings().PortHost("blog", 9000), Port: 9000}
	r.must(add)
	r.same(add)
	r.refuse(CreateApp{By: by(4), Name: "blog-9000"}, cluster.KindConflict, "domain_taken")
	r.refuse(RenameApp{By: by(4), Name: "shop", To: "blog-9000"}, cluster.KindConflict, "domain_taken")
	r.refuse(AddDomain{By: by(4), App: "shop", Host: add.Host, Port: 9001}, cluster.KindConflict, "domain_taken")
	r.refuse(AddDomain{By: by(4), App: "blog", Host: "a.example.com", Port: -1}, cluster.KindInvalid, "port")
	r.refuse(AddDomain{By: by(4), App: "blog", Host: "a.example.com", Port: 1, Redirect: add.Host}, cluster.KindInvalid, "port")
	for _, add.Port = range []int{9001, 0} {
		r.must(add)
		if d, _ := r.state.Domain(add.Host); d.Port != add.Port {
			t.Errorf("port %d, want %d", d.Port, add.Port)
		}
	}
	r.must(CreateApp{By: by(5), Name: "blog-9002"})
	r.refuse(AddDomain{By: by(6), App: "blog", Host: r.state.Settings().PortHost("blog", 9002), Port: 9002},
		cluster.KindConflict, "domain_taken")
}
