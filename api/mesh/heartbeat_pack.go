package mesh

import (
	"encoding/binary"
	"fmt"
	"slices"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/pack"
)

// PackedMetrics holds the bulk of a heartbeat in the encoding of package pack. An agent sends it only if the server has
// offered that with its welcome.
type PackedMetrics struct {
	// Usage replaces the fields Replicas and Traffic of Heartbeat.Usage.
	Usage []byte `cbor:"1,keyasint,omitempty"`
	// Samples replaces Heartbeat.Readings. Each set has a reference and its values. The reference is 1 plus the position
	// of a set in the session's previous samples, whose labels and names apply. After a 0, they follow in full.
	Samples []byte `cbor:"2,keyasint,omitempty"`
}

// MetricsPacker packs the heartbeats of one session, in order. The zero value is ready for use.
type MetricsPacker struct {
	previous map[string]int // the reference of each encoded header
}

// Pack moves the metrics out of h. It does not modify what h points to. A nil MetricsPacker returns nil.
func (p *MetricsPacker) Pack(h *Heartbeat) *PackedMetrics {
	if p == nil || h.Usage == nil && len(h.Readings) == 0 {
		return nil
	}
	out := &PackedMetrics{}
	if h.Usage != nil {
		rest := *h.Usage
		rest.Replicas, rest.Traffic = nil, nil
		out.Usage, h.Usage = packUsage(h.Usage), &rest
	}
	if len(h.Readings) > 0 {
		out.Samples, h.Readings = p.packSamples(h.Readings), nil
	}
	return out
}

func packUsage(u *cluster.Usage) []byte {
	b := pack.AppendCount(nil, len(u.Replicas))
	for _, r := range u.Replicas {
		b = pack.AppendString(b, string(r.ID))
		b = binary.AppendVarint(binary.AppendVarint(b, r.CPUMilli), r.MemoryBytes)
	}
	b = pack.AppendCount(b, len(u.Traffic))
	for i := range u.Traffic {
		t := &u.Traffic[i]
		b = pack.AppendString(b, string(t.App))
		b = binary.AppendVarint(binary.AppendUvarint(b, t.Requests), int64(t.InFlight))
		var used uint64 // a bit for each bucket that is not empty
		for j, n := range t.Latencies {
			used |= min(n, 1) << j
		}
		b = binary.AppendUvarint(b, used)
		for _, n := range t.Latencies {
			if n > 0 {
				b = binary.AppendUvarint(b, n)
			}
		}
	}
	return b
}

func (p *MetricsPacker) packSamples(sets []metric.SampleSet) []byte {
	b, next := pack.AppendCount(nil, len(sets)), make(map[string]int, len(sets))
	var header []byte
	for i := range sets {
		s := &sets[i]
		header = pack.AppendStrings(pack.AppendStrings(binary.AppendVarint(header[:0], s.Born), s.Labels), s.Names)
		ref := p.previous[string(header)]
		b = pack.AppendCount(b, ref)
		if ref == 0 {
			b = append(b, header...)
		}
		b = pack.AppendFloats(b, s.Values)
		next[string(header)] = i + 1
	}
	p.previous = next
	return b
}

// MetricsUnpacker is the server's counterpart of a MetricsPacker. The zero value is ready for use.
type MetricsUnpacker struct {
	previous, spare []sampleHeader
	values          int // the number in the previous samples
}

// sampleHeader is a sample set without its values.
type sampleHeader struct {
	labels, names []string
	born          int64
	size          int // when encoded
}

// Unpack moves the metrics of m, which may be nil, back into h. Heartbeats share the labels and names of their sample
// sets, so those must not be modified. After an error, the session must end.
func (u *MetricsUnpacker) Unpack(m *PackedMetrics, h *Heartbeat) (err error) {
	if m == nil {
		return nil
	}
	if h.Usage != nil {
		if err := unpackUsage(pack.NewReader(m.Usage), h.Usage); err != nil {
			return fmt.Errorf("unpack usage: %w", err)
		}
	}
	if m.Samples != nil {
		if h.Readings, err = u.unpackSamples(pack.NewReader(m.Samples)); err != nil {
			return fmt.Errorf("unpack samples: %w", err)
		}
	}
	return nil
}

