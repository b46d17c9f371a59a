package statebackup

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/server/data/archive"
	"paas/server/data/backupfile"
)

// Writer makes one backup. It is not safe for concurrent use.
type Writer struct {
	repository Repository
	restoredAt time.Time
	vault      *archive.Vault
	temp       string
	stored     map[string]archive.Piece // by Cursor
	parts      []part
	// newest is the position of the last backup of this generation; see Commit.
	newest int64
}

// Begin starts a backup of the cluster that was restored at restoredAt, or with zero of the original. Files are staged
// in the directory temp, one at a time.
func (r Repository) Begin(ctx context.Context, restoredAt time.Time, temp string) (*Writer, error) {
	vault, err := r.vault(restoredAt)
	if err != nil {
		return nil, err
	}
	pieces, err := vault.List(ctx)
	w := &Writer{repository: r, restoredAt: restoredAt, vault: vault, temp: temp, stored: map[string]archive.Piece{}}
	for _, p := range pieces {
		w.stored[p.Cursor] = p
	}
	if all := backupsAmong(pieces, restoredAt); len(all) > 0 {
		w.newest = all[len(all)-1].piece.Until
	}
	return w, err
}

// Add adds a part. key identifies its content: fill is called only if the bucket does not have that yet.
func (w *Writer) Add(ctx context.Context, h backupfile.PartHead, key string, fill func(io.Writer) error) error {
	head, err := cbor.Marshal(h)
	if err != nil {
		return err
	}
	name := partPrefix + w.repository.hide("part "+key)
	p, ok := w.stored[name]
	if !ok {
		p = archive.Piece{Kind: archive.Full, Until: time.Now().UnixMilli(), Cursor: name}
		if p, err = w.vault.Put(ctx, p, w.temp, fill); err != nil {
			return err
		}
		w.stored[name] = p
	}
	w.parts = append(w.parts, part{head, p})
	return nil
}

// Commit completes the backup with the state of the time at. fingerprint has at most 64 letters and digits.
//
// The backup sorts after all earlier ones, even if a wrong clock has dated them in the future. Its time is then stored
// in After. The index of the state would not do as the order, because it goes back when a disk is reset to a snapshot.
func (w *Writer) Commit(ctx context.Context, at time.Time, fingerprint string, state func(io.Writer) error) (Backup, error) {
	p := archive.Piece{Kind: archive.Full, Until: at.UnixMilli(), Cursor: statePrefix + fingerprint}
	if p.Until <= w.newest {
		p.Until, p.After = w.newest+1, p.Until
	}
	p, err := w.vault.Put(ctx, p, w.temp, func(to io.Writer) error {
		if err := json.NewEncoder(to).Encode(w.parts); err != nil {
			return err
		}
		return state(to)
	})
	return backupsAmong(archive.Pieces{p}, w.restoredAt)[0], err
}

// Prune deletes the expired backups of one generation, and the parts that only they needed.
func (r Repository) Prune(ctx context.Context, restoredAt, now time.Time) error {
	vault, err := r.vault(restoredAt)
	if err != nil {
		return err
	}
	pieces, err := vault.List(ctx)
	if err != nil {
		return err
	}
	needed := map[archive.Piece]bool{}
	for _, b := range kept(backupsAmong(pieces, restoredAt), now) {
		c, err := r.Open(ctx, b)
		if err != nil {
			return err
		}
		needed[b.piece] = true
		for _, p := range c.parts {
			needed[p.Piece] = true
		}
	}
	return vault.Remove(ctx, slices.DeleteFunc(pieces, func(p archive.Piece) bool {
		return needed[p] || now.Sub(timeOf(p)).Abs() < pruneAge
	}))
}
