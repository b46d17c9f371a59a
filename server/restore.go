package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"paas/cluster"
	"paas/identity"
	"paas/internal/atomicfile"
	"paas/server/control"
	"paas/server/data/backupfile"
	"paas/server/data/recovery"
	"paas/server/git"
	"paas/store"
)

// restoring is the subdirectory of a data directory that a restore fills first.
const restoring = ".restoring"

// RestoreFile is Restore for a server that may get a new address. It prints a login when it starts, and keeps its
// scheduled backups apart from the original cluster's.
func RestoreFile(ctx context.Context, dir string, passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
	return recovery.FromFile(ctx, passphrase, r, func(passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
		return Restore(ctx, dir, passphrase, r)
	})
}

// RestoreBucket is RestoreFile for a backup in a bucket; see recovery.FromBucket.
func RestoreBucket(ctx context.Context, dir string, from recovery.BucketSource) (*recovery.BucketBackup, error) {
	return recovery.FromBucket(ctx, from, func(passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
		return Restore(ctx, dir, passphrase, r)
	})
}

// Restore fills the data directory dir, which must be empty or absent, from a file of `paas backup create`: the state,
// the encryption key, a new identity for this host in the old cluster, and any repositories and images. A damaged
// backup changes nothing. Server and agents must be stopped.
func Restore(ctx context.Context, dir string, passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("restore backup: %w", err)
	}
	absent := err != nil
	for _, e := range entries {
		// These are left by an interrupted restore, a refused start and mkfs.
		if !slices.Contains([]string{restoring, "lock", "lost+found"}, e.Name()) {
			return nil, cluster.Conflict("data", "the backup was not restored to %s", dir).Because("the directory is not empty").
				WithHint("move it aside, or choose a new one with: --data DIR")
		}
	}
	b, err := backupfile.Open(passphrase, r)
	if err != nil {
		return nil, err
	}
	next := layout{filepath.Join(dir, restoring)}
	v, err := restoreInto(ctx, b, next)
	err = backupfile.Explain(err)
	if err == nil {
		err = next.moveTo(dir)
	}
	if err != nil {
		err = errors.Join(err, control.RemoveTree(next.dir))
		if absent {
			_ = os.Remove(dir) // unless something was put there meanwhile
		}
		return nil, err
	}
	return v, nil
}

// restoreInto fills the directory l with all of the backup.
func restoreInto(ctx context.Context, b *backupfile.Reader, l layout) (*backupfile.Verified, error) {
	if err := control.RemoveTree(l.dir); err != nil {
		return nil, fmt.Errorf("remove leftovers of a restore: %w", err)
	}
	if err := l.make(); err != nil {
		return nil, err
	}
	if err := l.adopt(b.Head, b.State, b.Snapshot); err != nil {
		return nil, err
	}
	repos := git.New(l.git(), l.hooks(), slog.New(slog.DiscardHandler))
	return recovery.Unpack(ctx, b, repos, l.dir)
}

// moveTo moves the content of l to dir, its parent. The settings come last, because they mark the directory as
// complete.
func (l layout) moveTo(dir string) error {
	entries, err := os.ReadDir(l.dir)
	if err != nil {
		return fmt.Errorf("restore backup: %w", err)
	}
	last := filepath.Base(l.settings())
	names := []string{}
	for _, e := range entries {
		if e.Name() != last {
			names = append(names, e.Name())
		}
	}
	for i, name := range append(names, last) {
		if err := os.Rename(filepath.Join(l.dir, name), filepath.Join(dir, name)); err != nil {
			for _, moved := range names[:i] {
				err = errors.Join(err, control.RemoveTree(filepath.Join(dir, moved)))
			}
			return fmt.Errorf("restore backup: %w", err)
		}
	}
	return errors.Join(os.Remove(l.dir), os.Chmod(dir, 0o700), atomicfile.SyncDir(dir))
}

// adopt makes l the data directory of a new server of the cluster in a backup.
func (l layout) adopt(h backupfile.Head, st *cluster.State, body []byte) error {
	sealer, err := identity.NewSealer(h.SealKey)
	if err != nil {
		return err
	}
	t := &trust{settings: *st.Settings(), sealer: sealer}
	if t.authority, err = t.open(t.settings.CACertificate, t.settings.CAKey, purposeCA); err != nil {
		return err
	}
	id := cluster.NodeID(identity.NewID())
	if err := store.RestoreBackup(l.raft(), id, bytes.NewReader(body)); err != nil {
		return err
	}
	if err := atomicfile.Write(l.sealKey(), identity.EncodeSealKey(h.SealKey), 0o600); err != nil {
		return err
	}
	if _, err := t.issueNode(l, id, sans{}, time.Now()); err != nil {
		return err
	}
	return writeSettings(l, t.settings)
}
