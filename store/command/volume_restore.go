package command

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
)

// A restore in place swaps only the volume. The app or database stays the same record, so its name, links, passwords,
// ports and project need no change.

const notRestored = "nothing was restored"

// beginInPlace is the part of a BeginCopy that creates the target and stops the users of the volume that it replaces.
type beginInPlace BeginCopy

func (c beginInPlace) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	old := d.State().VolumeByID(c.App, c.Copy.InPlaceOf)
	if old == nil || old.Destroyed || old.Incomplete || old.Name != c.Copy.From || c.Service != nil || c.Copy.Kind == cluster.CopyMove {
		return Outcome{}, volumeChanged(c.App, c.Copy.InPlaceOf)
	}
	err = cmp.Or(old.NoDirectory(notRestored), checkCopySource(d.State(), old), app.NoUpgrade(notRestored), noActiveDeployment(d, c.App))
	if source := d.State().VolumeByID(c.App, c.Copy.Source); err == nil && c.Copy.Source != "" && source != nil {
		err = checkCopySource(d.State(), source)
	}
	if err != nil {
		return Outcome{}, err
	}
	if _, err := (BeginMove{By: c.By, App: c.App, Name: old.Name, To: c.Name, Node: c.Node}).apply(d); err != nil || app.Pair == nil {
		return Outcome{}, err
	}
	return Outcome{}, c.stopStandby(d, &app)
}

// stopStandby keeps the standby from taking over while the primary is stopped.
func (c beginInPlace) stopStandby(d *cluster.Draft, app *cluster.App) error {
	if err := checkStandbyReplaceable(d.State(), app, c.Name, c.Node); err != nil {
		return err
	}
	if app.Pair.Phase != cluster.PairAlone {
		if err := applyNested(d, MovePair{By: c.By, App: c.App, Version: app.Pair.Version, Phase: cluster.PairAlone}); err != nil {
			return err
		}
	}
	t := app.Service.Standby()
	if app.Stops(t) {
		return nil
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) {
		if v.Resumes == "" {
			v.Resumes = t
		} else {
			v.AlsoResumes = append(slices.Clone(v.AlsoResumes), t)
		}
	})
	return applyNested(d, pause{By: c.By, App: c.App, Types: []cluster.ProcessType{t}})
}

// checkStandbyReplaceable returns an error unless the standby of app can get a new volume. The primary's old volume is
// named kept, and its new one is on node.
func checkStandbyReplaceable(s *cluster.State, app *cluster.App, kept cluster.VolumeName, node cluster.NodeID) error {
	if !slices.Contains([]cluster.PairPhase{cluster.PairAlone, cluster.PairJoining, cluster.PairInSync}, app.Pair.Phase) {
		return pairBusyError(app)
	}
	standby, err := s.Volume(app.Name, app.Service.StandbyVolume())
	if err != nil {
		return err
	}
	if _, err := s.Node(standby.Node); err != nil || standby.Node == node {
		return cluster.Conflict("standby", notRestored).Because("the standby's node was removed, or would get the primary too").
			WithFix("remove the standby first", "paas databases standby %s off", app.Name)
	}
	if _, err := s.Volume(app.Name, kept.KeptStandby()); err == nil {
		return cluster.Conflict("volume_exists", notRestored).Because("%s already has a volume %s", app.Name, kept.KeptStandby())
	}
	return cmp.Or(kept.KeptStandby().Validate(), belowVolumeLimit(s, app.Name))
}

// finishInPlace swaps the complete target v with the volume that it replaces, and starts what was stopped.
func finishInPlace(b By, d *cluster.Draft, v *cluster.Volume) error {
	old := d.State().VolumeByID(v.App, v.Copy.InPlaceOf)
	if d.State().IsLeftover(old) {
		d.AddLeftoverVolume(v)
	} else {
		d.HandOver(old) // once it is detached, a reused volume would count as a leftover again
	}
	changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.Copy = nil })
	if err := swapInPlace(b, d, v, old); err != nil {
		return err
	}
	// The restored data does not continue the old log, and the newest backup must not be one of the replaced data.
	if found := d.State().ArchiveOf(v.App, old.Name); found != nil {
		ended, next := *found, *found
		ended.EndedAt, ended.Scheduled, ended.Replaced = b.At, false, true
		next.ID, next.CreatedAt, next.Rehearsal, next.VerifiedAt = archiveIDOf(v.Copy), b.At, nil, time.Time{}
		next.Origin = originOf(d.State(), v)
		if d.State().Supports(cluster.LevelOrigins) {
			ended.KeptIn = old.ID
			// No backup has imported data yet. As after any other write, the latest one is the best until the next.
			next.Origin = cmp.Or(next.Origin, &cluster.BackupPoint{Archive: found.ID})
		}
		d.PutArchive(ended)
		d.PutArchive(next)
	}
	return renewStandby(b, d, v)
}

// originOf returns the backup with the data of the target v, or nil. An undo brings back a kept volume, whose data is at the
// end of the archive that it had.
func originOf(s *cluster.State, v *cluster.Volume) (origin *cluster.BackupPoint) {
	if v.Copy.Archive != "" {
		return &cluster.BackupPoint{Archive: v.Copy.Archive, Moment: v.Copy.Moment}
	}
	var ended time.Time
	for x := range s.Archives() {
		if x.App == v.App && x.KeptIn == cmp.Or(v.Copy.Source, v.ID) && x.EndedAt.After(ended) {
			origin, ended = &cluster.BackupPoint{Archive: x.ID}, x.EndedAt
		}
	}
	return origin
}

// renewStandby gives the standby of a restored database an empty volume, into which it copies the primary. target is the
// record of the restored volume from before the swap.
func renewStandby(b By, d *cluster.Draft, target *cluster.Volume) error {
	app, err := liveApp(d, target.App)
	if err != nil || app.Pair == nil {
		return err
	}
	if err := checkStandbyReplaceable(d.State(), &app, target.Name, target.Node); err != nil {
		return err
	}
	old, _ := d.State().Volume(app.Name, app.Service.StandbyVolume()) // the check has found it
	changeVolume(d, app.Name, old.Name, func(v *cluster.Volume) { v.Name, v.Process, v.Path = target.Name.KeptStandby(), "", "" })
	app.Pair = app.Pair.Renewed(b.At)
	app.Pair.Phase, app.Pair.Since, app.Pair.Seeded, app.Pair.Failover = cluster.PairAlone, b.At, false, nil
	d.PutApp(app)
	renew(d, app, app.Service.Standby()) // in case a user has started it meanwhile
	return SetStandby{By: b, App: app.Name, Node: old.Node}.attach(d, *app.Service)
}

// inheritSchedule turns on scheduled backups for the target of a restore if the original volume has them.
func inheritSchedule(b By, d *cluster.Draft, v *cluster.Volume) {
	s := d.State()
	if fillsRollback(s, v) { // its swap continues the backups
		return
	}
	original := s.ArchiveOf(v.App, v.Copy.From)
	if v.Copy.Kind == cluster.CopyRestore && original != nil && original.Scheduled && s.Supports(cluster.LevelDataOwners) {
		// It cannot fail for an app that has an archive already.
		_ = applyNested(d, KeepArchive{By: b, ID: archiveIDOf(v.Copy), App: v.App, Volume: v.Name, Scheduled: true})
	}
}

// archiveIDOf derives the ID of the target's archive from that of the copy, which is random.
func archiveIDOf(c *cluster.VolumeCopy) cluster.ArchiveID {
	sum := sha256.Sum256([]byte(c.ID))
	return cluster.ArchiveID(fmt.Sprintf("%x", sum[:8]))
}
