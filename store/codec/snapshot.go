package codec

import (
	"encoding/json"
	"fmt"
	"io"

	"paas/cluster"
)

// snapshotFile is the content of Raft snapshots and backups: the whole state.
type snapshotFile struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	Snapshot *cluster.Snapshot
}

const snapshotVersion = 1

// WriteSnapshot writes s; equal states give equal bytes.
func WriteSnapshot(w io.Writer, s *cluster.State) error {
	if err := Write(w, snapshotFile{Version: snapshotVersion, Snapshot: s.Snapshot()}); err != nil {
		return fmt.Errorf("write snapshot at index %d: %w", s.Index(), err)
	}
	return nil
}

// ReadSnapshot is the inverse of WriteSnapshot.
func ReadSnapshot(r io.Reader) (*cluster.State, error) {
	var f snapshotFile
	if err := Read(r, &f); err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	if f.Version != snapshotVersion || f.Snapshot == nil {
		return nil, fmt.Errorf("read snapshot: unknown version %d, this program writes version %d", f.Version, snapshotVersion)
	}
	return f.Snapshot.State(), nil
}

// Export returns s as canonical JSON: equal states give equal bytes. Secrets appear as fingerprints, and token hashes
// are omitted.
func Export(s *cluster.State) ([]byte, error) {
	out, err := json.MarshalIndent(s.Snapshot(), "", "  ")
	if err != nil {
		return nil, fmt.Errorf("export state at index %d: %w", s.Index(), err)
	}
	return append(out, '\n'), nil
}
