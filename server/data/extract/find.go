package extract

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/archive"
	"paas/server/data/lineage"
	"paas/server/data/statebackup"
)

// Request names a backup.
type Request struct {
	Bucket *archive.Bucket
	Key    cluster.Redacted
	// State is the ID of the backup of the cluster state that has the names; "" is the newest.
	State string
	// Volume may be "" for a database, and for an app with one volume.
	App    cluster.AppName
	Volume cluster.VolumeName
	// To selects the last data until that time; zero is the latest.
	To time.Time
}

// Backup is the result of Find.
type Backup struct {
	Archive *cluster.Archive
	// Until is the time of its data.
	Until time.Time
	// Bytes is about the size of its content, or 0 if that is unknown.
	Bytes int64
	// Warnings names the former buckets.
	Warnings []string

	source *archive.Replicator
	pieces archive.Pieces
}

const notExtracted = "nothing was extracted"

// Find returns the backup that q names. Its errors are for users.
func Find(ctx context.Context, q Request) (*Backup, error) {
	st, buckets, err := readState(ctx, q)
	if err != nil {
		return nil, statebackup.Unreadable(err)
	}
	defer buckets.Close() // Read opens new connections
	candidates, err := archivesOf(st, q)
	if err != nil {
		return nil, err
	}
	for _, x := range candidates {
		if !q.To.IsZero() && x.CreatedAt.After(q.To) {
			continue
		}
		b, err := lastOf(ctx, buckets, x, q.To)
		for steps := len(candidates); b == nil && err == nil && steps > 0 && x.Origin != nil && st.Archive(x.Origin.Archive) != nil; steps-- {
			origin := x.Origin // the volume was restored from there, and has no backup of its own yet
			x = st.Archive(origin.Archive)
			b, err = lastOf(ctx, buckets, x, origin.Moment)
		}
		if b != nil || err != nil {
			return b, statebackup.Unreadable(err)
		}
	}
	missing := cluster.NotFound("data_backup", notExtracted)
	if warnings := buckets.Warnings(); len(warnings) > 0 {
		return nil, missing.Because("no such backup of %s was found; %s", q.App, strings.Join(warnings, "; ")).
			WithHint("run this command with the URL and key of the former bucket")
	}
	if !q.To.IsZero() {
		return nil, missing.Because("%s has no backup from before %s", q.App, format.Second(q.To)).WithFlags("choose a later time, or none", "to=TIME")
	}
	return nil, missing.Because("no backup of %s has reached the bucket", q.App).
		WithFix("if the cluster still runs, see whether one is on its way", "paas volumes backups -a %s", q.App)
}

// readState returns the state of a backup, with the archives that its cluster began later, and its buckets.
func readState(ctx context.Context, q Request) (*cluster.State, *Buckets, error) {
	found, err := statebackup.Repository{Storage: q.Bucket, Key: q.Key}.Find(ctx, q.State)
	if err != nil {
		return nil, nil, err
	}
	described, _, err := q.Bucket.Descriptions(ctx, q.Key)
	if err != nil {
		return nil, nil, err
	}
	st, _ := lineage.Follow(found.State, described)
	buckets, err := OpenBuckets(q.Bucket, q.Key, st.BackupSettings(), found.Head.SealKey)
	return st, buckets, err
}

// archivesOf returns the archives of the requested volume: the one in use, and then the others from the newest.
func archivesOf(st *cluster.State, q Request) (found []*cluster.Archive, err error) {
	var all, matching []string
	for x := range st.Archives() {
		name := string(x.App)
		if x.Service == nil {
			name += "/" + string(x.Volume)
		}
		all = append(all, name)
		if x.App == q.App && (q.Volume == "" || q.Volume == x.Volume) {
			found, matching = append(found, x), append(matching, name)
		}
	}
	all, matching = slices.Compact(slices.Sorted(slices.Values(all))), slices.Compact(slices.Sorted(slices.Values(matching)))
	switch {
	case len(matching) == 0:
		return nil, cluster.NotFound("data_backup", notExtracted).Because("the bucket has no volume or database with that name").
			WithHint("it has: " + format.Excerpt(cmp.Or(strings.Join(all, ", "), "none"), 1000) +
				"\nthe first backup of a new volume, or to a new bucket, can take some minutes")
	case len(matching) > 1:
		return nil, cluster.Invalid("data_backup", notExtracted).Because("%s has several volumes", q.App).
			WithHint("name one of them: " + strings.Join(matching, ", "))
	}
	rank := map[bool]int{true: -1}
	slices.SortFunc(found, func(a, b *cluster.Archive) int {
		return cmp.Or(rank[a.EndedAt.IsZero()]-rank[b.EndedAt.IsZero()], b.CreatedAt.Compare(a.CreatedAt))
	})
	return found, nil
}

// lastOf returns the last data of an archive until a time, or nil. It ends with a whole piece of the log, because only the
// database could stop within one.
func lastOf(ctx context.Context, buckets *Buckets, x *cluster.Archive, until time.Time) (*Backup, error) {
	source, err := buckets.Archive(ctx, x.ID)
	if err != nil {
		return nil, err
	}
	all := source.Pieces()
	if !until.IsZero() {
		if all, err = source.Until(ctx, until); err != nil {
			return nil, err
		}
	}
	spans := all.Summary().Spans
	if len(spans) == 0 {
		return nil, nil
	}
	pieces := all.For(spans[len(spans)-1].To)
	return &Backup{Archive: x, Until: pieces.End(), Bytes: source.ContentBytes(ctx, pieces[0]), Warnings: buckets.Warnings(),
		source: source, pieces: pieces}, nil
}

// HasLog reports whether the backup is that of a SQL database, whose content is a sequence of tars; see Unpack. That of a volume
// is one tar, and that of another database its dump.
func (b *Backup) HasLog() bool { return len(b.pieces) > 1 }

// Read writes the backup's content. After an error, the output is incomplete.
func (b *Backup) Read(ctx context.Context, to io.Writer) error {
	return b.source.Read(ctx, b.pieces, to)
}
