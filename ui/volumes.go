package ui

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
)

type volumesPage struct {
	App     *api.AppInfo
	Volumes []api.VolumeInfo
	// Detached are the volumes that can be attached.
	Detached []cluster.VolumeName
}

func showVolumes(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.api.Volumes(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := &volumesPage{App: a, Volumes: all}
	for _, volume := range all {
		if !volume.Attached() && a.Service == nil {
			p.Detached = append(p.Detached, volume.Name)
		}
	}
	page := v.appView(a, "volumes", "Volumes", "/volumes")
	page.Command, page.Request, page.Body = "paas volumes -a "+string(a.Name), "/v1/volumes?app="+string(a.Name), p
	return page, nil
}

// addVolume creates a volume and attaches it to a process type.
func addVolume(ctx context.Context, v *visit) (string, error) {
	app, name := cluster.AppName(v.request.PathValue("app")), cluster.VolumeName(v.request.PostFormValue("name"))
	if _, err := v.api.CreateVolume(ctx, app, api.CreateVolume{Name: name}); err != nil && cluster.KindOf(err) != cluster.KindConflict { // it may remain from an interrupted attempt
		return "", err
	}
	return attachVolume(ctx, v)
}

func attachVolume(ctx context.Context, v *visit) (string, error) {
	app, name := v.appInPath(), cluster.VolumeName(v.request.PostFormValue("name"))
	_, err := v.api.AttachVolume(ctx, app, name,
		api.AttachVolume{Process: cluster.ProcessType(v.request.PostFormValue("process")), Path: v.request.PostFormValue("path")})
	return fmt.Sprintf("/apps/%s/volumes", app), err
}

func askDetachVolume(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	volume, err := v.api.Volume(ctx, a.Name, cluster.VolumeName(v.request.PathValue("volume")))
	if err != nil {
		return nil, err
	}
	mounts := changes{Title: "Mounts"}
	for _, m := range volume.Attachments() {
		mounts.Lines = append(mounts.Lines, change{Sign: "−", Name: m.Path, Text: "in " + m.String()})
	}
	name, at := string(volume.Name), "/apps/"+string(a.Name)+"/volumes"
	return confirm(v.appView(a, "", "Volumes", "/volumes"),
		&confirmation{Question: "Detach volume " + name + "?", Changes: []changes{mounts},
			Text:   []string{"Its data is kept. The replicas restart without it, and what they then write to its path is not kept."},
			Action: at + "/" + name + "/detach", Button: "Detach", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas volumes detach %s -a %s", name, a.Name)), nil
}

func detachVolume(ctx context.Context, v *visit) (string, error) {
	app := v.appInPath()
	return fmt.Sprintf("/apps/%s/volumes", app), v.api.DetachVolume(ctx, app, cluster.VolumeName(v.request.PathValue("volume")), "")
}

func askDestroyVolume(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	name, at := v.request.PathValue("volume"), "/apps/"+string(a.Name)+"/volumes"
	return confirm(v.appView(a, "", "Volumes", "/volumes"),
		&confirmation{Question: "Delete volume " + name + "?",
			Text:   []string{"Its data is permanently deleted. This cannot be undone."},
			Action: at + "/" + name + "/destroy", Name: name, Button: "Delete", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas volumes destroy %s -a %s", name, a.Name)), nil
}

func destroyVolume(ctx context.Context, v *visit) (string, error) {
	app, name := cluster.AppName(v.request.PathValue("app")), cluster.VolumeName(v.request.PathValue("volume"))
	if err := v.checkTypedName(string(name)); err != nil {
		return "", err
	}
	return fmt.Sprintf("/apps/%s/volumes", app), v.api.DestroyVolume(ctx, app, name, name)
}
