package stores

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
)

// batchDecoder decodes each batch into the memory of the previous batch. A hundred hosts send megabytes every two
// seconds, and collecting that as garbage costs more than storing it.
type batchDecoder struct {
	mu    sync.Mutex // held until the batch is written
	text  bytes.Buffer
	batch batch
}

// batch is a telemetry.Batch whose readings are only partly decoded.
type batch struct {
	At      int64     `json:"t"`
	Moments []instant `json:"m"`
}

type instant struct {
	At       int64     `json:"t"`
	Readings []reading `json:"r"`
}

// reading is a cluster.SampleSet whose labels and names stay encoded. They are the same each time, so they are decoded
// once per source.
type reading struct {
	Labels cbor.RawMessage `json:"l"`
	Names  cbor.RawMessage `json:"n"`
	Values []float64       `json:"v"`
}

// read decodes a batch, which is valid until the next call. The caller holds mu.
func (in *batchDecoder) read(from io.Reader) (*batch, error) {
	in.text.Reset()
	if _, err := in.text.ReadFrom(from); err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	in.batch.clear()
	if err := cbor.Unmarshal(in.text.Bytes(), &in.batch); err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	return &in.batch, nil
}

// clear empties b and keeps its memory. The decoder would leave old values in fields that a batch omits.
func (b *batch) clear() {
	b.At = 0
	b.Moments = b.Moments[:cap(b.Moments)]
	for i := range b.Moments {
		m := &b.Moments[i]
		m.At, m.Readings = 0, m.Readings[:cap(m.Readings)]
		for j := range m.Readings {
			r := &m.Readings[j]
			r.Labels, r.Names, r.Values = r.Labels[:0], r.Names[:0], r.Values[:0]
		}
		m.Readings = m.Readings[:0]
	}
	b.Moments = b.Moments[:0]
}

// source decodes the labels and the metric names. The result has no values.
func (r *reading) source() (out cluster.SampleSet, err error) {
	if err = cbor.Unmarshal(r.Labels, &out.Labels); err == nil {
		err = cbor.Unmarshal(r.Names, &out.Names)
	}
	switch {
	case err != nil:
		return out, fmt.Errorf("read metric labels: %w", err)
	case len(out.Names) != len(r.Values) || len(out.Labels)%2 != 0:
		return out, fmt.Errorf("a reading has %d names, %d values and %d label parts", len(out.Names), len(r.Values),
			len(out.Labels))
	}
	return out, nil
}
