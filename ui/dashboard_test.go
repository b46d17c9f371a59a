package ui

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
)

// Browsers hide the status of a rejected event stream from the script, so the stream itself must report a missing
// session.
func TestStreamReportsEndedSession(t *testing.T) {
	d, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	d.ServeHTTP(w, httptest.NewRequest("GET", "/live?since=3", nil))
	if w.Code != 200 || w.Header().Get("Content-Type") != "text/event-stream" ||
		!strings.HasPrefix(w.Body.String(), "event: end\n") {
		t.Errorf("status %d, %q: %s", w.Code, w.Header().Get("Content-Type"), w.Body)
	}
}

func TestEveryPageParses(t *testing.T) {
	d, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.CheckTemplates(); err != nil {
		t.Error(err)
	}
}
