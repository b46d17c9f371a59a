package command

import (
	"cmp"
	"fmt"
	"slices"

	"paas/cluster"
	"paas/cluster/format"
)

// swapID is unique, because a rollback replaces no volume twice.
func swapID(r *cluster.DataRollback, swap cluster.DataSwap) cluster.CopyID {
	return cluster.CopyID(r.ID + "-" + string(swap.Replaces))
}

// checkSwap returns the owner and the new volume of a swap, or why it is impossible.
func checkSwap(d *cluster.Draft, r *cluster.DataRollback, swap cluster.DataSwap) (*cluster.App, *cluster.Volume, error) {
	s := d.State()
	owner := s.AppWithID(swap.Point.Database)
	if owner == nil {
		return nil, nil, ownerDestroyed()
	}
	old, err := s.Volume(owner.Name, swap.Point.LiveVolume(owner))
	if err != nil || old.ID != swap.Replaces {
		return nil, nil, notRolledBack().Because("%s has failed over, or was moved or restored", swap.Point.Describe(owner))
	}
	source := s.SwapSource(r, owner, swap)
	if err := checkSwapSource(owner, old, source); err != nil {
		return nil, nil, err
	}
	if source.Node != old.Node {
		return nil, nil, notRolledBack().Because("volume %s is not on the node that runs %s now", source.Name, owner.Name).
			WithHint("upgrade all servers, then try again")
	}
	err = cmp.Or(checkCopySource(s, old), owner.NoUpgrade("nothing was rolled back"), old.NoDirectory("nothing was rolled back"))
	for _, a := range old.Attachments() {
		if user := s.LookupApp(old.AppOf(a)); user != nil && !isSubjectOf(r, user) {
			if err == nil {
				err = noActiveDeployment(d, user.Name)
			}
		}
	}
	if err == nil && owner.Pair != nil {
		err = checkStandbyReplaceable(s, owner, s.KeptName(owner, old.Name), old.Node)
	}
	return owner, source, err
}

// isSubjectOf reports whether r rolls back the code of app.
func isSubjectOf(r *cluster.DataRollback, app *cluster.App) bool {
	return app.DataRollback.Active() && app.DataRollback.ID == r.ID
}

// checkSwapSource returns an error unless the data of source, which may be nil, can replace that of old.
func checkSwapSource(owner *cluster.App, old, source *cluster.Volume) error {
	switch {
	case source == nil || source.Destroyed || source.Attached():
		return notRolledBack().Because("the volume with the earlier data of %s was destroyed or is in use", owner.Name).
			WithFix("see which times can be restored", "paas volumes backups -a %s", owner.Name)
	case owner.Pair == nil && (&cluster.App{Pair: &cluster.Pair{}}).IsKeptName(source.Name, old.Name):
		return notRolledBack().Because("volume %s is of a database with a standby", source.Name).
			WithFix("add one first", "paas databases standby %s on", owner.Name)
	}
	return nil
}

// stopAll stops an app that has a release, and returns the process types that were running.
func stopAll(b By, d *cluster.Draft, name cluster.AppName) []cluster.ProcessType {
	before := d.State().LookupApp(name)
	_ = applyNested(d, pause{By: b, App: name}) // the swap is refused while a database runs
	return stoppedSince(d, before)
}

func stoppedSince(d *cluster.Draft, before *cluster.App) (types []cluster.ProcessType) {
	for _, t := range d.State().LookupApp(before.Name).Stopped {
		if !before.Stops(t) {
			types = append(types, t)
		}
	}
	return types
}

// stopDataUsers stops the databases, and the other apps' processes that mount a volume. It keeps each standby from
// taking over.
func stopDataUsers(b By, d *cluster.Draft, r *cluster.DataRollback) error {
	for i, swap := range r.Swaps {
		db, _, err := checkSwap(d, r, swap)
		if err == nil && db.Pair != nil && db.Pair.Phase != cluster.PairAlone {
			err = applyNested(d, MovePair{By: b, App: db.Name, Version: db.Pair.Version, Phase: cluster.PairAlone})
		}
		if err != nil {
			return err
		}
		if db.Service != nil {
			r.Swaps[i].Resumes = stopAll(b, d, db.Name)
		} else {
			stopOthers(b, d, r, d.State().VolumeByID(db.Name, swap.Replaces))
		}
	}
	return nil
}

func stopOthers(b By, d *cluster.Draft, r *cluster.DataRollback, v *cluster.Volume) {
	for _, a := range v.Attachments() {
		user := d.State().LookupApp(v.AppOf(a))
		if user == nil || isSubjectOf(r, user) || user.Stops(a.Process) {
			continue
		}
		// It fails only for a process type without a release, which has no replica.
		if applyNested(d, pause{By: b, App: user.Name, Types: []cluster.ProcessType{a.Process}}) == nil {
			r.OthersResume = append(slices.Clip(r.OthersResume), cluster.ProcessRef{App: user.Identity(), Type: a.Process})
		}
	}
}

func resumeOthers(b By, d *cluster.Draft, r *cluster.DataRollback) {
	for _, p := range r.OthersResume {
		resume(b, d, d.State().AppWithID(p.App), []cluster.ProcessType{p.Type})
	}
	r.OthersResume = nil
}

