package projects

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

// ownerRoute stands for the owner role, which the server requires to take an app out of a project.
const ownerRoute = "set-project-access"

type settingsPage struct {
	Adoptable []api.AppSummary
	MayRemove bool
	// Environments must be destroyed before the project.
	Environments []cluster.ProjectName
}

func showSettings(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	p := &settingsPage{MayRemove: v.MayInProject(ownerRoute, &info.ProjectSummary)}
	for _, e := range info.Family {
		if e.Parent == info.Name && e.Review == nil {
			p.Environments = append(p.Environments, e.Name)
		}
	}
	if v.MayInProject("export-config", &info.ProjectSummary) { // an added app gets the shared variables
		p.Adoptable, err = adoptable(ctx, v)
	}
	return v.ProjectView(info, "project-settings", "Settings", "/settings").With("paas projects info "+string(info.Name), p), err
}

// update makes one change, and leads back to the settings.
func update(ctx context.Context, v *web.Visit, in api.UpdateProject) (string, error) {
	_, err := v.API.UpdateProject(ctx, v.ProjectName(), in)
	return v.UnitPath("/settings"), err
}

func addApp(ctx context.Context, v *web.Visit) (string, error) {
	return update(ctx, v, api.UpdateProject{Add: []cluster.AppName{cluster.AppName(v.Form().Text("app"))}})
}

func protect(ctx context.Context, v *web.Visit) (string, error) {
	return update(ctx, v, api.UpdateProject{Protected: new(v.Form().Checked("protected"))})
}

func rename(ctx context.Context, v *web.Visit) (string, error) {
	return update(ctx, v, api.UpdateProject{Title: new(v.Form().Text("title"))})
}

func askRemoveApp(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	name := cluster.AppName(v.Request.PathValue("service"))
	if !slices.ContainsFunc(info.Apps, func(a api.AppInfo) bool { return a.Name == name }) {
		return nil, cluster.NotFound("project", "project %s has no app %s", info.Name, cluster.Quote(string(name))).
			WithFix("list its apps", "paas projects info %s", info.Name)
	}
	return web.Confirm(v.ProjectView(info, "", "", "/settings"), &web.Confirmation{
		Question: fmt.Sprintf("Take %s out of %s?", name, info.Name),
		Text:     []string{"It keeps running with its variables. The roles in the project no longer cover it."},
		Action:   v.Request.URL.EscapedPath(), Button: "Remove", Keep: "Cancel", Back: v.UnitPath("/settings")},
		fmt.Sprintf("paas projects remove %s %s", info.Name, name)), nil
}

func removeApp(ctx context.Context, v *web.Visit) (string, error) {
	return update(ctx, v, api.UpdateProject{Remove: cluster.AppName(v.Request.PathValue("service"))})
}

func askDestroy(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Destroy %s?", info.Name), Name: string(info.Name), Action: v.UnitPath("/destroy"),
		Button: "Destroy", Keep: "Cancel", Back: v.UnitPath("/settings"), Risky: true}
	effect := func(data bool) string { return humanize.Capital(info.Destruction(data)) + "." }
	if len(info.Volumes) == 0 {
		c.Text = []string{effect(false)}
	} else {
		c.Text = []string{"Backups expire as usual."}
		c.Options = []web.Option{{Value: "keep", Name: "Keep the data", Text: effect(false)},
			{Value: "data", Name: "Delete the data too", Text: effect(true)}}
	}
	return web.Confirm(v.ProjectView(info, "", "", "/settings"), c, "paas projects destroy "+string(info.Name)), nil
}

func destroy(ctx context.Context, v *web.Visit) (string, error) {
	name := v.ProjectName()
	if err := v.CheckTypedName(string(name)); err != nil {
		return "", err
	}
	info, err := v.Project(ctx)
	if err != nil {
		return "", err
	}
	to, data := "/", v.Form().Text("option") == "data"
	if slices.ContainsFunc(info.Family, func(p api.ProjectSummary) bool { return p.Name == info.Parent }) {
		to = "/projects/" + string(info.Parent)
	}
	return to, web.Begin(ctx, func(ctx context.Context) error { return v.API.DestroyProject(ctx, name, name, data) }, func() bool {
		_, err := v.Project(ctx)
		return cluster.KindOf(err) == cluster.KindNotFound
	})
}
