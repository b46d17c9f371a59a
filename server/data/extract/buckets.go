package extract

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/cluster"
	"paas/identity"
	"paas/server/data/archive"
)

// Buckets is the bucket of a cluster together with its former ones, which may still have the only copy of a backup.
type Buckets struct {
	key    cluster.Redacted
	places map[string]archive.Location
	former map[string]*archive.Bucket
}

// OpenBuckets adds the former buckets in settings to bucket. sealKey decrypts their secrets, and key the backups. It sends no
// request.
func OpenBuckets(bucket *archive.Bucket, key cluster.Redacted, settings *cluster.BackupSettings, sealKey []byte) (*Buckets, error) {
	b := &Buckets{key: key, places: map[string]archive.Location{"the bucket": archive.Offsite{Location: bucket}},
		former: map[string]*archive.Bucket{}}
	sealer, err := identity.NewSealer(sealKey)
	if err != nil {
		return nil, err
	}
	for _, former := range settings.Former {
		url := former.Bucket.URL
		secret, err := sealer.Open(former.Secret, archive.BucketPurpose)
		if err == nil {
			b.former[url], err = bucket.Other(&former.Bucket, cluster.Redacted(secret))
		}
		if err != nil {
			return nil, fmt.Errorf("open the former bucket %s: %w", url, err)
		}
		b.places[url] = archive.Former{Location: b.former[url]}
	}
	return b, nil
}

// Close ends the idle connections to the former buckets.
func (b *Buckets) Close() {
	for _, former := range b.former {
		former.Close()
	}
}

// Archive lists an archive. It omits a former bucket that cannot be listed; see Warnings.
func (b *Buckets) Archive(ctx context.Context, id cluster.ArchiveID) (*archive.Replicator, error) {
	source, err := archive.NewReplicator(archive.Config{ID: id, Key: b.key, Others: func() map[string]archive.Location { return b.places }})
	if err == nil {
		err = source.Refresh(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, c := range source.Copies() {
		if c.Former && c.Failure != nil { // so that the next archive does not wait for it again
			delete(b.places, c.Place)
		}
	}
	return source, nil
}

// Warnings names the former buckets for users.
func (b *Buckets) Warnings() (all []string) {
	for _, url := range slices.Sorted(maps.Keys(b.former)) {
		advice := "; keep it"
		if b.places[url] == nil {
			advice = ", which cannot be read now"
		}
		all = append(all, "some backups may be only in the former bucket "+url+advice)
	}
	return all
}
