package alerts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/observe/notify"
)

const (
	// maxCause limits the quoted output, in characters.
	maxCause = 160
	// bucketTimeout limits the time that a notification waits for the cause of a failed backup.
	bucketTimeout = 2 * time.Second
	// maxNamedApps limits the apps that the message about a node names.
	maxNamedApps = 5
)

// addDetails gives a notification the commits, causes and pages of what it reports. Only admins add channels, and so choose
// who reads those. Excerpts were masked before they were stored.
func (n *notifier) addDetails(ctx context.Context, st *cluster.State, l *notify.Notification) {
	ctx = control.AsPlatform(ctx)
	headline := func(app cluster.AppName, sealed *cluster.Secret) string {
		return format.Excerpt(n.OpenExcerpt(ctx, app, sealed).Headline(), maxCause)
	}
	l.Details = map[cluster.AlertID]notify.Detail{}
	storage := n.backupStorage(ctx, l.Begun)
	for _, a := range l.Begun {
		f, found := failureBehind(st, a)
		switch app := st.LookupApp(a.App()); {
		case found:
			f.detail.Cause = headline(a.App(), f.excerpt)
		case slices.Contains(bucketRules, a.Rule):
			f.detail.Reason = bucketFailure(storage, a)
		case a.Rule == cluster.AlertNodeDown:
			f.detail.Title = nodeDownTitle(st, a.Labels["node"])
		case app != nil:
			f.detail = releaseDetail(st, app.Name, app.Current)
		}
		l.Details[a.ID] = f.detail
	}
	for _, a := range l.Ended {
		l.Details[a.ID] = resolution(st, a)
	}
	for i, d := range l.Deploys {
		l.Deploys[i].Cause = headline(d.App, d.SealedExcerpt)
	}
}

// bucketRules fire when backups do not reach the bucket.
var bucketRules = []cluster.AlertName{"backup-failed", "data-backup-late", "data-backup-uncopied"}

// backupStorage returns the state of the bucket if one of the alerts needs it and it is known, or else an empty one.
func (n *notifier) backupStorage(ctx context.Context, alerts []*cluster.Alert) *api.BackupStorageInfo {
	needed := slices.ContainsFunc(alerts, func(a *cluster.Alert) bool { return slices.Contains(bucketRules, a.Rule) })
	if !needed || n.services.Backups == nil {
		return &api.BackupStorageInfo{}
	}
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	info, err := n.services.Backups.BackupStorage(ctx)
	if err != nil {
		n.Log.Warn("notification lacks the cause of a failed backup", "err", err)
		return &api.BackupStorageInfo{}
	}
	return info
}

// bucketFailure returns the cause for an alert of bucketRules, or "".
func bucketFailure(storage *api.BackupStorageInfo, a *cluster.Alert) string {
	if a.App() == "" && storage.State != nil {
		return storage.State.Failure
	}
	for _, f := range storage.Failures {
		if f.App == a.App() && (f.Volume == "" || string(f.Volume) == a.Labels["volume"]) {
			return cmp.Or(f.Backup, f.Log, f.Listing)
		}
	}
	return ""
}

// nodeDownTitle names the apps that have replicas on a node. It returns "" if there are none.
func nodeDownTitle(st *cluster.State, name string) string {
	var apps []string
	for node := range st.Nodes() {
		if node.Name != name {
			continue
		}
		for _, a := range st.AllocationsOn(node.ID) {
			if a.Run == nil && a.Live() {
				apps = append(apps, string(a.App))
			}
		}
	}
	slices.Sort(apps)
	apps = slices.Compact(apps)
	if len(apps) == 0 {
		return ""
	}
	if more := len(apps) - maxNamedApps; more > 0 {
		apps = append(apps[:maxNamedApps], fmt.Sprintf("and %d more", more))
	}
	return fmt.Sprintf("node %s is not responding (it ran %s)", name, strings.Join(apps, ", "))
}

// resolution says what has ended an alert, if the state shows that. An alert also ends when its rule is turned off.
func resolution(st *cluster.State, a *cluster.Alert) (d notify.Detail) {
	if a.Rule == cluster.AlertNodeDown {
		for node := range st.Nodes() {
			if node.Name == a.Labels["node"] && node.State == cluster.NodeUp {
				d.Title = fmt.Sprintf("node %s is up again", node.Name)
			}
		}
		return d
	}
	app := st.LookupApp(a.App())
	_, lasts := failureBehind(st, a)
	if app == nil || app.Destroying || lasts || !readsState(st, a.Rule) {
		return d
	}
	switch a.Rule {
	case cluster.AlertDeployFailed:
		if app.Current != 0 {
			d = releaseDetail(st, app.Name, app.Current)
			d.Title = fmt.Sprintf("%s %s is live", app.Name, app.Current)
		}
	case cluster.AlertJobFailed:
		job := cluster.ProcessType(a.Labels["process"])
		if last := app.Jobs[job].LastOutcome(); last != nil && last.Status == cluster.RunSucceeded {
			d.Title = fmt.Sprintf("job %s of %s succeeded", job, app.Name)
		}
	case cluster.AlertBackupDamaged:
		x := st.ArchiveOf(app.Name, cluster.VolumeName(a.Labels["volume"]))
		if x != nil && x.Rehearsal != nil && !x.Rehearsal.Failed {
			d.Title = fmt.Sprintf("the backup of %s passed its restore test", app.Name)
		}
	}
	return d
}
