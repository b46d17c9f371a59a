package databases

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/services"
)

// restoration holds the pieces that a restore to one moment needs.
type restoration struct {
	*archiveKeeper
	pieces archive.Pieces
	moment time.Time
	// report gets the progress; it may be nil.
	report *control.Report
}

// reporting returns a copy of r that reports its progress.
func (r restoration) reporting(to *control.Report) *restoration {
	r.report = to
	return &r
}

// archiveAt returns the keeper of the archive that a volume, or with "" a service, had at a moment; zero means now.
// The volume may be gone, and its name taken again.
func (a *Backups) archiveAt(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, moment time.Time) (*archiveKeeper, error) {
	all := slices.DeleteFunc(ArchivesOf(a.Store.State(), app), func(x *cluster.Archive) bool {
		return (volume == "") != (x.Service != nil) || volume != "" && x.Volume != volume
	})
	all = slices.DeleteFunc(all, func(x *cluster.Archive) bool { return hiddenArchive(ctx, a.Store.State(), cluster.RoleDeveloper, x) })
	if len(all) == 0 {
		return nil, cluster.NotFound("data_backup", "nothing was restored").
			Because("%.60q has no backups", cmp.Or(string(volume), string(app))).
			WithHint("create one: paas databases backup NAME, or paas volumes backup NAME")
	}
	for _, x := range all { // after a rename, the archive in use may be older than one that ended
		if x.EndedAt.IsZero() && (moment.IsZero() || !x.CreatedAt.After(moment)) {
			return a.keeperWithBackup(ctx, x, moment)
		}
	}
	for len(all) > 1 && !moment.IsZero() && all[len(all)-1].CreatedAt.After(moment) {
		all = all[:len(all)-1]
	}
	return a.keeperWithBackup(ctx, all[len(all)-1], moment)
}

// keeperWithBackup returns the keeper of x. If x follows a restore in place and has no backup yet, it first makes one for
// a restore of the latest data.
func (a *Backups) keeperWithBackup(ctx context.Context, x *cluster.Archive, moment time.Time) (*archiveKeeper, error) {
	k, err := a.keeper(ctx, x.ID)
	if err == nil && moment.IsZero() && k.awaitsFirstBackup() {
		err = k.saveFull(ctx, k.awaitsFirstBackup)
	}
	if err != nil {
		return nil, err
	}
	return a.keeperOrPredecessor(ctx, k, moment)
}

// keeperOrPredecessor returns the archive from before a clock correction if k has no backup near the moment, and that one
// has a nearer one. Their dates overlap, so the time of their creation does not decide.
func (a *Backups) keeperOrPredecessor(ctx context.Context, k *archiveKeeper, moment time.Time) (*archiveKeeper, error) {
	near, logs := k.schedule()
	if logs {
		near = idleLogEvery
	}
	own := k.replicator.Pieces().LastUntil(moment)
	if moment.IsZero() || moment.Sub(own) <= near+BackupRetry {
		return k, nil
	}
	for _, x := range ArchivesOf(a.Store.State(), k.record().App) {
		if x.Successor != k.id {
			continue
		}
		if before, err := a.keeper(ctx, x.ID); err != nil || before.replicator.Pieces().LastUntil(moment).After(own) {
			return before, err
		}
	}
	return k, nil
}

// awaitsFirstBackup reports whether the data was restored in place, and can now get its first backup. It gets that one
// even without a schedule, because the backups from which it came expire.
func (k *archiveKeeper) awaitsFirstBackup() bool {
	return k.replicator.Summary().Full.Until == 0 && k.Store.State().ArchiveBefore(k.record()) != nil && k.reachable()
}

// warnOfLoss warns if k holds the backups of a volume that replaced a lost or destroyed one, and the user named no
// moment. The newest backup then has none of the earlier data.
func (a *Backups) warnOfLoss(ctx context.Context, r *control.Report, k *archiveKeeper, moment time.Time) {
	st, now := a.Store.State(), k.record()
	if _, err := st.App(now.App); err != nil || !moment.IsZero() {
		return
	}
	for _, x := range slices.Backward(ArchivesOf(st, now.App)) {
		if x.ID == now.ID || x.Volume != now.Volume || x.Inherited != nil || x.Replaced || st.IsLeftoverArchive(x) ||
			x.Successor != "" || x.EndedAt.IsZero() || x.EndedAt.After(now.CreatedAt) {
			continue
		}
		before, err := a.keeper(ctx, x.ID)
		if err != nil {
			continue
		}
		if last, err := before.choose(time.Time{}); err == nil {
			r.Warn(fmt.Sprintf("volume %s was replaced by an empty one at %s, so this restores only later writes; "+
				"for the last backup before that, restore with --to %s", x.Volume, format.Second(x.EndedAt),
				last.moment.UTC().Format(time.RFC3339Nano)))
			return
		}
	}
}

