package recovery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/data/backupfile"
	"paas/server/data/backups"
	"paas/server/data/statebackup"
	"paas/store/codec"
	"paas/store/command"
)

const (
	// stateSettle lets a burst of changes end, and stateGap is the minimum time between two backups of the state.
	stateSettle = time.Second
	stateGap    = 10 * time.Second
	// stateListEvery is the interval at which the leader checks for missing backups, and for restored copies of its
	// cluster.
	stateListEvery  = 10 * time.Minute
	statePruneEvery = 6 * time.Hour
	// partialBackup is the fingerprint of a backup that lacks an image or a repository.
	partialBackup = "partial"
)

// stateProgress is the leader's memory of one bucket.
type stateProgress struct {
	settings         *cluster.BackupSettings
	newest           statebackup.Backup // of this cluster
	fork             time.Time          // the last restore of another cluster from these backups
	listedAt, pruned time.Time
	failures         int
	wanted           bool // a user waits for the next backup, whether or not it seems due
	described        map[cluster.ArchiveID]cluster.VolumeID
}

// runSchedule makes backups whenever they are due, until ctx ends.
func (m *Manager) runSchedule(ctx context.Context) error {
	defer m.config.Backups.ReportStateBackup(nil, nil)
	var p stateProgress
	for {
		st, began := m.Store.State(), time.Now()
		if settings := st.BackupSettings(); settings != p.settings {
			p = stateProgress{settings: settings, described: map[cluster.ArchiveID]cluster.VolumeID{}}
			m.config.Backups.ReportStateBackup(nil, nil)
		}
		var made bool
		var err error
		if backups.WritesBucket(p.settings) {
			made, err = m.saveIfDue(ctx, &p)
			m.report(ctx, &p, err)
		}
		m.pause(ctx, &p, func(ctx context.Context) {
			switch {
			case err != nil:
				waiting, cancel := context.WithTimeout(ctx, wait.Delay(stateGap, backups.RetryDelay, p.failures))
				_ = m.Until(waiting, func(st *cluster.State) (bool, error) { return st.BackupSettings() != p.settings, nil })
				cancel()
			case made: // a large state takes at most 20 % of the time
				_ = wait.Sleep(ctx, min(max(stateGap, 4*time.Since(began)), time.Minute))
			default:
				_ = m.AwaitChange(ctx, st, stateListEvery)
			}
			_ = wait.Sleep(ctx, stateSettle)
		})
		if ctx.Err() != nil {
			return nil
		}
	}
}

// pause runs sleep, and ends it early if a user waits for a backup.
func (m *Manager) pause(ctx context.Context, p *stateProgress, sleep func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	wanted := make(chan bool, 1)
	go func() {
		wanted <- wait.For(ctx, m.config.Backups.StateWanted())
		cancel()
	}()
	sleep(ctx)
	cancel()
	p.wanted = <-wanted
}

// report publishes the result, and records the first of several failures.
func (m *Manager) report(ctx context.Context, p *stateProgress, err error) {
	m.config.Backups.ReportStateBackup(p.settings.Bucket, &api.StateBackup{ID: p.newest.ID, At: p.newest.At, Failure: control.FailureText(err)})
	if err == nil {
		p.failures = 0
	} else {
		p.failures++
		if p.failures == 1 && ctx.Err() == nil {
			m.Log.Warn("scheduled backup of the cluster state failed", "err", err)
			m.Audit(ctx, "backup.failed", "", "", "the scheduled backup of the cluster state failed: %s", control.FailureText(err))
		}
	}
}

func (m *Manager) saveIfDue(ctx context.Context, p *stateProgress) (made bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, backups.TimeLimit)
	defer cancel()
	bucket := m.config.Backups.BucketFor(p.settings)
	key, err := m.config.Backups.Key(ctx)
	if err != nil || bucket == nil {
		return false, cmp.Or(err, errors.New("the bucket settings are not usable; set them again: paas backup storage set URL"))
	}
	repository := statebackup.Repository{Storage: bucket, Key: key}
	if p.wanted || time.Since(p.listedAt) >= stateListEvery {
		if err := m.list(ctx, repository, p); err != nil {
			return false, err
		}
	}
	undescribed := describeArchives(ctx, m.Store.State(), bucket, key, p) // the newest state needs no descriptions
	defer func() { err = cmp.Or(err, undescribed) }()
	// A backup after another cluster's restore shows a later restore that this cluster outlived it.
	if !p.wanted && p.newest.Fingerprint == fingerprint(m.Store.State()) && !p.fork.After(p.newest.At) &&
		time.Since(p.newest.At).Abs() < statebackup.Every-2*stateListEvery {
		return false, nil
	}
	if err := m.save(ctx, repository, p); err != nil {
		return false, err
	}
	if time.Since(p.pruned) >= statePruneEvery {
		err := errors.Join(repository.Prune(ctx, p.settings.RestoredAt, time.Now()), pruneDescriptions(ctx, m.Store.State(), bucket, key))
		if err != nil && ctx.Err() == nil {
			m.Log.Warn("failed to remove old backups of the cluster state", "err", err)
		}
		p.pruned = time.Now()
	}
	return true, nil
}

