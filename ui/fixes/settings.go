package fixes

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// Fields is the data of the template "build-fields". Zero fields are shown empty.
type Fields struct {
	cluster.BuildSettings
	Port      int
	MemoryMiB int64
	CheckPath string
	// Prebuilt hides the fields that an image does not need.
	Prebuilt bool
}

// ReadFields returns the fields of the template "build-fields" that differ from shown.
func ReadFields(f *web.Form, shown Fields) (s api.DeploySettings, err error) {
	changed := func(name, old string) *string {
		if !f.Has(name) || f.Text(name) == old {
			return nil
		}
		return new(f.Text(name))
	}
	s.BuildChange = api.BuildChange{StartCommand: changed("command", shown.StartCommand),
		BuildCommand: changed("build-command", shown.BuildCommand), Dockerfile: changed("dockerfile", shown.Dockerfile)}
	if worker := f.Checked("worker"); f.Has("command") && worker != shown.Worker {
		s.Worker = &worker
	}
	if port := f.Int("port", "Port"); port != shown.Port {
		s.Port = cmp.Or(port, cluster.DefaultPort)
	}
	if n := int64(f.Int("memory", "Memory")); n != shown.MemoryMiB {
		s.MemoryBytes = cmp.Or(n<<20, cluster.DefaultMemoryBytes)
	}
	if path := changed("check", shown.CheckPath); path != nil {
		s.CheckPath = *path
		if *path == "" {
			f.Reject("Health check path", "a path such as /; the Scale page has the other kinds of checks")
		}
	}
	return s, cmp.Or(f.Err(), s.Validate())
}

// Save stores the settings of an app without a build. Those of the process make a release if the app has one.
func Save(ctx context.Context, v *web.Visit, app cluster.AppName, folder string, s api.DeploySettings) (res *api.DeployResult, err error) {
	process := api.AdjustProcess{Port: s.Port, MemoryBytes: s.MemoryBytes}
	if s.CheckPath != "" {
		process.Check = &api.AdjustCheck{Path: s.CheckPath}
	}
	if _, err = cluster.ParseFolder(folder); err == nil && process != (api.AdjustProcess{}) {
		var a *api.AppInfo
		if a, err = v.API.App(ctx, app); err == nil {
			res, err = v.API.AdjustProcess(ctx, app, s.Apply(a.OwnBuildSettings()).Process(), process)
		}
	}
	if err == nil {
		_, err = v.API.UpdateApp(ctx, app, api.UpdateApp{Folder: &folder, Build: &s.BuildChange})
	}
	return res, err
}

type settingsPage struct {
	App    *api.AppInfo
	Fields Fields
	// Web is the process that serves, or nil.
	Web *cluster.Process
	// Source is what saving deploys; "" if the server does not have it.
	Source string
}

// fieldsOf returns the settings that were made for an app, without those that its source has or paas has detected.
func fieldsOf(a *api.AppInfo) Fields {
	t := a.OwnBuildSettings().Process()
	m := a.Manual[t]
	if a.Current != 0 && a.Release != nil {
		m = *cmp.Or(a.Release.Processes[t].Manual, &cluster.ManualSettings{})
	}
	return Fields{BuildSettings: a.OwnBuildSettings(), Port: m.Port, MemoryMiB: m.MemoryBytes >> 20, CheckPath: cmp.Or(m.Check, &cluster.Check{}).Path}
}

func showSettings(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	step, source, err := rebuildStep(ctx, v, a, api.DeploySettings{})
	p := &settingsPage{App: a, Fields: fieldsOf(a), Source: source}
	if web, runs := cmp.Or(a.Release, &cluster.Release{}).Processes[cluster.ProcessWeb]; runs {
		p.Web = &web
	}
	p.Fields.Prebuilt = step.Image != nil && a.Source == nil && (a.Release == nil || a.Release.Prebuilt != "")
	if err == nil {
		err = a.NoService("it has no build settings")
	}
	return v.AppView(a, "build", "Build and start", "/build").With("paas apps update -a "+string(a.Name), p), err
}

func saveSettings(ctx context.Context, v *web.Visit) (string, error) {
	a, err := v.App(ctx)
	if err != nil {
		return "", err
	}
	f := v.Form()
	s, err := ReadFields(f, fieldsOf(a))
	if err != nil {
		return "", err
	}
	step, source, err := rebuildStep(ctx, v, a, s)
	if err != nil {
		return "", err
	}
	deploys := f.Checked("deploy") && source != ""
	if deploys && a.Current != 0 && !step.Redeploy { // the new port must come with the new image
		s = api.DeploySettings{BuildChange: s.BuildChange}
	}
	res, err := Save(ctx, v, a.Name, f.Text("folder"), s)
	if err != nil || !deploys {
		return web.AfterChange(res, v.AppPath("")), err
	}
	return v.StartTask(ctx, nil, step)
}
