package codec

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"

	"paas/cluster"
)

// A backup is a line of magic, a header in CBOR and the snapshot.
const (
	backupMagic   = "paas-backup\n"
	backupVersion = 1
	// maxBackupBytes bounds what a damaged header can make us allocate.
	maxBackupBytes = 4 << 30
)

// BackupHeader says what a backup holds.
type BackupHeader struct {
	Version uint8             `json:"version"`
	Cluster cluster.ClusterID `json:"cluster"`
	Index   uint64            `json:"index"` // Raft index of the state
	Bytes   int64             `json:"bytes"` // of the snapshot that follows
	SHA256  []byte            `json:"sha256"`
}

// backupFile is header and snapshot as they stand in the file.
type backupFile struct {
	_        struct{} `cbor:",toarray"`
	Header   BackupHeader
	Snapshot []byte
}

// WriteBackup writes a state with a header and a checksum. Secrets in it stay sealed
// with the cluster's key.
func WriteBackup(w io.Writer, s *cluster.State) error {
	if !s.Bootstrapped() {
		return cluster.Conflict("no_cluster", "no cluster to back up")
	}
	var body bytes.Buffer
	if err := WriteSnapshot(&body, s); err != nil {
		return err
	}
	sum := sha256.Sum256(body.Bytes())
	f := backupFile{
		Header:   BackupHeader{Version: backupVersion, Cluster: s.Settings().ID, Index: s.Index(), Bytes: int64(body.Len()), SHA256: sum[:]},
		Snapshot: body.Bytes(),
	}
	if _, err := io.WriteString(w, backupMagic); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if err := Write(w, f); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	return nil
}

// ReadBackup reads and checks a whole backup: its checksum, its state, and that
// header and state agree. KindInvalid says what is wrong with it.
func ReadBackup(r io.Reader) (*BackupHeader, *cluster.State, error) {
	damaged := cluster.Invalid("backup", "the backup is not usable")
	magic := make([]byte, len(backupMagic))
	if _, err := io.ReadFull(r, magic); err != nil || string(magic) != backupMagic {
		return nil, nil, damaged.Because("its header is not valid").Wrap(err)
	}
	var f backupFile
	if err := Read(io.LimitReader(r, maxBackupBytes), &f); err != nil {
		return nil, nil, damaged.Because("it is corrupt or truncated").Wrap(err)
	}
	if f.Header.Version != backupVersion {
		return nil, nil, damaged.Because("it has format version %d; this version of paas reads %d", f.Header.Version, backupVersion)
	}
	if sum := sha256.Sum256(f.Snapshot); !bytes.Equal(sum[:], f.Header.SHA256) || f.Header.Bytes != int64(len(f.Snapshot)) {
		return nil, nil, damaged.Because("its checksum does not match")
	}
	s, err := ReadSnapshot(bytes.NewReader(f.Snapshot))
	if err != nil {
		return nil, nil, damaged.Because("its state cannot be read").Wrap(err)
	}
	if s.Settings().ID != f.Header.Cluster || s.Index() != f.Header.Index {
		return nil, nil, damaged.Because("its header does not match its state")
	}
	return &f.Header, s, nil
}
