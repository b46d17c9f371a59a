package apps

import (
	"context"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/dotenv"
	"paas/ui/web"
)

// describeShared completes the Variables page of a project, and returns its keys.
func (p *configPage) describeShared(ctx context.Context, v *web.Visit) ([]api.ConfigKey, error) {
	p.Heading = "Shared variables"
	p.Line = "They reach all apps of " + string(p.Project.Name) + ", but no database. An app's own value wins."
	return v.API.ProjectConfig(ctx, p.Project.Name)
}

// previewShared adds a change of shared variables to c, and returns the number of variables that change.
func previewShared(ctx context.Context, v *web.Visit, p *api.ProjectInfo, in api.ChangeConfig, c *web.Confirmation) (int, error) {
	keys, err := v.API.ProjectConfig(ctx, p.Name)
	list := web.Changes{Title: "Changes"}
	for _, key := range slices.Sorted(maps.Keys(in.Set)) {
		line := web.Change{Sign: "+", Name: key}
		if slices.ContainsFunc(keys, func(k api.ConfigKey) bool { return k.Key == key }) {
			line.Sign = "~"
		}
		list.Lines = append(list.Lines, line)
	}
	for _, key := range in.Unset {
		list.Lines = append(list.Lines, web.Change{Sign: "−", Name: key})
	}
	var apps []string
	for _, a := range p.Apps {
		if a.Service == nil {
			apps = append(apps, string(a.Name))
		}
	}
	c.Changes = []web.Changes{list}
	if apps != nil {
		c.Button = "Apply and deploy"
		c.Text = []string{"The apps get the change one after another: " + strings.Join(apps, ", ") +
			". If one fails, it rolls back, and the later ones keep their old values."}
	}
	return len(list.Lines), err
}

// readChange is configChange for a variable that has references. It keeps them, because the page reveals those of a project
// and those to the variables of paas unexpanded.
// skipped are the keys of a pasted file that would replace a linked database.
func readChange(ctx context.Context, v *web.Visit) (in api.ChangeConfig, skipped []string, err error) {
	if in, err = configChange(v); err != nil {
		return in, nil, err
	}
	keys, err := configKeys(ctx, v)
	file, _, _ := dotenv.Parse(v.Request.PostForm.Get("env")) // configChange has checked it
	for _, key := range dotenv.LaptopKeys(file, api.LinkedKeys(keys)) {
		if in.Set[key].Reveal() == file[key] { // otherwise a field has replaced the file's value
			delete(in.Set, key)
			skipped = append(skipped, key)
		}
	}
	for _, k := range keys {
		if len(k.Refers) > 0 && strings.Contains(in.Set[k.Key].Reveal(), "${") {
			in.Templates = append(in.Templates, k.Key)
		}
	}
	return in, skipped, err
}

func configKeys(ctx context.Context, v *web.Visit) ([]api.ConfigKey, error) {
	if name := v.ProjectName(); name != "" {
		return v.API.ProjectConfig(ctx, name)
	}
	list, err := v.API.Config(ctx, v.AppName())
	if err != nil {
		return nil, err
	}
	return list.Keys, nil
}

// sharedValue reveals one shared variable.
func sharedValue(ctx context.Context, v *web.Visit, name cluster.ProjectName, key string) (*api.ConfigValue, error) {
	all, err := v.API.ProjectConfigValues(ctx, name)
	value, found := all[key]
	if err == nil && !found {
		err = cluster.NotFound("config", "project %s has no variable %s", name, cluster.Quote(key)).
			WithFix("list them", "paas config -p %s", name)
	}
	return &api.ConfigValue{Key: key, Value: value}, err
}
