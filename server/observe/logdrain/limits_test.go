package logdrain

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/server/control/outgoing"
)

// status responds to every request with itself, without a network.
type status int

func (s status) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.WriteHeader(int(s))
	return w.Result(), nil
}

func TestBatchThatAlwaysFailsIsDropped(t *testing.T) {
	for _, c := range []struct {
		scheme string
		status status
		lost   uint64
	}{{"otlp+http", 500, 1}, {"loki+http", 500, 1}, {"otlp+http", 503, 0}, {"otlp+http", 401, 0}, {"prometheus+http", 500, 0}} {
		synctest.Test(t, func(t *testing.T) {
			target, err := New(&cluster.DrainTarget{URL: c.scheme + "://logs.example.com"}, outgoing.Guard{})
			if err != nil {
				t.Fatal(err)
			}
			target.(*httpTarget).client.Transport = c.status
			p := NewPump(target, slog.New(slog.DiscardHandler))
			p.Add(lines(0, 1))
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			p.Run(ctx)
			if p.State().Lost != c.lost || p.State().Waiting != 1-c.lost {
				t.Errorf("%s with %d: %+v", c.scheme, c.status, p.State())
			}
		})
	}
}

func TestLongLinesAreSplitForSyslog(t *testing.T) {
	var many []string
	for i := range 300 {
		many = append(many, fmt.Sprint("field", i), strings.Repeat(`"`, 9000))
	}
	for _, fields := range [][]string{nil, many} {
		l := Line{Labels: []string{"app", "blog"}, Entry: logline.Entry{Text: strings.Repeat("€", 5400), Fields: fields}}
		header, joined := syslogHeader(&l)+" ", ""
		for _, m := range rfc5424(&l) {
			text, ok := strings.CutPrefix(m, header)
			joined += text
			if !ok || len(m) > maxMessageBytes || !utf8.ValidString(m) {
				t.Errorf("a message of %d bytes: %.100s", len(m), m)
			}
		}
		if joined != l.Text {
			t.Errorf("got %d of %d bytes", len(joined), len(l.Text))
		}
	}
}
