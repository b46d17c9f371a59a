package entry

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/network/dnsprovider"
	"paas/store/command"
)

const wildcard = "*.apps.example.com"

// fakeZone is an account with the zone example.com.
type fakeZone struct {
	t *testing.T

	mu       sync.Mutex
	records  map[string][]netip.Addr
	requests int
	failure  error
}

func (z *fakeZone) request(do func()) error {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.requests++
	if z.failure == nil {
		do()
	}
	return z.failure
}

func (z *fakeZone) Zone(_ context.Context, name string) (string, error) {
	if !strings.HasSuffix(name, ".example.com") {
		return "", dnsprovider.ErrNoZone
	}
	return "example.com", z.request(func() {})
}

func (z *fakeZone) Host(_ context.Context, _, name string) (h dnsprovider.Host, err error) {
	err = z.request(func() { h.IPs = z.records[name] })
	return h, err
}

func (z *fakeZone) Add(_ context.Context, _ string, r dnsprovider.Record) (dnsprovider.Progress, error) {
	return nil, z.request(func() { z.records[r.Name] = sorted(append(setting.IPs(r.Value), z.records[r.Name]...)) })
}

func (z *fakeZone) Remove(_ context.Context, _ string, r dnsprovider.Record) error {
	return z.request(func() {
		if z.records[r.Name] = without(z.records[r.Name], setting.IPs(r.Value)); len(z.records[r.Name]) == 0 {
			z.t.Errorf("%s has no address", r.Name)
		}
	})
}

func (z *fakeZone) locked(do func()) {
	z.mu.Lock()
	defer z.mu.Unlock()
	do()
}

// bed is a cluster of the routers h1, h2 and h3, which maintains its records.
type bed struct {
	*Manager
	*fakeZone
	restart func()
}

func nodeID(i int) cluster.NodeID { return cluster.NodeID(fmt.Sprintf("%016d", i)) }

func withBed(t *testing.T, test func(b *bed)) {
	synctest.Test(t, func(t *testing.T) {
		p, by := controltest.New(t), control.Platform()
		z := &fakeZone{t: t, records: map[string][]netip.Addr{"shop.example.com": ips("12"), "blog.example.com": ips("9")}}
		b := &bed{fakeZone: z, Manager: New(p, Config{Routers: func() map[cluster.NodeID]cluster.RouterStatus { return nil },
			OpenDNS: func(*cluster.DNSAccount, *dnsprovider.Limiter) (dnsprovider.Account, error) { return z, nil }})}
		for i := 1; i <= 3; i++ {
			b.register(i, fmt.Sprint("203.0.113.", i))
		}
		controltest.CreateApp(t, p, "shop")
		for _, host := range []cluster.Hostname{"shop.example.com", "blog.example.com", "mail.example.com", "shop.example.org"} {
			controltest.Propose(t, p, command.AddDomain{By: by, App: "shop", Host: host})
		}
		secret := cluster.Secret{Key: "k", Box: []byte("secret")}
		controltest.Propose(t, p, command.SetDNSAccount{By: by, Account: cluster.DNSAccount{Provider: cluster.DNSHetzner, Secret: secret, OrderKey: secret}})
		stop := func() {}
		b.restart = func() {
			stop()
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = b.keepRecords(ctx) })
			stop = func() { cancel(); running.Wait() }
		}
		b.restart()
		defer func() { stop() }()
		b.want(2*time.Minute, map[string]string{wildcard: "", "shop.example.com": "12"}) // dns-records is still off
		b.set(setting.On)
		test(b)
	})
}

func (b *bed) propose(c command.Command) { controltest.Propose(b.t, b.Plane, c) }

func (b *bed) register(i int, public string) {
	b.propose(command.RegisterNode{By: control.Platform(), Node: cluster.Node{ID: nodeID(i), Name: fmt.Sprint("h", i), Zone: "a", Router: true,
		State: cluster.NodeUp, Address: fmt.Sprintf("10.0.0.%d:7443", i), PublicIPs: []string{public}, FeatureLevel: cluster.FeatureLevel}})
}

func (b *bed) set(value string) {
	b.propose(command.ChangeSettings{By: control.Platform(), Values: map[string]cluster.SettingValue{setting.DNSRecords: {Text: value}}})
}

func (b *bed) mark(i int, state cluster.NodeState) {
	b.propose(command.SetNodeState{By: control.Platform(), ID: nodeID(i), State: state})
}

func (b *bed) want(after time.Duration, records map[string]string) {
	b.t.Helper()
	time.Sleep(after)
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, want := range records {
		if !slices.Equal(b.records[name], ips(want)) {
			b.t.Fatalf("%s has %v, want %v", name, b.records[name], ips(want))
		}
	}
}

func (b *bed) wantAll(after time.Duration, addresses string) {
	b.t.Helper()
	b.want(after, map[string]string{wildcard: addresses, "apps.example.com": addresses, "shop.example.com": addresses,
		"blog.example.com": "9", "mail.example.com": ""})
}