func unpackUsage(r *pack.Reader, u *cluster.Usage) error {
	u.Replicas = makeList[cluster.ReplicaUsage](r.Count())
	for i := range u.Replicas {
		u.Replicas[i] = cluster.ReplicaUsage{ID: cluster.AllocationID(r.Bytes()), CPUMilli: r.Int(), MemoryBytes: r.Int()}
	}
	u.Traffic = makeList[cluster.Traffic](r.Count())
	for i := range u.Traffic {
		t := &u.Traffic[i]
		t.App, t.Requests, t.InFlight = cluster.AppName(r.Bytes()), r.Uint(), int(r.Int())
		for j, used := 0, r.Uint(); used>>j != 0 && j < len(t.Latencies); j++ {
			if used>>j&1 != 0 {
				t.Latencies[j] = r.Uint()
			}
		}
	}
	return r.End()
}

// makeList returns nil for an empty list, as the CBOR decoder does for an omitted field.
func makeList[T any](n int) []T {
	if n == 0 {
		return nil
	}
	return make([]T, n)
}

func (u *MetricsUnpacker) unpackSamples(r *pack.Reader) ([]metric.SampleSet, error) {
	sets := makeList[metric.SampleSet](r.Count())
	headers, values := slices.Grow(u.spare[:0], len(sets)), make([]float64, 0, u.values)
	names, size := map[string][]string{}, 0
	for i := range sets {
		h, first := u.readHeader(r, names), len(values)
		values = r.Floats(values)
		// References must not add up to more than a message could hold without them.
		if size += h.size; size > maxMessage || len(values)-first != len(h.names) || len(h.labels)%2 != 0 {
			return nil, pack.ErrMalformed
		}
		sets[i] = metric.SampleSet{Labels: h.labels, Names: h.names, Born: h.born, Values: slices.Clip(values[first:])}
		headers = append(headers, h)
	}
	clear(u.previous)
	u.previous, u.spare, u.values = headers, u.previous, len(values)
	return sets, r.End()
}

// readHeader reads a reference or a new header. known holds the lists of names in this message, which sets share.
func (u *MetricsUnpacker) readHeader(r *pack.Reader, known map[string][]string) sampleHeader {
	switch ref := r.Uint(); {
	case ref > uint64(len(u.previous)):
		r.Fail()
		return sampleHeader{}
	case ref > 0:
		return u.previous[ref-1]
	}
	born := r.Int()
	labels, _ := r.RawStrings()
	raw, _ := r.RawStrings()
	names, ok := known[string(raw)]
	if !ok {
		names = pack.Strings(raw)
		known[string(raw)] = names
	}
	return sampleHeader{labels: pack.Strings(labels), names: names, born: born, size: len(labels) + len(raw)}
}

// heartbeatMessage returns the message for h. p is nil if the server cannot unpack metrics.
func heartbeatMessage(h Heartbeat, p *MetricsPacker) message {
	packed := p.Pack(&h)
	return message{Heartbeat: true, Space: h.Space, Fetching: h.Fetching, Usage: h.Usage, Readings: h.Readings,
		Volumes: h.Volumes, Packed: packed}
}

// heartbeat returns the heartbeat in m, which is empty for other messages.
func (m *message) heartbeat(u *MetricsUnpacker) (Heartbeat, error) {
	h := Heartbeat{Space: m.Space, Fetching: m.Fetching, Usage: m.Usage, Readings: m.Readings, Volumes: m.Volumes}
	err := u.Unpack(m.Packed, &h)
	return h, err
}

// packer returns the packer for a session that begins with the welcome m, or nil if the server does not offer packing.
func (m *message) packer() *MetricsPacker {
	if !m.AcceptsPacked {
		return nil
	}
	return &MetricsPacker{}
}
