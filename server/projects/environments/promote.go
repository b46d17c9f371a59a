package environments

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
)

// findPair returns two projects in whose apps the caller has a role.
func (m *Manager) findPair(ctx context.Context, role cluster.Role, a, b cluster.ProjectName) (*cluster.State, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.Validate(); err != nil {
		return nil, err
	}
	if err := b.Validate(); err != nil {
		return nil, err
	}
	for _, name := range []cluster.ProjectName{a, b} {
		members := st.MembersInOrder(name)
		if len(members) > 0 && !slices.ContainsFunc(members, func(app *cluster.App) bool { return !rest.ActorFrom(ctx).May(role, app.Name) }) {
			continue // a token for CI has the apps, not the project
		}
		if _, _, err := m.FindProject(ctx, name, role); err != nil {
			return nil, err
		}
	}
	if a == b {
		return nil, cluster.Invalid("project", "both projects are %s", a).WithFix("list its environments", "paas projects")
	}
	return st, nil
}

func (m *Manager) PlanPromotion(ctx context.Context, in api.PromoteProject) (*api.PromotionPlan, error) {
	st, err := m.findPair(ctx, cluster.RoleDeveloper, in.From, in.To)
	if err != nil {
		return nil, err
	}
	if p, _ := st.Project(in.From); p.Review != nil {
		return nil, cluster.Conflict("child_app", "nothing was promoted").Because("%s is the environment of a review", in.From).
			WithHint("merge the pull request instead")
	}
	plan, sources := &api.PromotionPlan{Services: []api.ServicePromotion{}}, st.Members(in.From)
	for _, to := range st.MembersInOrder(in.To) {
		s := promotionOf(st, in, sources[to.Project.Service], to)
		delete(sources, s.Service)
		if s.Skipped == "" && s.Preview == nil {
			if err := m.preview(ctx, in, plan, &s); err != nil {
				return nil, ofService(err, in, s.Service)
			}
		}
		plan.Services = append(plan.Services, s)
	}
	skipDowngrades(st, plan)
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		plan.Services = append(plan.Services, api.ServicePromotion{Service: name, From: sources[name].Name, Skipped: string(in.To) + " has no such service"})
	}
	for _, name := range slices.Sorted(maps.Keys(in.Releases)) {
		if st.Members(in.From)[name] == nil || st.Members(in.To)[name] == nil {
			return nil, cluster.Conflict("plan_stale", "nothing was promoted").Because("service %s is not in both projects", cluster.Quote(name)).
				WithHint("review the new plan, and start again")
		}
	}
	return plan, nil
}

// preview completes the promotion of a service that follows those of plan.
func (m *Manager) preview(ctx context.Context, in api.PromoteProject, plan *api.PromotionPlan, s *api.ServicePromotion) error {
	p, err := m.services.Previews.Preview(ctx, s.To, api.PreviewRequest{Promote: &api.Promote{From: s.From, Release: s.Release, Anyway: in.Anyway}})
	if err != nil {
		return err
	}
	earlier := plan.Releases()
	p.Effects = p.Effects.Where(func(e effect.Effect) bool { return e.Kind != effect.SkipsMigration || earlier[e.Subject] == 0 })
	s.Preview = p
	return effect.ConfirmWith(m.By(ctx).Terms.Check(p.Effects), "paas config set KEY=VALUE -a "+string(s.To))
}

// skipDowngrades leaves out the images that are newer in the target, because the source has only missed an update. Services
// that share such an image keep it together.
func skipDowngrades(st *cluster.State, plan *api.PromotionPlan) {
	older, images := map[string]effect.List{}, map[int]string{}
	for i, s := range plan.Services {
		if r, err := st.Release(s.From, s.Release); err == nil && s.Preview.Release != 0 {
			images[i] = r.Prebuilt
			older[r.Prebuilt] = append(older[r.Prebuilt], s.Preview.Effects.OfKind(effect.Downgrades)...)
		}
	}
	for i, image := range images {
		if s := &plan.Services[i]; older[image] != nil {
			fix := cluster.NewFix("to do that", "paas promote %s %s", s.From, s.To).After("%s", older[image][:1])
			s.Release, s.Preview, s.Skipped, s.Fix = 0, nil, fix.String(), &fix
		}
	}
}

// promotionOf decides whether a service gets a release. from may be nil.
func promotionOf(st *cluster.State, in api.PromoteProject, from, to *cluster.App) api.ServicePromotion {
	s := api.ServicePromotion{Service: to.Project.Service, To: to.Name}
	if from == nil {
		s.Skipped = string(in.From) + " has no such service"
		return s
	}
	s.From = from.Name
	version, chosen := in.Releases[s.Service]
	version = cmp.Or(version, from.Current)
	promoted, _ := st.Release(from.Name, version)
	current, _ := st.Release(to.Name, to.Current)
	switch {
	case from.Service != nil || to.Service != nil:
		s.Skipped = "it is a database"
	case len(in.Releases) > 0 && !chosen:
		s.Skipped = "it was not chosen"
	case version == 0:
		s.Skipped = string(from.Name) + " has not been deployed"
	case promoted == nil || current == nil || promoted.Image.Digest != current.Image.Digest:
		s.Release, s.Rehearsable = version, promoted != nil && releaseplan.CanRehearse(promoted)
	case st.AwaitsRun(to):
		run := api.PlanChange{Op: api.OpAdd, Subject: "run", Text: "again, because it has not succeeded with that image"}
		s.Release, s.Preview = version, &api.Preview{App: to.Name, Changes: []api.PlanChange{run}}
	default:
		s.Skipped = "it runs that image already"
	}
	return s
}

// ofService names the service in an error of its promotion.
func ofService(err error, in api.PromoteProject, service string) error {
	e, ours := errors.AsType[*cluster.Error](err)
	if !ours {
		return err
	}
	named := *e
	named.Message = "service " + service + ": " + e.Message
	if e.Code == "promote_config" {
		return named.WithFix(fmt.Sprintf("deploy the commit to %s instead, or promote it as it is", in.To),
			"paas promote -p %s %s --anyway", in.From, in.To)
	}
	return &named
}

// Promote releases the images of one project in another, in the order of the dependencies. It stops at the first failure, and
// skips the services that have their image. A service that runs once, such as a migration, runs before those that depend on it.
func (m *Manager) Promote(ctx context.Context, r *control.Report, in api.PromoteProject) error {
	plan, err := m.PlanPromotion(ctx, in)
	if err != nil {
		return err
	}
	for _, s := range plan.Services {
		if s.Skipped != "" {
			continue
		}
		if s.Preview.Release != 0 {
			request := api.Promote{From: s.From, Release: s.Release, Anyway: in.Anyway}
			_, err = m.services.Releases.Promote(ctx, s.To, request, r.Prefixed(s.Service))
		}
		if err == nil {
			err = m.config.Projects.RunIfDue(ctx, r, s.To)
		}
		if err != nil {
			return ofService(err, in, s.Service)
		}
	}
	return nil
}