func TestRecordsFollowTheRouters(t *testing.T) {
	withBed(t, func(b *bed) {
		b.wantAll(time.Second, "123")
		if e := b.Describe(b.Store.State()); e.Kind != api.EntryDNS || len(e.Routers) != 3 || e.Problems != nil || !strings.Contains(e.Text, "shop.example.com follow the routers (203.0.113.1, 203.0.113.2, 203.0.113.3), but not those of blog.") {
			t.Errorf("%+v", e)
		}
		for range 5 { // it flaps
			b.mark(2, cluster.NodeDown)
			b.wantAll(time.Second, "13")
			b.mark(2, cluster.NodeUp)
			b.wantAll(stableTime-time.Second, "13")
		}
		b.wantAll(2*time.Second, "123")
		for i := 1; i <= 3; i++ {
			b.mark(i, cluster.NodeDown)
			b.wantAll(time.Second, []string{"23", "3", "3"}[i-1])
		}
		b.restart() // a new leader must know that it has adopted a name with one address
		b.mark(1, cluster.NodeUp)
		b.wantAll(time.Second, "1")
		b.set("")
		b.mark(2, cluster.NodeUp)
		b.wantAll(time.Hour, "1")
	})
}

func TestNewLeaderRemovesAnAddressThatNoNodeHas(t *testing.T) {
	withBed(t, func(b *bed) {
		b.wantAll(time.Second, "123")
		b.locked(func() { b.failure = errors.New("the provider is down") })
		b.register(3, "203.0.113.4")
		b.wantAll(time.Hour, "123")
		if e := b.Describe(b.Store.State()); e.Routers != nil || len(e.Problems) == 0 || !strings.Contains(e.Problems[0], "the provider is down") {
			t.Errorf("%+v", e)
		}
		b.locked(func() {
			b.failure = nil
			if b.requests > 100 {
				t.Errorf("%d requests in an hour of failures", b.requests)
			}
		})
		b.restart()
		b.wantAll(time.Second, "124")
		b.locked(func() { b.records["shop.example.com"] = ips("3") }) // the address now belongs to another machine
		b.want(time.Hour, map[string]string{"shop.example.com": "3"})
	})
}

func TestChangesByOthersAreFoundWithinTheQuota(t *testing.T) {
	withBed(t, func(b *bed) {
		b.wantAll(time.Second, "123")
		b.locked(func() { b.records[wildcard], b.records["blog.example.com"], b.requests = ips("1"), ips("13"), 0 })
		b.want(recheckInterval+2*time.Minute, map[string]string{wildcard: "123", "blog.example.com": "123"})
		b.locked(func() {
			if b.requests > 15 {
				t.Errorf("%d requests", b.requests)
			}
		})
	})
}

func TestRestoreTestLeavesTheRecordsAlone(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutSettings(cluster.Settings{Values: map[string]cluster.SettingValue{setting.DNSRecords: {Text: setting.On}, setting.FloatingAddress: {Text: "10.0.0.100"}}})
	d.PutBackupSettings(&cluster.BackupSettings{Test: true})
	if st := d.State(); setting.KeepsDNS(st) || setting.Floating(st) != "" {
		t.Error("it takes the visitors of the original cluster")
	}
}

func TestFloatingAddressIsRefusedOnlyIfNoRouterCanHoldIt(t *testing.T) {
	withBed(t, func(b *bed) {
		for responses, refused := range map[string]bool{"no no no": true, "no down no": true, "no yes no": false, "down down down": false} {
			b.config.CheckFloating = func(_ context.Context, id cluster.NodeID, _ string) (string, error) {
				response := strings.Fields(responses)[id[len(id)-1]-'1']
				return map[string]string{"no": "it is in use"}[response], map[string]error{"down": errors.New("no session")}[response]
			}
			if err := b.CheckFloating(b.t.Context(), b.Store.State(), "10.0.0.100"); (err != nil) != refused || refused && !strings.Contains(err.Error(), "in use") {
				t.Errorf("%s: %v", responses, err)
			}
		}
	})
}

func TestDescriptions(t *testing.T) {
	holds, eligible := cluster.RouterEntry{Holds: true, Eligible: true}, cluster.RouterEntry{Eligible: true}
	checked, broken := cluster.RouterEntry{Checked: true}, cluster.RouterEntry{Problem: "eth0 is down"}
	for _, c := range []struct {
		floating string
		routers  []cluster.RouterEntry // the last one is down
		want     string
	}{
		{"10.0.0.100", []cluster.RouterEntry{eligible, holds, holds}, "node h1 holds the floating address 10.0.0.100, and 1 other router can take it over 2 []"},
		{"10.0.0.100", []cluster.RouterEntry{holds, broken, eligible}, "no other router can take it over 1 [node h1: eth0 is down]"},
		{"10.0.0.100", []cluster.RouterEntry{eligible, eligible, holds}, "no router holds the floating address 10.0.0.100 yet 0"},
		{"", []cluster.RouterEntry{checked, checked, checked}, "a load balancer checks the health of 2 routers 2"},
		{"", []cluster.RouterEntry{checked, {}, checked}, "nothing leads visitors away from a lost router 0"},
	} {
		d, statuses := (&cluster.State{}).Draft(1), map[cluster.NodeID]cluster.RouterStatus{}
		d.PutSettings(cluster.Settings{Values: map[string]cluster.SettingValue{setting.FloatingAddress: {Text: c.floating}}})
		for i, e := range c.routers {
			d.PutNode(cluster.Node{ID: nodeID(i), Name: fmt.Sprint("h", i), Router: true,
				State: map[bool]cluster.NodeState{true: cluster.NodeUp, false: cluster.NodeDown}[i < 2]})
			statuses[nodeID(i)] = cluster.RouterStatus{Entry: e}
		}
		e := describe(d.State(), statuses, nil)
		if got := fmt.Sprintln(e.Text, len(e.Routers), e.Problems); !strings.Contains(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
