package backups

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/store/command"
)

// describeWait is how long a list of backups waits for a new leader to list the older ones in the bucket.
const describeWait = 5 * time.Second

func (m *Manager) Archives(ctx context.Context, app cluster.AppName) (all []api.ArchiveInfo, err error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	for _, x := range ArchivesOf(st, app) {
		if hiddenArchive(ctx, st, cluster.RoleViewer, x) {
			continue
		}
		info := api.ArchiveInfo{Archive: *x, Spans: []api.BackupSpan{}, Copies: []api.BackupCopy{}}
		if leading, _ := m.CurrentTerm(); leading != nil { // only the leader knows the pieces
			k, err := m.keeper(ctx, x.ID)
			if err != nil {
				return nil, err
			}
			limited, cancel := context.WithTimeout(ctx, describeWait)
			k.replicator.AwaitListing(limited)
			cancel()
			k.describe(&info)
		}
		all = append(all, info)
	}
	if len(all) == 0 {
		_, err = st.App(app)
	}
	return all, err
}

func (k *archiveKeeper) describe(info *api.ArchiveInfo) {
	for _, s := range k.replicator.Summary().Spans {
		info.Spans = append(info.Spans, api.BackupSpan(s))
	}
	for _, p := range k.replicator.Summary().Fulls {
		covers := func(s api.BackupSpan) bool { return !s.From.After(p.Time()) && !s.To.Before(p.Time()) }
		if slices.ContainsFunc(info.Spans, covers) {
			info.Full = append(info.Full, p.Time())
		}
		if k.replicator.Damaged(p) {
			info.Damaged = append(info.Damaged, p.Time())
		}
	}
	if a := k.running.Load(); a != nil {
		info.Progress = a.name + ": " + a.meter.String()
	}
	for _, c := range k.replicator.Copies() {
		info.Copies = append(info.Copies, api.BackupCopy{Place: c.Place, Bytes: c.Bytes, Partial: c.Partial,
			Failure: control.FailureText(c.Failure)})
	}
	v, err := k.Store.State().Volume(info.App, info.Volume)
	info.OneHost = err == nil && v.Node == k.Self && len(info.Copies) == 1
	k.mu.Lock()
	defer k.mu.Unlock()
	info.Failure = control.FailureText(cmp.Or(k.failures[archive.Full], k.failures[archive.Log]))
}

func (m *Manager) BackUp(
	ctx context.Context, app cluster.AppName, volume cluster.VolumeName, in api.BackUp, send func(api.Progress),
) (*api.DeployResult, error) {
	return m.RunReported(ctx, app, send, "the backup failed", func(r *control.Report) (string, error) {
		k, err := m.keeperFor(ctx, app, volume, in.Action)
		if err != nil {
			return "", err
		}
		switch in.Action {
		case api.BackUpOn:
			return "automatic backups are on", nil
		case api.BackUpOff:
			k.releaseLog(ctx)
			return "automatic backups are off", nil
		case api.BackUpVerify:
			r.Step("Testing a restore of the latest backup")
			result, err := k.testRestore(ctx, r)
			if err != nil && k.replicator.Damaged(k.replicator.Summary().Full) {
				err = cluster.Conflict("data_backup", "the latest backup failed its restore test").Because("%s", control.FailureText(err)).
					WithFix("a new backup stores the damaged part again", "paas volumes backup %s -a %s", volume, app)
			}
			return "the latest backup can be restored: " + result, control.Explain(err, "the latest backup failed its restore test", app)
		}
		result, err := k.backUpNow(ctx, r)
		if err != nil {
			return "", err
		}
		return result, m.awaitStateWith(ctx, r, k.id)
	})
}

