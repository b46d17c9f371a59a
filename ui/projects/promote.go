package projects

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/advice"
	"paas/ui/humanize"
	"paas/ui/web"
)

// releasePrefix begins the name of the field that holds the release of a service, as the user has seen it.
const releasePrefix = "release."

func readPromotion(v *web.Visit) api.PromoteProject {
	return api.PromoteProject{From: v.ProjectName(), To: cluster.ProjectName(v.Form().Text("to")), Anyway: v.Form().Checked("anyway")}
}

func askPromote(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	in, at := readPromotion(v), v.UnitPath("/environments")
	c := &web.Confirmation{Question: fmt.Sprintf("Promote %s to %s?", in.From, in.To), Action: at + "/promote/apply", Keep: "Cancel",
		Back: at, Fields: map[string]string{"to": string(in.To), "anyway": v.Form().Text("anyway")}}
	plan, err := v.API.PlanPromotion(ctx, in)
	switch {
	case offersAnyway(err) && !in.Anyway:
		c.Warning, c.Action, c.Fields["anyway"] = humanize.Sentence(err), at+"/promote", "yes"
		c.Button, c.Risky = "Review anyway", true
	case err != nil:
		return nil, err
	default:
		showPromotion(c, plan)
		if steps, err := rehearsals(ctx, v, in, plan); err == nil && steps != nil {
			c.Rehearse = at + "/promote/rehearse"
		}
	}
	return web.Confirm(v.ProjectView(info, "", "", "/environments"), c, fmt.Sprintf("paas promote -p %s %s", in.From, in.To)), nil
}

// offersAnyway reports whether a promotion is refused only because an image was built with other variables.
func offersAnyway(err error) bool {
	return cluster.HasCode(err, "promote_config")
}

// showPromotion adds a plan to c. It adds a button only if a service gets a release.
func showPromotion(c *web.Confirmation, plan *api.PromotionPlan) {
	skipped := web.Changes{Title: "Not promoted"}
	for _, s := range plan.Services {
		if s.Skipped != "" {
			skipped.Lines = append(skipped.Lines, web.Change{Sign: "=", Name: s.Service, Text: advice.Text(s.Skipped, s.Fix.List())})
			continue
		}
		list := web.Changes{Title: fmt.Sprintf("%s: %s of %s to %s", s.Service, s.Release, s.From, s.To)}
		if p := s.Preview; p != nil {
			list.Lines = append(web.EffectLines(p.Effects, p.Moves), web.ChangeLines(p.Changes)...)
			for _, text := range p.Warnings {
				list.Lines = append(list.Lines, web.Change{Sign: "!", Text: advice.Text(text, p.Fixes)})
			}
			if p.Downtime != "" {
				list.Lines = append(list.Lines, web.Change{Sign: "!", Text: p.Effect()})
			}
		}
		c.Changes, c.Button = append(c.Changes, list), "Promote"
		c.Fields[releasePrefix+s.Service] = strconv.Itoa(int(s.Release))
	}
	if skipped.Lines != nil {
		c.Changes = append(c.Changes, skipped)
	}
	c.Text = []string{"Each service keeps its own variables and sizes. A failure stops the promotion, and rolls that service back."}
	if c.Button == "" {
		c.Question, c.Text, c.Keep = "There is nothing to promote", nil, "Back"
	}
}

func promote(ctx context.Context, v *web.Visit) (string, error) {
	f, in := v.Form(), readPromotion(v)
	in.Releases = map[string]cluster.ReleaseVersion{}
	for field := range v.Request.PostForm {
		if service, ok := strings.CutPrefix(field, releasePrefix); ok {
			in.Releases[service] = cluster.ReleaseVersion(f.Int(field, "Release"))
		}
	}
	if len(in.Releases) == 0 { // that would promote all
		f.Reject("Release", "one that a plan has shown")
	}
	if err := f.Err(); err != nil {
		return "", err
	}
	return v.StartTask(ctx, nil, api.TaskStep{PromoteProject: &in})
}

// rehearsals returns a step for each promoted service that can be rehearsed, and uses a managed database of its project.
func rehearsals(ctx context.Context, v *web.Visit, in api.PromoteProject, plan *api.PromotionPlan) (steps []api.TaskStep, err error) {
	target, err := v.API.Project(ctx, in.To)
	if err != nil {
		return nil, err
	}
	apps := map[cluster.AppName]api.AppInfo{}
	for _, a := range target.Apps {
		apps[a.Name] = a
	}
	for _, s := range plan.Services {
		if s.Skipped == "" && s.Rehearsable && slices.ContainsFunc(apps[s.To].Links, func(l cluster.Link) bool { return apps[l.To].Service != nil }) {
			steps = append(steps, api.TaskStep{App: s.To,
				Promote: &api.Promote{From: s.From, Release: s.Release, Anyway: in.Anyway, Rehearse: api.RehearseIsolated}})
		}
	}
	return steps, nil
}

// rehearse tries the releases of a promotion on copies of the databases, one service after another.
func rehearse(ctx context.Context, v *web.Visit) (string, error) {
	in := readPromotion(v)
	plan, err := v.API.PlanPromotion(ctx, in)
	if err != nil {
		return "", err
	}
	steps, err := rehearsals(ctx, v, in, plan)
	if err != nil {
		return "", err
	}
	if steps == nil {
		return "", cluster.Conflict("project", "there is nothing to rehearse").Because("no service with a managed database gets a release")
	}
	return v.StartTask(ctx, []string{"Only services with a managed database, and a migration or a web process, are rehearsed."}, steps...)
}
