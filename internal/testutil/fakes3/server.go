package fakes3

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Server serves the bucket "backups" from memory. It checks no signatures. Lock it to use its fields while it serves.
type Server struct {
	sync.Mutex
	Objects map[string][]byte
	Refuses string // writes of keys that contain it fail
	// Closed makes all requests fail.
	Closed atomic.Bool

	parts map[string]map[int][]byte // of unfinished uploads, by key and number
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.Lock()
	defer s.Unlock()
	key := strings.TrimPrefix(r.URL.Path, "/backups/")
	switch data, found := s.Objects[key]; {
	case s.Closed.Load():
		w.WriteHeader(http.StatusForbidden)
	case key == "":
		s.list(w, r.URL.Query().Get("prefix"))
	case r.Method == http.MethodPut && s.Refuses != "" && strings.Contains(key, s.Refuses):
		w.WriteHeader(http.StatusForbidden)
	case r.URL.Query().Has("uploads") || r.URL.Query().Has("uploadId"):
		s.multipart(w, r, key)
	case r.Method == http.MethodPut:
		s.Objects[key] = readSignedChunks(r.Body)
	case r.Method == http.MethodDelete:
		delete(s.Objects, key)
		w.WriteHeader(http.StatusNoContent)
	case found:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(data))
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

func (s *Server) list(w io.Writer, prefix string) {
	entries := map[string]bool{}
	for key, data := range s.Objects {
		rest, ok := strings.CutPrefix(key, prefix)
		if folder, _, deeper := strings.Cut(rest, "/"); ok && deeper {
			entries["<CommonPrefixes><Prefix>"+prefix+folder+"/</Prefix></CommonPrefixes>"] = true
		} else if ok {
			entries[fmt.Sprintf("<Contents><Key>%s</Key><Size>%d</Size></Contents>", key, len(data))] = true
		}
	}
	_, _ = fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", strings.Join(slices.Sorted(maps.Keys(entries)), ""))
}

// multipart supports one upload at a time for each key.
func (s *Server) multipart(w http.ResponseWriter, r *http.Request, key string) {
	switch {
	case r.URL.Query().Has("uploads"):
		if s.parts == nil {
			s.parts = map[string]map[int][]byte{}
		}
		s.parts[key] = map[int][]byte{}
		_, _ = io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case s.parts[key] == nil:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodPut:
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber"))
		s.parts[key][number] = readSignedChunks(r.Body)
	case r.Method == http.MethodPost:
		var ordered [][]byte
		for _, number := range slices.Sorted(maps.Keys(s.parts[key])) {
			ordered = append(ordered, s.parts[key][number])
		}
		s.Objects[key] = slices.Concat(ordered...)
		delete(s.parts, key)
		_, _ = io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>backups</Bucket></CompleteMultipartUploadResult>")
	default:
		delete(s.parts, key)
		w.WriteHeader(http.StatusNoContent)
	}
}

func readSignedChunks(r io.Reader) []byte {
	var whole bytes.Buffer
	for body, size := bufio.NewReader(r), int64(1); size > 0; {
		line, _ := body.ReadString('\n')
		size = 0
		_, _ = fmt.Sscanf(line, "%x;", &size)
		_, _ = io.CopyN(&whole, body, size)
		_, _ = body.Discard(2)
	}
	return whole.Bytes()
}