// keeperFor gives a volume the archive and the schedule that an action of api.BackUp asks for.
func (m *Manager) keeperFor(ctx context.Context, app cluster.AppName, volume cluster.VolumeName, action string) (*archiveKeeper, error) {
	v, err := m.Store.State().Volume(app, volume)
	if err != nil {
		return nil, err
	}
	if err := m.Authorize(command.KeepArchive{By: m.By(ctx), App: app, Volume: volume}); err != nil {
		return nil, err
	}
	if PendingArchive(m.Store.State(), v) != nil {
		return nil, cluster.Conflict("data_backup", "volume %s is still being restored from the bucket", volume).
			WithFix("follow its progress", "paas events -a %s", app)
	}
	if action == api.BackUpNow && !v.Written {
		return nil, NoDataYet(v, cluster.Conflict("data_backup", "the backup was not created").
			WithFix("attach it first", "paas volumes attach %s /data -a %s", volume, app))
	}
	if action == api.BackUpOn || action == api.BackUpOff || action == api.BackUpNow && m.Store.State().ArchiveOf(app, volume) == nil {
		undecided := action == api.BackUpNow && m.Store.State().Supports(cluster.LevelBackupDefaults)
		if _, err := m.Store.Propose(ctx, command.KeepArchive{By: m.By(ctx), ID: cluster.ArchiveID(identity.NewID()),
			App: app, Volume: volume, Scheduled: action == api.BackUpOn, Default: undecided}); err != nil {
			return nil, err
		}
	}
	x := m.Store.State().ArchiveOf(app, volume)
	if x == nil {
		return nil, cluster.NotFound("data_backup", "volume %s has no backups", volume).
			WithFix("create one", "paas volumes backup %s -a %s", volume, app)
	}
	return m.keeper(ctx, x.ID)
}

// NoDataYet completes the refusal of a volume that no replica has mounted. Its hint stays if the volume is not attached.
func NoDataYet(v *cluster.Volume, refused *cluster.Error) error {
	refused = refused.Because("volume %s has no data yet", v.Name)
	if !v.Attached() {
		return refused
	}
	return refused.WithDetails("it gets data when a replica of "+string(v.FirstAttachment().Process)+" starts",
		"paas status -a %s", v.AppOf(v.FirstAttachment()))
}

func (m *Manager) BackupStorage(ctx context.Context) (*api.BackupStorageInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	settings := cmp.Or(st.BackupSettings(), &cluster.BackupSettings{})
	info := &api.BackupStorageInfo{Bucket: settings.Bucket, State: m.StateBackup(), RestoreTest: settings.Test}
	if settings.Bucket != nil {
		if bucket := m.BucketFor(settings); bucket != nil {
			info.Warnings = bucket.Warnings(ctx)
		}
		info.Failures = m.bucketFailures(settings.Bucket.URL)
	}
	info.Warnings = append(info.Warnings, formerBucketWarnings(settings)...)
	return info, nil
}

func (m *Manager) SetBackupStorage(ctx context.Context, in api.BackupStorage) error {
	if settings := m.Store.State().BackupSettings(); settings != nil && settings.Test {
		return cluster.Conflict("bucket", "this cluster is a restore test, and writes to no bucket").
			WithHint("to use it in production, restore again without --test")
	}
	set := command.SetBucket{By: m.By(ctx), Bucket: in.Bucket}
	if in.Bucket != nil {
		bucket, err := m.openBucket(in.Bucket, in.Secret)
		if err != nil {
			return err
		}
		defer bucket.Close()
		limited, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		if err := bucket.Probe(limited); err != nil {
			return cluster.Invalid("bucket", "the bucket was not set").Because("paas could not %s", control.FailureText(err)).
				WithHint("check the URL, key ID and secret; the bucket must exist, and the key needs write, read, " +
					"list and delete permissions")
		}
		if _, err := m.Key(ctx); err != nil {
			return err
		}
		if set.Secret, err = m.Sealer.Seal([]byte(in.Secret.Reveal()), archive.BucketPurpose); err != nil {
			return err
		}
	}
	_, err := m.Store.Propose(ctx, set)
	if err == nil && m.Store.State().BackupSettings() != nil {
		m.InvalidateListings()      // the same URL may be a new bucket
		m.releaseCopiedBuckets(ctx) // so that the user is warned only of a bucket that is needed
	}
	return err
}

func (m *Manager) BackupKey(ctx context.Context) (*api.BackupKey, error) {
	if _, err := m.Store.Propose(ctx, command.Audit{By: m.By(ctx), Action: "backup.revealed",
		Text: "the backup key was read"}); err != nil {
		return nil, err
	}
	key, err := m.Key(ctx)
	return &api.BackupKey{Key: key.Reveal()}, err
}

// hiddenArchive reports whether x is a leftover of an earlier app, and the caller lacks role in the whole cluster.
func hiddenArchive(ctx context.Context, st *cluster.State, role cluster.Role, x *cluster.Archive) bool {
	return !rest.ActorFrom(ctx).May(role, "") && st.IsLeftoverArchive(x)
}
