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

// Restore fills the data directory dir, which must be empty or absent, from a file of `paas backup create`: the state,
// the encryption key, a new identity for this host in the old cluster, and any repositories and images. A damaged
// backup changes nothing. Server and agents must be stopped.
//
// The restored server may have a new address. It prints a login when it starts, and keeps its scheduled backups apart
// from the original cluster's.
func Restore(ctx context.Context, dir string, passphrase cluster.Redacted, r io.Reader) (*backupfile.Verified, error) {
	b, err := recovery.OpenFile(passphrase, r)
	if err != nil {
		return nil, err
	}
	return restore(ctx, dir, b)
}

// RestoreBucket is Restore for a backup in a bucket; see recovery.FromBucket.
func RestoreBucket(ctx context.Context, dir string, from recovery.BucketSource) (*recovery.BucketBackup, error) {
	return recovery.FromBucket(ctx, from, func(b *backupfile.Reader) (*backupfile.Verified, error) { return restore(ctx, dir, b) })
}

func restore(ctx context.Context, dir string, b *backupfile.Reader) (*backupfile.Verified, error) {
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
	next := layout{filepath.Join(dir, restoring)}
	v, err := restoreInto(ctx, b, next)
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
	if err := l.adopt(b); err != nil {
		return nil, err
	}
	return recovery.Unpack(ctx, b, git.New(l.git(), l.hooks(), slog.New(slog.DiscardHandler)), l.dir)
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
func (l layout) adopt(b *backupfile.Reader) error {
	if err := atomicfile.Write(l.sealKey(), identity.EncodeSealKey(b.SealKey), 0o600); err != nil {
		return err
	}
	if err := writeSettings(l, *b.State.Settings()); err != nil {
		return err
	}
	t, err := openTrust(l, "", sans{}, time.Now()) // it creates the node's identity, as on a first start
	if err != nil {
		return err
	}
	return store.RestoreBackup(l.raft(), t.node.ID, bytes.NewReader(b.Snapshot))
}
