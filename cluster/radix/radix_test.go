package radix

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// version is a tree with the map that models it.
type version struct {
	tree  Tree[string, int]
	model map[string]*int
}

func TestTreeAgreesWithAMap(t *testing.T) {
	keys := rapid.StringOfN(rapid.RuneFrom([]rune("ab/\x00é")), 0, 4, -1)
	rapid.Check(t, func(t *rapid.T) {
		versions := []version{{model: map[string]*int{}}}
		some := func() version { return versions[len(versions)-1-rapid.IntRange(0, len(versions)-1).Draw(t, "age")] }
		for range rapid.IntRange(1, 60).Draw(t, "writes") {
			v, key := some(), keys.Draw(t, "key")
			v.model = maps.Clone(v.model)
			if len(v.model) > 0 && rapid.IntRange(0, 3).Draw(t, "delete") == 3 {
				key = rapid.SampledFrom(append(slices.Sorted(maps.Keys(v.model)), key)).Draw(t, "deleted")
				delete(v.model, key)
				Delete(&v.tree, key)
			} else {
				v.model[key] = new(len(versions))
				Set(&v.tree, key, v.model[key])
			}
			versions = append(versions, v)
		}
		for _, v := range versions { // also those that were written to since
			checkReads(t, v, keys.Draw(t, "query"))
			checkDiff(t, some(), v)
		}
	})
}

func checkReads(t *rapid.T, v version, query string) {
	var prefixed []*int
	var from, gotFrom []string
	for _, key := range slices.Sorted(maps.Keys(v.model)) {
		if got, ok := Get(v.tree, key); !ok || got != v.model[key] {
			t.Fatalf("Get(%q) returns another value", key)
		}
		if strings.HasPrefix(key, query) {
			prefixed = append(prefixed, v.model[key])
		}
		if key >= query {
			from = append(from, key)
		}
	}
	for key := range From(v.tree, query) {
		gotFrom = append(gotFrom, key)
	}
	got, ok := Get(v.tree, query)
	if Len(v.tree) != len(v.model) || got != v.model[query] || ok != (got != nil) || !slices.Equal(gotFrom, from) ||
		!slices.Equal(slices.Collect(Prefix(v.tree, query)), prefixed) {
		t.Fatalf("Len, Get, From or Prefix of %q disagree with %q", query, slices.Sorted(maps.Keys(v.model)))
	}
}

func checkDiff(t *rapid.T, old, now version) {
	both := maps.Clone(old.model)
	maps.Copy(both, now.model)
	var got, want [][2]*int
	for _, key := range slices.Sorted(maps.Keys(both)) {
		if old.model[key] != now.model[key] {
			want = append(want, [2]*int{old.model[key], now.model[key]})
		}
	}
	for a, b := range Diff(old.tree, now.tree) {
		got = append(got, [2]*int{a, b})
	}
	if !slices.Equal(got, want) {
		t.Fatalf("Diff yields %v, want %v", got, want)
	}
}

func TestWriteCopiesOnlyItsPath(t *testing.T) {
	var old Tree[string, int]
	for i := range 10000 {
		Set(&old, fmt.Sprintf("%04d", i), new(i))
	}
	shared := map[*node]bool{}
	var visit func(n *node) int
	visit = func(n *node) (copied int) {
		if shared[n] {
			return 0
		}
		shared[n] = true
		for _, child := range n.children {
			copied += visit(child)
		}
		return copied + 1
	}
	visit(old.root)
	now := old
	Set(&now, "5000", new(0))
	if copied := visit(now.root); copied != 5 {
		t.Errorf("%d nodes were copied, want the root and one for each digit", copied)
	}
}
