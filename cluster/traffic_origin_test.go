package cluster

import (
	"net/netip"
	"testing"
)

func TestANewServiceOfAReviewAdmitsOnlyWhomAllOthersDo(t *testing.T) {
	d := new(State).Draft(1)
	d.PutProject(Project{Name: "shop-pr-1", Parent: "shop", Review: &ProjectReview{ID: "1"}})
	renamed := &App{Name: "shop-pr-1-docs", Project: &ProjectMember{Name: "shop-pr-1", Service: "docs"}}
	with := func(service string, rules TrafficRules) *TrafficRules {
		d.PutApp(App{Name: AppName(service), Project: &ProjectMember{Name: "shop", Service: service}, Traffic: &rules})
		return d.State().TrafficOf(renamed)
	}
	if got := with("api", TrafficRules{Sticky: true}); got != nil {
		t.Errorf("without restrictions: %v", got)
	}
	with("office", TrafficRules{Allow: []string{"10.0.0.0/8"}})
	got := with("wiki", TrafficRules{SignIn: true, Except: []string{"/hooks"}, Allow: []string{"10.1.0.0/16", "192.0.2.0/24"}})
	if want := (TrafficRules{SignIn: true, Allow: []string{"10.1.0.0/16"}}); !got.Equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := with("bank", TrafficRules{Allow: []string{"198.51.100.0/24"}}); got.Admits(netip.MustParseAddr("10.1.0.1")) || got.Validate() != nil {
		t.Errorf("with disjoint allowlists: %v", got)
	}
}