func (m *Manager) list(ctx context.Context, repository statebackup.Repository, p *stateProgress) error {
	all, _, err := repository.List(ctx)
	if err != nil {
		return err
	}
	if p.newest.ID != "" && !slices.ContainsFunc(all, func(b statebackup.Backup) bool { return b.ID == p.newest.ID }) {
		clear(p.described) // the bucket may have been emptied
		m.config.Backups.InvalidateListings()
	}
	known := p.fork
	p.newest, p.listedAt = statebackup.Backup{}, time.Now()
	for _, b := range all {
		if b.RestoredAt.Equal(p.settings.RestoredAt) {
			p.newest = b
		} else if b.RestoredAt.After(p.settings.RestoredAt) && b.RestoredAt.After(p.fork) && b.RestoredAt.Before(p.listedAt) {
			p.fork = b.RestoredAt
		}
	}
	if p.fork.After(known) && p.fork.After(p.newest.At) {
		m.Audit(ctx, "backup.forked", "", "", "another cluster was restored from this cluster's backups at %s", format.Second(p.fork))
	}
	return nil
}

// save makes one backup. If images or repositories are out of reach, it saves the rest and then fails.
func (m *Manager) save(ctx context.Context, repository statebackup.Repository, p *stateProgress) error {
	w, err := repository.Begin(ctx, p.settings.RestoredAt, m.config.TempDir)
	if err != nil {
		return err
	}
	var lacks error
	for app := range m.Store.State().RepositoryOwners() {
		syncErr := m.config.Git.Sync(ctx, app.Name)
		lacks = cmp.Or(lacks, syncErr)
	}
	st, err := m.Store.Read(ctx)
	if err != nil {
		return err
	}
	by, mark := control.Platform(), fingerprint(st)
	lacks = cmp.Or(m.addParts(ctx, w, st), lacks)
	if lacks != nil {
		if mark = partialBackup + mark; mark == p.newest.Fingerprint && time.Since(p.newest.At).Abs() < statebackup.Every {
			return lacks
		}
	}
	head := backupfile.Head{Format: backupfile.FullFormat, SealKey: m.config.SealKey}
	made, err := w.Commit(ctx, by.At, mark, func(to io.Writer) error {
		if err := backupfile.WriteHead(to, head); err != nil {
			return err
		}
		return codec.WriteBackup(to, st)
	})
	if err != nil {
		return err
	}
	p.newest = made
	if lacks != nil {
		return lacks
	}
	if _, err := m.Store.Propose(ctx, command.NoteBackup{By: by}); err != nil && ctx.Err() == nil {
		m.Log.Warn("failed to record the backup time", "err", err) // the backup itself is complete
	}
	return nil
}

// addParts adds all repositories and images that it can, and returns the first failure.
func (m *Manager) addParts(ctx context.Context, w *statebackup.Writer, st *cluster.State) (first error) {
	add := func(h backupfile.PartHead, body func(io.Writer) error) error {
		return w.Add(ctx, h, partKey(st, h), body)
	}
	required := backupfile.Required(st)
	for _, app := range required.Repositories {
		err := m.packRepository(ctx, st, app, add)
		first = cmp.Or(first, err)
	}
	for _, image := range required.Images {
		if err := m.packImage(ctx, image, add); cluster.KindOf(err) != cluster.KindNotFound { // such an image cannot run, either
			first = cmp.Or(first, err)
		}
	}
	return first
}

// partKey identifies the content of a part. A new form would upload all parts again.
func partKey(st *cluster.State, h backupfile.PartHead) string {
	if h.Kind == backupfile.PartImage {
		return h.Content.Digest
	}
	owner, _ := st.RepositoryOwner(h.App) // the part was made from it
	return strings.Join(append([]string{h.Kind, string(owner.Key()), strings.Join(h.Shallow, ",")}, tipsOf(st, h.App)...), " ")
}

// fingerprint changes when the state changes in a way that matters for a restore. A change that it misses delays a backup
// by at most statebackup.Every.
func fingerprint(st *cluster.State) string {
	sum := sha256.New()
	fmt.Fprintln(sum, st.LastEdit())
	for v := range st.Volumes() { // LastEdit misses changes of volumes and certificates
		fmt.Fprintln(sum, v.ID, v.Name, v.Node, v.Written, v.Incomplete)
	}
	for x := range st.Archives() { // and new archives
		fmt.Fprintln(sum, x.ID)
	}
	for f := range st.Files("certificates/") {
		fmt.Fprintln(sum, f.Key, f.ModifiedAt.Unix())
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:8])
}
