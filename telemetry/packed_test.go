package telemetry

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster/metric"
)

func TestBothEncodingsOfABatchHaveItsSamples(t *testing.T) {
	word := rapid.SampledFrom([]string{"", "app", "blog"})
	rapid.Check(t, func(t *rapid.T) {
		b := Batch{After: rapid.Int64().Draw(t, "after"), At: rapid.Int64().Draw(t, "at")}
		var want []Moment // one for each set
		for at := range rapid.Int64Range(0, 3).Draw(t, "moments") {
			m := Moment{At: at}
			for range rapid.IntRange(0, 4).Draw(t, "sets") {
				set := metric.SampleSet{Labels: []string{"app", word.Draw(t, "app")}}
				for range rapid.IntRange(1, 2).Draw(t, "names") {
					set.Add(word.Draw(t, "name"), rapid.Float64().Draw(t, "value"))
				}
				m.Readings, want = append(m.Readings, set), append(want, Moment{at, []metric.SampleSet{set}})
			}
			b.Moments = append(b.Moments, m)
		}
		var released bytes.Buffer
		if err := b.Encode(&released); err != nil {
			t.Fatal(err)
		}
		for _, data := range [][]byte{b.AppendPacked(nil), released.Bytes()} {
			parsed, err := ParseBatch(data)
			if err != nil {
				t.Fatal(err)
			}
			var got []Moment
			err = parsed.Each(func(s *PackedSet) error {
				set := s.Unpack()
				set.Values = slices.Clone(set.Values)
				got = append(got, Moment{s.At, []metric.SampleSet{set}})
				return nil
			})
			if err != nil || parsed.After != b.After || parsed.At != b.At || !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v with %+v, %v; want %+v", parsed, got, err, b)
			}
		}
	})
}

func FuzzParseBatch(f *testing.F) {
	b := Batch{At: 1, Moments: []Moment{{At: 1, Readings: []metric.SampleSet{
		{Labels: []string{"app", "blog"}, Names: []string{"up"}, Values: []float64{0.5}},
		{Names: []string{"up"}},
	}}}}
	f.Add(b.AppendPacked(nil))
	f.Add([]byte(packedMagic + "\x00\x00\x01\x00\x01\x00\x09\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if parsed, err := ParseBatch(data); err == nil {
			_ = parsed.Each(func(s *PackedSet) error {
				if set := s.Unpack(); len(set.Names) != len(set.Values) || len(set.Labels)%2 != 0 {
					t.Errorf("accepted %+v", set)
				}
				return nil
			})
		}
	})
}
