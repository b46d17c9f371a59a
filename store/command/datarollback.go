package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

func notRolledBack() *cluster.Error {
	return cluster.Conflict("data_rollback", "nothing was rolled back")
}

// BeginDataRollback records a rollback with data, and begins to restore the points that are backups. It is refused
// during a deployment, and while anything else replaces the data of one of the points. Until it has ended, the app
// gets no other release.
type BeginDataRollback struct {
	By
	App      cluster.AppName
	ID       string
	To       cluster.ReleaseVersion
	IfLatest cluster.ReleaseVersion
	// Keep is as in Rollback.
	Keep   []string
	Points []cluster.DataPoint
	// Runs are the runs of release commands that the rollback undoes or restores.
	Runs []cluster.RunRef `cbor:",omitempty"`
}

func (c BeginDataRollback) authorize(p permission) (err error) {
	for _, point := range c.Points {
		if db := p.state.AppWithID(point.Database); db != nil {
			if err == nil {
				err = p.needDeveloper(db.Name)
			}
		}
	}
	if err != nil {
		return err
	}
	return Rollback{App: c.App, To: c.To}.authorize(p)
}

func (c BeginDataRollback) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if c.ID == "" || c.To == 0 || len(c.Points) == 0 {
		return Outcome{}, cluster.Invalid("data_rollback", "the rollback is not valid")
	}
	r := &cluster.DataRollback{ID: c.ID, Phase: cluster.DataRestoring, To: c.To, Keep: c.Keep, Runs: c.Runs, CreatedBy: c.Actor,
		CreatedAt: c.At, Returns: hasServingReplica(d.State(), &app) && d.State().CanServeAgain(&app, c.At)}
	_, err = releaseAfterSwap(d.State(), &app, r)
	if err := cmp.Or(noActiveDeployment(d, c.App), CheckLatest(&app, &c.IfLatest), err); err != nil {
		return Outcome{}, err
	}
	c.record(d, cluster.Event{Action: "rollback.started", App: c.App, Target: c.To.String()}, c.To)
	for _, point := range c.Points {
		swap, err := c.prepare(d, r, point)
		if err != nil {
			return Outcome{}, err
		}
		r.Swaps = append(r.Swaps, swap)
	}
	putDataRollback(d, c.App, r)
	return Outcome{}, nil
}

func hasServingReplica(s *cluster.State, app *cluster.App) bool {
	for a := range s.ReplicasOf(app.Name) {
		if servesCurrent(s, app, a) {
			return true
		}
	}
	return false
}

// servesCurrent reports whether a shows that the current release of app works.
func servesCurrent(s *cluster.State, app *cluster.App, a *cluster.Allocation) bool {
	r, err := s.Release(app.Name, app.Current)
	return err == nil && a.Run == nil && a.Release == r.Version && r.DecidesTrial(a.Type) &&
		a.Observed.State == cluster.AllocationHealthy
}

// keepServedData disables the revert as soon as the replica a gets requests, because a revert would hide their writes.
func keepServedData(d *cluster.Draft, a *cluster.Allocation) {
	app := d.State().LookupApp(a.App)
	if app == nil || !app.DataRollback.Active() {
		return
	}
	if r := dataRollbackOf(app); r.Returns && r.Phase == cluster.DataStarting && servesCurrent(d.State(), app, a) {
		r.Returns = false
		putDataRollback(d, app.Name, r)
	}
}

// prepare checks one database or volume, and begins the copy that it needs.
func (c BeginDataRollback) prepare(d *cluster.Draft, r *cluster.DataRollback, p cluster.DataPoint) (cluster.DataSwap, error) {
	s, swap := d.State(), cluster.DataSwap{Point: p}
	owner := s.AppWithID(p.Database)
	if owner == nil || (owner.Service == nil) == (p.Files == "") {
		return swap, ownerDestroyed()
	}
	old, err := s.Volume(owner.Name, p.LiveVolume(owner))
	if err := cmp.Or(checkIdle(s, owner, p), err); err != nil {
		return swap, err
	}
	swap.Replaces = old.ID
	fill := cluster.VolumeCopy{ID: swapID(r, swap), Kind: cluster.CopyRestore, From: old.Name, Archive: p.Archive, Moment: p.Moment}
	kept := s.VolumeByID(owner.Name, p.Volume)
	if kept != nil && kept.Node != old.Node && s.Supports(cluster.LevelOrigins) {
		swap.Clones, fill.Kind, fill.From, err = true, cluster.CopyClone, kept.Name, checkSwapSource(owner, old, kept)
	}
	if err == nil && swap.Fills() {
		err = applyNested(d, BeginCopy{By: c.By, App: owner.Name, Name: old.Name.ForRollback(), Node: old.Node, Copy: fill})
	}
	if err == nil {
		_, _, err = checkSwap(d, r, swap)
	}
	return swap, err
}

