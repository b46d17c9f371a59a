package command

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// withAllOf is an app with one of everything that the state records by an app's name.
func withAllOf(t *testing.T) *replica {
	t.Helper()
	r := withVolume(t)
	r.must(attach(4), CreateVolume{By: by(4), App: "blog", Name: "spare"},
		DestroyVolume{By: by(4), App: "blog", Name: "spare"}, putWeb(5, 1, nodeA), seen(6, nodeA, "a-5", cluster.AllocationHealthy),
		AddDomain{By: by(7), App: "blog", Host: "www.example.org", Redirect: "blog.apps.example.com"},
		AddDrain{By: by(7), Drain: drain("logs", "blog")},
		MoveRefs{By: by(7), App: "blog", Born: by(1).At, Moves: []cluster.RefMove{{Name: "refs/heads/main", New: testHash(1)}}},
		CreateUser{By: by(8), User: cluster.User{Name: "maria",
			Rights: cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOperator}}}},
		provider(cluster.GroupRole{Group: "team", Role: cluster.RoleDeveloper, App: "blog"}),
		SetAutoscale{By: by(9), App: "blog", Of: "worker",
			Policy: &cluster.Autoscale{Min: 1, Max: 2, Query: `sum(jobs{app="blog"})`, Target: 5}},
		SilenceAlerts{By: by(9), Silence: cluster.Silence{Rule: "error-rate", Labels: map[string]string{"app": "blog"}, Until: by(100).At}})
	tok := token("000000000001", cluster.ScopeDeploy)
	tok.Apps = []cluster.AppName{"blog"}
	rule := alertRule("jobs")
	rule.Query = `sum(jobs{app = 'blog',my_app="blog"}) > 5`
	out := r.must(CreateToken{By: by(9), Token: tok}, SetAlertRule{By: by(9), Rule: rule}, StartBuild{By: by(9), App: "blog"})
	r.must(FinishBuild{By: by(9), ID: out.Build, State: cluster.BuildSucceeded, Image: testImage})
	return r
}

// namesOf finds where v holds an app's name.
func namesOf(v reflect.Value, name cluster.AppName, at string, found *[]string) {
	switch {
	case v.Type() == reflect.TypeFor[cluster.AppName]():
		if v.String() == string(name) {
			*found = append(*found, at)
		}
	case v.Kind() == reflect.Pointer && !v.IsNil():
		namesOf(v.Elem(), name, at, found)
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			namesOf(v.Index(i), name, at, found)
		}
	case v.Kind() == reflect.Map:
		for _, k := range v.MapKeys() {
			namesOf(k, name, at, found)
			namesOf(v.MapIndex(k), name, at, found)
		}
	case v.Kind() == reflect.Struct:
		for f, value := range v.Fields() {
			if f.IsExported() && f.Name != "NamedAt" { // it goes with FormerNames
				namesOf(value, name, at+"."+f.Name, found)
			}
		}
	}
}

func TestRenameMovesEverythingOfAnApp(t *testing.T) {
	r := withAllOf(t)
	old, before := r.app("blog"), r.state.Snapshot()
	var was []string
	namesOf(reflect.ValueOf(before), "blog", "", &was)
	r.must(RenameApp{By: by(20), Name: "blog", To: "weblog"})
	after := r.state.Snapshot()
	var left, is []string
	namesOf(reflect.ValueOf(after), "blog", "", &left)
	if want := []string{".Apps.FormerNames", ".Allocations.StartedAs"}; !slices.Equal(left, want) {
		t.Errorf("the old name is still in %v, want %v", left, want)
	}
	namesOf(reflect.ValueOf(after), "weblog", "", &is)
	if was = append(was, ".Events.App"); !slices.Equal(slices.Sorted(slices.Values(is)), slices.Sorted(slices.Values(was))) { // the rename adds an event
		t.Errorf("the new name is in %v\nthe old one was in %v", is, was)
	}
	for _, table := range []string{".Apps.", ".Releases.", ".Builds.", ".Deployments.", ".Allocations.", ".Domains.",
		".Volumes.", ".Tokens.", ".Events.", ".Repositories.", ".Users.", ".Drains.", ".Provider."} {
		if !slices.ContainsFunc(was, func(at string) bool { return strings.HasPrefix(at, table) }) {
			t.Errorf("nothing of the app was in %s", table)
		}
	}
	now := r.app("weblog")
	if now.Key() != old.Key() || now.Current != old.Current || !now.CreatedAt.Equal(old.CreatedAt) ||
		now.Autoscale["worker"].Query != `sum(jobs{app="weblog"})` {
		t.Errorf("the app is %+v", now)
	}
	if d, err := r.state.Domain("www.example.org"); err != nil || d.Redirect != "weblog.apps.example.com" {
		t.Errorf("the domain is %+v %v", d, err)
	}
	if rule, _ := r.state.AlertRule("jobs"); rule.Query != `sum(jobs{app = "weblog",my_app="blog"}) > 5` {
		t.Errorf("the alert rule asks for %s", rule.Query)
	}
	for _, s := range after.Silences {
		if s.Labels["app"] != "weblog" {
			t.Errorf("a silence is for %v", s.Labels)
		}
	}
	if e := r.lastEvent(); e.Action != "app.renamed" || e.App != "weblog" || e.Text != "app blog renamed to weblog" {
		t.Errorf("event is %+v", e)
	}
	e := r.refuse(Restart{By: by(21), App: "blog"}, cluster.KindNotFound, "app")
	if e.Reason != "it was renamed to weblog" {
		t.Errorf("the old name is answered with %q", e.Reason)
	}
	r.must(Restart{By: by(21), App: "weblog"}, ChangeConfig{By: by(22), App: "weblog", Set: map[string]cluster.Secret{"A": sealed("v")}})
}

