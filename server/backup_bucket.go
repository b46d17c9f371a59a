package server

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/archive"
	"paas/server/backupfile"
	"paas/server/databases"
	"paas/server/outgoing"
	"paas/server/statebackup"
	"paas/store/codec"
)

// BucketSource names scheduled backups in a bucket.
type BucketSource struct {
	Bucket *cluster.Bucket
	Secret cluster.Redacted
	// Passphrase is the cluster's backup key.
	Passphrase cluster.Redacted
	// Backup is the ID of a backup; "" is the newest.
	Backup string
	// Wait is the time that the restored cluster gives hosts with volumes to return, before it refills the volumes.
	Wait time.Duration
	// Test restores a cluster that writes nothing to the bucket, and starts no background work.
	Test bool

	// dial replaces the network to the bucket in tests.
	dial mesh.DialFunc
}

// BucketBackup describes a backup in a bucket, and the effect of restoring it on each volume.
type BucketBackup struct {
	*backupfile.Verified
	Backup  statebackup.Backup `json:"backup"`
	Volumes []RestoredVolume   `json:"volumes,omitempty"`
	// Warnings names the newer data in the bucket that a restore of this backup does not get.
	Warnings []string `json:"warnings,omitempty"`
}

// RestoredVolume is a volume in a backup of the state.
type RestoredVolume struct {
	App  cluster.AppName    `json:"app"`
	Name cluster.VolumeName `json:"name"`
	// Until is the time of its newest data in the bucket; zero if it has no backup.
	Until time.Time `json:"until,omitzero"`
	// Advice holds the options for a volume without a backup.
	Advice string `json:"advice,omitempty"`
}

// open returns the bucket, which the caller closes, and its backups. There is at least one.
func (s BucketSource) open(ctx context.Context) (*archive.Bucket, statebackup.Repository, []statebackup.Backup, error) {
	bucket, err := archive.NewBucket(s.Bucket, s.Secret, outgoing.Guard{Inside: true, Dial: s.dial})
	if err != nil {
		return nil, statebackup.Repository{}, nil, err
	}
	repository := statebackup.Repository{Storage: bucket, Key: cluster.Redacted(strings.TrimSpace(s.Passphrase.Reveal()))}
	all, err := repository.Require(ctx)
	if err != nil {
		bucket.Close()
		return nil, repository, nil, err
	}
	return bucket, repository, all, nil
}

// ListBucket returns the scheduled backups in a bucket, the oldest first. It needs no server.
func ListBucket(ctx context.Context, from BucketSource) ([]statebackup.Backup, error) {
	bucket, _, all, err := from.open(ctx)
	if err == nil {
		bucket.Close()
	}
	return all, err
}

// VerifyBucket reads a whole backup in a bucket, and lists the backups of its volumes.
func VerifyBucket(ctx context.Context, from BucketSource) (*BucketBackup, error) {
	keep := func(st *cluster.State, _ backupfile.Head, _ []RestoredVolume) (*cluster.State, error) { return st, nil }
	b, err := from.read(ctx, keep, backupfile.Verify)
	for i := 0; err == nil && i < len(b.Volumes); i++ {
		if v := &b.Volumes[i]; v.Until.IsZero() { // its cluster probably still runs
			v.Advice = fmt.Sprintf("make one: paas volumes backup %s -a %s", v.Name, v.App)
		}
	}
	return b, err
}

// RestoreBucket is Restore for a backup in a bucket. The server that starts in dir then refills the volumes that no
// host has any more. It refuses if a server of the cluster still responds.
func RestoreBucket(ctx context.Context, dir string, from BucketSource) (*BucketBackup, error) {
	return from.read(ctx, func(st *cluster.State, h backupfile.Head, volumes []RestoredVolume) (*cluster.State, error) {
		if err := noServerResponds(ctx, st); err != nil {
			return nil, err
		}
		sealer, err := identity.NewSealer(h.SealKey)
		if err != nil {
			return nil, err
		}
		secret, err := sealer.Seal([]byte(from.Secret.Reveal()), databases.BucketPurpose)
		now := time.Now().UTC()
		st = databases.WithInheritedArchives(withNodesDown(withAdvice(st, volumes, now), now), now, from.Wait)
		if st = asRestored(withBucket(st, from.Bucket, secret), now); from.Test {
			st = asRestoreTest(st, now)
		}
		return st, err
	}, func(passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
		return Restore(ctx, dir, passphrase, r)
	})
}

