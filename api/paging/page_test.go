package paging

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func drawKeys(t *rapid.T) []Key {
	return rapid.SliceOfDistinct(rapid.Custom(func(t *rapid.T) Key {
		return Key{Rank: rapid.Int64Range(-1, 1).Draw(t, "rank"), Text: rapid.SampledFrom([]string{"", "a", "é"}).Draw(t, "text"),
			Name: fmt.Sprint("web-", rapid.IntRange(0, 20).Draw(t, "name")), ID: rapid.SampledFrom([]string{"", "1"}).Draw(t, "id")}
	}), rapid.ID).Draw(t, "keys")
}

func selectKeys(t *rapid.T, q Query, keys []Key) Page[Key] {
	p, err := Slice("keys", q, keys, func(k *Key) (Key, bool) { return *k, true })
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPagesAreChunksOfTheSortedList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys, q := drawKeys(t), Query{Limit: rapid.IntRange(1, 6).Draw(t, "limit")}
		sorted := slices.SortedFunc(slices.Values(keys), Key.compare)
		if all := selectKeys(t, Query{}, keys); !slices.Equal(all.Items, sorted) || all.Next != "" {
			t.Fatalf("the whole list is %v", all)
		}
		previous, offset := "", 0
		for want := range slices.Chunk(sorted, q.Limit) {
			p := selectKeys(t, q, keys)
			if !slices.Equal(p.Items, want) || p.Total != len(keys) || p.Offset != offset || p.Previous != previous {
				t.Fatalf("at offset %d: got %+v, want %v", offset, p, want)
			}
			previous, q.Cursor, offset = q.Cursor, p.Next, offset+len(want)
		}
		if q.Cursor != "" {
			t.Fatal("the last page has a next one")
		}
	})
}

func TestChangesBetweenPagesNeitherSkipNorRepeatItems(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys, q := drawKeys(t), Query{Limit: rapid.IntRange(1, 4).Draw(t, "limit")}
		lasting, seen := keys[:len(keys)/2], map[Key]int{}
		for {
			present := slices.DeleteFunc(slices.Clone(keys[len(lasting):]), func(Key) bool { return rapid.Bool().Draw(t, "gone") })
			p := selectKeys(t, q, append(present, lasting...))
			for _, k := range p.Items {
				seen[k]++
			}
			if q.Cursor = p.Next; q.Cursor == "" {
				break
			}
		}
		for _, k := range keys {
			if seen[k] > 1 || seen[k] == 0 && slices.Contains(lasting, k) {
				t.Fatalf("%v was listed %d times", k, seen[k])
			}
		}
	})
}

func TestSearchNeedsEveryWord(t *testing.T) {
	for search, want := range map[string]bool{"": true, " SHOP ": true, "api fra": true, "api ams": false, "shopapi": false} {
		if got := (Query{Search: search}).Matcher()("shop-api", "Fra"); got != want {
			t.Errorf("%q matches: %v", search, got)
		}
	}
}

func FuzzCursor(f *testing.F) {
	for _, seed := range []string{"x", "bnVsbA", "%%", encodeCursor("nodes", Key{}), encodeCursor("apps", Key{Text: "blog"})} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		key, err := decodeCursor("apps", text)
		if err != nil {
			if cluster.KindOf(err) != cluster.KindInvalid {
				t.Fatal(err)
			}
			return
		}
		if again, err := decodeCursor("apps", encodeCursor("apps", key)); err != nil || again.compare(key) != 0 {
			t.Fatalf("%+v became %+v, %v", key, again, err)
		}
	})
}
