package telemetry

import (
	"io"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster/metric"
)

// Moment holds the readings of one point in time.
type Moment struct {
	At       int64              `json:"t"` // Unix time in ms
	Readings []metric.SampleSet `json:"r"`
}

// Batch holds the readings since the previous batch.
type Batch struct {
	// After is the time of the previous batch, or 0 if unknown. A store whose newest batch is older has a gap.
	After int64 `json:"a,omitempty"`
	// At is the batch's own time, no earlier than any of Moments.
	At      int64    `json:"t"`
	Moments []Moment `json:"m"`
}

// Encode writes b.
func (b *Batch) Encode(w io.Writer) error { return cbor.NewEncoder(w).Encode(b) }

// Decode reads all of r into b. A streaming decoder would rescan the input from its start whenever more arrives.
func (b *Batch) Decode(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return cbor.Unmarshal(text, b)
}
