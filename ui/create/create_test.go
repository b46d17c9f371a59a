package create

import (
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestNamesAndRegistriesAreDerived(t *testing.T) {
	for from, want := range map[string]string{"https://example.com/team/My_Shop.git/": "my-shop", "git@example.com:team/shop.git": "shop",
		"localhost:5000/team/shop:1.2": "shop", "nginx@sha256:0a": "nginx"} {
		if got := nameOf(from); got != want {
			t.Errorf("the name of %s is %q, want %q", from, got, want)
		}
	}
	for image, want := range map[string]string{"nginx:1.27": "docker.io", "team/shop": "docker.io", "localhost/shop": "localhost",
		"registry.example.com:5000/team/shop:1": "registry.example.com:5000"} {
		if got := registryOf(image); got != want {
			t.Errorf("the registry of %s is %q, want %q", image, got, want)
		}
	}
}

func TestRefusedPlansHaveNoButton(t *testing.T) {
	for _, plan := range []*api.ProjectPlan{{Refusals: []api.PlanNote{{Service: "web", Text: "needs the host"}}},
		{Verdict: &api.PlanVerdict{Unplaced: []cluster.Unplaced{{App: "p-web", Type: "web", Slot: 1}}}}} {
		if c := confirmationOf(plan); c.Button != "" || !strings.Contains(fmt.Sprint(c.Text, c.Changes), "web") {
			t.Errorf("got %+v", c)
		}
	}
}
