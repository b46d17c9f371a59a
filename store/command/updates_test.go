package command

import (
	"fmt"
	"slices"
	"testing"

	"paas/cluster"
)

func testPatch(n int) *cluster.Base {
	return &cluster.Base{Name: fmt.Sprint("notes:1.0.", n), Digest: fmt.Sprintf("sha256:%064d", n)}
}

func (g *commands) drawUpdate() Command {
	const id = "blog" // the identity of an app without an ID
	policy := cluster.UpdateSettings{Policy: pick(g.t, "policy", cluster.UpdatePolicies()...)}
	return pick[Command](g.t, "change", SetUpdates{By: g.by(), App: "blog", Settings: policy, FileImage: "notes:1.0.0"},
		RecordImageCheck{By: g.by(), App: "blog", ID: id, Check: cluster.ImageCheck{Image: "notes:1.0.0"}, Begin: testPatch(1)},
		BeginUpdate{By: g.by(), App: "blog", From: "notes:1.0.0", To: *testPatch(1)},
		AdvanceUpdate{By: g.by(), App: "blog", ID: id, Phase: cluster.UpdateFailed})
}

func TestAnUpdatePolicyMustSuitTheImage(t *testing.T) {
	r := withApp(t)
	for _, c := range []struct {
		settings cluster.UpdateSettings
		image    string
		accepted bool
	}{
		{cluster.UpdateSettings{Policy: "patch"}, "registry.example.com:5000/notes:v1.2.3-alpine", true},
		{cluster.UpdateSettings{Policy: "digest"}, "notes", true},
		{cluster.UpdateSettings{Schedule: "@weekly"}, "", true},
		{cluster.UpdateSettings{Policy: "patch"}, "notes:latest", false},
		{cluster.UpdateSettings{Policy: "patch"}, "postgres:16.1", false},
		{cluster.UpdateSettings{Policy: "notify"}, "notes@" + testPatch(1).Digest, false},
		{cluster.UpdateSettings{Policy: "notify"}, "", false},
		{cluster.UpdateSettings{Policy: "major"}, "notes:1.2.3", false},
		{cluster.UpdateSettings{Schedule: "at night"}, "", false},
	} {
		set := SetUpdates{By: by(2), App: "blog", Settings: c.settings, FileImage: c.image}
		if _, err := set.apply(r.state.Draft(r.state.Index() + 1)); (err == nil) != c.accepted {
			t.Errorf("%+v for %q: %v", c.settings, c.image, err)
		}
	}
}

func TestTheResultOfACheckReachesNoOtherApp(t *testing.T) {
	r := withApp(t)
	late := RecordImageCheck{By: by(2), App: "blog", ID: "gone", Check: cluster.ImageCheck{Image: "notes:1.0.0"}}
	if _, err := late.apply(r.state.Draft(r.state.Index() + 1)); cluster.KindOf(err) != cluster.KindConflict {
		t.Errorf("got %v", err)
	}
	late.ID, late.Begin = r.state.LookupApp("blog").Identity(), testPatch(1)
	r.must(late)
	if u := r.state.Snapshot().State().LookupApp("blog").OwnUpdates(); u.Check == nil || u.Last != nil {
		t.Errorf("without a policy, the check must be stored and start nothing: %+v", u)
	}
}

func TestALineageKeepsTheImageOfTheFile(t *testing.T) {
	var all []string
	for n := range 2 * keptUpdates {
		all = extendLineage(all, testPatch(n).Name, testPatch(n+1).Name)
	}
	u, last := cluster.ImageUpdates{Lineage: all}, testPatch(2*keptUpdates).Name
	if len(all) != keptUpdates || !u.Supersedes(last, "notes:1.0.0") || u.Supersedes("notes:1.0.0", last) || u.Supersedes(last, "notes:0.9.0") {
		t.Errorf("the lineage is %v", all)
	}
	if got := extendLineage(all, "notes:2.0.0", "notes:2.0.1"); !slices.Equal(got, []string{"notes:2.0.0", "notes:2.0.1"}) {
		t.Errorf("after a deployment by a user, it is %v", got)
	}
}
