package recovery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/archive"
	"paas/server/data/lineage"
	"paas/server/data/statebackup"
)

// describeArchives gives each archive of the cluster its description in the bucket, once in a leader's term, and again
// when its volume moves.
func describeArchives(ctx context.Context, st *cluster.State, bucket *archive.Bucket, key cluster.Redacted, p *stateProgress) error {
	for _, d := range lineage.Describe(st) {
		if source, done := p.described[d.ID]; done && source == d.Source.ID {
			continue
		}
		if err := bucket.Describe(ctx, key, d); err != nil {
			return err
		}
		p.described[d.ID] = d.Source.ID
	}
	return nil
}

// pruneDescriptions removes the descriptions of the cluster's archives that have expired.
func pruneDescriptions(ctx context.Context, st *cluster.State, bucket *archive.Bucket, key cluster.Redacted) error {
	all, _, err := bucket.Descriptions(ctx, key)
	for _, d := range all {
		if err == nil && d.Cluster.Equal(st.BackupSettings().RestoredAt) && st.Archive(d.ID) == nil {
			err = bucket.RemoveDescription(ctx, d.ID)
		}
	}
	return err
}

// withLatestArchives returns the state of a backup with the archives that its cluster began afterwards. The warnings name the
// newer data that a recovery from it does not get.
func withLatestArchives(
	ctx context.Context, stored statebackup.Found, bucket *archive.Bucket, key cluster.Redacted,
) (_ *cluster.State, warnings []string, err error) {
	described, damaged, err := bucket.Descriptions(ctx, key)
	if err != nil {
		return nil, nil, err
	}
	for _, id := range damaged {
		if stored.State.Archive(id) == nil {
			warnings = append(warnings, fmt.Sprintf("directory %s in the bucket has an unreadable description, and may have newer data", id))
		}
	}
	followed, elsewhere := lineage.Follow(stored.State, described)
	followed, refilled := lineage.FollowVolumes(stored.State, followed, described, time.Now().UTC())
	for _, v := range refilled {
		warnings = append(warnings, fmt.Sprintf("volume %s of %s was replaced after this backup of the state, and gets its data from "+
			"the bucket; to use the data on a surviving node, restore the latest state instead", v.Name, v.App))
	}
	for _, d := range elsewhere {
		text := fmt.Sprintf("the cluster restored at %s has other data for volume %s of %s", format.Second(d.Cluster), d.Volume, d.App)
		for _, b := range slices.Backward(stored.All) {
			if b.RestoredAt.Equal(d.Cluster) {
				text += "; to get that instead, restore with --backup " + b.ID
				break
			}
		}
		warnings = append(warnings, text)
	}
	return followed, warnings, nil
}
