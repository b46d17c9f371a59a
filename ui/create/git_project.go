package create

import (
	"cmp"
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/sources"
	"paas/ui/web"
)

// connectProject makes the repository of the Git form the source of a new project. The form's variables are shared.
func connectProject(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	f.MergeVariables()
	in := readSource(v, f)
	name := cluster.ProjectName(cmp.Or(f.Text("name"), nameOf(in.URL)))
	shared, err := f.Variables()
	if err = cmp.Or(f.Err(), name.Validate(), err); err != nil {
		return nil, err
	}
	if err := checkUnused(ctx, v, name); err != nil {
		return nil, err
	}
	in.Files, in.Paused = new(append([]string{}, f.List("files")...)), true // the first commit may need the variables
	setup, err := v.API.SetProjectSource(ctx, name, in)
	if err == nil && len(shared) > 0 {
		err = v.API.ChangeProjectConfig(ctx, name, api.ChangeConfig{Set: shared})
	}
	if err == nil {
		_, err = v.API.UpdateProjectSource(ctx, name, api.SourceUpdate{})
	}
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: fmt.Sprintf("Project %s follows %s", name, setup.Activity.Branch),
		Line:  "paas applies the Compose file of each commit, and has started with the newest one.",
		Links: []web.Link{{Address: "/projects/" + string(name), Name: "View project"}}}
	sources.DescribeSetup(o, setup)
	return web.OutcomeView(v.ClusterView("", "New project", "/"), o, "paas source set URL -p "+string(name)), nil
}

// checkUnused keeps the form from replacing the services of a project. It accepts one that an earlier attempt left empty.
func checkUnused(ctx context.Context, v *web.Visit, name cluster.ProjectName) error {
	p, err := v.API.Project(ctx, name)
	if err != nil || len(p.Services) == 0 {
		return web.IgnoreNotFound(err)
	}
	return cluster.Conflict("project", "the repository was not connected").Because("project %s already exists", name).
		WithFix("choose another name, or connect it to that project", "paas source set URL -p %s", name)
}
