package pack

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestValuesSurviveARoundTrip(t *testing.T) {
	special := rapid.SampledFrom([]float64{0, math.Copysign(0, -1), 1 << 53, 1<<53 - 1, -1, math.Inf(1), math.NaN(), 1e300})
	rapid.Check(t, func(t *rapid.T) {
		n, names := rapid.Int64().Draw(t, "n"), rapid.SliceOf(rapid.String()).Draw(t, "names")
		values := rapid.SliceOf(rapid.OneOf(special, rapid.Float64())).Draw(t, "values")
		data := AppendFloats(AppendStrings(binary.AppendVarint(nil, n), names), values)

		r := NewReader(data)
		gotN := r.Int()
		raw, _ := r.RawStrings()
		got := r.Floats(nil)
		sameBits := func(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }
		if r.End() != nil || gotN != n || !slices.Equal(Strings(raw), names) || !slices.EqualFunc(got, values, sameBits) {
			t.Fatalf("read %d, %q, %v, error %v", gotN, Strings(raw), got, r.Err())
		}

		r = NewReader(data[:rapid.IntRange(0, len(data)-1).Draw(t, "cut")])
		r.Int()
		r.RawStrings()
		r.Floats(nil)
		if r.Err() == nil {
			t.Fatal("truncated input was accepted")
		}
	})
}

func TestEncodingIsStable(t *testing.T) {
	got := hex.EncodeToString(AppendFloats(AppendStrings(nil, []string{"app", ""}), []float64{100, 0.5}))
	if want := "020361707000" + "02c80101000000000000e03f"; got != want {
		t.Errorf("encoding = %s, want %s", got, want)
	}
}
