package cluster

import (
	"maps"
	"slices"
)

// ConfigDifference is a key that differs between two configs. It omits the values, which are secret.
type ConfigDifference struct {
	Key string
	Had bool // the first config has the key
	Has bool // the second config has the key
}

// ConfigDifferences returns the keys that differ, sorted. Secrets that came through the
// API are compared by their fingerprints.
func ConfigDifferences(now, next map[string]Secret) []ConfigDifference {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(now)), maps.Keys(next))
	slices.Sort(keys)
	var out []ConfigDifference
	for _, k := range slices.Compact(keys) {
		a, had := now[k]
		b, has := next[k]
		if had != has || a.String() != b.String() {
			out = append(out, ConfigDifference{Key: k, Had: had, Has: has})
		}
	}
	return out
}
