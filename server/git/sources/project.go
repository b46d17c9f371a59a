package sources

import (
	"cmp"
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// Projects applies commits to projects; see gitops.Manager.
type Projects interface {
	// ApplyCommit returns an Approval instead of applying a commit that needs one. The result is not nil if the files were read.
	ApplyCommit(ctx context.Context, name cluster.ProjectName, tree pipeline.Source) (*command.AppliedCommit, error)
}

// handleForProject applies a commit. A new leader applies it again, which changes only what is left.
func (f *follower) handleForProject(ctx context.Context, o *owner, remote *Remote, ref string, c cluster.SourceCommit) error {
	if err := remote.Fetch(ctx, ref, c.Commit); err != nil {
		c.Attempts++
		return f.fail(ctx, c, err)
	}
	tree := remote.Tree(ctx, c.Commit)
	if f.Store.State().Supports(cluster.LevelStoredFacts) {
		c.Info = tree.CommitInfo
	}
	if ready, err := f.ready(ctx, o, remote, c); !ready {
		return err
	}
	c.Attempts++
	if err := f.record(ctx, c, cluster.CommitDeploying, ""); err != nil {
		return err
	}
	f.tracker.update(func(a *api.SourceActivity) { a.Error = nil }) // it would raise an alert during a long build
	applied, err := f.config.Projects.ApplyCommit(ctx, o.Project, tree)
	switch {
	case err != nil && (applied == nil || ctx.Err() != nil || retries(c, err)):
		return f.fail(ctx, c, err)
	case err != nil:
		c.State, c.Reason = cluster.CommitFailed, control.ErrorLine(err)
	case applied.Approval != nil:
		c.State, c.Reason = cluster.CommitHeld, "it needs approval, because it "+strings.Join(applied.Approval.Reasons, "; ")
	default:
		c.State, c.Reason = cluster.CommitDeployed, ""
	}
	return f.recordApplied(ctx, c, applied)
}

// Tree describes a commit of a branch, and unpacks it on demand.
func (r *Remote) Tree(ctx context.Context, commit string) pipeline.Source {
	return pipeline.Source{Commit: commit, CommitInfo: r.Describe(ctx, commit),
		Tree: func(ctx context.Context, dir string) error { return r.Unpack(ctx, commit, dir) }}
}

func (m *Manager) SetProjectSource(ctx context.Context, name cluster.ProjectName, in api.SourceSettings) (*api.SourceSetup, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	if err := name.Validate(); err != nil {
		return nil, err
	}
	if in.Folder != nil || in.Build != nil {
		return nil, cluster.Invalid("git_source", "the source was not set").Because("a project's builds are described by its Compose file").
			WithFix("for a file in another directory", "paas source set URL -p %s --file DIR/compose.yaml", name)
	}
	p, missing := st.FindProject(name)
	var first []command.Command
	if missing != nil {
		first = append(first, command.CreateProject{By: m.By(ctx), Name: name})
	}
	if st, err = releaseplan.Simulate(st, first...); err != nil {
		return nil, err
	}
	if in.Files != nil {
		err = cluster.ValidateComposeFiles(*in.Files)
	}
	probe := command.SetSource{By: m.By(ctx), Project: name}
	if err = cmp.Or(command.Authorize(st, probe), command.CheckLevel(st, probe), err); err != nil {
		return nil, err
	}
	return m.set(ctx, projectOwner(p), in, first)
}

func (m *Manager) ProjectSource(ctx context.Context, name cluster.ProjectName) (*api.SourceStatus, error) {
	return m.status(ctx, cluster.Unit{Project: name})
}

func (m *Manager) UpdateProjectSource(ctx context.Context, name cluster.ProjectName, in api.SourceUpdate) (*api.SourceStatus, error) {
	return m.update(ctx, cluster.Unit{Project: name}, in)
}

func (m *Manager) CheckProjectSource(ctx context.Context, name cluster.ProjectName) (*api.SourceStatus, error) {
	return m.checkNow(ctx, cluster.Unit{Project: name})
}

func (m *Manager) RemoveProjectSource(ctx context.Context, name cluster.ProjectName) error {
	if err := name.Validate(); err != nil {
		return err
	}
	_, err := m.Store.Propose(ctx, command.RemoveSource{By: m.By(ctx), Project: name})
	return err
}
