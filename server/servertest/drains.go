package servertest

import (
	"compress/gzip"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"paas/api/mesh"
)

// DrainTarget is an HTTP drain target that stores the messages of NDJSON lines.
type DrainTarget struct {
	*httptest.Server
	Mu    sync.Mutex
	Texts []string
}

// NewDrainTarget listens on loopback until the test ends.
func NewDrainTarget(t *testing.T) *DrainTarget {
	l := &DrainTarget{}
	l.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		z, err := gzip.NewReader(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		l.Mu.Lock()
		defer l.Mu.Unlock()
		for dec := json.NewDecoder(z); dec.More(); {
			var line mesh.LogLine
			if err := dec.Decode(&line); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			l.Texts = append(l.Texts, line.Source+" "+string(line.App)+" "+line.Text)
		}
	}))
	t.Cleanup(l.Close)
	return l
}

// Has reports whether a line has arrived.
func (l *DrainTarget) Has(text string) bool {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	return slices.Contains(l.Texts, text)
}
