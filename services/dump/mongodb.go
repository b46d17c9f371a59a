package dump

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc64"
	"io"
	"maps"
	"slices"
	"strings"
)

// An archive of mongodump is a series of blocks, each of BSON documents and an end mark. The first block lists the
// collections. Each other begins with a header that names one, and the last header of a collection has its checksum.

const (
	mongoMagic = "\x6d\xe2\x99\x81"
	blockEnd   = 0xffffffff
	// maxDocumentBytes is MongoDB's limit of 16 MiB, with the margin that it allows itself.
	maxDocumentBytes = 16<<20 + 16<<10
)

type mongoArchive struct {
	in  io.Reader
	doc []byte
	// unfinished has the checksum so far of each collection that has not ended.
	unfinished map[string]hash.Hash64
}

// copyMongoArchive copies an archive, and checks that it is complete and has one database of an app. mongorestore itself
// can wait forever for the rest of a truncated one.
func copyMongoArchive(w io.Writer, r io.Reader) (leftOut []string, err error) {
	a := &mongoArchive{in: io.TeeReader(r, w), unfinished: map[string]hash.Hash64{}}
	if _, err := io.CopyN(io.Discard, a.in, int64(len(mongoMagic))); err != nil {
		return nil, unexpected(err)
	}
	if leftOut, err = a.readList(); err != nil {
		return nil, unexpected(err)
	}
	for len(a.unfinished) > 0 {
		if err := a.readBlock(); err != nil {
			return nil, unexpected(err)
		}
	}
	if _, err := io.CopyN(io.Discard, a.in, 1); !errors.Is(err, io.EOF) { // gzip has its checksum at the end
		return nil, cmp.Or[error](err, corrupt("it has more data after its last collection"))
	}
	return leftOut, nil
}

// next reads a document into a.doc. It returns false at the end of a block.
func (a *mongoArchive) next() (bool, error) {
	a.doc = append(a.doc[:0], 0, 0, 0, 0)
	if _, err := io.ReadFull(a.in, a.doc); err != nil {
		return false, err
	}
	size := binary.LittleEndian.Uint32(a.doc)
	if size == blockEnd {
		return false, nil
	} else if size <= 4 || size > maxDocumentBytes {
		return false, corrupt("the size of a document is not valid")
	}
	a.doc = slices.Grow(a.doc, int(size))[:size]
	_, err := io.ReadFull(a.in, a.doc[4:])
	return err == nil, err
}

// readList reads the first block.
func (a *mongoArchive) readList() (leftOut []string, err error) {
	databases, skipped, table := map[string]bool{}, map[string]bool{}, crc64.MakeTable(crc64.ECMA)
	more, err := a.next() // the versions of the server and the tool
	for more {
		if more, err = a.next(); !more {
			break
		}
		fields := flatFields(a.doc)
		a.unfinished[namespace(fields)] = crc64.New(table)
		switch db, collection := fields["db"], fields["collection"]; {
		case db == "" && collection == "oplog":
			skipped["the writes during the dump (--oplog)"] = true
		case db == "admin" && collection == "system.version":
		case db == "admin", db == "config", db == "local":
			skipped["users, roles and other data of the server"] = true
		default:
			databases[db] = true
		}
	}
	if err == nil && len(databases) > 1 {
		names := strings.Join(slices.Sorted(maps.Keys(databases)), ", ")
		err = &Error{fmt.Sprintf("it has several databases: %.100q", names), "dump only one: mongodump --archive=FILE --db=DATABASE"}
	}
	return slices.Sorted(maps.Keys(skipped)), err
}

// readBlock reads some documents of a collection, or its end.
func (a *mongoArchive) readBlock() error {
	more, err := a.next()
	if err != nil {
		return err
	}
	header := flatFields(a.doc)
	sum := a.unfinished[namespace(header)]
	if sum == nil {
		return corrupt("it has data of a collection that it does not list")
	}
	for more {
		if more, err = a.next(); more {
			sum.Write(a.doc)
		}
	}
	if err != nil || header["EOF"] != "\x01" {
		return err
	}
	delete(a.unfinished, namespace(header))
	if header["CRC"] != string(binary.LittleEndian.AppendUint64(nil, sum.Sum64())) {
		return corrupt(fmt.Sprintf("the checksum of %.100q is wrong", namespace(header)))
	}
	return nil
}

// namespace returns the name of a collection. A time series is listed by its own name, and stored by that of its buckets.
func namespace(fields map[string]string) string {
	return fields["db"] + "." + strings.TrimPrefix(fields["collection"], "system.buckets.")
}

// flatFields returns the bytes of the strings, booleans and integers with which a BSON document begins.
func flatFields(doc []byte) map[string]string {
	const text, boolean, int32Type, int64Type = 0x02, 0x08, 0x10, 0x12
	fields := map[string]string{}
	for rest := doc[4:]; len(rest) > 1; {
		kind := rest[0]
		name, value, _ := bytes.Cut(rest[1:], []byte{0})
		size := map[byte]int{boolean: 1, int32Type: 4, int64Type: 8}[kind]
		if kind == text && len(value) >= 4 {
			size, value = int(int32(binary.LittleEndian.Uint32(value))), value[4:]
		}
		if size <= 0 || size > len(value) {
			break
		}
		fields[string(name)], rest = string(value[:size]), value[size:]
		if kind == text {
			fields[string(name)] = string(value[:size-1])
		}
	}
	return fields
}
