package command

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func TestAlertRulesFollowTheirApp(t *testing.T) {
	for query, want := range map[string]struct{ renamed, destroyed string }{
		`jobs{app="blog"} > 5`:                  {`jobs{app="journal"} > 5`, ""},
		`jobs{app=~"blog"} > 5`:                 {`jobs{app=~"journal"} > 5`, ""},
		`jobs{app=~"shop|blog"} > 5`:            {`jobs{app=~"shop|journal"} > 5`, `jobs{app=~"shop|blog"} > 5`},
		`jobs{app!="blog"} > 5`:                 {`jobs{app!="journal"} > 5`, `jobs{app!="blog"} > 5`},
		`jobs{app="blog"} > jobs{app="shop"}`:   {`jobs{app="journal"} > jobs{app="shop"}`, `jobs{app="blog"} > jobs{app="shop"}`},
		`jobs{my_app="blog",app=~"blog.+"} > 5`: {`jobs{my_app="blog",app=~"blog.+"} > 5`, `jobs{my_app="blog",app=~"blog.+"} > 5`},
	} {
		after := func(level int, change func(*replica)) (*replica, string) {
			r, rule := withApp(t), alertRule("jobs")
			rule.Query = query
			r.must(SetAlertRule{By: by(2), Rule: rule})
			r.forceLevel(level)
			change(r)
			if now, ok := r.state.OwnAlertRule("jobs"); ok {
				return r, now.Query
			}
			return r, ""
		}
		if _, got := after(4, func(r *replica) { r.must(RenameApp{By: by(3), Name: "blog", To: "journal"}) }); got != want.renamed {
			t.Errorf("a rename turns %s into %s", query, got)
		}
		destroy := func(r *replica) { r.destroyFully(by(3), "blog") }
		r, got := after(4, destroy)
		recorded := slices.ContainsFunc(slices.Collect(r.state.EventsSince(0)), func(e *cluster.Event) bool {
			return e.Action == "alert.removed" && strings.Contains(e.Text, query)
		})
		if got != want.destroyed || recorded != (got == "") {
			t.Errorf("a destroy turns %s into %q; event: %t", query, got, recorded)
		}
		if _, got := after(3, destroy); got != query {
			t.Errorf("at level 3, a destroy turns %s into %q, unlike on older servers", query, got)
		}
	}
}

