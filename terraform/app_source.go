package main

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
)

type sourceModel struct {
	URL    string  `tfsdk:"url"`
	Branch *string `tfsdk:"branch"`
	Token  *string `tfsdk:"token"`
}

func sourceAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{Optional: true, Description: "A Git repository whose new commits are deployed.",
		Attributes: map[string]schema.Attribute{
			"url":    required("The clone URL, without credentials."),
			"branch": optional("By default the app's deploy branch, or else the repository's."),
			"token": schema.StringAttribute{Optional: true, WriteOnly: true, Sensitive: true,
				Description: "An access token. It is sent again when secrets_version changes."},
		}}
}

func (m *appModel) refreshSource(app *api.AppInfo) {
	if m.Source == nil || app.Source == nil {
		m.Source = nil
		return
	}
	if m.Source.Branch != nil || m.Source.URL == "" { // an import has no URL yet
		m.Source.Branch = refreshed(m.Source.Branch, app.DeployBranch)
	}
	if !m.Source.names(app.Source) {
		m.Source.URL = app.Source.URL
	}
}

// names reports whether m has the URL of live, which the server has normalized.
func (m *sourceModel) names(live *cluster.Source) bool {
	u, err := cluster.ParseSourceURL(m.URL)
	return err == nil && live != nil && u.String() == live.URL
}

func (s *session) removeSource(ctx context.Context, app *api.AppInfo, old, m appModel) error {
	if old.Source == nil || m.Source != nil || app.Source == nil {
		return nil
	}
	return s.RemoveSource(ctx, app.Name)
}

func (s *session) setSource(ctx context.Context, app *api.AppInfo, old, m appModel) error {
	was, want := value(old.Source), m.Source
	if want == nil || was.URL == want.URL && value(was.Branch) == value(want.Branch) &&
		(want.Token == nil || value(old.SecretsVersion) == value(m.SecretsVersion)) {
		return nil
	}
	in := api.SourceSettings{Branch: value(want.Branch),
		RepositoryAccess: api.RepositoryAccess{URL: want.URL, Token: cluster.Redacted(value(want.Token))}}
	if want.names(app.Source) { // keeps what only the CLI can set
		in.Username, in.CA, in.Forge, in.GitHubApp = app.Source.Username, app.Source.CA, app.Source.Forge, app.Source.GitHubApp
	}
	setup, err := s.SetSource(ctx, app.Name, in)
	if err != nil {
		return err
	}
	for _, warning := range setup.Warnings {
		s.diags.AddWarning(warning, "")
	}
	return s.awaitCommit(ctx, app.Name)
}

// awaitCommit waits until the newest commit of the app's source is deployed, or is held back by a CI check.
func (s *session) awaitCommit(ctx context.Context, app cluster.AppName) error {
	status, err := s.CheckSource(ctx, app)
	for ; err == nil; status, err = s.Source(ctx, app) {
		last := value(status.Source.Last)
		switch {
		case status.Activity.Error != nil:
			return status.Activity.Error
		case status.Source.Paused:
			return nil
		case last.Commit == "" || last.Commit != status.Activity.Head || last.State == cluster.CommitDeploying:
		case last.State == cluster.CommitFailed:
			return cluster.Errorf(cluster.KindRolloutFailed, "source", "commit %.7s was not deployed", last.Commit).
				Because("%s", last.Reason).WithHint("see: paas builds -a " + string(app))
		case last.State != cluster.CommitDeployed:
			s.diags.AddWarning(fmt.Sprintf("commit %.7s is %s", last.Commit, last.State), last.Reason)
			return nil
		default:
			return nil
		}
		if err := wait.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	return err
}
