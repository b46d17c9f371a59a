package apitest

import (
	"context"
	"io"
	"net/http"

	"paas/api"
	"paas/cluster"
)

func sourceStatus(app cluster.AppName, url string) *api.SourceStatus {
	const id = "0123456789abcdef0123456789abcdef"
	return &api.SourceStatus{App: app, Source: cluster.Source{ID: id, URL: url, Forge: cluster.ForgeGitea},
		HookURL: "https://example.com" + api.HookPath + id, Activity: api.SourceActivity{Branch: "main"}}
}

const sourceURL = "https://git.example.com/team/shop.git"

func (f *Fake) Source(ctx context.Context, app cluster.AppName) (*api.SourceStatus, error) {
	_, err := f.read(ctx, "Source", app)
	return sourceStatus(app, sourceURL), err
}

func (f *Fake) SetSource(ctx context.Context, app cluster.AppName, in api.SourceSettings) (*api.SourceSetup, error) {
	var after []string
	if in.After != nil {
		after = *in.After
	}
	return &api.SourceSetup{SourceStatus: *sourceStatus(app, in.URL), HookSecret: "hook-secret"},
		f.record(ctx, "SetSource", app, in.URL, in.Branch, in.Token.Reveal(), after)
}

func (f *Fake) UpdateSource(ctx context.Context, app cluster.AppName, in api.SourceUpdate) (*api.SourceStatus, error) {
	s := sourceStatus(app, sourceURL)
	s.Source.Paused = in.Paused
	return s, f.record(ctx, "UpdateSource", app, in.Paused)
}

func (f *Fake) CheckSource(ctx context.Context, app cluster.AppName) (*api.SourceStatus, error) {
	return sourceStatus(app, sourceURL), f.record(ctx, "CheckSource", app)
}

func (f *Fake) DeployGit(ctx context.Context, app cluster.AppName, in api.DeployGit, _ func(api.Progress)) (*api.DeployResult, error) {
	return &api.DeployResult{App: app}, f.record(ctx, "DeployGit", app, in.URL, in.Ref, in.Token.Reveal())
}

func (f *Fake) ReceiveHook(ctx context.Context, id string, _ http.Header, body io.Reader) error {
	size, err := io.Copy(io.Discard, body)
	if err != nil {
		return err
	}
	return f.record(ctx, "ReceiveHook", id, size)
}
