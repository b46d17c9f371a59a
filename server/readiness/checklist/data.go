package checklist

import (
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/data/offsite"
)

func checkBucket(st *cluster.State) *api.ChecklistItem {
	if offsite.HasBucket(st) {
		return done("backups are copied to a bucket")
	}
	return open("no bucket is set for backups", "if the servers are lost, so are all apps, data and backups",
		"paas backup storage set https://HOST/BUCKET --key-id ID")
}

func checkBackupKey(st *cluster.State) *api.ChecklistItem {
	if !offsite.HasBucket(st) {
		return nil
	}
	status := st.BackupKeyStatus()
	if status == cluster.KeyRead {
		return done("the backup key has been read; keep it outside the cluster")
	}
	item := open("the backup key has never been read", "without a copy of it, nothing can be restored from the bucket",
		"paas backup storage key")
	if status == cluster.KeyUnknown {
		item.State, item.Text = api.ChecklistUnknown, "the backup key has not been read recently; check that you still have it"
	}
	return item
}

func checkSchedules(st *cluster.State) *api.ChecklistItem {
	var names, commands []string
	var apps []cluster.AppName
	applies := false
	for v := range st.Volumes() {
		app := offsite.DependentApp(st, v)
		if app == nil {
			continue
		}
		applies = true
		if x := st.ArchiveOf(v.App, v.Name); x != nil && x.Scheduled {
			continue
		}
		apps = append(apps, v.App)
		if app.Service != nil {
			names = append(names, "database "+string(v.App))
			commands = append(commands, fmt.Sprintf("paas databases backup %s --schedule on", v.App))
		} else {
			names = append(names, fmt.Sprintf("volume %s of %s", v.Name, v.App))
			commands = append(commands, fmt.Sprintf("paas volumes backup %s -a %s --schedule on", v.Name, v.App))
		}
	}
	switch {
	case !applies:
		return nil
	case len(names) == 0:
		return done("all databases and volumes have scheduled backups")
	}
	slices.Sort(apps)
	return open("no backups are scheduled for "+list(names), "data that is deleted or damaged cannot be restored",
		commands[0], slices.Compact(apps)...)
}
