package recovery

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/identity"
	"paas/server/control/outgoing"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
	"paas/server/data/backups"
	"paas/server/data/extract"
	"paas/server/data/nodeio"
	"paas/server/data/statebackup"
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
	// ReadData makes VerifyBucket download the newest backup of each volume.
	ReadData bool

	// Dial replaces the network to the bucket in tests.
	Dial mesh.DialFunc
}

// BucketBackup describes a backup in a bucket, and the effect of restoring it on each volume.
type BucketBackup struct {
	*backupfile.Verified
	Backup  statebackup.Backup `json:"backup"`
	Volumes []RestoredVolume   `json:"volumes,omitempty"`
	// Warnings names the newer data in the bucket that a restore of this backup does not get.
	Warnings []string `json:"warnings,omitempty"`
}

// open returns the bucket, which the caller closes, and the repository in it. It sends no request.
func (s BucketSource) open() (*archive.Bucket, statebackup.Repository, error) {
	bucket, err := archive.NewBucket(s.Bucket, s.Secret, outgoing.Guard{Inside: true, Dial: s.Dial})
	return bucket, statebackup.Repository{Storage: bucket, Key: cluster.Redacted(strings.TrimSpace(s.Passphrase.Reveal()))}, err
}

// ListBucket returns the scheduled backups in a bucket, the oldest first. There is at least one.
func ListBucket(ctx context.Context, from BucketSource) ([]statebackup.Backup, error) {
	bucket, repository, err := from.open()
	if err != nil {
		return nil, err
	}
	defer bucket.Close()
	return repository.Require(ctx)
}

// VerifyBucket reads a whole backup in a bucket, and checks that the newest backup of each volume is complete.
func VerifyBucket(ctx context.Context, from BucketSource) (*BucketBackup, error) {
	return from.read(ctx, func(st *cluster.State, _ backupfile.Head, found *BucketBackup) (*cluster.State, error) {
		for i, v := range found.Volumes {
			if v.Until.IsZero() { // its cluster probably still runs
				found.Volumes[i].Advice = "make one: " + v.backupCommand()
			}
		}
		return st, statebackup.Unreadable(from.verifyVolumes(ctx, found.Volumes))
	}, (*backupfile.Reader).Verify)
}

// FromBucket passes a backup in a bucket to restore. Its state makes the restored cluster refill the volumes that no node
// has any more. It refuses if a server of the cluster still responds.
func FromBucket(ctx context.Context, from BucketSource, restore ReadFunc) (*BucketBackup, error) {
	return from.read(ctx, func(st *cluster.State, h backupfile.Head, found *BucketBackup) (*cluster.State, error) {
		if err := noServerResponds(ctx, st); err != nil {
			return nil, err
		}
		sealer, err := identity.NewSealer(h.SealKey)
		if err != nil {
			return nil, err
		}
		secret, err := sealer.Seal([]byte(from.Secret.Reveal()), archive.BucketPurpose)
		now := time.Now().UTC()
		st = backups.WithInheritedArchives(withNodesDown(withAdvice(st, found.Volumes, now), now), now, from.Wait)
		st = asRestored(withBucket(st, from.Bucket, secret), now)
		if from.Test {
			st = asRestoreTest(st, now)
		}
		if setting.Floating(st) != "" || setting.KeepsDNS(st) {
			found.Warnings = append(found.Warnings, "this cluster takes over the original's floating address or DNS records when it starts")
		}
		return st, err
	}, restore)
}

// A ReadFunc reads a backup to its end.
type ReadFunc func(*backupfile.Reader) (*backupfile.Verified, error)

// stateChange returns the state to use in place of a backup's.
type stateChange func(*cluster.State, backupfile.Head, *BucketBackup) (*cluster.State, error)

// read passes a backup in the bucket to take, with the state that change returns.
func (s BucketSource) read(ctx context.Context, change stateChange, take ReadFunc) (*BucketBackup, error) {
	bucket, repository, err := s.open()
	if err != nil {
		return nil, err
	}
	defer bucket.Close()
	stored, err := repository.Find(ctx, s.Backup)
	if err != nil {
		return nil, err
	}
	st, warnings, err := withLatestArchives(ctx, stored, bucket, repository.Key)
	if err != nil {
		return nil, statebackup.Unreadable(err)
	}
	buckets, err := extract.OpenBuckets(bucket, repository.Key, st.BackupSettings(), stored.Head.SealKey)
	if err != nil {
		return nil, statebackup.Unreadable(err)
	}
	defer buckets.Close()
	found := &BucketBackup{Backup: stored.Backup}
	if found.Volumes, err = volumesIn(ctx, buckets, st); err != nil {
		return nil, statebackup.Unreadable(err)
	}
	found.Warnings = slices.Concat(warnings, buckets.Warnings(), gapWarnings(found.Volumes))
	if st, err = change(st, stored.Head, found); err != nil {
		return nil, err
	}
	err = nodeio.Piped(ctx, func(ctx context.Context, w io.Writer) error {
		return statebackup.Unreadable(stored.Contents.WriteParts(ctx, w))
	}, func(parts io.Reader) error {
		b, err := backupfile.NewReader(stored.Head, st, parts)
		if err == nil {
			found.Verified, err = take(b)
		}
		return err
	})
	return found, err
}
