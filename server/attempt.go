package server

import (
	"maps"
	"net/http"

	"paas/store"
)

// attempt is one try to serve a request as the leader. If this server turns out to have lost leadership before anything
// was changed or sent, the response is discarded, so that the request can go to the next leader. It is as safe for
// concurrent use as its http.ResponseWriter.
type attempt struct {
	http.ResponseWriter
	trail  store.Trail
	header http.Header // until the response begins
	begun  bool
	failed bool // the response is discarded
}

// try serves r with h, and reports whether a response was sent. If not, w is unchanged.
func try(h http.Handler, w http.ResponseWriter, r *http.Request) (answered bool) {
	a := &attempt{ResponseWriter: w, header: maps.Clone(w.Header())}
	h.ServeHTTP(a, r.WithContext(store.WithTrail(r.Context(), &a.trail)))
	if !a.failed {
		a.begin()
	}
	return !a.failed
}

// begin sends the buffered header.
func (a *attempt) begin() {
	if a.begun || a.failed {
		return
	}
	a.begun = true
	maps.Copy(a.ResponseWriter.Header(), a.header)
}

// Header returns the buffered header until the response begins.
func (a *attempt) Header() http.Header {
	if a.begun {
		return a.ResponseWriter.Header()
	}
	return a.header
}

// WriteHeader begins the response, unless the status shows that the request can be repeated elsewhere.
func (a *attempt) WriteHeader(status int) {
	switch {
	case a.failed:
	case status >= 100 && status < 200 && status != http.StatusSwitchingProtocols:
		a.ResponseWriter.WriteHeader(status) // an informational response
	case !a.begun && status == http.StatusServiceUnavailable && a.trail.Repeatable():
		a.failed = true
	default:
		a.begin()
		a.ResponseWriter.WriteHeader(status)
	}
}

func (a *attempt) Write(p []byte) (int, error) {
	if a.failed {
		return len(p), nil
	}
	a.begin()
	return a.ResponseWriter.Write(p)
}

// FlushError supports http.ResponseController.
func (a *attempt) FlushError() error {
	if a.failed {
		return nil
	}
	a.begin()
	return http.NewResponseController(a.ResponseWriter).Flush()
}

// Unwrap supports http.ResponseController.
func (a *attempt) Unwrap() http.ResponseWriter { return a.ResponseWriter }
