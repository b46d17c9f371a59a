package reviews

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/apps/children"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/tempcopy"
	"paas/server/git/forge"
	"paas/store/command"
)

const (
	buildTime = 10 * time.Second
	// settled is enough time for everything that is due. Fake time is not free, because Raft's timers run.
	settled = 2 * passInterval
)

// bed is the app shop with review apps, a fake repository, and deployments that only take time.
type bed struct {
	*Manager
	t    *testing.T
	stop func()

	mu       sync.Mutex
	pulls    map[int]forge.PullRequest
	refs     map[string]string
	down     bool
	access   verdict                // of all authors
	asked    int                    // for it
	plain    bool                   // the server has no API
	statuses map[string]forge.State // by commit
	deployed []string               // "APP COMMIT", with "untrusted" if submodules got no credentials
}

func newBed(t *testing.T, settings cluster.ReviewSettings) *bed {
	p := controltest.New(t)
	controltest.CreateApp(t, p, "shop")
	secret, err := p.Seal("shop", map[string]cluster.Redacted{"KEY": "inherited", "SECRET": "production"})
	if err != nil {
		t.Fatal(err)
	}
	controltest.Propose(t, p, command.ChangeConfig{By: control.Platform(), App: "shop", Set: secret},
		command.SetSource{By: control.Platform(), App: "shop",
			Source: cluster.Source{ID: hash("1")[:32], URL: "https://git.example.com/team/shop.git", Forge: cluster.ForgeGitea}},
		command.SetReviews{By: control.Platform(), App: "shop", Settings: &settings})
	b := &bed{t: t, pulls: map[int]forge.PullRequest{}, refs: map[string]string{}, statuses: map[string]forge.State{}}
	b.access.access = forge.AccessWrite
	b.Manager = New(p, Config{Prepare: children.New(p, nil, tempcopy.New(p, tempcopy.Config{})).ReviewApp, Deploy: b.runJob,
		Open: func(cluster.Unit) (Repository, error) { return b, nil }})
	b.lead()
	t.Cleanup(func() { b.stop() })
	return b
}

// lead starts a new term.
func (b *bed) lead() {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { _ = b.Run(ctx) })
	b.stop = func() { cancel(); wg.Wait() }
	synctest.Wait()
}

func hash(name string) string { return strings.Repeat(name, 40)[:40] }

// push updates a pull request from a branch of the repository, or from a fork.
func (b *bed) push(number int, commit string, fork bool) {
	b.change(func() {
		branch := fmt.Sprint("feature-", number)
		b.pulls[number] = forge.PullRequest{Number: number, Branch: branch, Commit: hash(commit), Title: "A \x1b[31mtitle\n"}
		if !fork {
			b.refs[branchRef(branch)] = hash(commit)
		}
	})
}

// change changes the repository, and sends a webhook.
func (b *bed) change(do func()) {
	b.mu.Lock()
	do()
	b.mu.Unlock()
	b.Check(cluster.Unit{App: "shop"})
	b.pass(time.Second)
}

// pass lets time pass, and removes destroyed apps as the scheduler would.
func (b *bed) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
	st := b.Store.State()
	plan := cluster.Plan{Index: st.Index()}
	for app := range st.Apps() {
		if app.Destroying {
			plan.RemoveApps = append(plan.RemoveApps, app.Name)
		}
	}
	if !plan.Empty() {
		controltest.Propose(b.t, b.Plane, command.ApplyPlan{By: control.Platform(), Plan: plan})
		time.Sleep(time.Second)
	}
}

// want compares the reviews, each as "ID STATE APP", and the finished deployments since the last call.
func (b *bed) want(reviews string, deployed ...string) {
	b.t.Helper()
	list, err := b.Reviews(b.t.Context(), "shop")
	if err != nil {
		b.t.Fatal(err)
	}
	var got []string
	for _, r := range list.Reviews {
		got = append(got, strings.TrimSpace(fmt.Sprint(r.ID, " ", r.State, " ", r.App)))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	slices.Sort(b.deployed)
	if strings.Join(got, ", ") != reviews || !slices.Equal(b.deployed, deployed) {
		b.t.Fatalf("reviews %q with deployments %q, want %q with %q", got, b.deployed, reviews, deployed)
	}
	b.deployed = nil
}

func (b *bed) wantStatus(commit string, want forge.State) {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := b.statuses[hash(commit)]; got != want {
		b.t.Errorf("status of %s: %v, want %v", commit, got, want)
	}
}

func (b *bed) wantVariables(app cluster.AppName, want ...string) {
	b.t.Helper()
	a, err := b.Store.State().App(app)
	if err != nil {
		b.t.Fatal(err)
	}
	want = slices.Concat(want, []string{"REVIEW_APP_BRANCH", "REVIEW_APP_PULL_REQUEST", "REVIEW_APP_URL"})
	if got := slices.Sorted(maps.Keys(a.Config)); !slices.Equal(got, want) {
		b.t.Errorf("%s has the variables %v, want %v", app, got, want)
	}
}

// runJob fails for the commit "bad".
func (b *bed) runJob(ctx context.Context, _ *control.Report, j pipeline.Request) (*api.DeployResult, error) {
	select {
	case <-time.After(buildTime):
	case <-ctx.Done():
		return nil, deploy.ErrDeployCancelled
	}
	if err := j.Tree(ctx, string(j.App)); err != nil || j.Commit != hash("bad") {
		return &api.DeployResult{}, err
	}
	return nil, cluster.Errorf(cluster.KindBuildFailed, "build", "the build failed")
}

func (b *bed) use(do func()) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.down {
		return cluster.Errorf(cluster.KindUnavailable, "source", "the forge is down")
	}
	do()
	return nil
}

