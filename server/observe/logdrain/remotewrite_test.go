package logdrain

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control/outgoing"
)

// The request is decoded with Prometheus' own types.
func TestRemoteWrite(t *testing.T) {
	var got prompb.WriteRequest
	var head http.Header
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		head = r.Header
		packed, err := io.ReadAll(r.Body)
		text, err2 := s2.Decode(nil, packed)
		if err != nil || err2 != nil || r.URL.Path != "/api/v1/write" || got.Unmarshal(text) != nil {
			http.Error(w, fmt.Sprint(err, err2, r.URL), http.StatusBadRequest)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}))
	defer srv.Close()
	target, err := New(&cluster.DrainTarget{URL: "prometheus+" + srv.URL}, outgoing.Guard{Inside: true})
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	r := metric.SampleSet{Labels: []string{"zone", "a", "app", "blog"}}
	r.Add(`requests{code="2xx"}`, 12.5)
	r.Add("up", 1)
	at := time.UnixMilli(1767323045123)
	if answer, err := target.Send(t.Context(), target.Pack([]Line{MetricLine(&r, at)})); err != nil {
		t.Fatal(answer, err)
	}
	var all []string
	for _, s := range got.Timeseries {
		text := ""
		for _, l := range s.Labels {
			text += l.Name + "=" + l.Value + " "
		}
		all = append(all, fmt.Sprint(text, s.Samples[0].Value, " ", s.Samples[0].Timestamp))
	}
	want := "__name__=requests app=blog code=2xx zone=a 12.5 1767323045123\n__name__=up app=blog zone=a 1 1767323045123"
	if strings.Join(all, "\n") != want {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(all, "\n"), want)
	}
	if head.Get("Content-Encoding") != "snappy" || head.Get("X-Prometheus-Remote-Write-Version") != "0.1.0" ||
		head.Get("Content-Type") != "application/x-protobuf" {
		t.Errorf("headers: %v", head)
	}
}

func TestEndedSeriesGetOneStaleMarker(t *testing.T) {
	var s Staleness
	var got []string
	observe := func(second int, names ...string) {
		s.Observe(&metric.SampleSet{Labels: []string{"app", "blog"}, Names: names}, time.Unix(int64(second), 0))
		var request prompb.WriteRequest
		if err := request.Unmarshal(encodeRemoteWrite(s.Markers())); err != nil {
			t.Fatal(err)
		}
		for _, series := range request.Timeseries {
			sample := series.Samples[0]
			got = append(got, fmt.Sprint(series.Labels[0].Value, " ", sample.Timestamp, value.IsStaleNaN(sample.Value)))
		}
	}
	observe(0, "stays", "ends")
	for second := 5; second <= 30; second += 5 {
		observe(second, "stays")
	}
	observe(300, "other") // another server was the leader meanwhile
	if fmt.Sprint(got) != "[ends 15000 true]" {
		t.Errorf("markers: %q", got)
	}
}

func TestReceiversAreReachedAtAnyPath(t *testing.T) {
	for given, served := range map[string]string{"/api/v1/push": "/api/v1/push", "/prefix": "/prefix/api/v1/write",
		"/ingest/metrics": "/ingest/metrics", "/wrong": "/right"} {
		var requests atomic.Int32
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			if r.URL.Path != served {
				http.NotFound(w, r)
			}
		}))
		target, err := New(&cluster.DrainTarget{URL: "prometheus+" + srv.URL + given}, outgoing.Guard{Inside: true})
		if err != nil {
			t.Fatal(err)
		}
		_, first := target.Send(t.Context(), nil)
		requests.Store(0)
		_, second := target.Send(t.Context(), nil)
		if given == "/wrong" {
			if first == nil || !strings.Contains(first.Error(), "check the path") {
				t.Errorf("%s: %v", given, first)
			}
		} else if first != nil || second != nil || requests.Load() != 1 {
			t.Errorf("%s: %v, then %v in %d requests", given, first, second, requests.Load())
		}
		target.Close()
		srv.Close()
	}
}
