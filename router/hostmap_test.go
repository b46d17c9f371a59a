package router

import (
	"fmt"
	"maps"
	"testing"

	"pgregory.net/rapid"
)

func TestHostMapClonesAreIndependent(t *testing.T) {
	const hosts = 2 * hostShards // so that some share a shard
	rapid.Check(t, func(t *rapid.T) {
		versions, want := []*hostMap{nil}, []map[string]*route{{}}
		for i := range 4 {
			m, model := versions[i].clone(), maps.Clone(want[i])
			for _, n := range rapid.SliceOf(rapid.IntRange(0, 2*hosts-1)).Draw(t, "changes") {
				host := fmt.Sprint(n / 2)
				if model[host] = new(route); n%2 == 1 {
					model[host] = nil
				}
				m.set(host, model[host])
			}
			versions, want = append(versions, m), append(want, model)
		}
		for i, m := range versions {
			for host := range want[len(want)-1] {
				if m.get(host) != want[i][host] {
					t.Fatalf("version %d has the wrong route for %s", i, host)
				}
			}
		}
	})
}
