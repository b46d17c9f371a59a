package apitest

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"paas/api"
	"paas/cluster"
)

// deploy records a call whose result has no release.
func (f *Fake) deploy(ctx context.Context, method string, app cluster.AppName, args ...any) (*api.DeployResult, error) {
	return &api.DeployResult{App: app}, f.record(ctx, append(call{method, app}, args...)...)
}

func (f *Fake) Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error) {
	a, err := f.readApp(ctx, "Releases", app)
	return a.Releases[:min(len(a.Releases), cmp.Or(limit, 15))], err
}

func (f *Fake) Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error) {
	a, err := f.readApp(ctx, "Release", app, v)
	r, missing := find(a.Releases, func(r cluster.Release) bool { return r.Version == v },
		cluster.NotFound("release", "app %s has no release %s", app, v).
			WithHint("list them with: paas releases -a "+string(app)))
	if err != nil {
		return r, err
	}
	return r, f.refuse(missing)
}

// ReleaseOutput writes a line like "output of v3".
func (f *Fake) ReleaseOutput(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion, w io.Writer) error {
	_, err := fmt.Fprintf(w, "output of %s\n", v)
	return cmp.Or(f.record(ctx, "ReleaseOutput", app, v), err)
}

func (f *Fake) DeploySource(ctx context.Context, app cluster.AppName, _ api.DeploySource,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "DeploySource", app)
}

func (f *Fake) DeployImage(ctx context.Context, app cluster.AppName, _ api.DeployImage,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "DeployImage", app)
}

func (f *Fake) Deployments(ctx context.Context, app cluster.AppName) ([]cluster.Deployment, error) {
	a, err := f.readApp(ctx, "Deployments", app)
	return a.Deployments, err
}

func (f *Fake) Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error) {
	a, err := f.readApp(ctx, "Builds", app)
	return a.Builds, err
}

func (f *Fake) Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	return &cluster.Build{App: app, ID: id}, f.record(ctx, "Build", app, id)
}

func (f *Fake) BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error {
	a, err := f.readApp(ctx, "BuildLog", app)
	if err == nil {
		_, err = io.WriteString(w, a.BuildLogs[id])
	}
	return err
}
