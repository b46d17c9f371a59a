package chunk

import (
	"iter"
	"slices"
)

// stream is a sequence of extents that can be read at any offset.
type stream struct {
	extents Extents
	ends    []int64 // the offset after each extent
}

func (s *stream) size() int64 {
	if len(s.ends) == 0 {
		return 0
	}
	return s.ends[len(s.ends)-1]
}

func (s *stream) add(extents ...Extent) {
	for _, e := range extents {
		s.extents, s.ends = append(s.extents, e), append(s.ends, s.size()+int64(e.Bytes))
	}
}

// span is a range of offsets in a stream.
type span struct{ from, to int64 }

// appendSpan merges next with the last span if it continues that.
func appendSpan(spans []span, next span) []span {
	if n := len(spans); n > 0 && spans[n-1].to == next.from {
		spans[n-1].to = next.to
		return spans
	}
	return append(spans, next)
}

// slice yields the extents of spans, which must lie within the stream.
func (s *stream) slice(spans ...span) iter.Seq[Extent] {
	return func(yield func(Extent) bool) {
		for _, rest := range spans {
			for i, _ := slices.BinarySearch(s.ends, rest.from+1); rest.from < rest.to; i++ {
				e, to := s.extents[i], min(rest.to, s.ends[i])
				e.Offset += e.Bytes - uint32(s.ends[i]-rest.from)
				e.Bytes, rest.from = uint32(to-rest.from), to
				if !yield(e) {
					return
				}
			}
		}
	}
}