func ownerDestroyed() error {
	return notRolledBack().Because("a database or the app of a volume was destroyed")
}

// checkIdle refuses a stopped database, and data that another rollback or a release command is changing.
func checkIdle(s *cluster.State, owner *cluster.App, p cluster.DataPoint) error {
	if owner.Service != nil && (owner.Current == 0 || owner.Stops(owner.Service.Process())) {
		return notRolledBack().Because("database %s is stopped", owner.Name).WithDetails("", "paas status -a %s", owner.Name)
	}
	if isRolledBack(s, owner) {
		return notRolledBack().Because("%s is being rolled back with another app", p.Describe(owner)).
			WithDetails("wait for that", "paas events -a %s", owner.Name)
	}
	for _, name := range s.LinkedTo(owner.Name) {
		if x := s.ActiveDeployment(name); x != nil && x.State == cluster.DeploymentReleasing {
			return notRolledBack().Because("another app that is linked to %s is running its release command", owner.Name).
				WithHint("try again when that has finished")
		}
	}
	return nil
}

func putDataRollback(d *cluster.Draft, name cluster.AppName, r *cluster.DataRollback) {
	app := *d.State().LookupApp(name)
	app.DataRollback = r
	d.PutApp(app)
}

// dataRollbackOf returns a copy of an app's rollback.
func dataRollbackOf(app *cluster.App) *cluster.DataRollback {
	r := *app.DataRollback
	r.Swaps = slices.Clone(r.Swaps)
	return &r
}

// AdvanceDataRollback ends the phase From, and begins the next. With Failure, it ends the rollback instead, or begins to
// revert it if the data was swapped. It changes nothing if the rollback is in another phase.
type AdvanceDataRollback struct {
	By
	App     cluster.AppName
	ID      string
	From    cluster.DataRollbackPhase
	Failure string
}

func (c AdvanceDataRollback) apply(d *cluster.Draft) (Outcome, error) {
	app := d.State().LookupApp(c.App)
	if app == nil || !app.DataRollback.Active() || app.DataRollback.ID != c.ID || app.DataRollback.Phase != c.From {
		return Outcome{}, errUnchanged
	}
	r := dataRollbackOf(app)
	var err error
	switch {
	case c.Failure != "":
		c.fail(d, r)
	case r.Phase == cluster.DataRestoring:
		for _, swap := range r.Swaps { // check again before the app stops, so that an obstacle causes no downtime
			_, _, obstacle := checkSwap(d, r, swap)
			err = cmp.Or(err, obstacle)
		}
		r.Phase, r.Resumes = cluster.DataDraining, stopAll(c.By, d, c.App)
	case r.Phase == cluster.DataDraining:
		r.Phase, err = cluster.DataSwapping, stopDataUsers(c.By, d, r)
	case r.Phase == cluster.DataSwapping:
		r.Phase, err = cluster.DataOpening, swapDataAndCode(c.By, d, c.App, r)
	case r.Phase == cluster.DataOpening:
		resume(c.By, d, app, r.Resumes)
		r.Phase, r.Resumes = cluster.DataStarting, nil
	default:
		endDataRollback(c.By, d, c.App, r)
	}
	if r.Phase == cluster.DataDraining {
		for _, a := range d.State().ActiveRuns(c.App, cluster.ProcessRun) {
			if err == nil {
				err = applyNested(d, StopRun{By: c.By, ID: a.ID})
			}
		}
	}
	putDataRollback(d, c.App, r)
	return Outcome{}, err
}

func (c AdvanceDataRollback) fail(d *cluster.Draft, r *cluster.DataRollback) {
	x, unswapped := d.State().Deployment(r.Deployment)
	reverting := r.Failure != ""
	if reverting {
		r.Failure += "; while that was reverted: "
	}
	r.Failure += clip(c.Failure, maxFailure)
	if unswapped != nil || reverting || r.Phase == cluster.DataStarting && !r.Returns {
		discardRestores(c.By, d, r)
		endDataRollback(c.By, d, c.App, r)
		return
	}
	r.Phase, r.To, r.Resumes = cluster.DataDraining, x.From, slices.Concat(r.Resumes, stopAll(c.By, d, c.App))
	c.record(d, cluster.Event{Action: "rollback.reverting", App: c.App, Target: x.Release.String()}, r.Failure)
}