// swapDataAndCode replaces the volumes and the release at one index, and starts what stopDataUsers has stopped.
// Afterwards r.Swaps lead back.
func swapDataAndCode(b By, d *cluster.Draft, name cluster.AppName, r *cluster.DataRollback) error {
	var replaced []cluster.DataPoint
	for i, swap := range r.Swaps {
		source, err := swapVolume(b, d, r, swap)
		if err != nil {
			return err
		}
		replaced = append(replaced, cluster.DataPoint{Database: swap.Point.Database, Files: swap.Point.Files, Volume: swap.Replaces})
		r.Swaps[i] = cluster.DataSwap{Point: replaced[i], Replaces: source}
	}
	resumeOthers(b, d, r)
	invertRuns(d, r.Runs)
	x, err := swapRelease(b, d, name, r)
	if err != nil {
		return err
	}
	if r.Reverted = r.Failure != ""; r.Reverted {
		markReverted(b, d, r)
		return nil
	}
	x.SwapsData, x.Data, x.Runs, r.Deployment = true, replaced, r.Runs, x.ID
	d.PutDeployment(x)
	return nil
}

// swapVolume ends like a restore in place, whose target is already complete. It returns the new volume.
func swapVolume(b By, d *cluster.Draft, r *cluster.DataRollback, swap cluster.DataSwap) (cluster.VolumeID, error) {
	db, source, err := checkSwap(d, r, swap)
	if err != nil {
		return "", err
	}
	if source.Incomplete || db.Service != nil && !db.Stops(db.Service.Process()) {
		return "", notRolledBack().Because("%s was started, or its restore is not complete", swap.Point.Describe(db))
	}
	target := *source
	target.Name, target.Incomplete = d.State().KeptName(db, swap.Point.LiveVolume(db)), true
	target.Copy = &cluster.VolumeCopy{ID: swapID(r, swap), Kind: cluster.CopyRestore, InPlaceOf: swap.Replaces,
		Source: swap.Point.Volume, Archive: swap.Point.Archive, Moment: swap.Point.Moment}
	d.PutVolume(target)
	resume(b, d, db, swap.Resumes)
	return target.ID, finishInPlace(b, d, &target)
}

// forgetPoint records that a kept volume is written to again, so that it no longer has the data of its point.
func forgetPoint(d *cluster.Draft, app cluster.AppName, id cluster.VolumeID) {
	for found := range d.State().Deployments(app) {
		if i := slices.IndexFunc(found.Data, func(p cluster.DataPoint) bool { return p.Volume == id }); i >= 0 {
			x := *found
			x.Data = slices.Clone(x.Data)
			x.Data[i].Volume = ""
			d.PutDeployment(x)
		}
	}
}

// releaseAfterSwap is like Rollback.Next. It accepts the current release, whose data a failed one may have changed.
func releaseAfterSwap(s *cluster.State, app *cluster.App, r *cluster.DataRollback) (cluster.Release, error) {
	found, err := s.Release(app.Name, r.To)
	if r.To != app.Current {
		found, err = Rollback{App: app.Name, To: r.To, Keep: r.Keep}.Next(s)
	}
	if err != nil {
		return cluster.Release{}, err
	}
	next := *found
	if r.To == app.Current {
		next.Config, next.Mounts = app.Config, nil
	}
	next.RollbackOf, next.Description = r.To, fmt.Sprintf("Rollback to %s with data", r.To)
	return next, nil
}

// swapRelease makes the release of r the current one of the stopped app. Its release command does not run, because the
// data is from after that command. It has no trial, which would bring back the other code without its data.
func swapRelease(b By, d *cluster.Draft, name cluster.AppName, r *cluster.DataRollback) (x cluster.Deployment, err error) {
	app := *d.State().LookupApp(name)
	if slices.ContainsFunc(r.Resumes, func(t cluster.ProcessType) bool { return !app.Stops(t) }) {
		return x, notRolledBack().Because("app %s was started meanwhile", name)
	}
	next, err := releaseAfterSwap(d.State(), &app, r)
	if err != nil {
		return x, err
	}
	app.Config = next.Config
	d.PutApp(app)
	out, err := startRelease(b, d, next, nil, nil)
	if err != nil {
		return x, err
	}
	skipTrial(d, out.Deployment)
	updateDeployment(b, d, cluster.DeploymentUpdate{ID: out.Deployment, State: cluster.DeploymentSucceeded})
	stopAll(b, d, name)
	if len(r.Resumes) > 0 { // the release may have further process types
		r.Resumes = slices.Concat(r.Resumes, stoppedSince(d, &app))
	}
	found, _ := d.State().Deployment(out.Deployment) // it is the newest
	return *found, nil
}

// markReverted records the first swap of r as a failed deployment that has changed no data. It adds to the failure
// where the writes since that swap are.
func markReverted(b By, d *cluster.Draft, r *cluster.DataRollback) {
	found, err := d.State().Deployment(r.Deployment)
	if err != nil {
		return
	}
	for _, swap := range r.Swaps {
		db := d.State().AppWithID(swap.Point.Database) // it has just been swapped
		r.Failure += fmt.Sprintf("; any writes to %s from %s to %s stay behind in volume %s", db.Name,
			format.Second(found.CreatedAt), format.Second(b.At), d.State().VolumeByID(db.Name, swap.Point.Volume).Name)
	}
	x := *found
	x.State, x.SwapsData, x.Data, x.Runs = cluster.DeploymentFailed, false, nil, nil
	x.Failure = &cluster.Failure{Code: "rollout.unhealthy", Message: r.Failure}
	d.PutDeployment(x)
	if release, err := d.State().Release(x.App, x.Release); err == nil {
		failed := *release
		failed.State = cluster.ReleaseFailed
		d.PutRelease(failed)
	}
}
