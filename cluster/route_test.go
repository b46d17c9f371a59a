package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Failing health checks remove at most half of an app's replicas from its route, rounded down. A replica that never
// passed one is not routed to.
func TestFailingChecksLeaveHalfInService(t *testing.T) {
	for _, c := range []struct {
		wanted   int
		replicas string // h healthy, u unhealthy, n unhealthy without an address, b in backoff, l unhealthy and leaving
		want     string // slots
	}{
		{1, "h", "1"},
		{1, "u", "1"},
		{1, "n", ""},
		{1, "b", ""},
		{1, "l", ""},
		{2, "hu", "1"},
		{2, "uu", "1 2"},
		{2, "ub", "1"},
		{3, "hhu", "1 2"},
		{3, "huu", "1 2 3"},
		{4, "huhu", "1 3"},
		{4, "hubn", "1 2"},
		{5, "hhuuu", "1 2 3 4 5"},
	} {
		d := (&State{}).Draft(7)
		d.PutApp(App{Name: "blog", Formation: map[ProcessType]int{ProcessWeb: c.wanted}})
		for i, r := range c.replicas {
			a := Allocation{ID: AllocationID(fmt.Sprintf("a-%d", i+1)), App: "blog", Type: ProcessWeb, Slot: i + 1, Desired: DesiredRun}
			a.Observed = map[rune]Observation{'h': {State: AllocationHealthy, Address: "10.0.0.1:80"},
				'u': {State: AllocationUnhealthy, Address: "10.0.0.1:80"},
				'n': {State: AllocationUnhealthy}, 'b': {State: AllocationBackoff},
				'l': {State: AllocationUnhealthy, Address: "10.0.0.1:80"}}[r]
			if r == 'l' {
				a.Desired = DesiredDrain
			}
			d.PutAllocation(a)
		}
		var got []string
		for _, u := range d.State().Routes().Routes[0].Upstreams {
			got = append(got, strings.TrimPrefix(u.Instance, "web."))
		}
		slices.Sort(got)
		if diff := cmp.Diff(c.want, strings.Join(got, " ")); diff != "" {
			t.Errorf("%d wanted, %s: %s", c.wanted, c.replicas, diff)
		}
	}
}

// During a deploy, each replica is routed to with the protocol of its own release.
func TestRoutesHaveTheProtocolOfEachRelease(t *testing.T) {
	d := (&State{}).Draft(7)
	d.PutApp(App{Name: "blog", Formation: map[ProcessType]int{ProcessWeb: 2}})
	for i, p := range []Protocol{ProtocolHTTP1, ProtocolH2C} {
		v := ReleaseVersion(i + 1)
		d.PutRelease(Release{App: "blog", Version: v, Processes: map[ProcessType]Process{ProcessWeb: {Protocol: p}}})
		d.PutAllocation(Allocation{ID: AllocationID(fmt.Sprintf("a-%d", v)), App: "blog", Release: v, Type: ProcessWeb,
			Slot: i + 1, Desired: DesiredRun,
			Observed: Observation{State: AllocationHealthy, Address: "10.0.0.1:80"}})
	}
	got := map[string]Protocol{}
	for _, u := range d.State().Routes().Routes[0].Upstreams {
		got[u.Instance] = u.Protocol
	}
	if diff := cmp.Diff(map[string]Protocol{"web.1": ProtocolHTTP1, "web.2": ProtocolH2C}, got); diff != "" {
		t.Error(diff)
	}
}

// An app that is scaled to zero or was never deployed has an idle route.
func TestIdleRoutes(t *testing.T) {
	d := (&State{}).Draft(7)
	d.PutApp(App{Name: "asleep", Current: 3, Formation: map[ProcessType]int{ProcessWeb: 0}})
	d.PutApp(App{Name: "new"})
	d.PutApp(App{Name: "wanted", Current: 1})
	idle := map[AppName]bool{}
	for _, r := range d.State().Routes().Routes {
		idle[r.App] = r.Idle
	}
	if diff := cmp.Diff(map[AppName]bool{"asleep": true, "new": true, "wanted": false}, idle); diff != "" {
		t.Error(diff)
	}
}