// endDataRollback starts all that r has stopped, and stores its result.
func endDataRollback(b By, d *cluster.Draft, name cluster.AppName, r *cluster.DataRollback) {
	for _, swap := range r.Swaps {
		resume(b, d, d.State().AppWithID(swap.Point.Database), swap.Resumes)
		if r.Deployment != "" && !r.Reverted { // after a revert, the point stays, so that the user can try again
			forgetPoint(d, name, swap.Replaces)
		}
	}
	resumeOthers(b, d, r)
	resume(b, d, d.State().LookupApp(name), r.Resumes)
	r.Phase, r.Swaps, r.Resumes, r.Keep, r.Runs = cluster.DataEnded, nil, nil, nil, nil
	putDataRollback(d, name, r)
	if r.Failure != "" {
		b.record(d, cluster.Event{Action: "rollback.failed", App: name}, r.Failure)
	} else {
		b.record(d, cluster.Event{Action: "rollback.finished", App: name, Target: r.To.String()}, r.To)
	}
}

// discardRestores destroys the volumes that r has restored, and no replica has used.
func discardRestores(b By, d *cluster.Draft, r *cluster.DataRollback) {
	for _, swap := range r.Swaps {
		db := d.State().AppWithID(swap.Point.Database)
		if db == nil || !swap.Fills() {
			continue
		}
		if v := d.State().SwapSource(r, db, swap); v != nil {
			_ = applyNested(d, DestroyVolume{By: b, App: db.Name, Name: v.Name}) // a volume in use stays
		}
	}
}

// abandonDataRollback keeps the databases of an app that is being destroyed from staying stopped.
func abandonDataRollback(b By, d *cluster.Draft, name cluster.AppName) {
	if app := d.State().LookupApp(name); app.DataRollback.Active() {
		r := dataRollbackOf(app)
		r.Failure = "the app was destroyed"
		discardRestores(b, d, r)
		endDataRollback(b, d, name, r)
	}
}

// withoutDataRollbacks keeps a restored cluster from replacing data. It destroys no volume, because the swap may have
// happened since the backup.
func withoutDataRollbacks(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	for app := range s.Apps() {
		if app.DataRollback.Active() {
			r := dataRollbackOf(app)
			r.Failure = "the cluster was restored from a backup"
			endDataRollback(By{Actor: "paas", At: r.CreatedAt}, d, app.Name, r)
		}
	}
	return d.State()
}

// noDataRollback returns an error while an app is being rolled back with its data.
func noDataRollback(s *cluster.State, name cluster.AppName) error {
	if app := s.LookupApp(name); app == nil || !app.DataRollback.Active() {
		return nil
	}
	return cluster.Conflict("deploy_active", "app %s is being rolled back with its data", name).
		WithDetails("wait for that to finish", "paas events -a %s", name)
}

func isRolledBack(s *cluster.State, db *cluster.App) bool {
	same := func(swap cluster.DataSwap) bool { return swap.Point.Database == db.Identity() }
	for a := range s.Apps() {
		if a.DataRollback.Active() && slices.ContainsFunc(a.DataRollback.Swaps, same) {
			return true
		}
	}
	return false
}

// fillsRollback reports whether v is the target of a copy that a rollback with data has begun for a volume of an app.
func fillsRollback(s *cluster.State, v *cluster.Volume) bool {
	for a := range s.Apps() {
		fills := func(swap cluster.DataSwap) bool {
			return swap.Point.Files != "" && swapID(a.DataRollback, swap) == v.Copy.ID
		}
		if a.DataRollback.Active() && slices.ContainsFunc(a.DataRollback.Swaps, fills) {
			return true
		}
	}
	return false
}

// CheckReleaseCommand returns an error while a database of the app is being rolled back, which would lose a migration.
func CheckReleaseCommand(s *cluster.State, name cluster.AppName) error {
	app := s.LookupApp(name)
	if app == nil {
		return nil
	}
	for _, l := range app.Links {
		if db := s.LookupApp(l.To); db != nil && db.Service != nil && isRolledBack(s, db) {
			return cluster.Conflict("deploy_active", "database %s is being rolled back", db.Name)
		}
	}
	return nil
}

// CheckOneOff returns an error while a rollback with data keeps an app stopped. A one-off command of that time would
// write to the data of another release.
func CheckOneOff(s *cluster.State, name cluster.AppName) error {
	app := s.LookupApp(name)
	if app == nil || !app.DataRollback.Active() {
		return nil
	}
	if phase := app.DataRollback.Phase; phase == cluster.DataRestoring || phase == cluster.DataStarting {
		return nil
	}
	return noDataRollback(s, name)
}
