package command

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
)

// NoteBackup records that a backup was made at By.At.
type NoteBackup struct{ By }

func (c NoteBackup) apply(d *cluster.Draft) (Outcome, error) {
	s := *d.State().Settings()
	misdated := s.Supports(cluster.LevelClockCorrection) && s.BackedUpAt.Sub(c.At) > cluster.MaxClockLead
	if !c.At.After(s.BackedUpAt) && !misdated {
		return Outcome{}, errUnchanged
	}
	s.BackedUpAt = c.At
	d.PutSettings(s)
	putKeyStatus(d, d.State().BackupKeyStatus()) // of an older key, before its events expire
	c.event(d, cluster.Event{Action: "backup.created", Text: "the state was backed up"})
	return Outcome{}, nil
}

func putKeyStatus(d *cluster.Draft, status cluster.KeyStatus) {
	if s := *d.State().Settings(); s.Supports(cluster.LevelRedundancy) {
		s.BackupKey = status
		d.PutSettings(s)
	}
}

// SetBackupKey stores the key of all backups. It changes nothing if there is one.
type SetBackupKey struct {
	By
	Key cluster.Secret
}

func (c SetBackupKey) apply(d *cluster.Draft) (Outcome, error) {
	if d.State().BackupSettings() != nil {
		return Outcome{}, errUnchanged
	}
	d.PutBackupSettings(&cluster.BackupSettings{Key: c.Key})
	putKeyStatus(d, cmp.Or(d.State().BackupKeyStatus(), cluster.KeyUnread)) // the first read is recorded before the key
	c.record(d, cluster.Event{Action: "backup.keyed"})
	return Outcome{}, nil
}

// SetBucket sets the bucket that receives copies of backups; nil means none. It requires an earlier SetBackupKey.
// The bucket that it replaces becomes a cluster.FormerBucket.
type SetBucket struct {
	By
	Bucket *cluster.Bucket
	Secret cluster.Secret
}

func (c SetBucket) apply(d *cluster.Draft) (Outcome, error) {
	was := d.State().BackupSettings()
	event := cluster.Event{Action: "bucket.removed", Text: sentence(d, "bucket.removed")}
	switch {
	case c.Bucket == nil && (was == nil || was.Bucket == nil):
		return Outcome{}, errUnchanged
	case was == nil:
		return Outcome{}, cluster.Conflict("bucket", "the bucket was not set").Because("the backup key has not been created yet")
	case c.Bucket != nil:
		if _, _, _, err := c.Bucket.Parts(); err != nil {
			return Outcome{}, err
		}
		event = cluster.Event{Action: "bucket.set", Text: sentence(d, "bucket.set", c.Bucket.URL)}
	}
	d.PutBackupSettings(&cluster.BackupSettings{Key: was.Key, Bucket: c.Bucket, BucketSecret: c.Secret,
		RestoredAt: was.RestoredAt, Former: c.formerBuckets(d.State())})
	c.event(d, event)
	return Outcome{}, nil
}

func (c SetBucket) formerBuckets(s *cluster.State) []cluster.FormerBucket {
	was := s.BackupSettings()
	former := slices.Clone(was.Former)
	if was.Bucket != nil && s.Supports(cluster.LevelIncrementalBackups) {
		former = append(former, cluster.FormerBucket{Bucket: *was.Bucket, Secret: was.BucketSecret, Since: c.At})
	}
	return withoutBucket(former, cmp.Or(c.Bucket, &cluster.Bucket{}).URL)
}

func withoutBucket(all []cluster.FormerBucket, url string) (rest []cluster.FormerBucket) {
	for _, f := range all {
		if f.Bucket.URL != url {
			rest = append(rest, f)
		}
	}
	return rest
}

// ForgetBucket removes the former bucket at URL, with its credentials.
type ForgetBucket struct {
	By
	URL string
}

func (c ForgetBucket) apply(d *cluster.Draft) (Outcome, error) {
	next := *cmp.Or(d.State().BackupSettings(), &cluster.BackupSettings{})
	rest := withoutBucket(next.Former, c.URL)
	if len(rest) == len(next.Former) {
		return Outcome{}, errUnchanged
	}
	next.Former = rest
	d.PutBackupSettings(&next)
	c.event(d, cluster.Event{Action: "bucket.released", Text: sentence(d, "bucket.released", c.URL)})
	return Outcome{}, nil
}

// KeepArchive sets whether a volume is backed up on a schedule. If the volume has no archive, it gets a new archive
// with ID.
type KeepArchive struct {
	By
	ID        cluster.ArchiveID
	App       cluster.AppName
	Volume    cluster.VolumeName
	Scheduled bool
	// Default marks Scheduled as paas's default, which never replaces the choice of a user.
	Default bool `cbor:",omitempty"`
	// Succeeds ends that archive and begins ID in its place. Nothing changes unless it is the volume's scheduled archive.
	Succeeds cluster.ArchiveID `cbor:",omitempty"`
}

