package paging

import (
	"iter"
	"slices"
	"strings"

	"paas/cluster"
)

// Query holds the parameters that all lists have. The zero Query selects the whole list.
type Query struct {
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" doc:"Maximum number of items; by default all"`
	Cursor string `query:"cursor" maxLength:"2000" doc:"The header Paas-Next-Cursor of the previous page"`
	Search string `query:"search" maxLength:"200" doc:"Words that each item's name must contain, in any case"`
}

// Paging returns q. Queries with filters inherit it.
func (q Query) Paging() Query { return q }

// Validate checks that the search is one line of text.
func (q Query) Validate() error { return ValidateText("search", q.Search) }

// ValidateText checks that each value of a filter is empty or one line of text.
func ValidateText(field string, values ...string) error {
	for _, v := range values {
		if err := cluster.ValidateLine(field, v); v != "" && err != nil {
			return err
		}
	}
	return nil
}

// Matcher returns a function that reports whether each word of q.Search is in one of an item's texts.
func (q Query) Matcher() func(texts ...string) bool {
	words := strings.Fields(strings.ToLower(q.Search))
	return func(texts ...string) bool {
		for _, word := range words {
			if !slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(strings.ToLower(t), word) }) {
				return false
			}
		}
		return true
	}
}

// Position locates a page in its list.
type Position struct {
	// Total counts the items that match the filters, and Offset those before the page.
	Total, Offset int
	// Next is the cursor of the next page, or "" on the last one.
	Next string
	// Previous is the cursor of the previous page. It is "" if that is the first page, or if Offset is 0.
	Previous string
}

// Page is a part of a list.
type Page[T any] struct {
	Items []T
	Position
}

// Map converts the items of a page. Lists select cheap references, and compute details only for the page.
func Map[T, U any](p Page[T], convert func(T) U) Page[U] {
	out := Page[U]{Items: make([]U, len(p.Items)), Position: p.Position}
	for i, item := range p.Items {
		out.Items[i] = convert(item)
	}
	return out
}

// Select returns the page of items that q asks for, sorted by key. The items may come in any order, and must already
// be filtered. list names them in cursors and errors. Select reads items once, and holds memory for a few pages. It
// returns KindInvalid for a cursor that is malformed or belongs to another list.
func Select[T any](list string, q Query, items iter.Seq2[Key, T]) (p Page[T], err error) {
	var start Key
	if q.Cursor != "" {
		if start, err = decodeCursor(list, q.Cursor); err != nil {
			return p, err
		}
	}
	after, before := top[T]{size: q.Limit, sign: 1}, top[struct{}]{size: q.Limit + 1, sign: -1}
	for key, item := range items {
		p.Total++
		if q.Cursor != "" && key.compare(start) <= 0 {
			p.Offset++
			before.add(key, struct{}{})
		} else {
			after.add(key, item)
		}
	}
	page := after.sorted()
	p.Items = make([]T, len(page))
	for i, e := range page {
		p.Items[i] = e.item
	}
	if p.Offset+len(page) < p.Total {
		p.Next = encodeCursor(list, page[len(page)-1].key)
	}
	if q.Limit > 0 && p.Offset > q.Limit {
		p.Previous = encodeCursor(list, before.sorted()[q.Limit].key)
	}
	return p, nil
}

// Slice is Select for the elements of all that match. describe returns an element's key, and whether it matches.
func Slice[T any](list string, q Query, all []T, describe func(*T) (Key, bool)) (Page[T], error) {
	p, err := Select(list, q, func(yield func(Key, *T) bool) {
		for i := range all {
			if key, ok := describe(&all[i]); ok && !yield(key, &all[i]) {
				return
			}
		}
	})
	return Map(p, func(item *T) T { return *item }), err
}

type entry[T any] struct {
	key  Key
	item T
}

// top keeps the entries with the smallest keys, or with the largest if sign is -1. A size of 0 keeps all.
type top[T any] struct {
	size, sign int
	entries    []entry[T]
	// full is set once entries[size-1] is known to bound the result.
	full bool
}

func (t *top[T]) add(key Key, item T) {
	if t.full && t.sign*key.compare(t.entries[t.size-1].key) > 0 {
		return
	}
	if t.entries = append(t.entries, entry[T]{key, item}); len(t.entries) == 2*t.size {
		t.entries, t.full = t.sorted(), true
	}
}

func (t *top[T]) sorted() []entry[T] {
	slices.SortFunc(t.entries, func(a, b entry[T]) int { return t.sign * a.key.compare(b.key) })
	if t.size > 0 {
		return t.entries[:min(t.size, len(t.entries))]
	}
	return t.entries
}
