package projects

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster/format"
	"paas/ui/web"
)

// clonePage asks which values a clone inherits.
type clonePage struct {
	Request            api.CloneProject
	Variables, Secrets []string
}

// Inherits reports whether a checkbox is checked.
func (p *clonePage) Inherits(name string) bool { return slices.Contains(p.Request.Inherit, name) }

// readClone reads the names to inherit from checkboxes, or from the lines of a hidden field.
func readClone(v *web.Visit) api.CloneProject {
	f := v.Form()
	in := api.CloneProject{From: v.ProjectName(), Environment: f.Text("environment"), CopyData: f.Checked("copy-data")}
	in.Inherit = slices.Concat(v.Request.PostForm["inherit"], f.Lines("inherited"))
	return in
}

func cloneCommand(in api.CloneProject) string {
	line := fmt.Sprintf("paas projects clone %s %s", in.From, format.ShellQuote(in.Environment))
	for _, name := range in.Inherit {
		line += " --inherit " + format.ShellQuote(name)
	}
	if in.CopyData {
		line += " --copy-data"
	}
	return line
}

// askInherited offers the values that the clone would not get. It also takes the form back from the plan.
func askInherited(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	in := readClone(v)
	plan, err := v.API.PlanClone(ctx, api.CloneProject{From: in.From, Environment: in.Environment})
	if err != nil {
		return nil, err
	}
	if len(plan.Omitted)+len(plan.Secrets) == 0 && !v.Form().Has("plan") {
		return askClone(ctx, v)
	}
	return v.ProjectView(info, "project-clone", "Clone", "/environments").
		With(cloneCommand(in), &clonePage{Request: in, Variables: plan.Omitted, Secrets: plan.Secrets}), nil
}

func askClone(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	in, at := readClone(v), v.UnitPath("/environments")
	plan, err := v.API.PlanClone(ctx, in)
	if err != nil {
		return nil, err
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Create %s?", plan.Project), Action: at + "/clone/apply", Again: at + "/clone",
		Button: "Create", Keep: "Cancel", Back: at,
		Fields: map[string]string{"environment": in.Environment, "inherited": strings.Join(in.Inherit, "\n"),
			"copy-data": v.Form().Text("copy-data"), "plan": plan.ID}}
	if len(plan.Inherited) > 0 {
		c.Text = append(c.Text, "It inherits "+strings.Join(plan.Inherited, ", ")+".")
	}
	if len(plan.Omitted) > 0 {
		c.Text = append(c.Text, "It does not get "+strings.Join(plan.Omitted, ", ")+".")
	}
	c.ShowPlan(&plan.ProjectPlan)
	if c.Button == "" {
		c.Question = fmt.Sprintf("%s cannot be cloned", in.From)
	}
	return web.Confirm(v.ProjectView(info, "", "", "/environments"), c, cloneCommand(in)), nil
}

func clone(ctx context.Context, v *web.Visit) (string, error) {
	in := readClone(v)
	in.IfPlan = cmp.Or(v.Form().Text("plan"), "none") // an empty ID would accept any plan
	return v.StartTask(ctx, nil, api.TaskStep{Clone: &in})
}
