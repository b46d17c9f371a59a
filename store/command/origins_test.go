package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

// release deploys an image of blog whose file has rules, which may be nil.
func (r *replica) release(image int, rules *cluster.TrafficRules) {
	r.tb.Helper()
	c := CreateRelease{By: by(2), App: "blog", Description: "Deploy", Image: testImage, Processes: processes("web")}
	web := c.Processes["web"]
	web.Traffic, c.Image.Digest = rules, "sha256:"+strings.Repeat(fmt.Sprint(image), 64)
	c.Processes["web"] = web
	r.goLive(c)
}

func (r *replica) goLive(c Command) {
	r.tb.Helper()
	r.end(2, r.must(c).Deployment, cluster.DeploymentSucceeded)
}

func (r *replica) wantTraffic(want cluster.TrafficRules) {
	r.tb.Helper()
	if got := r.app("blog").Traffic; got == nil || !got.Equal(want) {
		r.tb.Errorf("the rules are %v, want %v", got, want)
	}
}

func TestAFileNeverAdmitsWhomACommandRefuses(t *testing.T) {
	r := withApp(t)
	own := cluster.TrafficRules{Allow: []string{"10.0.0.0/8"}, Deny: []string{"10.1.0.0/16"}, SignIn: true, Timeout: time.Minute, Sticky: true}
	r.must(SetTraffic{By: by(2), App: "blog", Rules: &own})
	for range 2 {
		r.release(1, &cluster.TrafficRules{Allow: []string{"0.0.0.0/0"}, Deny: []string{"10.2.0.0/16"}, SignIn: true, Except: []string{"/admin"},
			Timeout: 2 * time.Minute})
		both := own
		both.Deny, both.Timeout = []string{"10.1.0.0/16", "10.2.0.0/16"}, 2*time.Minute
		r.wantTraffic(both)
	}
	r.release(1, nil)
	r.wantTraffic(own)
}

func TestARejectionOutlivesItsReleaseAndEndsWithAnUndo(t *testing.T) {
	r := withApp(t)
	r.release(1, nil)
	r.release(2, nil)
	r.goLive(Rollback{By: by(2), App: "blog"})
	r.goLive(Rollback{By: by(2), App: "blog"})
	if r.app("blog").Rejections != nil {
		t.Errorf("after an undo: %+v", r.app("blog").Rejections)
	}
	r.goLive(Rollback{By: by(2), App: "blog"})
	for range 2 * keptReleases {
		r.release(1, nil)
	}
	r.goLive(Rollback{By: by(2), App: "blog"}) // it changes no code
	if got := r.app("blog").Rejections; len(got) != 1 || got[0].Release != 4 {
		t.Errorf("got %+v, want only the code of v4", got)
	}
}

// withOlderApp is withApp for a cluster below cluster.LevelOrigins.
func withOlderApp(t *testing.T) *replica {
	r, older := newReplica(t), bootstrapCommand()
	older.Settings.FeatureLevel = cluster.LevelOrigins - 1
	r.must(older, CreateApp{By: by(1), Name: "blog"})
	return r
}

func TestTheLevelOfOriginsKeepsWhatServes(t *testing.T) {
	r := withOlderApp(t)
	file := cluster.TrafficRules{Allow: []string{"10.0.0.0/8"}}
	r.must(SetTraffic{By: by(2), App: "blog", Rules: &cluster.TrafficRules{Allow: []string{"0.0.0.0/0"}}})
	r.release(1, &file)
	r.release(2, &file)
	r.goLive(Rollback{By: by(2), App: "blog"})
	if r.app("blog").Rejections != nil {
		t.Error("an older server would not store the rejection")
	}
	r.wantTraffic(file)
	r.must(RaiseFeatureLevel{By: by(3), Level: cluster.LevelOrigins})
	r.release(1, &file)
	if len(r.app("blog").Rejections) != 1 {
		t.Errorf("rejections: %+v", r.app("blog").Rejections)
	}
	r.wantTraffic(file)
}

func TestTheLevelOfOriginsKeepsTheRollbackOfACommit(t *testing.T) {
	for committedAt, want := range map[int]bool{1: true, 3: false} {
		r := withOlderApp(t)
		r.release(1, nil)
		r.release(2, nil)
		r.goLive(Rollback{By: by(2), App: "blog"})
		r.release(1, nil)
		d, app := r.state.Draft(r.state.Index()), *r.app("blog")
		for found := range r.state.Releases("blog") {
			declared := *found
			declared.Declaration = &cluster.Declaration{}
			d.PutRelease(declared)
		}
		app.Project = &cluster.ProjectMember{Name: "site", Service: "web"}
		d.PutApp(app)
		last := &cluster.SourceCommit{Commit: "abc", State: cluster.CommitDeployed, At: by(committedAt).At}
		d.PutProject(cluster.Project{Name: "site", Source: &cluster.ProjectSource{Source: cluster.Source{Last: last}}})
		migrateOrigins(by(4), d)
		p, _ := d.State().Project("site")
		if got := p.Source.Reverts(d.State().LookupApp("blog"), "abc"); got != want || p.Source.Services["web"].Commit != "abc" {
			t.Errorf("committed at %d: the commit counts as rolled back: %t; applied: %v", committedAt, got, p.Source.Services)
		}
	}
}