// stateChange returns the state to use in place of a backup's.
type stateChange func(*cluster.State, backupfile.Head, []RestoredVolume) (*cluster.State, error)

// read passes a backup in the bucket to take as a file, with the state that change returns.
func (s BucketSource) read(ctx context.Context, change stateChange, take backupTaker) (*BucketBackup, error) {
	bucket, repository, all, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	defer bucket.Close()
	found := &BucketBackup{}
	if found.Backup, err = statebackup.Choose(all, s.Backup); err != nil {
		return nil, err
	}
	contents, err := repository.Open(ctx, found.Backup)
	if err != nil {
		return nil, statebackup.Unreadable(err)
	}
	file := bytes.NewReader(contents.State)
	head, err := backupfile.ReadHead(file)
	if err != nil {
		return nil, err
	}
	_, st, err := codec.ReadBackup(file)
	if err != nil {
		return nil, err
	}
	if s.Backup == "" {
		if err := repository.CheckOriginalStopped(ctx, st, found.Backup, all); err != nil {
			return nil, err
		}
	}
	if st, found.Warnings, err = withLatestArchives(ctx, st, bucket, repository.Key, all); err != nil {
		return nil, statebackup.Unreadable(err)
	}
	for _, former := range st.BackupSettings().Former {
		found.Warnings = append(found.Warnings, "some backups may still be only in the former bucket "+former.Bucket.URL+
			"; they are not listed here, but a recovery uses them, so keep that bucket")
	}
	if found.Volumes, err = volumesIn(ctx, repository, databases.WithInheritedArchives(st, time.Now(), 0), st); err != nil {
		return nil, statebackup.Unreadable(err)
	}
	if st, err = change(st, head, found.Volumes); err != nil {
		return nil, err
	}
	found.Verified, err = asBackupFile(ctx, head, st, func(ctx context.Context, w io.Writer) error {
		return statebackup.Unreadable(writeParts(ctx, contents, backupfile.PartWriter{Writer: w}))
	}, take)
	return found, err
}

// writeParts writes the parts of a backup in the bucket in the format of a backup file.
func writeParts(ctx context.Context, contents *statebackup.Contents, out backupfile.PartWriter) error {
	known := map[string]bool{}
	err := contents.Parts(ctx, func(head []byte, body func(io.Writer) error) error {
		var h backupfile.PartHead
		if err := cbor.Unmarshal(head, &h); err != nil {
			return backupfile.Damaged("part of it cannot be read").Wrap(err)
		}
		if h.Known = h.Kind == backupfile.PartImage && known[h.Content.Digest]; h.Known {
			body = nil
		}
		known[h.Content.Digest] = true
		return out.WritePart(h, body)
	})
	if err != nil {
		return err
	}
	return out.WritePart(backupfile.PartHead{Kind: backupfile.PartEnd}, nil)
}

// volumesIn describes the volumes of the state was. restored is that state with inherited archives.
func volumesIn(ctx context.Context, repository statebackup.Repository, restored, was *cluster.State) (all []RestoredVolume, err error) {
	for v := range was.Volumes() {
		app, err := was.App(v.App)
		if err != nil || v.Destroyed || v.Incomplete || app.Service != nil && v.Name != app.Service.Volume() {
			continue
		}
		found := RestoredVolume{App: v.App, Name: v.Name}
		for _, point := range databases.RecoveryPoints(restored, v) {
			pieces, err := repository.PiecesOf(ctx, point.Archive)
			if err != nil {
				return nil, err
			}
			if spans := pieces.Summary().Spans; len(spans) > 0 {
				if found.Until = spans[len(spans)-1].To; !point.Moment.IsZero() && point.Moment.Before(found.Until) {
					found.Until = point.Moment
				}
				break
			}
		}
		if found.Until.IsZero() {
			found.Advice = databases.AdviceWithoutBackup(app, v)
		}
		if v.Written || !found.Until.IsZero() {
			all = append(all, found)
		}
	}
	return all, nil
}
