package backups

import (
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

// restore fills a new database or volume. It overwrites nothing.
func restore(_ context.Context, v *web.Visit) (api.TaskStep, error) {
	f := v.Form()
	name, to := f.Text("name"), f.Time("to", "Time")
	if f.Checked("database") {
		in := api.CreateService{Name: cluster.AppName(name), From: v.AppName(), To: to, InProject: cluster.ProjectName(f.Text("project"))}
		return api.TaskStep{Database: &in}, f.Err()
	}
	return api.TaskStep{Volume: volumeInPath(v), Copy: &api.CopyVolume{Action: api.CopyRestore, Name: cluster.VolumeName(name), To: to}}, f.Err()
}

func volumeInPath(v *web.Visit) cluster.VolumeName {
	return cluster.VolumeName(v.Request.PathValue("volume"))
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
	with := "the latest data in its backups. That can include a recent mistake, so choose an earlier time to undo one"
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

func restoreInPlace(_ context.Context, v *web.Visit) (api.TaskStep, error) {
	f := v.Form()
	in := &api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: f.Time("to", "Time")}
	return api.TaskStep{Volume: volumeInPath(v), Copy: in}, f.Err()
}
