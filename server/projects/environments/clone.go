package environments

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

var environmentRE = cluster.Pattern(`^[a-z0-9]([a-z0-9-]{0,18}[a-z0-9])?$`)

func (m *Manager) PlanClone(ctx context.Context, in api.CloneProject) (*api.ClonePlan, error) {
	_, plan, err := m.planClone(ctx, in)
	return plan, err
}

func (m *Manager) planClone(ctx context.Context, in api.CloneProject) (*clone, *api.ClonePlan, error) {
	st, source, err := m.FindProject(ctx, in.From, cluster.RoleDeveloper)
	if err == nil && (in.CopyData || len(in.Inherit) > 0) {
		err = rest.ActorFrom(ctx).NeedSecrets(source)
	}
	if err != nil {
		return nil, nil, err
	}
	if err := checkClone(source, in); err != nil {
		return nil, nil, err
	}
	c, err := m.describe(ctx, st, source, in)
	if err != nil {
		return nil, nil, err
	}
	first, err := c.firstCommands(ctx)
	if err == nil {
		st, err = releaseplan.Simulate(st, first...)
	}
	if err != nil {
		return nil, nil, err
	}
	plan, err := m.config.Projects.PlanIn(ctx, st, c.project)
	if err != nil {
		return nil, nil, err
	}
	if err := c.completePlan(ctx, plan); err != nil {
		return nil, nil, err
	}
	names := func(set map[string]bool) []string { return slices.Sorted(maps.Keys(set)) }
	return c, &api.ClonePlan{ProjectPlan: *plan, Inherited: names(c.inherited), Omitted: names(c.omitted), Secrets: names(c.secrets)}, nil
}

func checkClone(source cluster.Project, in api.CloneProject) error {
	switch {
	case !environmentRE().MatchString(in.Environment) || strings.HasPrefix(in.Environment, "pr-"):
		return cluster.Invalid("project", "environment name %s is not valid", cluster.Quote(in.Environment)).
			Because("a name must be at most 20 lowercase letters, digits and dashes, and pr-… is for pull requests").
			WithFix("for example", "paas projects clone %s staging", source.Name)
	case strings.HasPrefix(in.Environment, string(source.Root())+"-"):
		return cluster.Invalid("project", "environment name %s repeats that of its project", in.Environment).
			WithFix("paas adds that itself", "paas projects clone %s %s", source.Name, in.Environment[len(source.Root())+1:])
	case source.Review != nil:
		return cluster.Conflict("child_app", "project %s was not cloned", source.Name).Because("it is the environment of a review").
			WithFix("clone its project instead", "paas projects clone %s %s", source.Parent, in.Environment)
	}
	return nil
}

// firstCommands returns the commands that create the clone's record with its shared variables, as far as an earlier attempt
// has not.
func (c *clone) firstCommands(ctx context.Context) (all []command.Command, err error) {
	name := c.project.Name
	p, _ := c.st.Project(name)
	if p.Cloning != c.source.Name {
		p.Config = nil // those of a destroyed environment are discarded
		all = append(all, command.CreateProject{By: c.By(ctx), Name: name, Parent: c.source.Root(), Cloning: c.source.Name})
	}
	set, err := c.SealChange(name.Key(), c.shared)
	maps.DeleteFunc(set, func(key string, _ cluster.Secret) bool { return p.Config[key].Shared != 0 })
	if len(set) > 0 {
		all = append(all, command.ChangeProjectConfig{By: c.By(ctx), Project: name, Set: set})
	}
	return all, err
}

// completePlan adds the steps that the apply of a project does not know.
func (c *clone) completePlan(ctx context.Context, plan *api.ProjectPlan) error {
	plan.Notes = append(c.notes, plan.Notes...)
	for i, s := range c.project.Services {
		add := func(subject, text string) {
			plan.Services[i].Changes = append(plan.Services[i].Changes, api.PlanChange{Op: api.OpAdd, Subject: subject, Text: text})
		}
		app := c.members[s.Name]
		for _, v := range c.dataOf(app, &s) {
			if hasVolume(c.st, &s, v.Name) {
				plan.Notes = append(plan.Notes, api.PlanNote{Service: s.Name, Text: "volume " + string(v.Name) + " stays as an earlier attempt has left it"})
				continue
			}
			switch needed, err := c.needsBackup(ctx, app, v); {
			case cluster.KindOf(err) == cluster.KindUnavailable:
				return err
			case err != nil:
				plan.Refusals = append(plan.Refusals, api.PlanNote{Service: s.Name, Text: control.ErrorLine(err)}.WithFixes(fixesOf(err)...))
			case needed:
				plan.Notes = append(plan.Notes, api.PlanNote{Service: s.Name,
					Text: fmt.Sprintf("volume %s of %s has no backup yet, and is backed up first", v.Name, app.Name)})
			}
			if app.Service != nil { // the line of a mount names its origin itself
				add("data", releaseplan.RestoredFrom(app.Name))
			}
		}
		if paused := pausedTypes(app, s.CopyOf); len(paused) > 0 {
			add("paused", strings.ReplaceAll(strings.Trim(fmt.Sprint(paused), "[]"), " ", ", "))
		}
		if app.Traffic != nil {
			add("traffic", "the rules of "+string(app.Name))
		}
	}
	if kept := slices.DeleteFunc(slices.Sorted(maps.Keys(c.secrets)), func(s string) bool { return c.inherited[s] }); c.request.CopyData && len(kept) > 0 {
		plan.Notes = append(plan.Notes, api.PlanNote{Text: "the copied data may need the source's " + strings.Join(kept, ", ")}.
			WithFixes(cluster.FlagFix("to keep a secret", "inherit="+kept[0])))
	}
	if c.request.CopyData && plan.Verdict != nil && len(plan.Verdict.Unplaced) == 0 {
		nodeFor := func(s *api.ProjectService) cluster.NodeID { return plan.Verdict.Nodes[s.Name] }
		if err := c.checkRoom(ctx, copiesOf(c.st, c.source.Name, &c.project, tempcopy.Backup), nodeFor); err != nil {
			plan.Refusals = append(plan.Refusals, api.PlanNote{Key: "data", Text: control.ErrorLine(err)}.WithFixes(fixesOf(err)...))
		}
	}
	if len(plan.Refusals) > 0 {
		plan.Verdict = nil
	}
	id := c.Sealer.NewMAC()
	_, _ = fmt.Fprintln(id, plan.ID, c.request.CopyData, slices.Sorted(maps.Keys(c.inherited))) // a hash never fails
	plan.ID = hex.EncodeToString(id.Sum(nil)[:6])
	return nil
}