func TestRenameIsRefused(t *testing.T) {
	r := withVolume(t)
	r.must(attach(4), putWeb(4, 1, nodeA), CreateApp{By: by(4), Name: "shop"},
		CreateVolume{By: by(4), App: "shop", Name: "data"}, CreateApp{By: by(4), Name: "going"},
		AddDomain{By: by(4), App: "shop", Host: "a.b.example.com"},
		DestroyApp{By: by(5), Name: "going"}, DestroyApp{By: by(5), Name: "shop"}, ApplyPlan{By: by(6),
			Plan: cluster.Plan{RemoveApps: []cluster.AppName{"shop"}}}, CreateApp{By: by(7), Name: "taken"})
	for _, c := range []struct {
		from, to cluster.AppName
		kind     cluster.Kind
		code     string
	}{
		{"blog", "blog", cluster.KindInvalid, "app_name"},
		{"blog", "Web log", cluster.KindInvalid, "app_name"},
		{"blog", "-x", cluster.KindInvalid, "app_name"},
		{"blog", "taken", cluster.KindConflict, "app_exists"},
		{"blog", "going", cluster.KindConflict, "app_destroying"},
		{"going", "gone", cluster.KindConflict, "app_destroying"},
		{"none", "other", cluster.KindNotFound, "app"},
		{"blog", "shop", cluster.KindConflict, "volume_exists"},
	} {
		r.refuse(RenameApp{By: by(8), Name: c.from, To: c.to}, c.kind, c.code)
	}
	build := r.must(StartBuild{By: by(9), App: "blog"}).Build
	r.refuse(RenameApp{By: by(9), Name: "blog", To: "weblog"}, cluster.KindConflict, "deploy_active")
	r.must(FinishBuild{By: by(9), ID: build, State: cluster.BuildFailed})
	x := r.must(CreateRelease{By: by(10), App: "blog", Description: "Deploy", Image: testImage, Processes: processes("web")}).Deployment
	r.refuse(RenameApp{By: by(10), Name: "blog", To: "weblog"}, cluster.KindConflict, "deploy_active")
	r.end(11, x, cluster.DeploymentSucceeded)
	old := *must(r.state.Node(nodeA))
	old.FeatureLevel = cluster.LevelRenames - 1
	r.must(RegisterNode{By: by(13), Node: old})
	r.refuse(RenameApp{By: by(14), Name: "blog", To: "weblog"}, cluster.KindConflict, "upgrade")
	old.FeatureLevel = cluster.LevelRenames
	r.must(RegisterNode{By: by(15), Node: old}, RenameApp{By: by(16), Name: "blog", To: "weblog"})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// An old name is free again, and a new app with that name shares nothing with the renamed app.
func TestOldNameIsFreeAgain(t *testing.T) {
	r := withApp(t)
	r.must(RenameApp{By: by(2), Name: "blog", To: "weblog"})
	if got := r.state.CurrentName("blog"); got != "weblog" {
		t.Errorf("blog is called %s", got)
	}
	r.must(CreateApp{By: by(3), Name: "blog"})
	blog, weblog := r.app("blog"), r.app("weblog")
	if weblog.Key() != "blog" || blog.Key() == "blog" || blog.Key().Validate() != nil || len(weblog.FormerNames) > 0 ||
		r.state.CurrentName("blog") != "blog" {
		t.Errorf("the apps are %+v and %+v", blog, weblog)
	}
	r.must(RenameApp{By: by(4), Name: "blog", To: "journal"}, RenameApp{By: by(5), Name: "weblog", To: "blog"})
	if now := r.app("blog"); now.FixedKey != "" || now.Key() != "blog" || !slices.Equal(now.FormerNames, []cluster.AppName{"weblog"}) {
		t.Errorf("back at its first name the app is %+v", now)
	}
	if now := r.app("journal"); now.Key() != blog.Key() {
		t.Errorf("the key %s became %s", blog.Key(), now.Key())
	}
}