func (c KeepArchive) endPredecessor(d *cluster.Draft) error {
	found := d.State().ArchiveOf(c.App, c.Volume)
	if found == nil || found.ID != c.Succeeds || !found.Scheduled {
		return errUnchanged
	}
	a := *found
	a.EndedAt, a.Scheduled, a.Successor = c.At, false, c.ID
	if !a.CreatedAt.Before(c.At) { // archives are ordered by their creation
		a.CreatedAt = c.At.Add(-time.Second)
	}
	d.PutArchive(a)
	c.record(d, cluster.Event{Action: "backup.restarted", App: c.App, Target: string(c.Volume)}, c.Volume)
	return nil
}

func (c KeepArchive) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	v, err := d.State().Volume(c.App, c.Volume)
	if err != nil {
		return Outcome{}, err
	}
	if err := app.NoChild("the volume is not backed up"); err != nil {
		return Outcome{}, err
	}
	if d.State().Temporary(&app) {
		return Outcome{}, cluster.Conflict("child_app", "the volume is not backed up").Because("%s belongs to a review environment", c.App)
	}
	if err := app.NoService("the volume is not backed up"); err != nil && c.Volume != app.Service.Volume() {
		return Outcome{}, err
	}
	if c.Succeeds != "" {
		if err := c.endPredecessor(d); err != nil {
			return Outcome{}, err
		}
	}
	undecided := c.Default && !c.Scheduled
	a := cluster.Archive{ID: c.ID, App: c.App, Owner: app.ID, Volume: c.Volume, Service: app.Service, CreatedAt: c.At}
	if found := d.State().ArchiveOf(c.App, c.Volume); found != nil {
		if a = *found; a.Scheduled == c.Scheduled && a.Undecided == undecided || c.Default && !a.Undecided {
			return Outcome{}, errUnchanged
		}
	} else if err := c.ID.Validate(); err != nil {
		return Outcome{}, err
	} else if d.State().IsLeftover(v) {
		d.AddLeftoverArchive(&a, v)
	}
	a.Scheduled, a.Undecided = c.Scheduled, undecided
	d.PutArchive(a)
	when := map[bool]string{false: "only on request", true: "on a schedule"}[c.Scheduled]
	c.event(d, cluster.Event{Action: "backup.scheduled", App: c.App, Target: string(c.Volume),
		Text: fmt.Sprintf("volume %s is backed up %s", c.Volume, when)})
	return Outcome{}, nil
}

// NoteRehearsal records a restore test. Backup is the time of the full backup that it restored, or zero if it failed.
type NoteRehearsal struct {
	By
	ID        cluster.ArchiveID
	Rehearsal cluster.Rehearsal
	Backup    time.Time
	// DamagedPacks is like Archive.DamagedPacks.
	DamagedPacks string `cbor:",omitempty"`
}

func (c NoteRehearsal) apply(d *cluster.Draft) (Outcome, error) {
	found := d.State().Archive(c.ID)
	if found == nil {
		return Outcome{}, errUnchanged
	}
	a, action := *found, "backup.failed"
	a.Rehearsal, a.DamagedPacks = &c.Rehearsal, c.DamagedPacks
	if !c.Rehearsal.Failed {
		action = "backup.rehearsed"
	}
	if !c.Backup.IsZero() {
		a.VerifiedAt = c.Backup
	}
	d.PutArchive(a)
	c.record(d, cluster.Event{Action: action, App: a.App, Target: string(a.Volume)}, a.Volume, c.Rehearsal.Result)
	return Outcome{}, nil
}

// RemoveArchive removes the record of an ended archive, after its files were deleted.
type RemoveArchive struct {
	By
	ID cluster.ArchiveID
}

func (c RemoveArchive) apply(d *cluster.Draft) (Outcome, error) {
	a := d.State().Archive(c.ID)
	if a == nil || a.EndedAt.IsZero() {
		return Outcome{}, errUnchanged
	}
	d.RemoveArchive(c.ID)
	c.record(d, cluster.Event{Action: "backup.expired", App: a.App, Target: string(a.Volume)}, a.Volume)
	return Outcome{}, nil
}

// endArchives ends the archive of a volume, or all archives of the app if volume is "". Inherited archives lose their volume,
// so that the next one of that name neither waits for their data nor gets it in a recovery.
func endArchives(b By, d *cluster.Draft, app cluster.AppName, volume cluster.VolumeName) {
	for found := range d.State().Archives() {
		switch a := *found; {
		case a.App != app || volume != "" && a.Volume != volume:
		case a.EndedAt.IsZero():
			a.EndedAt, a.Scheduled = b.At, false
			d.PutArchive(a)
		case a.Inherited != nil && d.State().Supports(cluster.LevelOrigins):
			a.Inherited = &cluster.Inheritance{}
			d.PutArchive(a)
		}
	}
}