func fixesOf(err error) cluster.Fixes {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return e.AllFixes()
	}
	return nil
}

// dataOf returns the volumes of an app that the clone gets a copy of.
func (c *clone) dataOf(app *cluster.App, s *api.ProjectService) []*cluster.Volume {
	if !c.request.CopyData {
		return nil
	}
	return volumesWithData(c.st, app, s, &c.project)
}

// pausedTypes returns the scheduled jobs of a release, and the types that are stopped in its app. r may be nil.
func pausedTypes(app *cluster.App, r *cluster.Release) (types []cluster.ProcessType) {
	for t, p := range cmp.Or(r, &cluster.Release{}).Processes {
		if p.Job != nil && p.Job.Cron != "" || app.Stops(t) {
			types = append(types, t)
		}
	}
	slices.Sort(types)
	return types
}

// Clone creates an environment. After a failure or an interruption, the same request continues it.
func (m *Manager) Clone(ctx context.Context, r *control.Report, in api.CloneProject) error {
	if err := m.awaitCopies(ctx, in); err != nil {
		return err
	}
	c, plan, err := m.planClone(ctx, in)
	if err == nil {
		err = project.Refusal(&plan.ProjectPlan)
	}
	if err != nil {
		return err
	}
	if in.IfPlan != "" && in.IfPlan != plan.ID {
		return cluster.Conflict("plan_stale", "nothing was cloned").Because("the project has changed since the plan was made").
			WithHint("review the new plan, and start again")
	}
	if err := c.backUpSources(ctx, r); err != nil {
		return err
	}
	r.Step("Creating %s", c.project.Name)
	first, err := c.firstCommands(ctx)
	for _, cmd := range first {
		if err == nil {
			_, err = m.Store.Propose(ctx, cmd)
		}
	}
	if err == nil && in.CopyData {
		err = m.copyData(ctx, r, c.source.Name, &c.project, tempcopy.Backup)
	}
	if err == nil {
		err = c.apply(ctx, r)
	}
	if err == nil {
		_, err = m.Store.Propose(ctx, command.UpdateProject{By: m.By(ctx), Name: c.project.Name, Cloned: true})
	}
	return err
}

func (c *clone) apply(ctx context.Context, r *control.Report) error {
	plan, err := c.config.Projects.PlanProject(ctx, c.project)
	if err == nil {
		err = project.Refusal(plan)
	}
	if err != nil {
		return err
	}
	_, err = project.Apply(ctx, cloneClient{c.config.Projects.Client(), c}, &compose.Result{Project: c.project}, plan, r.Prefixed)
	return err
}

// cloneClient applies a clone. It adds the settings for which a project has no key, between the preparation and the releases.
type cloneClient struct {
	project.Client
	clone *clone
}

func (c cloneClient) PrepareProject(ctx context.Context, in api.Project, send func(api.Progress)) (*api.DeployResult, error) {
	res, err := c.Client.PrepareProject(ctx, in, send)
	for _, s := range in.Services {
		if app := c.clone.Store.State().LookupApp(s.App); err == nil && s.Database == nil && app != nil && app.Current == 0 {
			err = c.clone.configure(ctx, &s)
		}
	}
	return res, err
}

// configure gives a service without a release the traffic rules and the additional databases of its source, and pauses
// its jobs.
func (c *clone) configure(ctx context.Context, s *api.ProjectService) error {
	from := c.members[s.Name]
	changes := []command.Command{command.ArrangeService{By: c.By(ctx), App: s.App, Paused: pausedTypes(from, s.CopyOf)}}
	if own := c.st.CommandTraffic(from); !own.Empty() { // the release brings those of the file
		changes = append(changes, command.SetTraffic{By: c.By(ctx), App: s.App, Rules: &own})
	}
	for _, change := range changes {
		if _, err := c.Store.Propose(ctx, change); err != nil {
			return err
		}
	}
	for _, l := range from.Links {
		if to := c.st.LookupApp(l.To); len(l.Databases) > 0 && to != nil && from.SameProject(to) {
			link := api.CreateLink{To: c.project.Name.AppName(to.Project.Service), Variable: l.Variable, Databases: l.Databases, Replace: true}
			if _, err := c.services.Links.Link(ctx, s.App, link); err != nil {
				return err
			}
		}
	}
	return nil
}
