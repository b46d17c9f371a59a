package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/fixture"
)

// oneAddress is an engine whose containers all get the same address, one after the other.
type oneAddress struct {
	Network
	engine.Containers
	running string
}

func (e *oneAddress) At(context.Context, netip.Addr) (engine.Container, error) {
	return engine.Container{ID: e.running, Allocation: cluster.AllocationID(e.running)}, nil
}

func (e *oneAddress) Start(_ context.Context, id string) error { e.running = id; return nil }

// hostResolver resolves every name to 192.0.2.1.
func hostResolver(t *testing.T) netip.AddrPort {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	go dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		record, _ := dns.NewRR(q.Question[0].Name + " A 192.0.2.1")
		answer := new(dns.Msg).SetReply(q)
		answer.Answer = []dns.RR{record}
		_ = w.WriteMsg(answer)
	}))
	return conn.LocalAddr().(*net.UDPAddr).AddrPort()
}

func TestNamesBelongToTheContainerThatHasTheAddressNow(t *testing.T) {
	containers, resolver := &oneAddress{}, hostResolver(t)
	g := New(Config{Network: containers, Shortcut: func([]engine.Shortcut) error { return nil }, Resolvers: func() []netip.AddrPort { return []netip.AddrPort{resolver} }, Assignments: func() []mesh.Assignment {
		return []mesh.Assignment{{ID: "blog", Links: []mesh.Link{{Link: cluster.Link{Host: "db.internal", Number: 2}}}}, {ID: "shop"}}
	}})
	for _, c := range []struct {
		container, name string
		kind            uint16
		want            string
	}{
		{"blog", "DB.internal.", dns.TypeA, "198.19.255.12"},
		{"blog", "db.internal.", dns.TypeAAAA, ""},
		{"blog", "host.cloud.internal.", dns.TypeA, "192.0.2.1"},
		{"blog", "example.com.", dns.TypeA, "192.0.2.1"},
		{"shop", "db.internal.", dns.TypeA, "192.0.2.1"},
	} {
		if containers.running != c.container {
			_ = g.Watch(containers).Start(t.Context(), c.container)
		}
		answer, got := g.resolve(t.Context(), "udp", new(dns.Msg).SetQuestion(c.name, c.kind), netip.MustParseAddr("192.0.2.7")), ""
		if len(answer.Answer) > 0 {
			got = answer.Answer[0].(*dns.A).A.String()
		}
		if got != c.want || answer.Rcode != dns.RcodeSuccess {
			t.Errorf("%+v: %v", c, answer)
		}
	}
}

func TestOnlyLinkedAppsReachReplicasThatServe(t *testing.T) {
	l := fixture.Listen(t)
	for name, c := range map[string]struct {
		call    Call
		desired cluster.DesiredState
		ill, ok bool
	}{
		"linked":          {call: Call{From: "blog", To: "db", Port: 80}, desired: cluster.DesiredRun, ok: true},
		"not linked":      {call: Call{From: "shop", To: "db", Port: 80}, desired: cluster.DesiredRun},
		"the other way":   {call: Call{From: "db", To: "blog", Port: 80}, desired: cluster.DesiredRun},
		"about to stop":   {call: Call{From: "blog", To: "db", Port: 80}, desired: cluster.DesiredDrain},
		"fails its check": {call: Call{From: "blog", To: "db", Port: 80}, desired: cluster.DesiredRun, ill: true},
	} {
		g := New(Config{
			Assignments: func() []mesh.Assignment {
				return []mesh.Assignment{{App: "db", Desired: c.desired, Callers: []cluster.AppName{"blog"}},
					{App: "blog", Desired: cluster.DesiredRun}}
			},
			Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) {
				return l.Addr().(*net.TCPAddr).AddrPort(), !c.ill
			},
		})
		conn, err := g.Connect(t.Context(), c.call)
		if (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
}

func TestOutageOfALinkLastsUntilAConnectionSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		links := []mesh.Link{{Link: cluster.Link{To: "db"}}}
		g := New(Config{Assignments: func() []mesh.Assignment { return []mesh.Assignment{{App: "blog", Links: links}} }})
		link := linkKey{"blog", "db"}
		failFor := func(d time.Duration) {
			g.outages.failed(link, time.Now())
			time.Sleep(d)
			g.outages.failed(link, time.Now())
		}
		expect := func(when string, seconds ...float64) {
			t.Helper()
			var want []metric.SampleSet
			for _, s := range seconds {
				r := metric.SampleSet{Labels: []string{"app", "blog", "target", "db"}}
				r.Add(metric.LinkOutage, s)
				want = append(want, r)
			}
			if got := g.Samples(); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %v, want %v", when, got, want)
			}
		}
		failFor(40 * time.Second)
		time.Sleep(time.Minute)
		expect("a minute after the last failure", 40)
		g.outages.succeeded(link)
		expect("after a success")
		failFor(time.Second)
		time.Sleep(2 * outageExpiry)
		failFor(5 * time.Second)
		expect("in a second outage", 5)
		time.Sleep(2 * outageExpiry)
		expect("when the app has stopped trying")
		failFor(time.Minute)
		links = nil
		expect("after the link is removed")
	})
}

