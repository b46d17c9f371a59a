package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/archive"
	"paas/server/data/archive/chunk"
	"paas/server/data/backups"
	"paas/server/data/extract"
	"paas/server/data/volumes"
)

// RestoredVolume is a volume in a backup of the state.
type RestoredVolume struct {
	App  cluster.AppName    `json:"app"`
	Name cluster.VolumeName `json:"name"`
	// Until is the time of its newest data in the bucket; zero if it has no backup.
	Until time.Time `json:"until,omitzero"`
	// Advice holds the options for a volume without a backup.
	Advice string `json:"advice,omitempty"`

	// source and pieces have the data until that time.
	source *archive.Replicator
	pieces archive.Pieces
	// logUntil is the end of a later log that does not continue them, or zero.
	logUntil time.Time
}

// volumesIn describes the volumes of a state, with the data that a recovery would give them.
func volumesIn(ctx context.Context, buckets *extract.Buckets, st *cluster.State) (all []RestoredVolume, err error) {
	restored := backups.WithInheritedArchives(st, time.Now(), 0)
	for v := range st.Volumes() {
		app, err := st.App(v.App)
		if err != nil || v.Destroyed || v.Incomplete || app.Service != nil && v.Name != app.Service.Volume() {
			continue
		}
		found := RestoredVolume{App: v.App, Name: v.Name}
		for _, point := range backups.RecoveryPoints(restored, v) {
			source, err := buckets.Archive(ctx, point.Archive)
			if err != nil {
				return nil, err
			}
			if spans := source.Summary().Spans; len(spans) > 0 {
				if found.Until = spans[len(spans)-1].To; !point.Moment.IsZero() && point.Moment.Before(found.Until) {
					found.Until = point.Moment
				}
				found.source, found.pieces = source, source.Pieces().For(found.Until)
				if has := source.Summary(); has.Broken && point.Moment.IsZero() {
					found.logUntil = has.Log.Time()
				}
				break
			}
		}
		if found.Until.IsZero() && st.Temporary(app) {
			found.Advice = "it belongs to a review app, and starts empty unless its node returns"
		} else if found.Until.IsZero() {
			found.Advice = volumes.AdviceWithoutBackup(app, v)
		}
		if v.Written || !found.Until.IsZero() {
			all = append(all, found)
		}
	}
	return all, nil
}

// gapWarnings names the databases whose log has a gap. That is no error, because the missing part may be on its way.
func gapWarnings(volumes []RestoredVolume) (all []string) {
	for _, v := range volumes {
		if !v.logUntil.IsZero() {
			all = append(all, fmt.Sprintf("the log of %s has a gap in the bucket, so its writes from %s to %s cannot be restored",
				v.App, format.Second(v.Until), format.Second(v.logUntil)))
		}
	}
	return all
}

// Second returns the whole second near Until that selects the volume's newest data.
func (v RestoredVolume) Second() time.Time {
	if len(v.pieces) > 1 {
		return v.Until.Truncate(time.Second) // its log covers no later one
	}
	return api.BackupSecond(v.Until)
}

func (v RestoredVolume) backupCommand() string {
	return fmt.Sprintf("paas volumes backup %s -a %s", v.Name, v.App)
}

// check tests the newest backup of a volume that has one.
func (s BucketSource) check(ctx context.Context, v RestoredVolume) error {
	if s.ReadData {
		return v.source.Read(ctx, v.pieces, io.Discard)
	}
	return v.source.CheckPacks(ctx, v.pieces[0])
}

// verifyVolumes returns an error that names all volumes whose newest backup is damaged.
func (s BucketSource) verifyVolumes(ctx context.Context, volumes []RestoredVolume) error {
	var faults, commands []string
	for _, v := range volumes {
		if len(v.pieces) == 0 {
			continue
		}
		if err := s.check(ctx, v); errors.Is(err, archive.ErrNoIntactCopy) || errors.Is(err, chunk.ErrUndecodable) {
			faults = append(faults, fmt.Sprintf("volume %s of %s: %v", v.Name, v.App, err))
			commands = append(commands, "let the cluster find the damage: "+v.backupCommand()+" --verify",
				"then store that part again: "+v.backupCommand())
		} else if err != nil {
			return err
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return cluster.Conflict("data_backup", "the newest backup of %s is damaged", format.Count(len(faults), "volume")).
		Because("%s", format.Excerpt(strings.Join(faults, "; "), 1000)).WithHint(strings.Join(commands, "\n"))
}
