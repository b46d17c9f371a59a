package increment

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Key differs after any change of an entry. The zero Key matches no entry.
type Key [16]byte

// Kind is the type of a Record.
type Kind uint8

// The kinds of records, with the meaning of their fields.
const (
	// Expect announces about N more bytes of content.
	Expect Kind = iota + 1
	// Entry is followed by a header of M bytes and content of N bytes, which together are the next entry. It has a Key.
	Entry
	// Frozen means that an app waits until the node has sent the rest.
	Frozen
	// Use appends N consecutive entries to the snapshot, beginning with number M. No Entry follows it.
	Use
	// End completes the snapshot.
	End
)

// LargeBytes is the size from which the leader stores content apart from its neighbors, and so recognizes it anywhere.
const LargeBytes = 128 << 10

// Record is one message of the node.
type Record struct {
	Kind Kind
	M, N int64
	Key  Key
}

const (
	recordBytes = 1 + 8 + 8 + len(Key{})
	// maxNumber keeps the sums of a record's fields from overflowing.
	maxNumber = 1 << 56
)

// Write writes a record.
func Write(to *bufio.Writer, r Record) error {
	b := append(to.AvailableBuffer(), byte(r.Kind))
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(r.M)), uint64(r.N))
	_, err := to.Write(append(b, r.Key[:]...))
	return err
}

// Read reads a record. The end of the input is io.ErrUnexpectedEOF, because the caller stops at End.
func Read(from *bufio.Reader) (Record, error) {
	b, err := from.Peek(recordBytes)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return Record{}, err
	}
	kind, m, n := Kind(b[0]), binary.BigEndian.Uint64(b[1:]), binary.BigEndian.Uint64(b[9:])
	if kind < Expect || kind > End || max(m, n) > maxNumber {
		return Record{}, fmt.Errorf("the node sent an invalid record of type %d", kind)
	}
	r := Record{Kind: kind, M: int64(m), N: int64(n), Key: Key(b[17:])}
	_, err = from.Discard(recordBytes)
	return r, err
}

// ReadKeys reads the leader's input. It returns the numbers of the entries by their keys, and the number of the next entry.
func ReadKeys(from io.Reader) (numbers map[Key]uint32, next uint32, err error) {
	numbers = map[Key]uint32{}
	for key := new(Key); ; next++ {
		switch _, err := io.ReadFull(from, key[:]); {
		case errors.Is(err, io.EOF):
			return numbers, next, nil
		case err != nil:
			return nil, 0, err
		case *key != Key{}:
			numbers[*key] = next
		}
	}
}
