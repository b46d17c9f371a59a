package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

func onDay(n int) By { return by(n * 24 * 3600) }

// push sets refs of blog to a commit.
func (r *replica) push(commit int, refs ...string) {
	c := MoveRefs{By: by(10), App: "blog", Born: r.app("blog").CreatedAt}
	for _, name := range refs {
		name = "refs/" + name
		c.Moves = append(c.Moves, cluster.RefMove{Name: name, Old: r.state.Repository("blog").Hash(name), New: testHash(commit)})
	}
	r.must(c)
}

// expire runs ExpireBranches on some days, and returns the refs that are left.
func (r *replica) expire(days ...int) string {
	for _, day := range days {
		c, before := ExpireBranches{By: onDay(day), App: "blog"}, r.state
		r.must(c)
		if c.Due(before) != (r.state != before) {
			r.tb.Errorf("day %d: Due is %t", day, c.Due(before))
		}
	}
	var names []string
	for _, ref := range r.state.Repository("blog").Refs {
		names = append(names, strings.TrimPrefix(ref.Name, "refs/"))
	}
	return strings.Join(names, " ")
}

func TestIdleBranchIsAnnouncedAndThenDeleted(t *testing.T) {
	r := withApp(t)
	r.push(1, "heads/main", "heads/old", "heads/busy")
	before := r.state.Index()
	r.expire(1000, 1179) // as after an upgrade: its age before the first pass is unknown
	if got := r.actions(before); len(got) > 0 {
		t.Errorf("events before the retention has passed: %v", got)
	}
	if got := r.expire(1180, 1193); got != "heads/busy heads/main heads/old" || !strings.HasSuffix(r.lastEvent().Text, "old") {
		t.Errorf("during the notice: %s; event %+v", got, r.lastEvent())
	}
	r.push(2, "heads/busy")
	if got := r.expire(1194); got != "heads/busy heads/main" {
		t.Errorf("after the notice: %s", got)
	}
	if e := r.lastEvent(); e.Action != "branch.expired" || e.Target != "old" || !strings.Contains(e.Text, testHash(1)) {
		t.Errorf("event: %+v", e)
	}
	if got := r.expire(9000); got != "heads/busy heads/main" {
		t.Errorf("after a jump of the clock: %s", got)
	}
}

func TestRefsInUseDoNotExpire(t *testing.T) {
	r := withApp(t)
	r.must(UpdateApp{By: by(2), Name: "blog", DeployBranch: new("live")})
	r.push(1, "heads/main", "heads/master", "heads/old", "heads/review", "tags/v1")
	if got := r.expire(1, 200, 300); !strings.Contains(got, "heads/old") {
		t.Errorf("without a deploy branch: %s", got)
	}
	r.push(1, "heads/live")
	r.push(2, "heads/released")
	r.push(3, "heads/built")
	r.must(CreateRelease{By: by(11), App: "blog", Description: "Deploy", Commit: testHash(2), Image: testImage,
		Processes: processes("web")}, StartBuild{By: by(12), App: "blog", Commit: testHash(3)})
	app, d := *r.app("blog"), r.state.Draft(r.state.Index())
	app.Reviews = &cluster.Reviews{Open: []cluster.Review{{ID: cluster.BranchReview("review")}}}
	d.PutApp(app)
	r.state = d.State()
	want := "heads/built heads/live heads/main heads/master heads/released heads/review tags/v1"
	if got := r.expire(301, 500, 600); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestGitRetentionCanBeChangedOrTurnedOff(t *testing.T) {
	r := withApp(t)
	r.push(1, "heads/main", "heads/old")
	r.refuse(SetGitRetention{By: by(11), App: "blog", Days: -1}, cluster.KindInvalid, "branch")
	r.expire(1, 181)
	r.must(SetGitRetention{By: onDay(182), App: "blog"})
	r.same(SetGitRetention{By: onDay(182), App: "blog"})
	if got := r.expire(200, 9000); got != "heads/main heads/old" {
		t.Errorf("turned off: %s", got)
	}
	r.must(SetGitRetention{By: onDay(9001), App: "blog", Days: 7})
	if got := r.expire(9001); got != "heads/main heads/old" {
		t.Errorf("deleted without a new notice: %s", got)
	}
	if got := r.expire(9015); got != "heads/main" {
		t.Errorf("turned on: %s", got)
	}
}

func TestEachOfManyExpiredBranchesIsAudited(t *testing.T) {
	r := withApp(t)
	refs := []string{"heads/main"}
	for i := range maxExpired + 1 {
		refs = append(refs, fmt.Sprint("heads/b", i))
	}
	r.push(1, refs...)
	r.expire(1, 181)
	before := r.state.Index()
	if got := strings.Fields(r.expire(195)); len(got) != 2 {
		t.Errorf("after one pass: %v", got)
	}
	if got := r.expire(195); got != "heads/main" || !slices.Equal(r.actions(before), slices.Repeat([]string{"branch.expired"}, maxExpired+1)) {
		t.Errorf("after two passes: %s; events %v", got, r.actions(before))
	}
}
