package dump

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
)

// The types of values in an RDB file. Redis and Valkey have different ones from 22 on.
const (
	typeString = iota
	typeList
	typeSet
	typeTextScores
	typeHash
	typeSortedSet
	typeOldModule
	typeModule
	_
	typeHashZipmap
	typeListZiplist
	typeIntSet
	typeSortedSetZiplist
	typeHashZiplist
	typeQuicklist
	typeStream
	typeHashListpack
	typeSortedSetListpack
	typeQuicklist2
	typeStream2
	typeSetListpack
	typeStream3
	typeExpiringHash
	lastRedisExpiringHash = 25
)

// skipValue consumes a value, and returns the RDB version that a server needs for it.
func (r *rdb) skipValue(valueType byte, key []byte) (version uint16) {
	const deleteIt = "delete such keys on the old server, and create the dump again"
	switch valueType {
	case typeString, typeHashZipmap, typeListZiplist, typeIntSet, typeSortedSetZiplist, typeHashZiplist, typeHashListpack,
		typeSortedSetListpack, typeSetListpack:
		r.skipStrings(1)
	case typeList, typeSet, typeQuicklist:
		r.each(func() { r.skipStrings(1) })
	case typeHash:
		r.each(func() { r.skipStrings(2) })
	case typeTextScores:
		r.each(func() {
			r.skipStrings(1)
			if n := r.byte(); n < 253 { // the others stand for NaN and the infinities
				r.take(uint64(n))
			}
		})
	case typeSortedSet:
		r.each(func() { r.skipStrings(1); r.take(8) })
	case typeQuicklist2:
		r.each(func() { r.skipLengths(1); r.skipStrings(1) })
	case typeStream, typeStream2, typeStream3:
		r.skipStream(valueType)
	case typeOldModule, typeModule:
		r.fail(&Error{fmt.Sprintf("the key %.60q belongs to a module, such as JSON or Bloom, which Valkey lacks here", key), deleteIt})
	default:
		switch {
		case r.valkey && valueType == typeExpiringHash:
			r.each(func() { r.skipStrings(2); r.take(8) })
			return newestValkeyRDB
		case r.version <= commonRDB:
			r.fail(corrupt(fmt.Sprintf("it has a record of the unknown type %d", valueType)))
		case !r.valkey && valueType >= typeExpiringHash && valueType <= lastRedisExpiringHash:
			r.fail(&Error{fmt.Sprintf("the hash %.60q has expiring fields in a format of Redis 7.4 that Valkey cannot read", key),
				"copy such hashes without the expiry or delete them on the old server, and create the dump again"})
		default:
			r.fail(&Error{fmt.Sprintf("the key %.60q has the type %d of RDB version %d, which is too new for Valkey", key,
				valueType, r.version), deleteIt + "; streams have such a type since Redis 8.6"})
		}
	}
	return commonRDB
}

func (r *rdb) skipStream(valueType byte) {
	const idBytes, timeBytes = 16, 8
	counters, groupCounters, consumerTimes := 3, 2, uint64(1)
	if valueType >= typeStream2 {
		counters, groupCounters = 8, 3
	}
	if valueType >= typeStream3 {
		consumerTimes = 2
	}
	r.each(func() { r.skipStrings(2) }) // blocks of entries
	r.skipLengths(counters)
	r.each(func() { // consumer groups
		r.skipStrings(1)
		r.skipLengths(groupCounters)
		r.each(func() { r.take(idBytes + timeBytes); r.skipLengths(1) }) // pending entries
		r.each(func() {                                                  // consumers
			r.skipStrings(1)
			r.take(consumerTimes * timeBytes)
			r.each(func() { r.take(idBytes) })
		})
	})
}

// skipModuleData consumes data of a module that belongs to no key. The image of Redis 8 always writes some.
func (r *rdb) skipModuleData() {
	const end, signed, unsigned, float, double, text = 0, 1, 2, 3, 4, 5
	r.skipLengths(1) // the module
	for {
		switch r.length() {
		case end:
			return
		case signed, unsigned:
			r.skipLengths(1)
		case float:
			r.take(4)
		case double:
			r.take(8)
		case text:
			r.skipStrings(1)
		default:
			r.fail(corrupt("the data of a module is unreadable"))
		}
	}
}

// each reads a count, and calls element that many times.
func (r *rdb) each(element func()) {
	for n := r.length(); n > 0 && r.err == nil; n-- {
		element()
	}
}

// The first bytes of strings that are not stored as they are.
const (
	encodedInt8 = iota + 0xc0
	encodedInt16
	encodedInt32
	encodedLZF
)

func (r *rdb) length() uint64 { return r.lengthFrom(r.byte()) }

func (r *rdb) lengthFrom(first byte) uint64 {
	switch {
	case first < 0x40:
		return uint64(first)
	case first < 0x80:
		return uint64(first&0x3f)<<8 | uint64(r.byte())
	case first == 0x80:
		return uint64(binary.BigEndian.Uint32(r.fixed(4)))
	case first == 0x81:
		return binary.BigEndian.Uint64(r.fixed(8))
	}
	r.fail(corrupt("a length is unreadable"))
	return 0
}

func (r *rdb) skipLengths(n int) {
	for range n {
		r.length()
	}
}

func (r *rdb) skipStrings(n int) {
	for range n {
		r.storedString()
	}
}

// storedString consumes a string. It returns its first byte, its data as stored, and its size if that is compressed.
func (r *rdb) storedString() (first byte, data []byte, size uint64) {
	switch first = r.byte(); first {
	case encodedInt8, encodedInt16, encodedInt32:
		return first, r.fixed(1 << (first - encodedInt8)), 0
	case encodedLZF:
		stored, size := r.length(), r.length()
		return first, r.take(stored), size
	}
	return first, r.take(r.lengthFrom(first)), 0
}

// text consumes and decodes a string.
func (r *rdb) text() []byte {
	switch first, data, size := r.storedString(); first {
	case encodedInt8:
		return strconv.AppendInt(nil, int64(int8(data[0])), 10)
	case encodedInt16:
		return strconv.AppendInt(nil, int64(int16(binary.LittleEndian.Uint16(data))), 10)
	case encodedInt32:
		return strconv.AppendInt(nil, int64(int32(binary.LittleEndian.Uint32(data))), 10)
	case encodedLZF:
		text := decompressLZF(data, int(min(size, maxValueBytes)))
		if uint64(len(text)) != size {
			r.fail(corrupt("a compressed string is unreadable"))
		}
		return text
	default:
		return slices.Clone(data)
	}
}

// decompressLZF returns nil for invalid data. It stops when the result exceeds limit.
func decompressLZF(in []byte, limit int) (out []byte) {
	for len(in) > 0 && len(out) <= limit {
		control := int(in[0])
		in = in[1:]
		n := control >> 5
		if n == 0 { // literal bytes
			if len(in) <= control {
				return nil
			}
			out, in = append(out, in[:control+1]...), in[control+1:]
			continue
		}
		if n == 7 && len(in) > 0 {
			n, in = n+int(in[0]), in[1:]
		}
		if len(in) == 0 {
			return nil
		}
		from := len(out) - ((control&0x1f)<<8 | int(in[0])) - 1
		in = in[1:]
		if from < 0 {
			return nil
		}
		for i := range n + 2 { // the ranges may overlap
			out = append(out, out[from+i])
		}
	}
	return out
}
