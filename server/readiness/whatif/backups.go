package whatif

import (
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/offsite"
)

// recoveries describes the backups of the selected volumes that remain without the lost nodes.
func (r *report) recoveries(lost map[cluster.NodeID]bool, selects func(*cluster.Volume) bool) (all []api.RecoveryForecast) {
	for v := range r.State.Volumes() {
		if !selects(v) {
			continue
		}
		app := offsite.DependentApp(r.State, v)
		if app == nil {
			continue
		}
		f, x := api.RecoveryForecast{App: v.App, Volume: v.Name}, r.State.ArchiveOf(v.App, v.Name)
		if x != nil {
			left := r.Backups.Remainder(x.ID, lost)
			f.Until, f.Bytes, f.Unknown = left.Until, left.Bytes, left.Unknown
		}
		if x == nil || !x.Scheduled {
			r.adviseSchedule(app, v)
		}
		f.Text = r.recoveryText(f, x)
		all = append(all, f)
	}
	return all
}

func (r *report) recoveryText(f api.RecoveryForecast, x *cluster.Archive) string {
	switch {
	case x == nil:
		return "all data is lost: it has no backups"
	case f.Unknown:
		return "unknown: its backups have not been listed"
	case f.Until.IsZero():
		return "all data is lost: no backup is stored elsewhere"
	}
	text := "a restore loses the writes of the last " + r.age(f.Until)
	if x.Rehearsal != nil && x.Rehearsal.Failed {
		text += ", or more: the last restore test failed"
	}
	return text
}

func (r *report) age(t time.Time) string { return format.Span(max(time.Second, r.Now.Sub(t))) }

// bucket describes the backups that remain without any server.
func (r *report) bucket() *api.BucketForecast {
	servers := map[cluster.NodeID]bool{}
	for n := range r.State.Servers() {
		servers[n.ID] = true
	}
	b := &api.BucketForecast{Set: offsite.HasBucket(r.State), State: "apps, settings and users are lost, unless you have a backup file"}
	if !b.Set {
		r.advise("bucket", "", "paas backup storage set https://HOST/BUCKET --key-id ID")
		return b
	}
	b.Data = r.recoveries(servers, func(*cluster.Volume) bool { return true })
	state := r.Backups.StateBackup()
	switch {
	case state == nil || state.At.IsZero() && state.Failure != "":
		b.State = "no backup is known"
	case state.At.IsZero():
		b.State = "not backed up yet"
	default:
		b.StateAt, b.State = state.At, "backed up "+r.age(state.At)+" ago"
	}
	if state != nil && state.Failure != "" {
		b.State += "; the last attempt failed"
		r.advise("state", "", "paas backup storage")
	}
	if r.Rights.Role >= cluster.RoleOwner {
		b.URL, b.Key = r.State.BackupSettings().Bucket.URL, r.State.BackupKeyStatus()
		b.KeyText = keyTexts[b.Key]
		if b.Key != cluster.KeyRead {
			r.advise("key", "", "paas backup storage key")
		}
	}
	return b
}

var keyTexts = map[cluster.KeyStatus]string{
	cluster.KeyRead:    "it has been read; a restore needs your copy",
	cluster.KeyUnread:  "it has never been read, so nothing in the bucket could be restored",
	cluster.KeyUnknown: "it has not been read recently; check that you still have it",
}
