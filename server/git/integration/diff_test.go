package integration

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control/controltest"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func diffOf(t *testing.T, c *api.Client, app cluster.AppName, from, to cluster.ReleaseVersion) *api.ReleaseDiff {
	t.Helper()
	d, err := c.DiffReleases(t.Context(), app, from, to)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// wantCommits checks the hashes of a comparison, and that its Incomplete contains reason, or is empty like it.
func wantCommits(t *testing.T, d *api.CommitDiff, added, removed []string, reason string) {
	t.Helper()
	hashes := func(list api.CommitList) (all []string) {
		for _, c := range list.Commits {
			all = append(all, c.Hash)
		}
		return all
	}
	if d == nil || !slices.Equal(hashes(d.Added), added) || !slices.Equal(hashes(d.Removed), removed) ||
		!strings.Contains(d.Incomplete, reason) || (reason == "") != (d.Incomplete == "") {
		t.Errorf("got %+v; want added %q, removed %q and the reason %q", d, added, removed, reason)
	}
}

func TestADiffAndARollbackPreviewListAllPushedCommits(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	first := c.Commit(map[string]string{"Procfile": "web: ok\n"})
	c.Must("push", "paas", "main")
	_, err := h.Client.DiffReleases(t.Context(), "blog", 0, 0)
	controltest.WantError(t, err, cluster.KindConflict, "release")
	second, third, fourth := c.Commit(nil), c.Commit(nil), c.Commit(map[string]string{"Procfile": "web: ok\nworker: ok\n"})
	c.Must("push", "paas", "main")
	all := []string{fourth, third, second}

	d := diffOf(t, h.Client, "blog", 0, 0)
	wantCommits(t, d.Commits, all, nil, "")
	if d.From != 1 || d.To != 2 || d.Commits.Added.Commits[0].Text() != "change (T)" ||
		!slices.ContainsFunc(d.Changes, func(c api.PlanChange) bool { return c.Op == api.OpAdd && c.Subject == "process" }) {
		t.Errorf("got %+v", d)
	}
	back := diffOf(t, h.Client, "blog", 2, 1)
	wantCommits(t, back.Commits, nil, all, "")
	p, err := h.Client.Preview(t.Context(), "blog", api.PreviewRequest{Rollback: &api.Rollback{}})
	if err != nil || !reflect.DeepEqual(p.Commits, back.Commits) {
		t.Errorf("the preview is %+v, %v", p, err)
	}

	c.Must("reset", "--hard", first)
	other := c.Commit(map[string]string{"other": "x"})
	c.Must("push", "--force", "paas", "main")
	wantCommits(t, diffOf(t, h.Client, "blog", 2, 3).Commits, []string{other}, all, "")

	for range api.MaxListedCommits + 2 {
		c.Must("commit", "-q", "--allow-empty", "-m", "more")
	}
	c.Must("push", "paas", "main")
	long := diffOf(t, h.Client, "blog", 3, 4).Commits.Added
	if len(long.Commits) != api.MaxListedCommits || long.More != 2 {
		t.Errorf("%d commits are listed, and %d left out", len(long.Commits), long.More)
	}
}

func TestADiffOfPromotedReleasesNeedsARoleInTheAppWithTheRepository(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	h.CreateApp("live")
	var commits []string
	for i := range 2 {
		commits = []string{c.Commit(nil), c.Commit(map[string]string{"Procfile": fmt.Sprintf("web: ok %d\n", i)})}
		c.Must("push", "paas", "main")
		_, err := h.Client.Promote(t.Context(), "live", api.Promote{From: "blog"}, nil)
		if err != nil {
			t.Fatal(err)
		}
	}
	slices.Reverse(commits)
	wantCommits(t, diffOf(t, h.Client, "live", 0, 0).Commits, commits, nil, "")
	viewer := h.Invite(api.CreateUser{Name: "sam", Apps: map[cluster.AppName]cluster.Role{"live": cluster.RoleViewer}})
	wantCommits(t, diffOf(t, viewer, "live", 0, 0).Commits, commits[:1], nil, "you have no role")
}

func TestADiffSaysThatAShallowPushLacksCommits(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	c.Commit(map[string]string{"Procfile": "web: ok\n"})
	c.Must("push", "paas", "main")
	c.Commit(nil)
	last, shallow := c.Commit(nil), t.TempDir()
	c.Must("clone", "-q", "--depth=1", "file://"+c.Dir, shallow)
	c.Must("-C", shallow, "push", "--force", c.Remote, "main")
	wantCommits(t, diffOf(t, h.Client, "blog", 0, 0).Commits, []string{last}, nil, "shallow clone")
}

func TestADiffFetchesTheHistoryOfASource(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	second := f.repo.Commit("main", forgetest.Files{"a": "1"})
	third := f.push(forgetest.Files{"a": "2"})
	f.awaitCommit(third, cluster.CommitDeployed)
	wantCommits(t, diffOf(t, f.Client, "shop", 1, 0).Commits, []string{third, second}, nil, "")

	const more = 40 // than the first fetch gets
	for i := range more - 1 {
		f.repo.Commit("main", forgetest.Files{"a": fmt.Sprint("b", i)})
	}
	f.awaitCommit(f.push(forgetest.Files{"a": "3"}), cluster.CommitDeployed)
	d := diffOf(t, f.Client, "shop", 0, 0).Commits
	if d.Added.Total() != more || d.Incomplete != "" {
		t.Errorf("got %+v", d)
	}
}

func TestADiffDoesNotWaitForASlowRepository(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.HistoryTimeout = time.Nanosecond
	h.Restart()
	f := followSource(h)
	second := f.push(forgetest.Files{"a": "1"})
	f.awaitCommit(second, cluster.CommitDeployed)
	wantCommits(t, diffOf(t, f.Client, "shop", 1, 0).Commits, []string{second}, nil, "did not respond within")
}

func TestADiffNamesVariablesWithoutTheirValues(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {web: {image: 'x:1', environment: {SAME: a, KEY: old-secret, GONE: a}}}")
		h.Apply("services: {web: {image: 'x:1', environment: {SAME: b, KEY: old-secret, GONE: a}}}")
		h.Apply("services: {web: {image: 'x:2', environment: {SAME: a, KEY: new-secret, NEW: b}, volumes: ['data:/data']}}")
		d := diffOf(t, h.Client, "shop-web", 1, 3)
		var lines []string
		for _, c := range d.Changes {
			if c.Subject == "env" || c.Subject == "volume" {
				lines = append(lines, c.Sign()+c.Text)
			}
		}
		if !slices.Equal(lines, []string{"-GONE", "~KEY", "+NEW", "+data at /data"}) || d.Commits != nil || d.Changes[0].Subject != "image" {
			t.Errorf("got %+v", d)
		}
	})
}

func TestADiffWithoutHistoryFollowsRollbacks(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	upload := func(digit string) string {
		commit := strings.Repeat(digit, 40)
		archive := servertest.SourceArchive(t, servertest.Procfile("web: ok\n"))
		h.Change(h.Client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: archive, Commit: commit, AppFolder: true}, nil))
		return commit
	}
	upload("a")
	reverted := upload("b")
	h.Change(h.Client.Rollback(t.Context(), "blog", api.Rollback{To: 1}))
	last := upload("c")
	wantCommits(t, diffOf(t, h.Client, "blog", 1, 4).Commits, []string{last}, nil, "not deployed with git push")
	wantCommits(t, diffOf(t, h.Client, "blog", 2, 4).Commits, []string{last}, []string{reverted}, "not deployed with git push")
}
