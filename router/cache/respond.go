package cache

import (
	"bytes"
	"net/http"
	"strconv"
	"time"

	"paas/router/wire"
)

// Respond writes the response head for f, a form of e, into h. It returns the whole body, a range of it (206), or none
// if the client's copy is current (304). h owns its field slice, but the names and values point into e.
func (e *Entry) Respond(h *wire.Head, r *Request, f *Form, now time.Time) (body []byte) {
	*h = wire.Head{Status: e.Status, Line: e.Line, Minor: 1, Dated: true, Fields: h.Fields[:0]}
	h.Fields = append(h.Fields, f.Fields...)
	body = f.Body
	switch {
	case e.Status != http.StatusOK:
	case e.NotModified(r):
		h.Status, h.Line, body = http.StatusNotModified, []byte("304 Not Modified"), nil
		h.Fields = notModifiedFields(h.Fields)
	case r.Ranged && !r.Head && e.matchesIfRange(r):
		body = applyRange(h, r.byteRange, body)
	}
	h.Length = int64(len(body))
	if age := now.Sub(e.Born); age >= time.Second {
		h.Fields = append(h.Fields, wire.Field{Name: []byte("Age"), Value: strconv.AppendInt(nil, int64(age/time.Second), 10)})
	}
	return body
}

// NotModified reports whether the client's copy matches e (RFC 9110, 13.2.2).
func (e *Entry) NotModified(r *Request) bool {
	if r.noneMatch != nil {
		return len(e.tag) > 0 && containsTag(r.noneMatch, e.tag)
	}
	if r.modifiedSince == nil || len(e.modified) == 0 {
		return false
	}
	if bytes.Equal(r.modifiedSince, e.modified) {
		return true
	}
	since, err := http.ParseTime(string(r.modifiedSince))
	changed, err2 := http.ParseTime(string(e.modified))
	return err == nil && err2 == nil && !changed.After(since)
}

// containsTag reports whether a list of entity tags contains tag, by weak comparison. Tags may contain commas, so the
// search includes the quotes.
func containsTag(list, tag []byte) bool {
	if string(list) == "*" {
		return true
	}
	tag = bytes.TrimPrefix(tag, []byte("W/"))
	return len(tag) > 1 && tag[0] == '"' && bytes.Contains(list, tag)
}

// notModifiedFields removes the headers that describe a body, for a 304 response (RFC 9110, 15.4.5).
func notModifiedFields(all []wire.Field) []wire.Field {
	out := all[:0]
	for _, f := range all {
		if f.Kind == wire.Length || f.Is("content-type") || f.Is("content-encoding") || f.Is("content-language") ||
			f.Is("accept-ranges") || f.Is("last-modified") {
			continue
		}
		out = append(out, f)
	}
	return out
}

// matchesIfRange reports whether the request's If-Range condition holds.
func (e *Entry) matchesIfRange(r *Request) bool {
	switch {
	case r.ifRange == nil:
		return true
	case r.ifRange[0] == '"':
		return bytes.Equal(r.ifRange, e.tag)
	}
	return len(e.modified) > 0 && bytes.Equal(r.ifRange, e.modified)
}

// applyRange returns the requested range of body and updates h. For multiple ranges it returns the whole body, as the
// RFC allows.
func applyRange(h *wire.Head, wanted, body []byte) []byte {
	from, to, ok := parseRange(wanted, int64(len(body)))
	if !ok {
		return body
	}
	said := append([]byte("bytes "), '*')
	h.Status, h.Line = http.StatusRequestedRangeNotSatisfiable, []byte("416 Range Not Satisfiable")
	if from < to {
		h.Status, h.Line = http.StatusPartialContent, []byte("206 Partial Content")
		said = strconv.AppendInt(append(strconv.AppendInt(said[:len(said)-1], from, 10), '-'), to-1, 10)
	}
	said = strconv.AppendInt(append(said, '/'), int64(len(body)), 10)
	for i, f := range h.Fields {
		if f.Kind == wire.Length {
			h.Fields[i].Value = strconv.AppendInt(nil, to-from, 10)
		}
	}
	h.Fields = append(h.Fields, wire.Field{Name: []byte("Content-Range"), Value: said})
	return body[from:to]
}

// parseRange parses a Range header with a single range of a body of size bytes. [from, to) is empty if the range is not
// satisfiable.
func parseRange(wanted []byte, size int64) (from, to int64, ok bool) {
	list, ok := bytes.CutPrefix(wanted, []byte("bytes="))
	first, last, dashed := bytes.Cut(bytes.TrimSpace(list), []byte("-"))
	if !ok || !dashed {
		return 0, 0, false
	}
	if len(first) == 0 {
		n, ok := number(last)
		return size - min(n, size), size, ok
	}
	from, ok = number(first)
	to = size
	if len(last) > 0 && ok {
		var end int64
		if end, ok = number(last); end < from {
			return 0, 0, false
		}
		to = min(size-1, end) + 1 // end+1 could overflow
	}
	if from >= size {
		return 0, 0, ok
	}
	return from, to, ok
}
