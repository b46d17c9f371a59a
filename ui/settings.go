package ui

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
)

// changeWait limits how long a page waits for a change to finish. The server completes it in any case.
const changeWait = 2 * time.Second

type settingsPage struct {
	App     *api.AppInfo
	Traffic *api.TrafficInfo
}

func showSettings(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	rules, err := v.api.Traffic(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	page := v.appView(a, "settings", "Settings", "/settings")
	page.Command, page.Request, page.Body = "paas apps info -a "+string(a.Name), "/v1/apps/"+string(a.Name),
		&settingsPage{a, rules}
	return page, nil
}

func changeSettings(ctx context.Context, v *visit) (string, error) {
	branch := strings.TrimSpace(v.request.PostFormValue("branch"))
	in := api.UpdateApp{DeployBranch: &branch}
	if v.request.PostForm.Has("folder") { // pages of an earlier version have no such field
		folder := strings.TrimSpace(v.request.PostFormValue("folder"))
		in.Folder = &folder
	}
	_, err := v.api.UpdateApp(ctx, v.appInPath(), in)
	return v.settings(), err
}

func renameApp(ctx context.Context, v *visit) (string, error) {
	app := v.request.PathValue("app")
	a, err := v.api.RenameApp(ctx, cluster.AppName(app), api.RenameApp{Name: cluster.AppName(v.request.PostFormValue("name"))})
	if err != nil {
		return fmt.Sprintf("/apps/%s/settings", app), err
	}
	return fmt.Sprintf("/apps/%s/settings", a.Name), nil
}

func askDestroyApp(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	at := "/apps/" + string(a.Name)
	return confirm(v.appView(a, "", "Settings", "/settings"), &confirmation{Question: "Delete " + string(a.Name) + "?",
		Text: []string{itsReplicas(a.Wanted, "stops", "stop") +
			", and its releases, config and repository are permanently deleted. Its volumes are kept."},
		Action: at + "/destroy", Name: string(a.Name), Button: "Delete", Keep: "Cancel", Back: at +
			"/settings", Risky: true}, fmt.Sprintf("paas apps destroy -a %s", a.Name)), nil
}

func destroyApp(ctx context.Context, v *visit) (string, error) {
	app := cluster.AppName(v.request.PathValue("app"))
	if err := v.checkTypedName(string(app)); err != nil {
		return "", err
	}
	return "/", beginDestroy(ctx, v.api, app)
}

// appDestroyer is the part of the API that beginDestroy uses.
type appDestroyer interface {
	App(ctx context.Context, name cluster.AppName) (*api.AppInfo, error)
	DestroyApp(ctx context.Context, name, confirm cluster.AppName) error
}

// beginDestroy destroys an app. It returns when the server has refused, has finished, or will finish by itself. Before
// the server decides, it may take a database's last backup.
func beginDestroy(ctx context.Context, c appDestroyer, app cluster.AppName) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- c.DestroyApp(ctx, app, app) }()
	tick := time.NewTicker(changeWait)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			if a, err := c.App(ctx, app); err == nil && a.Destroying {
				return nil
			}
		}
	}
}

func showNewApp(_ context.Context, v *visit) (*view, error) {
	return &view{page: "new", Title: "New app", Here: "/", Rail: v.rail(), Command: "paas apps create", Body: struct{}{}}, nil
}

func createApp(ctx context.Context, v *visit) (string, error) {
	a, err := v.api.CreateApp(ctx, api.CreateApp{Name: cluster.AppName(v.request.PostFormValue("name"))})
	if err != nil {
		return "", err
	}
	return "/apps/" + string(a.Name), nil
}