// A route is growing only while fewer replicas serve than are wanted, and another one may serve soon.
func TestGrowingRoutes(t *testing.T) {
	serves, starts := Observation{State: AllocationHealthy, Address: "10.0.0.1:80"}, Observation{State: AllocationStarting}
	d := (&State{}).Draft(7)
	want := map[AppName]bool{}
	for i, c := range []struct {
		app     AppName
		wanted  int
		release ReleaseVersion // of the second replica
		first   Observation
		second  Observation
		grows   bool
	}{
		{"placed", 2, 1, serves, Observation{}, true},
		{"pulls", 2, 1, serves, Observation{State: AllocationPulling}, true},
		{"starts", 2, 1, serves, starts, true},
		{"crashes", 2, 1, serves, Observation{State: AllocationStarting, Restarts: 1}, false},
		{"failed", 2, 1, serves, Observation{State: AllocationBackoff}, false},
		{"all-serve", 2, 1, serves, serves, false},
		{"moves", 1, 1, serves, starts, false},
		{"deploys", 2, 2, serves, starts, false},
		{"wakes", 2, 1, starts, starts, false},
	} {
		d.PutApp(App{Name: c.app, Current: 1, Formation: map[ProcessType]int{ProcessWeb: c.wanted}})
		for slot, x := range []Allocation{{Release: 1, Observed: c.first}, {Release: c.release, Observed: c.second}} {
			x.ID, x.App, x.Type, x.Slot, x.Desired = AllocationID(fmt.Sprintf("a-%d", 2*i+slot)), c.app, ProcessWeb, slot+1, DesiredRun
			d.PutAllocation(x)
		}
		want[c.app] = c.grows
	}
	grows := map[AppName]bool{}
	for _, r := range d.State().Routes().Routes {
		grows[r.App] = r.Grows
	}
	if diff := cmp.Diff(want, grows); diff != "" {
		t.Error(diff)
	}
}

// Requests wait only for an app that was scaled to zero for lack of load, or that served before and is starting without
// a crash.
func TestRoutesThatHoldRequests(t *testing.T) {
	sleeps := map[ProcessType]Autoscale{ProcessWeb: {Max: 9, CPUPercent: 70, Idle: DefaultIdle}}
	d := (&State{}).Draft(7)
	d.PutApp(App{Name: "asleep", Current: 3, Formation: map[ProcessType]int{ProcessWeb: 0}, Autoscale: sleeps})
	d.PutApp(App{Name: "by-hand", Current: 3, Formation: map[ProcessType]int{ProcessWeb: 0}})
	d.PutApp(App{Name: "crashes", Current: 3, Autoscale: sleeps})
	d.PutAllocation(Allocation{ID: "a-1", App: "crashes", Type: ProcessWeb, Slot: 1, Desired: DesiredRun,
		Observed: Observation{State: AllocationBackoff}})
	d.PutApp(App{Name: "new", Autoscale: sleeps})
	d.PutApp(App{Name: "starts", Current: 1, Autoscale: sleeps})
	for i, x := range []struct {
		app      AppName
		release  ReleaseVersion
		observed Observation
	}{
		{"returns", 1, Observation{State: AllocationStarting}},
		{"returns-soon", 1, Observation{}},
		{"returns-crashing", 1, Observation{State: AllocationStarting, Restarts: 1}},
		{"returns-in-part", 1, Observation{State: AllocationBackoff}},
		{"returns-in-part", 1, Observation{State: AllocationStarting}},
		{"serves", 1, Observation{State: AllocationHealthy, Address: "10.0.0.1:80"}},
		{"serves", 1, Observation{State: AllocationStarting}},
		{"tries-another", 2, Observation{State: AllocationStarting}},
	} {
		d.PutApp(App{Name: x.app, Current: 1, Formation: map[ProcessType]int{ProcessWeb: 1}})
		d.PutAllocation(Allocation{ID: AllocationID(fmt.Sprintf("a-%d", i+2)), App: x.app, Release: x.release,
			Type: ProcessWeb, Slot: i + 1, Desired: DesiredRun, Observed: x.observed})
	}
	wakes := map[AppName]bool{}
	for _, r := range d.State().Routes().Routes {
		wakes[r.App] = r.Wakes
	}
	if diff := cmp.Diff(map[AppName]bool{"asleep": true, "by-hand": false, "crashes": false, "new": false, "starts": true,
		"returns": true, "returns-soon": true, "returns-crashing": false, "returns-in-part": false, "serves": false,
		"tries-another": false}, wakes); diff != "" {
		t.Error(diff)
	}
}

