package project

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
)

// Deployed reads what the translation of a file needs to know about the cluster.
func Deployed(ctx context.Context, c *api.Client) (d compose.Deployed, err error) {
	if d.Apps, err = c.Apps(ctx); err != nil {
		return d, err
	}
	nodes, err := c.Nodes(ctx)
	if cluster.KindOf(err) == cluster.KindForbidden { // this user cannot create a project either
		d.Offers = mountedDirectories(ctx, c)
		return d, nil
	}
	for _, n := range nodes {
		d.Offers = append(d.Offers, n.Offers...)
		if n.Server && n.FeatureLevel > 0 && (d.Level == 0 || n.FeatureLevel < d.Level) {
			d.Level = n.FeatureLevel
		}
	}
	return d, err
}

// mountedDirectories returns the existing directories that the caller's apps have as volumes.
func mountedDirectories(ctx context.Context, c *api.Client) (all []string) {
	volumes, _ := c.Volumes(ctx, "") // without them, a file that mounts one is refused
	for _, v := range volumes {
		if v.Location.Directory != "" {
			all = append(all, v.Location.Directory)
		}
	}
	return all
}

// Planner plans projects. *api.Client is one.
type Planner interface {
	PlanProject(ctx context.Context, in api.Project) (*api.ProjectPlan, error)
}

// Plan returns the plan of a file, with the notes of its translation. If that has refusals, the plan has no changes.
func Plan(ctx context.Context, c Planner, file *compose.Result) (plan *api.ProjectPlan, err error) {
	plan = &api.ProjectPlan{Project: file.Project.Name, Services: []api.ServicePlan{}}
	if len(file.Refusals) > 0 {
		plan.Refusals = furtherRefusals(ctx, c, file)
	} else if plan, err = c.PlanProject(ctx, file.Project); err != nil {
		return nil, err
	}
	if plan.ParentRoles && !file.NamesProject() {
		plan.Verdict, plan.Refusals = nil, append(plan.Refusals, api.PlanNote{Key: "name",
			Text: fmt.Sprintf("%s is an environment of project %s, whose users could read all that this file sets", plan.Project, plan.Parent)}.
			WithFix("give this project another name, or select the environment", "paas apply --dry-run -p %s", plan.Project))
	}
	plan.Notes, plan.Refusals = slices.Concat(file.Notes, plan.Notes), slices.Concat(file.Refusals, plan.Refusals)
	for _, notes := range [][]api.PlanNote{plan.Notes, plan.Refusals} {
		for i, n := range notes {
			notes[i] = file.Locate(n)
		}
	}
	return plan, nil
}

// furtherRefusals returns the server's refusals of a file whose translation has some too. A refused service is incomplete,
// so only refusals of its other keys are kept.
func furtherRefusals(ctx context.Context, c Planner, file *compose.Result) []api.PlanNote {
	in := file.Project
	in.Prune = false
	if len(in.Services) == 0 {
		return nil
	}
	plan, err := c.PlanProject(ctx, in)
	if err != nil {
		return nil // the refused keys may be its cause; otherwise the plan of the corrected file reports it
	}
	return slices.DeleteFunc(plan.Refusals, func(n api.PlanNote) bool {
		return slices.ContainsFunc(file.Refusals, func(known api.PlanNote) bool {
			return known.Service == n.Service && (strings.HasPrefix(known.Key, n.Key) || strings.HasPrefix(n.Key, known.Key))
		})
	})
}

// Refusal returns the error for a plan that cannot be applied, or nil.
func Refusal(plan *api.ProjectPlan) error {
	const message = "the project cannot be applied"
	switch {
	case len(plan.Refusals) > 0:
		first, more := plan.Refusals[0], ""
		if n := len(plan.Refusals) - 1; n > 0 {
			more = fmt.Sprintf(" (and %d more)", n)
		}
		return cluster.Invalid("plan_refused", message).Because("%s: %s%s", Place(first), first.Text, more).WithFixes(first.AllFixes()...)
	case plan.Verdict != nil && len(plan.Verdict.Unplaced) > 0:
		first := plan.Verdict.Unplaced[0]
		return cluster.Errorf(cluster.KindUnplaceable, "unplaceable", message).
			Because("no node has room for %s.%d of %s", first.Type, first.Slot, first.App).
			WithFix("lower the reservation that the plan names, or add a node", "paas join create")
	}
	return nil
}

// Verdict says whether a project fits, and which failures it survives.
func Verdict(v *api.PlanVerdict) string {
	except := ""
	if len(v.Pinned) > 0 {
		except = ", except " + strings.Join(v.Pinned, ", ") + " (volume)"
	}
	switch {
	case len(v.Unplaced) > 0:
		return "Does not fit."
	case v.Tolerates == "zone":
		return "Fits. Survives the loss of any node or zone" + except + "."
	case v.Tolerates == "node":
		return fmt.Sprintf("Fits. Survives the loss of any node%s, but not of a zone: %s.", except, v.Limit)
	}
	return "Fits. Does not survive the loss of a node: " + v.Limit + "."
}

// Place returns where a note applies: "compose.yaml:12: web: volumes".
func Place(n api.PlanNote) string {
	if n.Line > 0 {
		n.File += fmt.Sprint(":", n.Line)
	}
	return strings.Join(slices.DeleteFunc([]string{n.File, n.Service, n.Key}, func(s string) bool { return s == "" }), ": ")
}
