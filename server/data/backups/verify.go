package backups

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/data/archive"
	"paas/server/data/archive/chunk"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/store/command"
)

// restoreTestDue reports whether an archive with backups needs a restore test. Backups expire only after a newer one
// has passed, so a short retention period needs more tests.
func restoreTestDue(x *cluster.Archive, retention time.Duration, now time.Time) bool {
	last, wait := x.CreatedAt, restoreTestRetry
	if x.Rehearsal != nil {
		last = x.Rehearsal.At
		if !x.Rehearsal.Failed {
			wait = min(restoreTestEvery, retention)
		}
	}
	return x.EndedAt.IsZero() && (now.Sub(last) >= wait || last.Sub(now) > cluster.MaxClockLead)
}

// testOutdated reports whether a read has met a damaged pack since the last restore test, or a backup has replaced the one
// that failed it.
func (k *archiveKeeper) testOutdated() bool {
	x, saved := k.record(), k.replicator.Summary().Full.Time()
	replaced := x.Rehearsal != nil && x.Rehearsal.Failed && saved.After(x.Rehearsal.At) && saved.Before(time.Now())
	unrecorded := func(pack string) bool { return !strings.Contains(x.DamagedPacks, pack) }
	return x.EndedAt.IsZero() && (replaced || slices.ContainsFunc(k.replicator.DamagedPacks(), unrecorded))
}

func (k *archiveKeeper) testRestoreIfDue(ctx context.Context) error {
	if !restoreTestDue(k.record(), k.retention(), time.Now()) && !k.testOutdated() || len(k.replicator.Summary().Spans) == 0 {
		return nil
	}
	defer k.turns.take(ctx)()
	_, err := k.testRestore(ctx, nil)
	return err
}

// testRestore verifies the copies of the newest backup, restores it for a test, and records the result. report is nil
// unless a user has asked for the test, which then reads all packs instead of a sample.
func (k *archiveKeeper) testRestore(ctx context.Context, report *control.Report) (result string, err error) {
	k.replicator.AwaitListing(ctx) // it checks all copies
	r, err := k.choose(ctx, time.Time{})
	if err != nil {
		return "", err
	}
	limited, cancel := context.WithTimeout(ctx, TimeLimit)
	defer cancel()
	began, verify := time.Now(), k.replicator.Verify
	if report != nil {
		verify = k.replicator.VerifyAll
	}
	var proven time.Time
	damaged := verify(limited, r.pieces)
	result, err = r.Reporting(report).check(limited)
	tried := !errors.Is(err, errNoTrial)
	if !tried {
		err = needsTrial(k.record(), report != nil)
	}
	if err == nil && (tried || damaged == nil) { // a trial succeeds with any intact copy
		proven = r.pieces[0].Time()
	}
	onlyCopies := err == nil && damaged != nil && r.pieces[0].Chunked
	err = cmp.Or(damaged, err)
	if ctx.Err() != nil { // not a fault of the backup
		return "", ctx.Err()
	}
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Kind == cluster.KindUnavailable && e.Code == "node" {
		return "", err // the test has not begun, and stays due; a new leader has no connected node at first
	}
	by := k.By(ctx)
	_, unrecorded := k.Store.Propose(ctx, command.NoteRehearsal{By: by, ID: k.id, Backup: proven,
		DamagedPacks: strings.Join(k.replicator.DamagedPacks(), " "),
		Rehearsal: cluster.Rehearsal{At: by.At, Took: time.Since(began), Failed: err != nil, OnlyCopies: onlyCopies,
			Result: cmp.Or(control.FailureText(err), result)}})
	return result, cmp.Or(err, unrecorded)
}

// errNoTrial accompanies the result of a restore test that relies on the checksums alone.
var errNoTrial = errors.New("the backup was not restored")

// needsTrial returns an error if checksums are too little proof: the last test of a database has failed, perhaps in its trial
// restore, and no user has asked for this one.
func needsTrial(x *cluster.Archive, requested bool) error {
	if requested || x.Service == nil || x.Rehearsal == nil || !x.Rehearsal.Failed || x.Rehearsal.OnlyCopies {
		return nil
	}
	return fmt.Errorf("an earlier test failed, and the node has no room for a trial restore; to rely on the checksums: "+
		"paas databases backup %s --verify", x.App)
}

func (r *Restoration) check(ctx context.Context) (result string, err error) {
	switch full := r.pieces[0]; {
	case r.record().Service != nil:
		return r.checkDatabase(ctx)
	case full.Chunked && !r.replicator.Cached(ctx, full):
		return "all of its files exist, and those that were read from the bucket are intact", errNoTrial
	}
	return r.checkFiles(ctx)
}

func (r *Restoration) checkDatabase(ctx context.Context) (string, error) {
	st, app, err := r.FindApp(ctx, r.record().App)
	if err != nil {
		return "", err
	}
	release, err := st.Release(app.Name, app.Current)
	if err != nil {
		return "", err
	}
	// It needs little of its limit, and has to fit on the smallest host.
	node, end, err := r.oneOffs.Place(st, cluster.Process{MemoryBytes: 128 << 20}, release.Image.Arch)
	if err != nil {
		return "", err
	}
	defer end()
	need := scheduler.Need{On: node, DiskBytes: r.replicator.ContentBytes(ctx, r.pieces[0]), Headroom: true}
	if _, short := scheduler.Admit(st, r.spaces, need); short != nil && r.pieces[0].Chunked {
		return fmt.Sprintf("only checksums were tested, because node %s has no room for a trial restore", control.NodeName(st, node)), errNoTrial
	}
	return r.Load(ctx, node, mesh.Assignment{App: app.Name, Release: release.Version, Image: release.Image})
}

func (r *Restoration) checkFiles(ctx context.Context) (string, error) {
	names := map[string]bool{}
	err := nodeio.Piped(ctx, r.Stream, func(in io.Reader) error {
		for entries := tar.NewReader(in); ; {
			h, err := entries.Next()
			if errors.Is(err, io.EOF) {
				_, err = io.Copy(io.Discard, in)
				return err
			}
			if err != nil {
				return err
			}
			names[h.Name] = true
		}
	})
	if len(names) == 1 {
		return "1 file or directory read", err
	}
	return fmt.Sprintf("%d files and directories read", len(names)), err
}

// unrestorable reports whether a restore failed because of the backup itself, so that another attempt would fail too.
func unrestorable(err error) bool {
	return exitedWith(err, services.ReplayFailed) || errors.Is(err, archive.ErrNoIntactCopy) ||
		errors.Is(err, chunk.ErrUndecodable)
}

// fallback returns the latest data that can be restored although r cannot; nil if there is none. It tests databases on
// a node, in containers like a, which has no mount.
func (r *Restoration) fallback(ctx context.Context, node cluster.NodeID, a mesh.Assignment) (*Restoration, error) {
	r.replicator.AwaitListing(ctx)
	split := func(chain archive.Pieces) archive.Pieces { return r.replicator.Split(ctx, chain) }
	found, err := r.replicator.Pieces().LastRestorable(r.pieces, split, func(pieces archive.Pieces) (ok bool, err error) {
		candidate := &Restoration{archiveKeeper: r.archiveKeeper, pieces: pieces, moment: pieces.End()}
		if r.record().Service == nil {
			_, err = candidate.checkFiles(ctx)
		} else {
			_, err = candidate.Load(ctx, node, a)
		}
		if unrestorable(err) {
			return false, nil
		}
		return err == nil, err
	})
	if found == nil {
		return nil, err
	}
	return &Restoration{archiveKeeper: r.archiveKeeper, pieces: found, moment: found.End()}, nil
}