// leftoversOf lists the volumes and archives under a name, leftovers with a star.
func leftoversOf(s *cluster.State, app cluster.AppName) string {
	var all []string
	star := map[bool]string{true: "*"}
	for v := range s.VolumesOf(app) {
		if !v.Destroyed {
			all = append(all, string(v.Name)+star[s.IsLeftover(v)])
		}
	}
	for x := range s.Archives() {
		if x.App == app {
			all = append(all, "backup"+star[s.IsLeftoverArchive(x)])
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestLeftoversStayWithTheName(t *testing.T) {
	r := withApp(t)
	expect := func(app cluster.AppName, want string) {
		t.Helper()
		if got := leftoversOf(r.state, app); got != want {
			t.Fatalf("%s has %q, want %q", app, got, want)
		}
	}
	r.must(CreateApp{By: by(2), Name: "shop"}, CreateVolume{By: by(3), App: "shop", Name: "own"},
		CreateVolume{By: by(3), App: "blog", Name: "data"}, CreateVolume{By: by(3), App: "blog", Name: "more"},
		KeepArchive{By: by(3), ID: "0123456789abcdef", App: "blog", Volume: "data"})
	r.destroyFully(by(4), "blog")
	r.must(RenameApp{By: by(5), Name: "shop", To: "blog"}) // it is older than the leftovers
	expect("blog", "backup* data* more* own")
	r.must(KeepArchive{By: by(6), ID: "0123456789abcde0", App: "blog", Volume: "more"})
	expect("blog", "backup* backup* data* more* own")
	r.must(AttachVolume{By: by(7), App: "blog", Name: "more", Process: "web", Path: "/data"},
		RenameApp{By: by(8), Name: "blog", To: "journal"},
		DetachVolume{By: by(9), App: "journal", Name: "more"})
	expect("journal", "backup more own")
	expect("blog", "backup data")

	tok := token("000000000001", cluster.ScopeDeploy)
	tok.Apps = []cluster.AppName{"blog"}
	r.must(CreateApp{By: by(10), Name: "blog"}, CreateToken{By: by(10), Token: tok})
	expect("blog", "backup* data*")
	r.destroyFully(by(11), "blog")
	for left := range r.state.Tokens() {
		if left.ID == tok.ID {
			t.Error("the second app's token outlives it, and opens the first one's data")
		}
	}
}

func TestLeftoversOfOlderServersAreKnownByTheirAge(t *testing.T) {
	r := withEveryRecord(t)
	r.forceLevel(3)
	r.destroyFully(by(20), "blog")
	r.must(CreateApp{By: by(21), Name: "blog"}, CreateVolume{By: by(21), App: "blog", Name: "own"})
	if app, _ := r.state.App("blog"); app.Leftovers != nil {
		t.Error("a field is stored that older servers do not know")
	}
	if got := leftoversOf(r.state, "blog"); got != "backup* data* own" {
		t.Errorf("got %q", got)
	}
}

func TestAMovedLeftoverIsStillOne(t *testing.T) {
	r, _ := withUsedVolume(t)
	r.destroyFully(by(10), "blog")
	move := cluster.VolumeCopy{ID: "c", Kind: cluster.CopyMove, From: "data"}
	r.must(CreateApp{By: by(11), Name: "blog"},
		BeginCopy{By: by(12), App: "blog", Name: "data-old", Node: nodeB, Copy: move}, AttemptCopy{By: by(13), ID: "c"})
	r.must(FinishCopy{By: by(14), ID: "c", Volume: r.volume("data-old").ID})
	if got := leftoversOf(r.state, "blog"); got != "data* data-old*" {
		t.Errorf("got %q", got)
	}
}

func TestARenameKeepsAnOldLeftoverWithItsBackups(t *testing.T) {
	r, _ := withUsedVolume(t)
	r.forceLevel(3)
	r.destroyFully(by(10), "blog")
	r.must(CreateApp{By: by(11), Name: "blog"})
	r.forceLevel(4)
	r.must(KeepArchive{By: by(12), ID: "0123456789abcdef", App: "blog", Volume: "data", Scheduled: true},
		RenameApp{By: by(13), Name: "blog", To: "journal"})
	if got := leftoversOf(r.state, "blog"); got != "backup data" {
		t.Errorf("the old name has %q", got)
	}
}

func TestAVolumeInUseSinceAnOlderVersionIsTheAppsOwn(t *testing.T) {
	r, v := withUsedVolume(t)
	p, app := r.state.Snapshot(), *r.app("blog")
	app.CreatedAt = v.CreatedAt.Add(time.Second)
	p.Apps = []cluster.App{app}
	r.state = p.State()
	r.must(DetachVolume{By: by(20), App: "blog", Name: "data"})
	if got := leftoversOf(r.state, "blog"); got != "data" {
		t.Errorf("got %q", got)
	}
}

func TestNamesKeepTheirTimes(t *testing.T) {
	r := withApp(t)
	r.must(RenameApp{By: by(2), Name: "blog", To: "journal"}, RenameApp{By: by(3), Name: "journal", To: "blog"})
	p := r.state.Snapshot()
	p.Events = nil
	for _, s := range []*cluster.State{r.state, p.State()} {
		if got := s.NamedAt([]cluster.AppName{"blog", "journal"}); !got["blog"].Equal(by(1).At) || !got["journal"].Equal(by(2).At) {
			t.Errorf("got %v", got)
		}
	}
	r.destroyFully(by(4), "blog")
	r.must(CreateApp{By: by(5), Name: "blog"})
	r.destroyFully(by(6), "blog")
	if got := r.state.LastNamedAt([]cluster.AppName{"blog", "none"}, by(7).At); !got["blog"].Equal(by(5).At) ||
		!got["none"].Equal(by(7).At) {
		t.Errorf("destroyed apps begin at %v", got)
	}
}

func TestStandbyTakesAKeptVolumeOnlyWithReuse(t *testing.T) {
	for _, reuse := range []bool{false, true} {
		r := withPair(t)
		r.destroyFully(by(5), "db")
		create := CreateService{By: by(7), Name: "db", Service: postgres, Path: "/data", Reuse: reuse}
		if !reuse {
			r.must(DestroyVolume{By: by(6), App: "db", Name: postgres.Volume()})
			create.Node = firstHost
		}
		r.must(create)
		release := r.must(CreateRelease{By: by(8), App: "db", Description: "Deploy", Image: testImage,
			Processes: processes(postgres.Process(), postgres.Standby())})
		r.end(8, release.Deployment, cluster.DeploymentSucceeded)
		if standby := (SetStandby{By: by(9), App: "db", Node: secondHost}); reuse {
			r.must(standby)
		} else {
			r.refuse(standby, cluster.KindConflict, "volume_exists")
		}
	}
}
