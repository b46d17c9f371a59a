package api_test

import (
	"testing"

	. "paas/api"
	"paas/cluster"
)

func TestAPlanHasSeparatedLinksOnlyIfAllServersAcceptThem(t *testing.T) {
	s := newServer(t)
	for _, upgraded := range []bool{false, true} {
		s.fake.plan = &ProjectPlan{AcceptsShown: upgraded, Services: []ServicePlan{{Separated: []cluster.AppName{"shop-api"}}}}
		plan, err := s.client(t, "admin").PlanProject(t.Context(), Project{Name: "shop"})
		if err != nil {
			t.Fatal(err)
		}
		if got := plan.Services[0].Separated; (got != nil) != upgraded {
			t.Errorf("with upgraded = %t, the separated links are %q", upgraded, got)
		}
	}
}
