package deploy

import (
	"context"
	"io"
	"slices"

	"paas/cluster"
)

// releasesShown is the default length of a list of releases.
const releasesShown = 15

func (d *Deployer) Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error) {
	st, _, err := d.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	if limit <= 0 {
		limit = releasesShown
	}
	out := []cluster.Release{}
	for r := range st.Releases(app) {
		out = append(out, *r)
	}
	slices.Reverse(out)
	return out[:min(limit, len(out))], nil
}

func (d *Deployer) Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error) {
	st, _, err := d.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	return st.Release(app, v)
}

func (d *Deployer) ReleaseOutput(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion, w io.Writer) error {
	st, _, err := d.FindApp(ctx, app)
	if err != nil {
		return err
	}
	x, err := commandOf(st, app, v)
	if err != nil {
		return err
	}
	name := releaseLogName(x.ID)
	if x.State != cluster.DeploymentReleasing { // a running command writes its log on this server
		if err := d.logCopies.need(ctx, endedLog{name: name}, "the release command of "+v.String()); err != nil {
			return err
		}
	}
	return d.logs.follow(ctx, name, w, func() (bool, <-chan struct{}) {
		st := d.Store.State()
		x, err := st.Deployment(x.ID)
		return err != nil || x.State != cluster.DeploymentReleasing, d.Store.Changed(st.Index())
	})
}

// commandOf returns the deployment that runs or ran the release command of v.
func commandOf(st *cluster.State, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Deployment, error) {
	r, err := st.Release(app, v)
	if err != nil {
		return nil, err
	}
	others := cluster.NewFix("list releases", "paas releases -a %s", app)
	if _, ok := r.Processes[cluster.ProcessRelease]; !ok {
		return nil, cluster.NotFound("release_output", "%s of app %s has no output", v, app).
			Because("it has no release command").WithFixes(others)
	}
	for x := range st.Deployments(app) {
		if x.Release == v && (x.State == cluster.DeploymentReleasing || !x.CommandAt.IsZero()) {
			return x, nil
		}
	}
	return nil, cluster.NotFound("release_output", "%s of app %s has no output", v, app).
		Because("its release command did not run, or its output has been deleted by retention").WithFixes(others)
}
