package statebackup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// Every is the longest time between two backups of a cluster that runs.
	Every = 24 * time.Hour
	// keptNewest backups stay regardless of their age.
	keptNewest = 10
	// pruneAge protects new files: a backup that is still being made may need them.
	pruneAge = time.Hour
)

// kept returns the backups of one generation that stay: the newest ones, those younger than pruneAge, and the last one
// of each of the last days that have one. Counting those days keeps a clock that jumps ahead from expiring them all.
func kept(all []Backup, now time.Time) (stay []Backup) {
	const day = 24 * time.Hour
	days := map[time.Time]bool{}
	for i, b := range slices.Backward(all) {
		date := b.At.Truncate(day)
		daily := !days[date] && (len(days) < int(cluster.BackupsKept/day) || now.Sub(b.correctedAt()) <= cluster.BackupsKept)
		days[date] = true
		if daily || i >= len(all)-keptNewest || now.Sub(b.At).Abs() < pruneAge {
			stay = append(stay, b)
		}
	}
	return stay
}

// Choose returns the backup with an ID, or with "" the newest one. all is a result of List, and is not empty. If a
// restored cluster and its original both made backups lately, it refuses to guess which one is wanted.
func Choose(all []Backup, id string) (Backup, error) {
	if id != "" {
		if i := slices.IndexFunc(all, func(b Backup) bool { return b.ID == id }); i >= 0 {
			return all[i], nil
		}
		return Backup{}, cluster.NotFound("backup", "the bucket has no backup %.40q", id).
			WithFix("omit --backup to use the latest, or list them", "paas backup list URL --key-id ID")
	}
	newest := all[len(all)-1]
	rivals, seen := []string{newest.describe()}, map[int64]bool{newest.RestoredAt.UnixMilli(): true}
	for _, b := range slices.Backward(all) {
		recent := newest.At.Sub(b.At) < 2*Every || time.Until(newest.At) > cluster.MaxClockLead
		if !seen[b.RestoredAt.UnixMilli()] && b.At.After(newest.RestoredAt) && recent {
			rivals = append(rivals, b.describe())
		}
		seen[b.RestoredAt.UnixMilli()] = true
	}
	if len(rivals) > 1 {
		return Backup{}, forkError(rivals)
	}
	return newest, nil
}

// checkOriginal returns the refusal of Choose if newest is of a restored cluster whose original wrote data until a later time.
func checkOriginal(all []Backup, newest Backup, until time.Time) error {
	if !until.After(newest.RestoredAt) || newest.At.Sub(until) >= 2*Every {
		return nil
	}
	for _, b := range slices.Backward(all) {
		if b.RestoredAt.Before(newest.RestoredAt) {
			return forkError([]string{newest.describe(), b.describe() + ", which wrote data until " + format.Second(until)})
		}
	}
	return nil
}

func forkError(rivals []string) error {
	return cluster.Conflict("backup", "several copies of the cluster ran at the same time").
		Because("their latest backups are %s", strings.Join(rivals, ", and ")).WithHint("choose one: add --backup ID")
}

func (b Backup) describe() string { return fmt.Sprintf("%s of %s", b.ID, b.Origin()) }

// Origin describes the cluster that made the backup.
func (b Backup) Origin() string {
	if b.RestoredAt.IsZero() {
		return "the original cluster"
	}
	return "the cluster restored at " + format.Second(b.RestoredAt)
}
