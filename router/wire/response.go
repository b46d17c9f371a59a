package wire

import "bytes"

// ParseResponse parses a complete response head (RFC 9112, 4). It tolerates bare line feeds, folded lines, a space
// before the colon and repeated equal lengths, and skips fields with invalid names, because apps that send them work
// behind other proxies. It unfolds lines in place in p.
func (h *Head) ParseResponse(p []byte) error {
	h.clear()
	line, rest, ok := cutFolded(p)
	if !ok || len(line) < 12 || line[8] != ' ' || !h.version(line[:8]) || len(line) > 12 && line[12] != ' ' {
		return ErrMalformed
	}
	n, ok := digits(line[9:12])
	h.Line, h.Status = line[9:], int(n)
	if !ok || n < 100 || !all(h.Line, isResponseValue) {
		return ErrMalformed
	}
	for {
		if line, rest, ok = cutFolded(rest); !ok {
			return ErrMalformed
		}
		if len(line) == 0 {
			break
		}
		i := bytes.IndexByte(line, ':')
		if i <= 0 {
			return ErrMalformed
		}
		name := trimRight(line[:i])
		if !all(line[i+1:], isResponseValue) || IsToken(name) && !h.add(name, trim(line[i+1:]), false) {
			return ErrMalformed
		}
	}
	h.finish()
	return nil
}

// cutFolded cuts one line off p, including its continuation lines.
func cutFolded(p []byte) (line, rest []byte, ok bool) {
	for from := 0; ; {
		i := bytes.IndexByte(p[from:], '\n')
		if i < 0 {
			return nil, nil, false
		}
		i += from
		end := i
		if end > 0 && p[end-1] == '\r' {
			end--
		}
		if end == 0 || i+1 == len(p) || p[i+1] != ' ' && p[i+1] != '\t' {
			return p[:end], p[i+1:], true
		}
		for ; end <= i; end++ {
			p[end] = ' '
		}
		from = i + 1
	}
}

// AppendResponse appends the response headers that are forwarded to a client. The router adds its own chunked framing.
func (h *Head) AppendResponse(out []byte) []byte {
	for _, f := range h.Fields {
		if h.Passes(f) {
			out = AppendField(out, f.Name, f.Value)
		}
	}
	return out
}

// Passes reports whether a response header is forwarded to the client.
func (h *Head) Passes(f Field) bool {
	switch f.Kind {
	case Plain, Owned, Host, Date, Trailer: // these kinds are special only in requests, if at all
		return !h.hidden(f)
	case Length: // chunked bodies and some statuses have no length (RFC 9110, 8.6)
		return !h.Chunked && h.Status >= 200 && h.Status != 204
	}
	return false
}