func (b *bed) Refs(context.Context) (refs map[string]string, err error) {
	err = b.use(func() { refs = maps.Clone(b.refs) })
	return refs, err
}

func (b *bed) PullRequests(context.Context) (all []forge.PullRequest, err error) {
	var unsupported error
	err = b.use(func() {
		all = slices.Collect(maps.Values(b.pulls))
		if b.plain {
			all, unsupported = nil, errors.ErrUnsupported
		}
	})
	return all, cmp.Or(err, unsupported)
}

func (b *bed) Fetch(context.Context, string, string) error { return b.use(func() {}) }

func (b *bed) Unpack(_ context.Context, commit, app string) error {
	return b.use(func() { b.deployed = append(b.deployed, app+" "+commit[:3]) })
}

func (b *bed) UnpackUntrusted(_ context.Context, commit, app string) error {
	return b.use(func() { b.deployed = append(b.deployed, app+" "+commit[:3]+" untrusted") })
}

// Touches is false for the commit "d0c".
func (b *bed) Touches(_ context.Context, pr forge.PullRequest) (bool, error) {
	return pr.Commit != hash("d0c"), nil
}

// PostStatus refuses the commit "404".
func (b *bed) PostStatus(_ context.Context, commit string, s forge.Status) error {
	if commit == hash("404") {
		return &forge.Error{Status: 404}
	}
	return b.use(func() { b.statuses[commit] = s.State })
}

func TestLifeOfAPullRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{Inherit: []string{"KEY"}})
		b.push(12, "aaa", false)
		b.want("12 deploying shop-pr-12")
		b.wantStatus("aaa", forge.Pending)
		b.wantVariables("shop-pr-12", "KEY")
		b.push(12, "bbb", false)
		b.push(12, "bad", false)
		b.pass(settled) // only the newest commit waited, and its failure is not repeated
		b.want("12 failed shop-pr-12", "shop-pr-12 aaa", "shop-pr-12 bad")
		b.wantStatus("aaa", forge.Success)
		b.wantStatus("bad", forge.Failure)

		b.push(12, "ccc", false)
		b.pass(buildTime)
		b.want("12 live shop-pr-12", "shop-pr-12 ccc")
		b.wantStatus("ccc", forge.Success)
		index := b.Store.State().Index()
		b.pass(readInterval)
		if b.Store.State().Index() != index {
			t.Error("the state changed without news")
		}
		if app, _ := b.Store.State().App("shop"); strings.ContainsAny(app.Reviews.Open[0].Head.Title, "\x1b\n") {
			t.Errorf("title %q", app.Reviews.Open[0].Head.Title)
		}
		b.change(func() { delete(b.pulls, 12) })
		b.want("")
		if left := b.Store.State().Children("shop"); len(left) > 0 {
			t.Errorf("%s is left", left[0].Name)
		}
	})
}

func TestForkGetsNothingBeforeItsCommitIsApproved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{Inherit: []string{"KEY"}})
		b.push(1, "aaa", false)
		b.pass(buildTime)
		b.want("1 live shop-pr-1", "shop-pr-1 aaa")
		trusted, _ := b.Store.State().App("shop-pr-1")

		b.push(1, "bbb", true) // a fork's branch with the same name as one of the repository
		b.push(2, "ccc", true)
		b.pass(settled)
		b.want("1 unapproved shop-pr-1, 2 unapproved")
		if _, err := b.ApproveReview(t.Context(), "shop", api.ReviewApproval{ID: "1", Commit: hash("bbb")}); err != nil {
			t.Fatal(err)
		}
		b.pass(time.Second)
		b.pass(buildTime)
		b.want("1 live shop-pr-1, 2 unapproved", "shop-pr-1 bbb untrusted")
		b.wantVariables("shop-pr-1")
		if now, _ := b.Store.State().App("shop-pr-1"); now.Key() == trusted.Key() {
			t.Error("the untrusted commit shares the build cache of the trusted one")
		}
		b.push(1, "ddd", true)
		b.pass(settled)
		b.want("1 unapproved shop-pr-1, 2 unapproved")
		b.wantStatus("ddd", forge.Pending)
	})
}

func TestUnreachableForgeRemovesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{})
		b.push(1, "aaa", false)
		b.pass(buildTime)
		b.push(1, "bbb", false)
		b.change(func() { b.down = true })
		b.pass(settled)
		b.want("1 deploying shop-pr-1", "shop-pr-1 aaa")
		if list, _ := b.Reviews(t.Context(), "shop"); !strings.Contains(strings.Join(list.Warnings, "\n"), "the forge is down") {
			t.Errorf("warnings: %q", list.Warnings)
		}
		b.change(func() { b.down = false })
		b.pass(settled)
		b.want("1 live shop-pr-1", "shop-pr-1 bbb")
		b.change(func() { b.plain = true })
		b.want("1 live shop-pr-1")
	})
}

func TestNextLeaderFinishesADeployment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{})
		b.push(1, "aaa", false)
		b.push(2, "bbb", false)
		b.stop()
		b.change(func() { delete(b.pulls, 2) })
		b.lead()
		b.pass(settled)
		b.want("1 live shop-pr-1", "shop-pr-1 aaa")
	})
}

func TestLimitSkipAndExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{Max: 1})
		b.push(1, "d0c", false)
		b.push(2, "aaa", false)
		b.push(3, "bbb", false)
		b.pass(settled)
		b.want("1 skipped, 2 live shop-pr-2, 3 queued", "shop-pr-2 aaa")
		b.wantStatus("d0c", forge.Success)
		old := cluster.ReviewResult{Commit: hash("aaa"), At: time.Now().Add(time.Minute - cluster.ReviewLifetime)}
		controltest.Propose(t, b.Plane, command.RecordReviews{By: control.Platform(), App: "shop",
			Results: map[cluster.ReviewID]cluster.ReviewResult{"2": old}})
		b.pass(time.Second)
		b.want("1 skipped, 2 live shop-pr-2, 3 queued")
		b.pass(settled)
		b.want("1 skipped, 2 removed, 3 live shop-pr-3", "shop-pr-3 bbb")
		b.wantStatus("aaa", forge.Success)

		err := b.DestroyReview(t.Context(), "shop", api.ReviewRef{ID: "3"})
		_, again := b.DeployReview(t.Context(), "shop", api.ReviewRef{ID: "1"})
		if err := errors.Join(err, again); err != nil {
			t.Fatal(err)
		}
		b.pass(settled)
		b.want("1 live shop-pr-1, 2 removed, 3 removed", "shop-pr-1 d0c")
	})
}

func TestBranchReviewFollowsItsBranch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{})
		ref := api.ReviewRef{ID: cluster.BranchReview("new/prices")}
		_, err := b.DeployReview(t.Context(), "shop", ref)
		controltest.WantError(t, err, cluster.KindNotFound, "branch")
		b.change(func() { b.refs["refs/heads/new/prices"] = hash("aaa") })
		if _, err := b.DeployReview(t.Context(), "shop", ref); err != nil {
			t.Fatal(err)
		}
		b.change(func() { b.refs["refs/heads/new/prices"] = hash("bbb") })
		b.pass(settled)
		b.mu.Lock()
		b.deployed = slices.DeleteFunc(b.deployed, func(s string) bool { return strings.HasSuffix(s, "aaa") }) // it may have been replaced first
		b.mu.Unlock()
		b.want("branch:new/prices live shop-br-new-prices", "shop-br-new-prices bbb")
		b.change(func() { clear(b.refs) })
		b.want("")
	})
}

func TestCertificatesLimitNewReviewApps(t *testing.T) {
	now := time.Date(2027, 1, 8, 0, 0, 0, 0, time.UTC)
	head := cluster.ReviewHead{Commit: hash("a"), Trusted: true}
	named := append(slices.Repeat([]time.Time{now.Add(-time.Hour)}, cluster.ReviewNamesPerWeek-1), now.Add(-8*24*time.Hour))
	for domain, want := range map[cluster.Hostname]api.ReviewState{"example.com": api.ReviewQueued, "localhost": api.ReviewDeploying} {
		st := (&cluster.Snapshot{Settings: cluster.Settings{Domain: domain}, Apps: []cluster.App{
			{Name: "other", Reviews: &cluster.Reviews{Named: named}},
			{Name: "shop", Reviews: &cluster.Reviews{Open: []cluster.Review{{ID: "1", Head: head}, {ID: "2", Head: head}}}},
		}}).State()
		app, _ := st.App("shop")
		if got := describe(st, parentOf(st, cluster.Unit{App: app.Name}), now); got[0].State != api.ReviewDeploying || got[1].State != want {
			t.Errorf("%s: %s and %s", domain, got[0].State, got[1].State)
		}
	}
}

func TestRefusedStatusDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed(t, cluster.ReviewSettings{})
		b.push(1, "404", true)
		b.push(2, "aaa", false)
		b.pass(buildTime)
		b.wantStatus("aaa", forge.Success)
	})
}
