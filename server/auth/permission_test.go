package auth

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestACIRuleCannotOverlapAnotherUsers(t *testing.T) {
	f := newFixture(t)
	f.allow(f.owner, f.request("production", "repository_id=7 ref=refs/heads/release-*"))
	f.allow(f.owner, f.request("own", "repository_id=7 ref=refs/heads/release-1"))
	viewer := f.user("vera", cluster.Rights{}.With("blog", cluster.RoleViewer))
	for claims, overlaps := range map[string]bool{
		"repository_id=7":                          true,
		"repository_id=7 environment=blog":         true,
		"repository_id=7 ref=refs/heads/*":         true,
		"repository_id=7 ref=refs/heads/release-2": true,
		"repository_id=7 ref=refs/heads/main":      false,
		"repository_id=7 ref=refs/tags/*":          false,
		"project_id=7":                             false,
		"repository_id=70":                         false,
	} {
		rule := cluster.Token{Name: claims, User: "vera", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog"},
			CI: &cluster.CIRule{Issuer: f.issuer.URL, Claims: f.request(claims, claims).Claims}}
		if _, err := f.users.create(viewer, rule); (err != nil) != overlaps || overlaps && !strings.Contains(err.Error(), "another user") {
			t.Errorf("%s: got %v", claims, err)
		}
	}
}

func TestARequestInFlightKeepsItsAppAndNotItsName(t *testing.T) {
	f := newFixture(t)
	request := f.user("dave", cluster.Rights{}.With("blog", cluster.RoleDeveloper))
	controltest.Propose(t, f.p, command.RenameApp{By: control.Platform(), Name: "blog", To: "news"},
		command.RenameApp{By: control.Platform(), Name: "shop", To: "blog"})
	for app, allowed := range map[cluster.AppName]bool{"news": true, "blog": false} {
		_, err := f.p.Store.Propose(request, command.CreateVolume{By: f.p.By(request), App: app, Name: "data"})
		if (err == nil) != allowed || !allowed && cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("%s: got %v", app, err)
		}
	}
}
