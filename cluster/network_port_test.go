package cluster

import (
	"fmt"
	"slices"
	"testing"
)

func FuzzParsePortMapping(f *testing.F) {
	for _, seed := range []string{"5432", "2222:22", "0", "65536", "1:2:3", ":", "22/udp", "+1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		port, err := ParsePortMapping(text)
		public, target := port.Public, port.Target
		if err != nil {
			return
		}
		if ValidatePort(public) != nil || target != 0 && ValidatePort(target) != nil {
			t.Fatalf("%q gives %d and %d", text, public, target)
		}
		if p, err := ParsePortMapping(fmt.Sprintf("%d:%d/%s", public, target, port.Protocol())); target != 0 && (err != nil || !p.Equal(port)) {
			t.Fatalf("%q does not survive printing", text)
		}
	})
}

func TestADomainWithAPortRoutesToThatPortOfEachReplica(t *testing.T) {
	d := (&State{}).Draft(1)
	d.PutSettings(Settings{Domain: "localhost"})
	d.PutApp(App{Name: "blog"})
	d.PutDomain(Domain{Host: "admin.example.com", App: "blog", Port: 9000})
	d.PutDomain(Domain{Host: "same.example.com", App: "blog", Port: 8080})
	d.PutRelease(Release{App: "blog", Version: 1, Processes: map[ProcessType]Process{"web": {Protocol: ProtocolH2C}}})
	d.PutAllocation(Allocation{ID: "a-1", App: "blog", Type: "web", Slot: 1, Release: 1, Desired: DesiredRun,
		Observed: Observation{State: AllocationHealthy, Address: "172.18.0.2:8080"}})
	own := Upstream{Allocation: "a-1", Instance: "web.1", Address: "172.18.0.2:8080", Protocol: ProtocolH2C}
	var got []Upstream
	for _, rt := range d.State().Routes().Routes {
		got = append(got, rt.Upstreams...)
	}
	if want := []Upstream{{Allocation: "a-1", Instance: "web.1", Address: "172.18.0.2:9000"}, own, own}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
