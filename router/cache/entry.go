package cache

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/router/wire"
)

// Entry is a stored response. It is immutable after Complete.
type Entry struct {
	Freshness
	Status int
	Line   []byte // "200 OK"
	Form

	tag, modified []byte
	vary          []criterion
	// smaller is the compressed form, created when a client first accepts it.
	smaller  *Form
	compress sync.Once

	// node belongs to the Store that holds the entry.
	node lruNode
}

// Form is one encoding of an entry's response: as the app sent it, or compressed.
type Form struct {
	Fields []wire.Field // including Content-Length
	Body   []byte
}

// criterion is a header named in Vary, with its value in the original request.
type criterion struct{ Name, Value string }

// NewEntry copies the head of a response; Complete adds the body. date is used if the response has no Date header.
func NewEntry(h *wire.Head, r *Request, t Freshness, date string) *Entry {
	e := &Entry{Freshness: t, Status: h.Status, Line: bytes.Clone(h.Line)}
	e.copyFields(h, date)
	for _, name := range varyNames(h) {
		e.vary = append(e.vary, criterion{name, r.value(name)})
	}
	return e
}

// Complete adds the whole body, which the caller must not modify afterwards.
func (e *Entry) Complete(body []byte) {
	e.Body = body
	e.Fields = append(e.Fields, wire.Field{Name: []byte("Content-Length"),
		Value: strconv.AppendInt(nil, int64(len(body)), 10), Kind: wire.Length})
}

// copyFields copies the headers that may be sent to other clients.
func (e *Entry) copyFields(h *wire.Head, date string) {
	size := 0
	for _, f := range h.Fields {
		size += len(f.Name) + len(f.Value)
	}
	text := make([]byte, 0, size+len("Date")+len(date))
	add := func(name, value []byte) (f wire.Field) {
		n := len(text)
		text = append(append(text, name...), value...)
		f.Name, f.Value = text[n:n+len(name):n+len(name)], text[n+len(name):len(text):len(text)]
		f.Kind = wire.KindOf(f.Name)
		return f
	}
	e.Fields = make([]wire.Field, 0, len(h.Fields)+2)
	for _, f := range h.Fields {
		if f.Kind == wire.Length || !h.Passes(f) || !wire.IsValue(f.Value) || f.Is("age") || f.Is(Targeted) || f.Is("cache-status") {
			continue
		}
		e.Fields = append(e.Fields, add(f.Name, f.Value))
	}
	if !h.Dated {
		e.Fields = append(e.Fields, add([]byte("Date"), []byte(date)))
	}
	e.findValidators()
}

// findValidators records the ETag and Last-Modified headers.
func (e *Entry) findValidators() {
	for _, f := range e.Fields {
		switch {
		case f.Is("etag"):
			e.tag = f.Value
		case f.Is("last-modified"):
			e.modified = f.Value
		}
	}
}

// varyNames returns the lower-case header names in Vary.
func varyNames(h *wire.Head) (names []string) {
	for _, f := range h.Fields {
		if f.Is("vary") {
			for name := range strings.SplitSeq(strings.ToLower(string(f.Value)), ",") {
				if name = strings.TrimSpace(name); name != "" {
					names = append(names, name)
				}
			}
		}
	}
	return names
}

// matches reports whether r selects this variant (RFC 9111, 4.1).
func (e *Entry) matches(r *Request) bool {
	for _, c := range e.vary {
		if r.value(c.Name) != c.Value {
			return false
		}
	}
	return true
}

// Renewed returns e with its headers updated from a 304 response (RFC 9111, 3.2 and 4.3.4). ok is false if it may
// not be stored any longer.
func (e *Entry) Renewed(h *wire.Head, r *Request, p Policy, now time.Time, date string) (n *Entry, ok bool) {
	var updates []wire.Field
	for _, f := range h.Fields {
		// The stored body stays, and so do the headers that describe its bytes.
		if h.Passes(f) && f.Kind != wire.Length && !f.Is("content-encoding") && !f.Is("content-type") {
			updates = append(updates, f)
		}
	}
	merged := wire.Head{Status: e.Status, Line: e.Line, Dated: h.Dated}
	for _, f := range e.Fields {
		replaced := slices.ContainsFunc(updates, func(u wire.Field) bool { return bytes.EqualFold(u.Name, f.Name) })
		if f.Kind != wire.Date && f.Kind != wire.Length && !replaced {
			merged.Fields = append(merged.Fields, f)
		}
	}
	merged.Fields = append(merged.Fields, updates...)
	t, ok := Cacheability(&merged, r, p, now)
	n = NewEntry(&merged, r, t, date)
	n.Complete(e.Body)
	return n, ok
}

// CanRevalidate reports whether e has a validator for a conditional request.
func (e *Entry) CanRevalidate() bool { return len(e.tag) > 0 || len(e.modified) > 0 }

// Use is the way in which an entry may be served.
type Use uint8

// The uses of an entry, from least to most permissive.
const (
	MustRevalidate       Use = iota // not without revalidation
	StaleIfError                    // only if the app fails
	StaleWhileRevalidate            // while it is revalidated in the background
	Usable
)

// At returns how e may be used for r at now.
func (e *Entry) At(r *Request, now time.Time) Use {
	age := now.Sub(e.Born)
	switch left := e.Fresh - age; {
	case !r.Fresh() && left > 0 && r.accepts(age, left):
		return Usable
	case !r.Fresh() && r.control.maxAge == unset && r.control.minFresh == unset && left <= 0 && -left < e.Stale:
		return StaleWhileRevalidate
	case -left < e.IfError:
		return StaleIfError
	}
	return MustRevalidate
}

// Compressed returns the form that pack created, or nil. pack runs only once; made reports whether this call ran it.
func (e *Entry) Compressed(pack func() *Form) (f *Form, made bool) {
	e.compress.Do(func() { e.smaller, made = pack(), true })
	return e.smaller, made
}

// overhead estimates the memory of an entry besides its text, in bytes.
const overhead = 1 << 10

// size estimates the entry's memory in bytes, without its compressed form.
func (e *Entry) size() int64 {
	n := overhead + int64(cap(e.Body))
	for _, f := range e.Fields {
		n += 64 + int64(len(f.Name)+len(f.Value))
	}
	for _, c := range e.vary {
		n += int64(len(c.Name) + len(c.Value))
	}
	return n
}
