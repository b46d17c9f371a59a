package store

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/store/codec"
	"paas/store/command"
)

// RestoreBackup fills the empty directory dir with the state of a backup, less the
// servers that are gone, for node as the only voter. Open and Run then serve that
// state and take writes after it. KindConflict when dir holds something.
func RestoreBackup(dir string, node cluster.NodeID, r io.Reader) error {
	_, s, err := codec.ReadBackup(r)
	if err != nil {
		return err
	}
	return Create(dir, node, command.Restore(s, node))
}

// Create fills the empty directory dir with the state s, for node as the only voter. It returns an error of
// KindConflict if dir is not empty.
func Create(dir string, node cluster.NodeID, s *cluster.State) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("restore backup: %w", err)
	}
	if len(entries) > 0 {
		return cluster.Conflict("not_empty", "the directory is not empty").
			Because("a restore requires an empty directory").WithHint("choose a new data directory")
	}
	c := Config{Dir: dir, Node: node}.withDefaults()
	st, err := openStores(c)
	if err != nil {
		return err
	}
	if err := errors.Join(seed(st, c, s), st.close()); err != nil {
		return fmt.Errorf("restore backup: %w", err)
	}
	return nil
}

// seed makes s the beginning of a new log: a snapshot at its index, in the
// first term, with c's server as the only voter.
func seed(st *stores, c Config, s *cluster.State) error {
	const term = 1
	if err := st.disk.SetUint64(keyCurrentTerm, term); err != nil {
		return err
	}
	if err := st.disk.err(); err != nil {
		return err
	}
	sink, err := st.snapshots.Create(raft.SnapshotVersionMax, s.Index(), term, c.alone(), s.Index(), st.transport)
	if err != nil {
		return err
	}
	return fsmSnapshot{s}.Persist(sink)
}
