package site

import (
	"io/fs"
	"net/http"
	"strconv"
	"strings"
)

// encoding is a content encoding, with the suffix of its precompressed files.
type encoding struct{ name, suffix string }

// encodings are the precompressed forms that a file may have, best first.
var encodings = []encoding{{"br", ".br"}, {"gzip", ".gz"}}

// variant is the form of a file that one request gets.
type variant struct {
	file     string
	encoding string
	several  bool // other requests may get another form
}

// variant chooses a compressed file that the client accepts, or name itself. Range requests always get the uncompressed
// file.
func (h *staticHandler) variant(r *http.Request, name string) variant {
	v := variant{file: name}
	for _, e := range encodings {
		info, err := fs.Stat(h.fsys, name+e.suffix)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		v.several = true
		if v.encoding == "" && accepts(r.Header.Get("Accept-Encoding"), e.name) && r.Header.Get("Range") == "" {
			v.file, v.encoding = name+e.suffix, e.name
		}
	}
	return v
}

// accepts reports whether an Accept-Encoding header allows encoding. A weight of zero forbids it.
func accepts(header, encoding string) bool {
	for part := range strings.SplitSeq(header, ",") {
		name, weight, _ := strings.Cut(strings.TrimSpace(part), ";")
		if !strings.EqualFold(strings.TrimSpace(name), encoding) {
			continue
		}
		q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
		return weight == "" || err == nil && q > 0
	}
	return false
}
