package statebackup

import (
	"context"
	"errors"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
)

// Require is like List, but it returns at least one backup, or an error for users.
func (r Repository) Require(ctx context.Context) ([]Backup, error) {
	switch all, foreign, err := r.List(ctx); {
	case err != nil || len(all) > 0:
		return all, Unreadable(err)
	case foreign:
		return nil, cluster.Invalid("passphrase", "the passphrase does not decrypt any backup in the bucket").
			Because("it is mistyped, or belongs to another cluster").
			WithFixes(cluster.NewFix("use the key that this command printed on the cluster", "paas backup storage key"),
				cluster.Fix{Text: "it starts with AGE-SECRET-KEY-"})
	}
	return nil, cluster.NotFound("backup", "the bucket has no cluster backup").Because("it has no cluster-… directory at that URL").
		WithFixes(cluster.NewFix("if the bucket was just set, wait for its first backup", "paas backup storage show"),
			cluster.NewFix("use the cluster's bucket URL, including its prefix, or restore a file", "paas backup restore FILE --data DIR"))
}

// Found is the backup that a user has asked for.
type Found struct {
	Backup   Backup
	Contents *Contents
	Head     backupfile.Head
	State    *cluster.State
	// All is the result of Require.
	All []Backup
}

// Find reads the state of the backup with an ID, or with "" the newest one; see Choose.
func (r Repository) Find(ctx context.Context, id string) (f Found, err error) {
	if f.All, err = r.Require(ctx); err != nil {
		return f, err
	}
	if f.Backup, err = Choose(f.All, id); err != nil {
		return f, err
	}
	if f.Contents, err = r.Open(ctx, f.Backup); err != nil {
		return f, Unreadable(err)
	}
	if f.Head, f.State, err = f.Contents.Decode(); err != nil || id != "" {
		return f, err
	}
	return f, r.checkOriginalStopped(ctx, f.State, f.Backup, f.All)
}

// Unreadable explains a failed read of the bucket to users. It returns nil for nil.
func Unreadable(err error) error {
	if _, ok := errors.AsType[*cluster.Error](err); ok || err == nil {
		return err
	}
	return cluster.Errorf(cluster.KindUnavailable, "bucket", "the bucket cannot be read").
		Because("%s", format.Excerpt(strings.ReplaceAll(err.Error(), "\n", "; "), 500)).
		WithHint("check the URL, key ID and secret; if a file is corrupt, choose an older backup with --backup ID").Wrap(err)
}

// checkOriginalStopped refuses to guess between a restored cluster and an original that kept writing data. st is the state
// of newest. The original may have made no backup of its own state since, so Choose cannot see that.
func (r Repository) checkOriginalStopped(ctx context.Context, st *cluster.State, newest Backup, all []Backup) error {
	var until time.Time
	for x := range st.Archives() {
		if x.Inherited == nil || x.Inherited.Volume == "" || x.Successor != "" { // the dates before a successor are wrong
			continue
		}
		pieces, err := r.piecesOf(ctx, x.ID)
		if err != nil {
			return Unreadable(err)
		}
		if last := pieces.LastUntil(time.Now()); last.After(until) {
			until = last
		}
	}
	return checkOriginal(all, newest, until)
}

// piecesOf lists the backups of a volume or database in the same bucket.
func (r Repository) piecesOf(ctx context.Context, id cluster.ArchiveID) (archive.Pieces, error) {
	vault, err := archive.NewVault(r.Storage, id, r.Key)
	if err != nil {
		return nil, err
	}
	return vault.List(ctx)
}