// ArchivesOf lists the archives of an app, the oldest first.
func ArchivesOf(st *cluster.State, app cluster.AppName) []*cluster.Archive {
	all := slices.DeleteFunc(slices.Collect(st.Archives()), func(x *cluster.Archive) bool { return x.App != app })
	slices.SortFunc(all, func(a, b *cluster.Archive) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return all
}

// catchUp saves the last changes of a service that runs, if a restore to a moment needs them.
func (k *archiveKeeper) catchUp(ctx context.Context, moment time.Time) error {
	if !k.reachable() || !moment.IsZero() && k.replicator.Pieces().For(moment) != nil {
		return nil
	}
	_, logs := k.schedule()
	defer k.releaseLog(ctx)
	if err := k.saveLog(ctx, 0); err != nil || logs && !k.replicator.Summary().Broken && len(k.replicator.Summary().Spans) > 0 {
		return err // without waiting for a running full backup
	}
	return k.saveFull(ctx, moment.IsZero)
}

// SaveLast saves the last changes of a service that is about to be destroyed. If that fails, its volume still has them.
func (a *Backups) SaveLast(ctx context.Context, name cluster.AppName) {
	ctx, cancel := context.WithTimeout(ctx, control.CleanupTime)
	defer cancel()
	go func() { // it may have to wait for a long backup, which the destroy then ends
		defer cancel()
		if k, err := a.archiveAt(ctx, name, "", time.Time{}); err == nil && k.active() {
			if err := k.catchUp(ctx, time.Time{}); err != nil {
				a.Log.Warn("the latest changes of a database are not backed up", "app", string(name), "err", err)
			}
		}
	}()
	<-ctx.Done()
}

// choose finds the pieces for a moment; zero means the newest.
func (k *archiveKeeper) choose(moment time.Time) (*restoration, error) {
	all := k.replicator.Pieces()
	spans, refused := all.Summary().Spans, cluster.NotFound("data_backup", "nothing was restored")
	if len(spans) == 0 {
		return nil, refused.Because("no backup of %s is complete", k.record().App).
			WithHint("see why: paas volumes backups -a " + string(k.record().App))
	}
	newest := spans[len(spans)-1].To
	if moment.IsZero() {
		moment = newest
	}
	pieces := all.For(moment)
	if pieces == nil {
		return nil, refused.Because("no backup covers %s", format.Second(moment)).
			WithHint("omit --to for the latest data, or list the times that can be restored: paas volumes backups -a " + string(k.record().App))
	}
	return &restoration{archiveKeeper: k, pieces: pieces, moment: cluster.Earlier(moment, pieces.End())}, nil
}

// when formats the moment so that it selects this data again. The end of a log cannot be rounded up.
func (r *restoration) when() string {
	if len(r.pieces) > 1 {
		return format.Second(r.moment)
	}
	return format.Second(api.BackupSecond(r.moment))
}

// write writes the content of the pieces.
func (r *restoration) write(ctx context.Context, to io.Writer) error {
	r.inUse.RLock()
	defer r.inUse.RUnlock()
	meter, done := r.begin("restore", r.report, r.replicator.ContentBytes(ctx, r.pieces[0]))
	defer done()
	return r.replicator.Read(ctx, r.pieces, io.MultiWriter(to, meter))
}

// restoreProcess is the size of the container that restores a database.
func restoreProcess() cluster.Process {
	return cluster.Process{MemoryBytes: 512 << 20, CPUMilli: cluster.DefaultCPUMilli}
}

// load runs the recipe's restore in a container of its own, which has no links. Without a mount it only checks the data.
func (r *restoration) load(ctx context.Context, node cluster.NodeID, a mesh.Assignment) (result string, err error) {
	service := *r.record().Service
	recipe, err := services.Find(service.Kind)
	if err != nil {
		return "", err
	}
	calls, err := r.sessions.Node(node)
	if err != nil {
		return "", err
	}
	end, purpose := "earlier", "keep"
	if r.moment.Equal(r.pieces[len(r.pieces)-1].Time()) {
		end = "newest"
	}
	if len(a.Mounts) == 0 {
		purpose = "check"
	}
	a.ID, a.Type, a.Slot, a.Desired = cluster.AllocationID("run-"+identity.NewID()), "restore", 1, cluster.DesiredRun
	a.Process, a.Env = restoreProcess(), map[string]cluster.Redacted{services.PeerPassword: identity.NewSecret()}
	if st := r.Store.State(); st.IsRehearsalCopy(st.LookupApp(a.App)) {
		a.Isolated, a.LowPriority = true, true
	}
	a.Process.Command = recipe.Command(service, services.Restore, strconv.FormatInt(r.moment.UnixMilli(), 10), end, purpose)
	err = Piped(ctx, r.write, func(in io.Reader) (err error) {
		result, err = script{in: in}.run(func(t mesh.Terminal) (int, error) {
			return calls.Run(ctx, mesh.RunRequest{App: a.App, Command: a.Process.Command, Assignment: &a}, t)
		})
		return err
	})
	return result, err
}

// fill restores the volume of a new service with that service's image.
func (r *restoration) fill(ctx context.Context, progress *control.Report, v *cluster.Volume, image cluster.Image) error {
	progress.Step("Restoring %s as of %s", r.record().App, r.when())
	mounts := []cluster.Mount{r.Store.State().RefOf(v).Mount}
	_, err := r.reporting(progress).load(ctx, v.Node, mesh.Assignment{App: v.App, Image: image, Mounts: mounts})
	if unrestorable(err) {
		progress.Step("That failed; searching for the last time that can be restored")
		if last, _ := r.fallback(ctx, v.Node, mesh.Assignment{App: v.App, Image: image}); last != nil { // else the first error is reported
			to := last.moment
			if last.pieces[0] != r.pieces[0] { // a later time would select the same full backup again
				to = cluster.Earlier(to, r.pieces[0].Time().Add(-time.Millisecond))
			}
			return cluster.Conflict("data_backup", "nothing was restored").Because("%s", control.FailureText(err)).
				WithHint("restore the last time that works: add --to " + to.Format(time.RFC3339Nano))
		}
	}
	return control.Explain(err, "nothing was restored", r.record().App)
}
