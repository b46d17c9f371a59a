package deploy

import (
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

func (s *buildService) Rebuild(
	ctx context.Context, name cluster.AppName, in api.Rebuild, send func(api.Progress),
) (*api.DeployResult, error) {
	since := in.Since
	if now := time.Now(); since.IsZero() || since.After(now) {
		since = now
	}
	resolve := func(app *cluster.App) (Job, error) { return s.rebuildJob(app, since) }
	_, app, err := s.FindApp(ctx, name)
	if err == nil {
		_, err = resolve(app) // fail before waiting for the app's turn
	}
	if err != nil {
		return nil, err
	}
	return s.Deploy(ctx, control.NewReport(send), Job{App: name, resolve: resolve})
}

// rebuildJob returns the job that rebuilds the current release.
func (s *buildService) rebuildJob(app *cluster.App, since time.Time) (Job, error) {
	st := s.Store.State()
	if app.Current == 0 {
		return Job{}, cluster.Conflict("no_release", "app %s cannot be rebuilt", app.Name).
			Because("it has not been deployed yet").WithHint("deploy it: git push paas main")
	}
	rel, err := st.Release(app.Name, app.Current)
	if err != nil {
		return Job{}, err
	}
	if app.Service != nil {
		return serviceRebuildJob(st, app, *app.Service, since)
	}
	if from := rel.PromotedFrom; from != "" {
		return Job{}, cluster.Conflict(api.CodeSourceNotKept, "app %s cannot be rebuilt", app.Name).
			Because("%s was promoted from %s", rel.Version, from).
			WithHint(fmt.Sprintf("rebuild that app: paas rebuild -a %s\nthen promote it again: paas promote %[1]s %s", from, app.Name))
	}
	j := Job{App: app.Name, Commit: rel.Commit, Description: "Rebuild of " + rel.Version.String(), NoTest: true,
		CommitInfo: rel.CommitInfo, renew: since, serves: rel.Image}
	switch pushed, prebuilt := keptSource(st, rel); {
	case prebuilt != "":
		j.Image = prebuilt
	case pushed:
		j.Kept = true
		j.Unpack = func(ctx context.Context, dir string) error { return s.checkout(ctx, app, rel.Commit, dir) }
	default:
		return Job{}, cluster.Conflict(api.CodeSourceNotKept, "app %s cannot be rebuilt", app.Name).
			Because("%s was deployed from a directory or a Git URL, and its source is not stored", rel.Version).
			WithHint(fmt.Sprintf("upload the directory again: paas deploy --fresh DIR -a %s", app.Name))
	}
	return j, nil
}

// keptSource reports whether the source of a release is in the app's repository, or returns the prebuilt image that it
// was deployed from. Older versions did not record that; their build and deployment show it while they are kept.
func keptSource(st *cluster.State, rel *cluster.Release) (pushed bool, prebuilt string) {
	if rel.Pushed || rel.Prebuilt != "" {
		return rel.Pushed, rel.Prebuilt
	}
	if b, err := st.Build(rel.Build); err == nil && b.Method == "image" && cluster.ValidateImageRef(b.Reason) == nil {
		return false, b.Reason
	}
	for x := range st.Deployments(rel.App) {
		if x.Push == nil || x.Push.New != rel.Commit {
			continue
		}
		if r, err := st.Release(rel.App, x.Release); err == nil && r.Build == rel.Build {
			return true, ""
		}
	}
	return false, ""
}