// A wildcard certificate that paas ordered cannot be renewed without the DNS provider account.
func TestRoutesMarkCertificatesThatCannotBeRenewed(t *testing.T) {
	for name, c := range map[string]struct{ ordered, account, moved, ends bool }{
		"uploaded": {}, "renewed": {ordered: true, account: true}, "without an account": {ordered: true, ends: true},
		"of an old base domain": {ordered: true, account: true, moved: true, ends: true},
	} {
		d := (&State{}).Draft(7)
		d.PutApp(App{Name: "shop"})
		if d.PutSettings(Settings{Domain: "example.com"}); c.moved {
			d.PutSettings(Settings{Domain: "example.org", OldDomains: []Hostname{"example.com"}})
		}
		d.PutCertificate(Certificate{ID: "00000000000a", Names: []Hostname{"*.example.com"}, Ordered: c.ordered})
		if c.account {
			d.PutDNSAccount(&DNSAccount{})
		}
		for _, rt := range d.State().Routes().Routes {
			if rt.Host == "shop.example.com" && (rt.Certificate == "" || rt.Ends != c.ends) {
				t.Errorf("%s: %+v", name, rt)
			}
		}
	}
}

func TestRouteIsStaticOnlyWhileNothingElseServes(t *testing.T) {
	d := (&State{}).Draft(1)
	site := Process{MemoryBytes: 64 << 20, ReservedBytes: 16 << 20}
	d.PutRelease(Release{App: "blog", Version: 1, Processes: map[ProcessType]Process{ProcessWeb: site}})
	d.PutRelease(Release{App: "blog", Version: 2, Processes: map[ProcessType]Process{ProcessWeb: {MemoryBytes: 64 << 20}}})
	d.PutAllocation(Allocation{ID: "a-1", App: "blog", Release: 1})
	d.PutAllocation(Allocation{ID: "a-2", App: "blog", Release: 2})
	for _, c := range []struct {
		current   ReleaseVersion
		upstreams []Upstream
		want      bool
	}{
		{1, nil, true},
		{1, []Upstream{{Allocation: "a-1"}}, true},
		{1, []Upstream{{Allocation: "a-1"}, {Allocation: "a-2"}}, false},
		{2, []Upstream{{Allocation: "a-2"}}, false},
	} {
		if got := d.State().static(&App{Name: "blog", Current: c.current}, c.upstreams); got != c.want {
			t.Errorf("v%d with %v: static is %v", c.current, c.upstreams, got)
		}
	}
}

func TestAddressesOpenWithoutAWarningWhereTheyCan(t *testing.T) {
	for _, tt := range []struct {
		ports        WebPorts
		host         Hostname
		want, secure string
	}{
		{WebPorts{8080, 8443, true}, "blog.localhost", "http://blog.localhost:8080", "https://blog.localhost:8443"},
		{WebPorts{8080, 8443, true}, "APP.localhost", "http://APP.localhost:8080", "https://APP.localhost:8443"},
		{WebPorts{8080, 8443, true}, "blog.test", "http://blog.test:8080", "https://blog.test:8443"},
		{WebPorts{8080, 8443, true}, "blog.example.com", "https://blog.example.com:8443", "https://blog.example.com:8443"},
		{WebPorts{8080, 8443, false}, "blog.localhost", "https://blog.localhost:8443", "https://blog.localhost:8443"},
		{WebPorts{80, 443, true}, "blog.localhost", "http://blog.localhost", "https://blog.localhost"},
		{WebPorts{}, "blog.localhost", "https://blog.localhost", "https://blog.localhost"},
	} {
		if got := tt.ports.URL(tt.host); got != tt.want {
			t.Errorf("%+v: URL(%s) = %s, want %s", tt.ports, tt.host, got, tt.want)
		}
		if got := tt.ports.SecureURL(tt.host); got != tt.secure {
			t.Errorf("%+v: SecureURL(%s) = %s, want %s", tt.ports, tt.host, got, tt.secure)
		}
	}
}

func TestPagesAreHTML(t *testing.T) {
	for text, good := range map[string]bool{"<h1>Zurück um 8</h1>": true, "": false, "Back soon": false,
		"\x89PNG<\xff": false, "<p>\x00": false,
		"<p>" + strings.Repeat("a", MaxPageBytes-3): true, "<p>" + strings.Repeat("a", MaxPageBytes-2): false} {
		if err := ValidatePage(text); (err == nil) != good {
			t.Errorf("%.20q of %d bytes: %v", text, len(text), err)
		}
	}
}
