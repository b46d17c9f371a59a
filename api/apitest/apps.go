package apitest

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
)

func (d *Data) newApp(name cluster.AppName) App {
	if d.NewApp != nil {
		return d.NewApp(name)
	}
	return App{Info: api.AppInfo{App: cluster.App{Name: name}}}
}

// CreateApp names the app misty-lake-1 if in has no name.
func (f *Fake) CreateApp(ctx context.Context, in api.CreateApp) (*api.AppInfo, error) {
	var a App
	name := cmp.Or(in.Name, "misty-lake-1")
	return &a.Info, f.write(ctx, call{"CreateApp"}, func(d *Data) error {
		if _, missing := d.App(name); missing == nil {
			return cluster.Conflict("app_name", "app name %s is taken", name)
		}
		a = d.newApp(name)
		d.Apps = append(d.Apps, a)
		return nil
	})
}

func (f *Fake) UpdateApp(ctx context.Context, app cluster.AppName, in api.UpdateApp) (*api.AppInfo, error) {
	a, err := f.writeApp(ctx, app, call{"UpdateApp", app}, func(a *App) (err error) {
		assign(&a.Info.DeployBranch, in.DeployBranch)
		assign(&a.Info.Folder, in.Folder)
		a.Info.Folder, err = cluster.ParseFolder(a.Info.Folder)
		return err
	})
	return &a.Info, err
}

// RenameApp replaces the app with a new one.
func (f *Fake) RenameApp(ctx context.Context, app cluster.AppName, in api.RenameApp) (*api.AppInfo, error) {
	var info api.AppInfo
	return &info, f.write(ctx, call{"RenameApp", app, in.Name}, func(d *Data) error {
		if _, missing := d.App(in.Name); missing == nil {
			return cluster.Conflict("app_exists", "app %s already exists", in.Name)
		}
		a, err := d.App(app)
		*a = d.newApp(in.Name)
		a.Info.FormerNames = []cluster.AppName{app}
		info = a.Info
		if err != nil {
			return err
		}
		return in.Name.Validate()
	})
}

func (f *Fake) App(ctx context.Context, app cluster.AppName) (*api.AppInfo, error) {
	a, err := f.readApp(ctx, "App", app)
	return &a.Info, err
}

func (f *Fake) DestroyApp(ctx context.Context, app, confirm cluster.AppName) error {
	return f.write(ctx, call{"DestroyApp", app, confirm}, func(d *Data) error {
		d.Apps = slices.DeleteFunc(d.Apps, func(a App) bool { return a.Info.Name == app })
		return nil
	})
}

func (f *Fake) Config(ctx context.Context, app cluster.AppName) (*api.ConfigList, error) {
	a, err := f.readApp(ctx, "Config", app)
	list := &api.ConfigList{App: app, Keys: []api.ConfigKey{}}
	for _, key := range slices.Sorted(maps.Keys(a.Config)) {
		list.Keys = append(list.Keys, api.ConfigKey{Key: key, Since: a.Config[key].Since})
	}
	return list, err
}

func (f *Fake) ConfigValues(ctx context.Context, app cluster.AppName) (map[string]string, error) {
	a, err := f.readApp(ctx, "ConfigValues", app)
	values := map[string]string{}
	for key, v := range a.Config {
		values[key] = v.Value
	}
	return values, err
}

func (f *Fake) ConfigValue(ctx context.Context, app cluster.AppName, key string) (*api.ConfigValue, error) {
	a, err := f.readApp(ctx, "ConfigValue", app, key)
	v, ok := a.Config[key]
	if !ok && err == nil {
		err = f.refuse(cluster.NotFound("config_key", "app %s has no environment variable %s", app, key))
	}
	return &api.ConfigValue{Key: key, Value: v.Value}, err
}

// ChangeConfig changes the variables of the current release, and deploys nothing.
func (f *Fake) ChangeConfig(ctx context.Context, app cluster.AppName, in api.ChangeConfig) (*api.DeployResult, error) {
	set := reveal(in.Set)
	_, err := f.writeApp(ctx, app, call{"ChangeConfig", app, set, in.Unset}, func(a *App) error {
		for key, value := range set {
			a.Config[key] = Variable{Value: value, Since: a.Info.Current}
		}
		maps.DeleteFunc(a.Config, func(key string, _ Variable) bool { return slices.Contains(in.Unset, key) })
		return nil
	})
	return &api.DeployResult{App: app}, err
}