func TestOnlyClientsOfADatabaseWithAStandbyAreFenced(t *testing.T) {
	g := New(Config{Assignments: func() []mesh.Assignment {
		return []mesh.Assignment{{App: "pair", Fenced: true}, {App: "single"}}
	}})
	for call, want := range map[Call]bool{
		{From: "blog", To: "pair"}: true, {From: "pair", To: "pair"}: false, {From: "blog", To: "single"}: false,
	} {
		if got := g.isFenced(call); got != want {
			t.Errorf("isFenced(%v) = %t", call, got)
		}
	}
}

func TestFailoverCutsTheOldRouteOfALinkedDatabase(t *testing.T) {
	on := func(node cluster.NodeID) []mesh.Assignment {
		link := mesh.Link{Link: cluster.Link{To: "db"}, Service: true, Hosts: []mesh.LinkHost{{Node: node}}}
		return []mesh.Assignment{{Links: []mesh.Link{link}}}
	}
	known := primaries{}
	known.update(on("1"))
	if stale := known.update(on("2")); !slices.Equal(stale, []string{"db@1"}) {
		t.Errorf("stale routes after a failover: %v", stale)
	}
	known.update(nil)
	if len(known) > 0 {
		t.Errorf("without links it still knows %v", known)
	}
}

func TestNearestHostIsTriedFirst(t *testing.T) {
	here, zone, far := mesh.LinkHost{Node: "1", Zone: "a"}, mesh.LinkHost{Node: "2", Zone: "a"}, mesh.LinkHost{Node: "3", Zone: "b"}
	if got := New(Config{Node: "1", Zone: "a"}).nearestFirst([]mesh.LinkHost{far, zone, here}); !slices.Equal(got,
		[]mesh.LinkHost{here, zone, far}) {
		t.Errorf("got %v", got)
	}
}

func (e *oneAddress) Addresses(context.Context) (map[string]netip.Addr, error) {
	return map[string]netip.Addr{"db": netip.MustParseAddr("192.0.2.2"), e.running: netip.MustParseAddr("192.0.2.7")}, nil
}

func TestAShortcutDoesNotPassToTheNextContainer(t *testing.T) {
	var set []engine.Shortcut
	containers := &oneAddress{}
	g := New(Config{Node: "n", Network: containers, Shortcut: func(all []engine.Shortcut) error { set = all; return nil },
		Container: func(id cluster.AllocationID) string { return string(id) },
		Healthy: func(context.Context, cluster.AllocationID) (netip.AddrPort, bool) {
			return netip.MustParseAddrPort("192.0.2.2:5432"), true
		},
		Assignments: func() []mesh.Assignment {
			return []mesh.Assignment{{ID: "db", App: "db", Desired: cluster.DesiredRun, Callers: []cluster.AppName{"blog"}},
				{ID: "shop", App: "shop"},
				{ID: "blog", App: "blog",
					Links: []mesh.Link{{Link: cluster.Link{To: "db"}, Service: true, Hosts: []mesh.LinkHost{{Node: "n"}}}}}}
		}})
	for _, container := range []string{"blog", "shop"} {
		if err := g.Watch(containers).Start(t.Context(), container); err != nil || len(set) > 0 {
			t.Errorf("%s starts with %v, %v", container, set, err)
		}
		g.renewShortcuts(t.Context())
		if (len(set) == 1) != (container == "blog") {
			t.Errorf("%s has %v", container, set)
		}
	}
}

func TestAShortcutIsRemovedAlthoughTheFirstAttemptFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set, failure := []engine.Shortcut{{From: netip.MustParseAddr("192.0.2.1")}}, errors.New("the firewall is busy")
		g := New(Config{Logger: slog.New(slog.DiscardHandler), Assignments: func() []mesh.Assignment { return nil },
			Shortcut: func(all []engine.Shortcut) error {
				if failure == nil {
					set = all
				}
				return failure
			}})
		g.shortcuts.set = set
		g.renewShortcuts(t.Context())
		failure = nil
		time.Sleep(shortcutRetryTime)
		g.renewShortcuts(t.Context())
		if len(set) > 0 {
			t.Errorf("the firewall still has %v", set)
		}
	})
}
