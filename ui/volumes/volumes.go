package volumes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
	"paas/ui/chart"
	"paas/ui/web"
)

type volumesPage struct {
	App     *api.AppInfo
	Volumes []api.VolumeInfo
	// Attachable are the volumes that are detached, or can be shared with another process type.
	Attachable []cluster.VolumeName
	Disks      []web.Disk
	// Processes are those that can mount a volume, with web first.
	Processes []cluster.ProcessType
	// Sizes lacks the volumes that have not been measured yet.
	Sizes map[cluster.VolumeName]string
}

func showVolumes(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.API.Volumes(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	p := &volumesPage{App: a, Volumes: all, Disks: v.OfferedDisks(ctx), Processes: processesOf(a), Sizes: sizesOf(ctx, v, a.Name)}
	var attached []cluster.VolumeName
	for _, volume := range all {
		shareable := a.Release != nil && len(a.Release.Processes) > len(volume.Attachments())
		switch {
		case a.Service != nil:
		case !volume.Attached():
			p.Attachable = append(p.Attachable, volume.Name)
		case shareable:
			attached = append(attached, volume.Name)
		}
	}
	p.Attachable = append(p.Attachable, attached...) // the form selects the first
	page := v.AppView(a, "volumes", "Volumes", "/volumes")
	page.Command, page.Request, page.Body = "paas volumes -a "+string(a.Name), "/v1/volumes?app="+string(a.Name), p
	return page, nil
}

// processesOf returns the process types of an app, with web first. It is nil before the first release, when any is possible.
func processesOf(a *api.AppInfo) (all []cluster.ProcessType) {
	if a.Release == nil {
		return nil
	}
	all = slices.Sorted(maps.Keys(a.Release.Processes))
	if i := slices.Index(all, cluster.ProcessWeb); i > 0 {
		all = slices.Insert(slices.Delete(all, i, i+1), 0, cluster.ProcessWeb)
	}
	return slices.DeleteFunc(all, func(t cluster.ProcessType) bool { return t == cluster.ProcessRelease })
}

// sizesOf returns the sizes of an app's volumes. The page works without them.
func sizesOf(ctx context.Context, v *web.Visit, app cluster.AppName) map[cluster.VolumeName]string {
	now, sizes := v.Now.Truncate(metric.SampleInterval), map[cluster.VolumeName]string{}
	all, _ := v.Metrics(ctx, api.MetricsQuery{Query: "max by (volume) (" + metric.VolumeSize + ")", App: app, Start: now, End: now,
		Step: metric.SampleInterval})
	for _, s := range all {
		sizes[cluster.VolumeName(s.Labels["volume"])] = format.Bytes(int64(chart.Newest(s)))
	}
	return sizes
}

// addVolume creates a volume and attaches it to a process type.
func addVolume(ctx context.Context, v *web.Visit) (string, error) {
	app, name := cluster.AppName(v.Request.PathValue("app")), cluster.VolumeName(v.Request.PostFormValue("name"))
	f := v.Form()
	if err := cmp.Or(cluster.ValidateMountPath(f.Text("path")), cluster.ProcessType(cmp.Or(f.Text("process"), "web")).Validate()); err != nil {
		return "", err
	}
	node, at := readLocation(v)
	if _, err := v.API.CreateVolume(ctx, app, api.CreateVolume{Name: name, Node: node, Location: at}); err != nil {
		// The volume may remain from an interrupted attempt.
		if left, missing := v.API.Volume(ctx, app, name); cluster.KindOf(err) != cluster.KindConflict || missing != nil || left.Location != at {
			return "", err
		}
	}
	return attachVolume(ctx, v)
}

func attachVolume(ctx context.Context, v *web.Visit) (string, error) {
	app, name := v.AppName(), cluster.VolumeName(v.Request.PostFormValue("name"))
	in := api.AttachVolume{Process: cluster.ProcessType(v.Form().Text("process")), Path: v.Form().Text("path")}
	if v.Form().Checked("share") {
		before, err := v.API.Volume(ctx, app, name) // the attach reports an error
		in.Share = err == nil && before.Attached() && before.PathFor(cmp.Or(in.Process, cluster.ProcessWeb)) == ""
	}
	_, err := v.API.AttachVolume(ctx, app, name, in)
	return fmt.Sprintf("/apps/%s/volumes", app), err
}

func askDetachVolume(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	volume, err := v.API.Volume(ctx, a.Name, cluster.VolumeName(v.Request.PathValue("volume")))
	if err != nil {
		return nil, err
	}
	mounts := web.Changes{Title: "Mounts"}
	for _, m := range volume.Attachments() {
		mounts.Lines = append(mounts.Lines, web.Change{Sign: "−", Name: m.Path, Text: "in " + m.String()})
	}
	name, at := string(volume.Name), "/apps/"+string(a.Name)+"/volumes"
	return web.Confirm(v.AppView(a, "", "Volumes", "/volumes"),
		&web.Confirmation{Question: "Detach volume " + name + "?", Changes: []web.Changes{mounts},
			Text:   []string{"Its data is kept. The replicas restart without it, and what they then write to its path is not kept."},
			Action: at + "/" + name + "/detach", Button: "Detach", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas volumes detach %s -a %s", name, a.Name)), nil
}

func detachVolume(ctx context.Context, v *web.Visit) (string, error) {
	app := v.AppName()
	return fmt.Sprintf("/apps/%s/volumes", app), v.API.DetachVolume(ctx, app, cluster.VolumeName(v.Request.PathValue("volume")), "")
}

func askDestroyVolume(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	name, at := v.Request.PathValue("volume"), "/apps/"+string(a.Name)+"/volumes"
	text := "Its data is permanently deleted. This cannot be undone."
	if volume, err := v.API.Volume(ctx, a.Name, cluster.VolumeName(name)); err == nil && volume.Location.Directory != "" {
		text = "The files in " + volume.Location.Directory + " are kept."
	}
	return web.Confirm(v.AppView(a, "", "Volumes", "/volumes"),
		&web.Confirmation{Question: "Delete volume " + name + "?",
			Text:   []string{text},
			Action: at + "/" + name + "/destroy", Name: name, Button: "Delete", Keep: "Cancel", Back: at, Risky: true},
		fmt.Sprintf("paas volumes destroy %s -a %s", name, a.Name)), nil
}

func destroyVolume(ctx context.Context, v *web.Visit) (string, error) {
	app, name := cluster.AppName(v.Request.PathValue("app")), cluster.VolumeName(v.Request.PathValue("volume"))
	if err := v.CheckTypedName(string(name)); err != nil {
		return "", err
	}
	return fmt.Sprintf("/apps/%s/volumes", app), v.API.DestroyVolume(ctx, app, name, name)
}
