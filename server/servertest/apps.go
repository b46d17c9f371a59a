package servertest

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
)

// CreateApp creates an app without a release.
func (h *Host) CreateApp(name cluster.AppName) {
	h.T.Helper()
	if _, err := h.Client.CreateApp(h.T.Context(), api.CreateApp{Name: name}); err != nil {
		h.T.Fatal(err)
	}
}

// Scale sets the quantity of a process type without waiting for its replicas.
func (h *Host) Scale(app cluster.AppName, typ cluster.ProcessType, quantity int) {
	h.T.Helper()
	change := api.Scale{Changes: []api.ScaleChange{{Type: typ, Quantity: quantity}}}
	if _, err := h.Client.Scale(h.T.Context(), app, change); err != nil {
		h.T.Fatal(err)
	}
}

// Deploy sends a source tree and returns what was told meanwhile.
func (h *Host) Deploy(app cluster.AppName, files map[string]string) (*api.DeployResult, *Progress, error) {
	return h.DeployCtx(h.T.Context(), app, files)
}

// DeployCtx is Deploy for a client that hangs up when ctx ends.
func (h *Host) DeployCtx(ctx context.Context, app cluster.AppName, files map[string]string) (*api.DeployResult, *Progress, error) {
	n := &Progress{}
	res, err := h.Client.DeploySource(ctx, app, api.DeploySource{Archive: SourceArchive(h.T, files)}, n.Add)
	return res, n, err
}

// DeployGated is Deploy, and opens a gate once the caller is told cue. The server tells only the
// states that it sees, and a rollout that waits for nothing may end between two looks.
func (h *Host) DeployGated(app cluster.AppName, files map[string]string, cue, gate string) (*api.DeployResult, *Progress, error) {
	ctx, cancel := context.WithTimeout(h.T.Context(), LongEnough)
	defer cancel()
	n := &Progress{}
	res, err := h.Client.DeploySource(ctx, app, api.DeploySource{Archive: SourceArchive(h.T, files)}, func(p api.Progress) {
		n.Add(p)
		if strings.Contains(p.Text, cue) {
			h.Agent.OpenGate(gate)
		}
	})
	return res, n, err
}

// MustDeploy is Deploy that fails the test on an error.
func (h *Host) MustDeploy(app cluster.AppName, files map[string]string) *api.DeployResult {
	h.T.Helper()
	res, n, err := h.Deploy(app, files)
	if err != nil {
		h.T.Fatalf("deploy: %v\n%s", err, n)
	}
	return res
}

// Settle waits for the app, but not for ever.
func (h *Host) Settle(app cluster.AppName) (*Progress, error) {
	ctx, cancel := context.WithTimeout(h.T.Context(), LongEnough)
	defer cancel()
	n := &Progress{}
	return n, h.Client.Settle(ctx, app, nil, n.Add)
}

// MustSettle is Settle that fails the test on an error.
func (h *Host) MustSettle(app cluster.AppName) {
	h.T.Helper()
	if _, err := h.Settle(app); err != nil {
		h.T.Fatal(err)
	}
}

// Deployment awaits the end of the app's newest deployment and returns it.
func (h *Host) Deployment(app cluster.AppName) *cluster.Deployment {
	h.T.Helper()
	var last *cluster.Deployment
	h.Await("the deployment ends", func() bool {
		for x := range h.Server.Store.State().Deployments(app) {
			last = x
		}
		return last != nil && last.State.Ended()
	})
	return last
}

// Active is the app's deployment under way.
func (h *Host) Active(app cluster.AppName) cluster.DeploymentID {
	h.T.Helper()
	x := h.Server.Store.State().ActiveDeployment(app)
	if x == nil {
		h.T.Fatal("no deployment is under way")
	}
	return x.ID
}

// CurrentRelease fails the test if the app has no release.
func (h *Host) CurrentRelease(name cluster.AppName) *cluster.Release {
	h.T.Helper()
	st := h.Server.Store.State()
	app, err := st.App(name)
	h.Must(err)
	r, err := st.Release(name, app.Current)
	h.Must(err)
	return r
}

// LatestOf returns the newest release of an app, which may have failed.
func (h *Host) LatestOf(app cluster.AppName) cluster.ReleaseVersion {
	return h.Server.Store.State().LookupApp(app).Latest
}

// WantAllowlist checks the addresses that an app answers, separated by spaces.
func (h *Host) WantAllowlist(app cluster.AppName, want string) {
	h.T.Helper()
	st := h.Server.Store.State()
	if rules := st.TrafficOf(st.LookupApp(app)); rules == nil || strings.Join(rules.Allow, " ") != want {
		h.T.Errorf("%s has the rules %v, want the allowlist %s", app, rules, want)
	}
}

// LeftOfRehearsal returns an error if after has a release of app, an app or a volume that before lacks.
func LeftOfRehearsal(before, after *cluster.State, app cluster.AppName) error {
	for a := range after.Apps() {
		if was := before.LookupApp(a.Name); was == nil || a.Name == app && a.Latest != was.Latest {
			return fmt.Errorf("the rehearsal has left %s of %s", a.Latest, a.Name)
		}
	}
	for v := range after.Volumes() {
		if before.VolumeByID(v.App, v.ID) == nil {
			return fmt.Errorf("the rehearsal has left the volume %+v", v)
		}
	}
	return nil
}

// ReviewTopic deploys the review app of the branch topic, whose Procfile has a web process.
func (h *Host) ReviewTopic(app cluster.AppName, inherit ...string) api.ReviewInfo {
	h.T.Helper()
	ctx := h.T.Context()
	if err := cmp.Or(ErrorOf(h.Client.SetReviews(ctx, app, cluster.ReviewSettings{Inherit: inherit})),
		ErrorOf(h.Client.DeployReview(ctx, app, api.ReviewRef{ID: "branch:topic"}))); err != nil {
		h.T.Fatal(err)
	}
	PassTime(time.Minute)
	list, err := h.Client.Reviews(ctx, app)
	if err != nil {
		h.T.Fatal(err)
	}
	return list.Reviews[0]
}
