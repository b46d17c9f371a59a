package backupfile

import (
	"encoding/binary"
	"io"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
)

// Formats of a backup file.
const (
	// StateFormat holds the state only. Every version reads it.
	StateFormat = 1
	// FullFormat consists of parts.
	FullFormat = 2
)

// maxHead limits the bytes allocated for a corrupt length.
const maxHead = 1 << 10

// Head begins a backup's plaintext: two bytes of length, then CBOR.
type Head struct {
	Format  int
	SealKey []byte
}

// WriteHead writes h to the start of a backup's plaintext.
func WriteHead(w io.Writer, h Head) error {
	data, err := cbor.Marshal(h)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...))
	return err
}

// ReadHead reads the start of a backup's plaintext.
func ReadHead(r io.Reader) (Head, error) {
	var h Head
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return h, err
	}
	n := binary.BigEndian.Uint16(size[:])
	if n > maxHead {
		return h, cluster.Invalid("backup", "this is not a paas backup")
	}
	data := make([]byte, n)
	if _, err := io.ReadFull(r, data); err != nil {
		return h, err
	}
	if err := cbor.Unmarshal(data, &h); err != nil || h.Format != StateFormat && h.Format != FullFormat {
		return h, cluster.Invalid("backup", "this version cannot read the backup").Wrap(err)
	}
	return h, nil
}
