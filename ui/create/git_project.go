package create

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// connectProject makes the repository of the Git form the source of a project, and leads to its first build. The form's
// variables are shared.
func connectProject(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	f.MergeVariables()
	in := readSource(v, f)
	name := cmp.Or(v.ProjectName(), cluster.ProjectName(cmp.Or(f.Text("name"), nameOf(in.URL))))
	shared, err := f.Variables()
	if err = cmp.Or(f.Err(), name.Validate(), err); err != nil {
		return "", err
	}
	if err := checkUnused(ctx, v, name); err != nil {
		return "", err
	}
	if len(f.List("files")) == 0 && lacksComposeFile(ctx, v, in) {
		return "", cluster.Invalid("project", "the repository was not connected").Because("it has no Compose file in its root").
			WithHint("enter the path of the file, or use the Deploy button for a single app")
	}
	in.Files, in.Paused = new(append([]string{}, f.List("files")...)), true // the first commit may need the variables
	_, err = v.API.SetProjectSource(ctx, name, in)
	if err == nil && len(shared) > 0 {
		err = v.API.ChangeProjectConfig(ctx, name, api.ChangeConfig{Set: shared})
	}
	if err == nil {
		_, err = v.API.UpdateProjectSource(ctx, name, api.SourceUpdate{})
	}
	return "/projects/" + string(name), err
}

// lacksComposeFile reports whether a repository is known to have no Compose file. One that needs a deploy key cannot be read yet.
func lacksComposeFile(ctx context.Context, v *web.Visit, in api.SourceSettings) bool {
	found, err := v.API.InspectRepository(ctx, api.InspectRepository{RepositoryAccess: in.RepositoryAccess, GitHubApp: in.GitHubApp, Branch: in.Branch})
	return err == nil && !found.HasCompose
}

// checkUnused keeps a form from replacing the services of a project. It accepts one that an earlier attempt left empty. In
// the project's own form, it also accepts services that no file defines.
func checkUnused(ctx context.Context, v *web.Visit, name cluster.ProjectName) error {
	p, err := v.API.Project(ctx, name)
	switch {
	case err != nil || len(p.Services) == 0:
		return web.IgnoreNotFound(err)
	case v.ProjectName() == "":
		return cluster.Conflict("project", "the repository was not connected").Because("project %s already exists", name).
			WithFix("choose another name, or connect it to that project", "paas source set URL -p %s", name)
	case p.Repository != "" || slices.ContainsFunc(p.Apps, func(a api.AppInfo) bool { return !a.Project.Adopted }):
		return cluster.Conflict("project", "nothing was added").Because("project %s already has a Compose file", name).
			WithHint("add the services to that file, or create another project")
	}
	return nil
}
