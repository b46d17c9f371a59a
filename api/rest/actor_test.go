package rest

import (
	"testing"

	"paas/cluster"
)

func TestChildAppsHaveTheRolesOfTheirParent(t *testing.T) {
	began := Actor{Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"},
		Parents: map[cluster.AppName]cluster.AppName{"shop-pr-1": "shop", "blog-pr-1": "blog"}}
	if rights := began.EffectiveRights(); rights.In("shop-pr-1") != cluster.RoleDeveloper || rights.In("blog-pr-1") != cluster.RoleNone {
		t.Errorf("rights: %s", rights)
	}
	now := began
	now.Parents = nil
	e := &entry{Route: Route{Filtered: true, Role: cluster.RoleViewer}}
	if err := e.reauthorize(began, now, ""); err != nil {
		t.Errorf("a stream ends with a review app: %v", err)
	}
}
