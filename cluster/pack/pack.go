package pack

import (
	"encoding/binary"
	"errors"
	"math"
)

// ErrMalformed is the error of a Reader whose input is truncated or invalid.
var ErrMalformed = errors.New("malformed packed data")

// maxCount limits the elements of a list, and so the memory that a short input can claim.
const maxCount = 1 << 20

// AppendCount appends the length of a list.
func AppendCount(b []byte, n int) []byte { return binary.AppendUvarint(b, uint64(n)) }

// AppendString appends s with its length.
func AppendString(b []byte, s string) []byte { return append(AppendCount(b, len(s)), s...) }

// AppendStrings appends a list of strings.
func AppendStrings(b []byte, all []string) []byte {
	b = AppendCount(b, len(all))
	for _, s := range all {
		b = AppendString(b, s)
	}
	return b
}

// AppendFloats appends a list of numbers without loss. Most metrics are whole numbers, which become even varints. Any
// other number is a 1 followed by its 8 bytes.
func AppendFloats(b []byte, all []float64) []byte {
	b = AppendCount(b, len(all))
	for _, v := range all {
		if v < 1<<53 && !math.Signbit(v) && float64(int64(v)) == v {
			b = binary.AppendUvarint(b, uint64(int64(v))<<1)
		} else {
			b = binary.LittleEndian.AppendUint64(append(b, 1), math.Float64bits(v))
		}
	}
	return b
}

// Reader decodes what the Append functions and the varints of encoding/binary encode. After the first error, all
// methods return zero values.
type Reader struct {
	data []byte
	err  error
}

// NewReader returns a Reader of data. Byte slices that it returns share the memory of data.
func NewReader(data []byte) *Reader { return &Reader{data: data} }

// Err returns ErrMalformed if a read has failed.
func (r *Reader) Err() error { return r.err }

// End is like Err, but also fails if input is left.
func (r *Reader) End() error {
	if len(r.data) > 0 {
		r.Fail()
	}
	return r.err
}

// Fail marks the input as malformed.
func (r *Reader) Fail() { r.data, r.err = nil, ErrMalformed }

// Uint reads an unsigned varint.
func (r *Reader) Uint() uint64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.data = r.data[n:]
	return v
}

// Int reads a signed varint.
func (r *Reader) Int() int64 {
	v := r.Uint()
	return int64(v>>1) ^ -int64(v&1)
}

// Count reads the length of a list whose elements have at least one byte each.
func (r *Reader) Count() int {
	n := r.Uint()
	if n > uint64(min(len(r.data), maxCount)) {
		r.Fail()
		return 0
	}
	return int(n)
}

// Bytes reads a string without copying it.
func (r *Reader) Bytes() []byte { return r.take(r.Uint()) }

func (r *Reader) take(n uint64) []byte {
	if n > uint64(len(r.data)) {
		r.Fail()
		return nil
	}
	b := r.data[:n:n]
	r.data = r.data[n:]
	return b
}

// RawStrings reads a list of strings, and returns its encoding and its length.
func (r *Reader) RawStrings() (raw []byte, n int) {
	start := r.data
	n = r.Count()
	for range n {
		r.Bytes()
	}
	if r.err != nil {
		return nil, 0
	}
	return start[:len(start)-len(r.data)], n
}

// Strings decodes a result of Reader.RawStrings. The strings share one allocation. An empty list is nil.
func Strings(raw []byte) []string {
	r, text := NewReader(raw), string(raw)
	n := r.Count()
	if n == 0 {
		return nil
	}
	all := make([]string, n)
	for i := range all {
		size := len(r.Bytes())
		end := len(raw) - len(r.data)
		all[i] = text[end-size : end]
	}
	return all
}

// Floats reads a list of numbers and appends them to dst.
func (r *Reader) Floats(dst []float64) []float64 {
	for range r.Count() {
		if v := r.Uint(); v&1 == 0 {
			dst = append(dst, float64(int64(v>>1)))
		} else if b := r.take(8); b != nil {
			dst = append(dst, math.Float64frombits(binary.LittleEndian.Uint64(b)))
		}
	}
	return dst
}
