package stores

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/fxamacker/cbor/v2"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"

	"paas/telemetry"
)

// seriesChunk is a part of one series, as it is copied between servers. Values are sent as bits, because CBOR makes all
// NaNs equal and the staleness marker is a NaN.
type seriesChunk struct {
	Labels []string `cbor:"1,keyasint"`
	Times  []int64  `cbor:"2,keyasint"`
	Values []uint64 `cbor:"3,keyasint"`
}

// commitEvery limits the copied samples in one commit.
const commitEvery = 20_000

// export writes the samples between two times (Unix ms), series by series.
func (s *Stores) export(ctx context.Context, from, to int64, w io.Writer) error {
	q, err := s.metrics.Querier(from, to)
	if err != nil {
		return fmt.Errorf("read metrics: %w", err)
	}
	defer q.Close()
	every, err := labels.NewMatcher(labels.MatchNotEqual, model.MetricNameLabel, "")
	if err != nil {
		return err
	}
	enc, set := cbor.NewEncoder(w), q.Select(ctx, false, nil, every)
	var it chunkenc.Iterator
	for set.Next() {
		var out seriesChunk
		set.At().Labels().Range(func(l labels.Label) { out.Labels = append(out.Labels, l.Name, l.Value) })
		it = set.At().Iterator(it)
		for it.Next() == chunkenc.ValFloat {
			t, v := it.At()
			out.Times, out.Values = append(out.Times, t), append(out.Values, math.Float64bits(v))
		}
		if it.Err() != nil {
			return it.Err()
		}
		if err := enc.Encode(out); err != nil {
			return err
		}
	}
	return set.Err()
}

// fill adds the samples that another server exported, if they are missing here and not older than lateTime.
func (s *Stores) fill(ctx context.Context, from io.Reader) (added int, err error) {
	if !s.hasRoom() {
		return 0, telemetry.ErrFull
	}
	dec, app, open := cbor.NewDecoder(from), s.metrics.Appender(ctx), 0
	for {
		var in seriesChunk
		if err := dec.Decode(&in); errors.Is(err, io.EOF) {
			return added, s.commit(app)
		} else if err != nil {
			return added, withCleanupError(fmt.Errorf("read another copy: %w", err), app.Rollback())
		}
		n, err := in.addTo(app, s.leastPriority())
		if err != nil {
			return added, withCleanupError(fmt.Errorf("fill a gap: %w", err), app.Rollback())
		}
		added += n
		if open += len(in.Times); open > commitEvery {
			if err := s.commit(app); err != nil {
				return added, fmt.Errorf("fill a gap: %w", err)
			}
			app, open = s.metrics.Appender(ctx), 0
		}
	}
}

func (in *seriesChunk) addTo(app storage.Appender, least priority) (added int, err error) {
	if len(in.Times) != len(in.Values) || len(in.Labels)%2 != 0 {
		return 0, errors.New("a series has more times than values")
	}
	ref, l := storage.SeriesRef(0), labels.FromStrings(in.Labels...)
	if !admits(app, l, least) {
		return 0, nil
	}
	for i, t := range in.Times {
		got, err := app.Append(ref, l, t, math.Float64frombits(in.Values[i]))
		switch {
		case err == nil:
			ref = got
			added++
		case !isLate(err):
			return added, err
		}
	}
	return added, nil
}
