package sources

import (
	"context"
	"log/slog"

	"paas/cluster"
	"paas/store/command"
)

// owner is an app or a project, with the settings that its source needs.
type owner struct {
	cluster.Unit
	// Source is nil if it has none.
	Source *cluster.Source
	Branch string
	// app is nil for a project, and project is nil for an app or a project without a source.
	app     *cluster.App
	project *cluster.ProjectSource
}

func appOwner(app *cluster.App) *owner {
	return &owner{Unit: cluster.Unit{App: app.Name}, Source: app.Source, Branch: app.DeployBranch, app: app}
}

func projectOwner(p cluster.Project) *owner {
	o := &owner{Unit: cluster.Unit{Project: p.Name}, project: p.Source}
	if p.Source != nil {
		o.Source, o.Branch = &p.Source.Source, p.Source.Branch
	}
	return o
}

// ownersBySource returns the apps and projects that have a source, by its ID.
func ownersBySource(st *cluster.State) map[string]*owner {
	all := map[string]*owner{}
	for app := range st.Apps() {
		if app.Source != nil && !app.Destroying {
			all[app.Source.ID] = appOwner(app)
		}
	}
	for p := range st.Projects() {
		if p.Source != nil {
			all[p.Source.ID] = projectOwner(*p)
		}
	}
	return all
}

// findOwner returns an app or a project that has a source. In a project, the caller needs role; routes check that of an app.
func (m *Manager) findOwner(ctx context.Context, u cluster.Unit, role cluster.Role) (o *owner, err error) {
	if u.Project != "" {
		_, p, failed := m.FindProject(ctx, u.Project, role)
		o, err = projectOwner(p), failed
	} else if _, app, failed := m.FindApp(ctx, u.App); failed != nil {
		return nil, failed
	} else {
		o = appOwner(app)
	}
	if err == nil && o.Source == nil {
		err = command.NoSource(u)
	}
	return o, err
}

// folder returns the directory of an app in its repository.
func (o *owner) folder() string {
	if o.app == nil {
		return ""
	}
	return o.app.Folder
}

// logKey returns the attribute that names o in the log.
func (o *owner) logKey() slog.Attr {
	if o.Project != "" {
		return slog.String("project", o.Name())
	}
	return slog.String("app", o.Name())
}

// needsPass reports whether a user has changed the settings of a source, or has asked to handle its commit again.
func needsPass(a, b *owner) bool {
	was, now := a.Source, b.Source
	requested := b.Project != "" && now.Last != was.Last && now.Last != nil && now.Last.State == cluster.CommitWaiting &&
		(was.Last == nil || was.Last.State != cluster.CommitWaiting)
	return requested || a.Branch != b.Branch || was.Paused != now.Paused || !was.UpdatedAt.Equal(now.UpdatedAt)
}
