package recovery

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/identity"
	"paas/server/control/outgoing"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
	"paas/server/data/backups"
	"paas/server/data/extract"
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

// open returns the bucket, which the caller closes, and its backups. There is at least one.
func (s BucketSource) open(ctx context.Context) (*archive.Bucket, statebackup.Repository, []statebackup.Backup, error) {
	bucket, err := archive.NewBucket(s.Bucket, s.Secret, outgoing.Guard{Inside: true, Dial: s.Dial})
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

// VerifyBucket reads a whole backup in a bucket, and checks that the newest backup of each volume is complete.
func VerifyBucket(ctx context.Context, from BucketSource) (*BucketBackup, error) {
	check := RestoredVolume.checkPacks
	if from.ReadData {
		check = RestoredVolume.readData
	}
	b, err := from.read(ctx, func(st *cluster.State, _ backupfile.Head, volumes []RestoredVolume) (*cluster.State, error) {
		return st, statebackup.Unreadable(verifyVolumes(ctx, volumes, check))
	}, backupfile.Verify)
	for i := 0; err == nil && i < len(b.Volumes); i++ {
		if v := &b.Volumes[i]; v.Until.IsZero() { // its cluster probably still runs
			v.Advice = "make one: " + v.backupCommand()
		}
	}
	return b, err
}

// FromBucket passes a backup in a bucket to restore. Its state makes the restored cluster refill the volumes that no node
// has any more. It refuses if a server of the cluster still responds.
func FromBucket(ctx context.Context, from BucketSource, restore backupTaker) (*BucketBackup, error) {
	takesEntry := false
	found, err := from.read(ctx, func(st *cluster.State, h backupfile.Head, volumes []RestoredVolume) (*cluster.State, error) {
		if err := noServerResponds(ctx, st); err != nil {
			return nil, err
		}
		sealer, err := identity.NewSealer(h.SealKey)
		if err != nil {
			return nil, err
		}
		secret, err := sealer.Seal([]byte(from.Secret.Reveal()), archive.BucketPurpose)
		now := time.Now().UTC()
		st = backups.WithInheritedArchives(withNodesDown(withAdvice(st, volumes, now), now), now, from.Wait)
		st = asRestored(withBucket(st, from.Bucket, secret), now)
		if from.Test {
			st = asRestoreTest(st, now)
		}
		takesEntry = setting.Floating(st) != "" || setting.KeepsDNS(st)
		return st, err
	}, restore)
	if err == nil && takesEntry {
		found.Warnings = append(found.Warnings, "this cluster takes over the original's floating address or DNS records when it starts")
	}
	return found, err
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
	head, st, err := contents.Decode()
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
	buckets, err := extract.OpenBuckets(bucket, repository.Key, st.BackupSettings(), head.SealKey)
	if err != nil {
		return nil, statebackup.Unreadable(err)
	}
	defer buckets.Close()
	if found.Volumes, err = volumesIn(ctx, buckets, st); err != nil {
		return nil, statebackup.Unreadable(err)
	}
	found.Warnings = slices.Concat(found.Warnings, buckets.Warnings(), gapWarnings(found.Volumes))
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
