package deploy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"paas/server/control"
)

// A Tree writes the files of a source into an empty directory.
type Tree func(ctx context.Context, dir string) error

// Receive unpacks a tree into a new directory, or returns "" for nil. The caller must call discard, even after an error.
func (s *Session) Receive(ctx context.Context, tree Tree) (dir string, discard func(), err error) {
	if tree != nil {
		defer s.Report.Timed("receive")()
		if dir, err = s.d.sourceDir(); err == nil {
			err = tree(ctx, dir)
		}
	}
	return dir, func() { s.d.discard(dir) }, err
}

// CheckRoom refuses builds while a disk of this host is full.
func (d *Deployer) CheckRoom() error {
	return d.spaces.CheckRoom(d.Self, control.NodeName(d.Store.State(), d.Self))
}

// sourceDir makes a directory for a source; discard must follow.
func (d *Deployer) sourceDir() (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir, err := os.MkdirTemp(d.tmp, "source-")
	if err != nil {
		return "", fmt.Errorf("create build directory: %w", err)
	}
	d.sources[dir] = true
	return dir, nil
}

// sweepSources removes the unused sources that discard failed to remove.
func (d *Deployer) sweepSources() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	all, err := filepath.Glob(filepath.Join(d.tmp, "source-*"))
	if err != nil {
		return err
	}
	var errs []error
	for _, dir := range all {
		if !d.sources[dir] {
			errs = append(errs, control.RemoveTree(dir))
		}
	}
	return errors.Join(errs...)
}

// discard drops a build's source.
func (d *Deployer) discard(dir string) {
	if dir == "" {
		return
	}
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.sources, dir)
	}()
	if err := control.RemoveTree(dir); err != nil {
		d.Log.Warn("failed to remove a build's source; will retry at the next start", "err", err)
	}
}
