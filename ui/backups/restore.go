package backups

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

// restore fills a new database or volume. It overwrites nothing.
func restore(ctx context.Context, v *web.Visit) (*web.Task, error) {
	page, _, err := viewOf(ctx, v)
	if err != nil {
		return nil, err
	}
	f := v.Form()
	name, to := f.Text("name"), f.Time("to", "Time")
	task := &web.Task{Page: page, Heading: "Restoring to " + name, Back: v.AppPath("/backups")}
	if f.Checked("database") {
		task.Run = func(ctx context.Context, report func(api.Progress)) (*web.Outcome, error) {
			_, err := v.API.CreateService(ctx, api.CreateService{Name: cluster.AppName(name), From: v.AppName(), To: to}, report)
			return &web.Outcome{Heading: name + " is restored",
				Line:  fmt.Sprintf("%s is unchanged. To use the restored data, link your apps to %s and replace their variable. Then unlink %[1]s.", v.AppName(), name),
				Links: []web.Link{{Address: "/apps/" + name + "/connect", Name: "Link apps"}, {Address: "/apps/" + name + "/terminal", Name: "Open console"}}}, err
		}
		return task, cmp.Or(f.Err(), cluster.AppName(name).Validate())
	}
	task.Run = func(ctx context.Context, report func(api.Progress)) (*web.Outcome, error) {
		volume := cluster.VolumeName(v.Request.PathValue("volume"))
		_, err := v.API.CopyVolume(ctx, v.AppName(), volume, api.CopyVolume{Action: api.CopyRestore, Name: cluster.VolumeName(name), To: to}, report)
		return &web.Outcome{Heading: "Volume " + name + " is restored", Links: []web.Link{{Address: v.AppPath("/volumes"), Name: "View volumes"}},
			Line: fmt.Sprintf("%s is unchanged. Attach %s at another path to read the restored files.", volume, name)}, err
	}
	return task, f.Err()
}

// askRestoreInPlace confirms a restore that replaces the data of a database or volume.
func askRestoreInPlace(ctx context.Context, v *web.Visit) (*web.View, error) {
	page, a, err := viewOf(ctx, v)
	if err != nil {
		return nil, err
	}
	f, volume := v.Form(), v.Request.PathValue("volume")
	title, line := "volume "+volume, fmt.Sprintf("paas volumes restore %s --in-place -a %s", volume, v.AppName())
	if a != nil && a.Service != nil {
		title, line = "database "+string(a.Name), fmt.Sprintf("paas databases restore %s --in-place", a.Name)
	}
	with := "the latest backup"
	if to := f.Time("to", "Time"); !to.IsZero() {
		with, line = "the data as of "+format.Zoned(to.In(v.Zone())), line+" --to "+to.Format(time.RFC3339)
	}
	return web.Confirm(page, &web.Confirmation{Question: "Restore " + title + " in place?",
		Text: []string{"This replaces its data with " + with + ". Its name, apps and backup schedule stay the same.",
			"The present data is kept in another volume until you destroy it."},
		Warning: fmt.Sprintf("%s is stopped until the restore is complete.", v.AppName()),
		Action:  v.AppPath("/backups/" + volume + "/replace"), Fields: map[string]string{"to": f.Text("to"), "zone": f.Text("zone")},
		Button: "Restore in place", Keep: "Cancel", Back: v.AppPath("/backups"), Risky: true}, line), f.Err()
}

func restoreInPlace(ctx context.Context, v *web.Visit) (*web.Task, error) {
	page, _, err := viewOf(ctx, v)
	if err != nil {
		return nil, err
	}
	f, volume := v.Form(), cluster.VolumeName(v.Request.PathValue("volume"))
	in := api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: f.Time("to", "Time")}
	return &web.Task{Page: page, Heading: "Restoring in place", Back: v.AppPath("/backups"),
		Run: func(ctx context.Context, report func(api.Progress)) (*web.Outcome, error) {
			_, err := v.API.CopyVolume(ctx, v.AppName(), volume, in, report)
			return &web.Outcome{Heading: "The data is restored", Line: "The old data is kept in another volume until you destroy it.",
				Links: []web.Link{{Address: v.AppPath(""), Name: "Continue"}, {Address: v.AppPath("/volumes"), Name: "View volumes"}}}, err
		}}, f.Err()
}
