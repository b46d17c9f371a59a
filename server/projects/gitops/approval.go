package gitops

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/project"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/store/command"
)

// ApplyCommit applies a commit of a project's source, or returns the Approval that it needs. The result is not nil once the
// commit was unpacked.
func (m *Manager) ApplyCommit(ctx context.Context, name cluster.ProjectName, commit pipeline.Source) (*command.AppliedCommit, error) {
	c, err := m.unpack(ctx, commit)
	if err != nil {
		return nil, err
	}
	defer c.close()
	out := &command.AppliedCommit{}
	p, _ := m.Store.State().Project(name)
	if p.Source == nil {
		return nil, command.NoSource(cluster.Unit{Project: name})
	}
	err = c.read(ctx, name, p.Source.Files)
	out.Revision, out.Uses = c.revision, slices.Sorted(maps.Keys(c.uses))
	if err != nil {
		return out, err
	}
	out.Services = c.applied
	return out, retryStale(func() error {
		plan, reasons, err := c.judge(ctx)
		if err != nil {
			return err
		}
		if as, allowed := c.actorFor(ctx, plan, reasons); allowed {
			err := c.checkAndApply(as, plan)
			late := effect.Missing(err) // a plan cannot know the effects of an image that is yet to be built
			if late == nil {
				return err
			}
			reasons = append(reasons, late.Texts()...)
		} else if err := c.applyAroundRollbacks(ctx, plan); err != nil {
			return err
		}
		out.Approval = &cluster.Approval{ID: c.approvalID(reasons), Commit: commit.Commit, Reasons: reasons}
		return nil
	})
}

// approvalID covers the shared variables, because a developer could otherwise change the plan after its approval.
func (c *checkout) approvalID(reasons []string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%s %d %q", c.commit.Commit, c.revision, reasons)))
}

// judge plans the file, and returns the reasons for which it needs an approval. It fails if no user could apply the file.
func (c *checkout) judge(ctx context.Context) (*api.ProjectPlan, []string, error) {
	st := c.Store.State()
	plan, err := c.plan(control.AsPlatform(ctx))
	if err == nil {
		err = project.Refusal(plan)
	}
	if err != nil {
		return nil, nil, err
	}
	reasons := plan.Effects.Risks().Texts()
	for _, s := range c.rolledBack(plan) {
		if !slices.ContainsFunc(plan.Effects, func(e effect.Effect) bool { return e.Kind == effect.Regresses && e.App == s.App }) {
			reasons = append(reasons, "undoes the rollback of "+string(s.App))
		}
	}
	if reasons != nil {
		return plan, reasons, nil
	}
	own, err := c.plan(control.AsMemberOf(ctx, st, plan.Project, cluster.RoleDeveloper))
	switch denied, _ := errors.AsType[*cluster.Error](err); {
	case cluster.KindOf(err) == cluster.KindForbidden: // its reason is advice for a token
		return plan, []string{"needs more than a role in the project: " + denied.Message}, nil
	case err != nil:
		return nil, nil, err
	case len(own.Refusals) > 0:
		return plan, []string{"needs more than a role in the project for " + project.Place(own.Refusals[0])}, nil
	}
	return plan, nil, nil
}

// actorFor returns ctx with the actor who applies the commit: the user who has approved all of the reasons, or else a
// developer of the project. It returns false if the reasons still need an approval.
func (c *checkout) actorFor(ctx context.Context, plan *api.ProjectPlan, reasons []string) (context.Context, bool) {
	st := c.Store.State()
	p, _ := st.Project(plan.Project)
	a := cmp.Or(cmp.Or(p.Source, &cluster.ProjectSource{}).Approval, &cluster.Approval{})
	token, err := st.Token(a.Token)
	if err != nil || token.Expired(time.Now()) || a.ID != c.approvalID(a.Reasons) ||
		slices.ContainsFunc(reasons, func(r string) bool { return !slices.Contains(a.Reasons, r) }) {
		return control.AsMemberOf(ctx, st, p.Name, cluster.RoleDeveloper), len(reasons) == 0
	}
	approved := func(e effect.Effect) bool { return plan.Effects.Covers(e) || slices.Contains(a.Reasons, e.Text) }
	return control.WithConsent(control.Unattended(rest.WithActor(ctx, c.config.Actor(st, token))), approved), true
}

// held returns the checkout of the commit that waits for an approval. The caller must close it.
func (m *Manager) held(ctx context.Context, name cluster.ProjectName) (*checkout, *cluster.Approval, error) {
	_, p, err := m.FindProject(ctx, name, cluster.RoleDeveloper)
	if err != nil {
		return nil, nil, err
	}
	a := cmp.Or(cmp.Or(p.Source, &cluster.ProjectSource{}).Approval, &cluster.Approval{})
	if err := command.CheckApproval(p, a.ID); err != nil {
		return nil, nil, err
	}
	commit, err := m.config.Commit(ctx, name, a.Commit)
	if err != nil {
		return nil, nil, err
	}
	c, err := m.unpack(ctx, commit)
	if err != nil {
		return nil, nil, err
	}
	if err := c.read(ctx, name, p.Source.Files); err != nil {
		c.close()
		return nil, nil, err
	}
	return c, a, nil
}

func (m *Manager) HeldCommit(ctx context.Context, name cluster.ProjectName) (*api.HeldCommit, error) {
	c, a, err := m.held(ctx, name)
	if err != nil {
		return nil, err
	}
	defer c.close()
	plan, err := c.plan(ctx)
	if cluster.KindOf(err) == cluster.KindForbidden { // the reasons tell the user whom to ask
		plan, err = &api.ProjectPlan{Project: name, Services: []api.ServicePlan{}, Refusals: []api.PlanNote{{Text: control.ErrorLine(err)}}}, nil
	}
	if err != nil {
		return nil, err
	}
	plan.ID = a.ID
	return &api.HeldCommit{Approval: *a, Plan: plan}, nil
}

func (m *Manager) ApproveCommit(ctx context.Context, name cluster.ProjectName, in api.ApproveCommit) error {
	c, _, err := m.held(ctx, name)
	if err != nil {
		return err
	}
	defer c.close()
	plan, err := c.plan(ctx)
	if err == nil {
		err = project.Refusal(plan)
	}
	if err == nil {
		_, err = m.Store.Propose(ctx, command.ApproveCommit{By: m.By(ctx), Project: name, ID: in.ID, Token: rest.ActorFrom(ctx).Token})
	}
	return err
}
