package telemetry

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"paas/cluster/metric"
	"paas/cluster/pack"
)

// packedMagic starts a packed batch. No CBOR value starts with its first byte; the second is the version.
const packedMagic = "\xff\x01"

// AppendPacked appends b in the encoding of package pack, which has a fifth of the size of Encode's. Only servers of
// cluster.LevelPackedMetrics can read it.
//
// A packed batch does not depend on earlier ones, so any of them may be lost. Each list of names appears once, after a
// reference of 0. Later sets refer to it by 1 plus its position among these lists.
func (b *Batch) AppendPacked(dst []byte) []byte {
	dst = binary.AppendVarint(binary.AppendVarint(append(dst, packedMagic...), b.After), b.At)
	dst = pack.AppendCount(dst, len(b.Moments))
	names := nameTable{refs: map[string]int{}}
	for _, m := range b.Moments {
		dst = pack.AppendCount(binary.AppendVarint(dst, m.At), len(m.Readings))
		for i := range m.Readings {
			s := &m.Readings[i]
			dst = pack.AppendFloats(names.append(pack.AppendStrings(dst, s.Labels), s.Names), s.Values)
		}
	}
	return dst
}

// nameTable holds the lists of names in the batch that is being packed.
type nameTable struct {
	refs    map[string]int // by encoding
	last    []string       // neighbors often have the same names
	lastRef int
}

func (t *nameTable) append(dst []byte, names []string) []byte {
	if t.lastRef > 0 && slices.Equal(names, t.last) {
		return pack.AppendCount(dst, t.lastRef)
	}
	start := len(dst)
	dst = pack.AppendStrings(append(dst, 0), names)
	if t.last, t.lastRef = names, t.refs[string(dst[start:])]; t.lastRef > 0 {
		return pack.AppendCount(dst[:start], t.lastRef)
	}
	t.lastRef = len(t.refs) + 1
	t.refs[string(dst[start:])] = t.lastRef
	return dst
}

// PackedBatch is a Batch that is decoded set by set, without allocations.
type PackedBatch struct {
	After, At int64
	// Data is the whole batch.
	Data    []byte
	moments pack.Reader
}

// ParseBatch reads the header of a packed batch. It converts a batch from Encode, which older servers send.
func ParseBatch(data []byte) (*PackedBatch, error) {
	if !bytes.HasPrefix(data, []byte(packedMagic)) {
		var b Batch
		if err := b.Decode(bytes.NewReader(data)); err != nil {
			return nil, fmt.Errorf("read metrics: %w", err)
		}
		data = b.AppendPacked(nil)
	}
	r := pack.NewReader(data[len(packedMagic):])
	b := &PackedBatch{After: r.Int(), At: r.Int(), Data: data}
	b.moments = *r
	if r.Err() != nil {
		return nil, fmt.Errorf("read metrics: %w", r.Err())
	}
	return b, nil
}

// PackedSet is a metric.SampleSet whose labels and names are still encoded. Equal lists have equal bytes.
type PackedSet struct {
	At            int64 // Unix time in ms
	Labels, Names []byte
	Values        []float64
}

// Unpack decodes s. The result shares its values.
func (s *PackedSet) Unpack() metric.SampleSet {
	return metric.SampleSet{Labels: pack.Strings(s.Labels), Names: pack.Strings(s.Names), Values: s.Values}
}

// Each calls visit for each set, until it returns an error. The set is valid only during the call. A label without a
// value, and a set with more or fewer values than names, are errors.
func (b *PackedBatch) Each(visit func(*PackedSet) error) error {
	type nameList struct {
		raw []byte
		n   int
	}
	var lists []nameList
	var s PackedSet
	r := b.moments
	for range r.Count() {
		s.At = r.Int()
		for range r.Count() {
			labels, parts := r.RawStrings()
			ref := r.Uint()
			if ref == 0 {
				raw, n := r.RawStrings()
				lists = append(lists, nameList{raw, n})
				ref = uint64(len(lists))
			}
			s.Values = r.Floats(s.Values[:0])
			if r.Err() != nil || ref > uint64(len(lists)) {
				return fmt.Errorf("read metrics: %w", pack.ErrMalformed)
			}
			if n := lists[ref-1].n; parts%2 != 0 || n != len(s.Values) {
				return fmt.Errorf("read metrics: a set has %d names, %d values and %d label parts", n, len(s.Values), parts)
			}
			s.Labels, s.Names = labels, lists[ref-1].raw
			if err := visit(&s); err != nil {
				return err
			}
		}
	}
	if err := r.End(); err != nil {
		return fmt.Errorf("read metrics: %w", err)
	}
	return nil
}
