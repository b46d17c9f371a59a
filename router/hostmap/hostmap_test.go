package hostmap

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

func TestChangingACloneLeavesEarlierVersionsIntact(t *testing.T) {
	const hosts = 4 * shards // so that names share shards
	name := func(i int) string { return fmt.Sprintf("app-%d.example.com", i) }
	random := rand.New(rand.NewPCG(1, 2))
	versions, want := []*Map[int]{nil}, []map[string]*int{{}}
	for last := range 20 {
		m, model := versions[last].Clone(), maps.Clone(want[last])
		for range 200 {
			host, v := name(random.IntN(hosts)), new(last)
			if random.IntN(3) == 0 {
				v = nil
			}
			m.Set(host, v)
			model[host] = v
		}
		versions, want = append(versions, m), append(want, model)
	}
	for version, m := range versions {
		for i := range hosts {
			if got, want := m.Get(name(i)), want[version][name(i)]; got != want {
				t.Fatalf("version %d: Get(%q) = %p, want %p", version, name(i), got, want)
			}
		}
	}
}
