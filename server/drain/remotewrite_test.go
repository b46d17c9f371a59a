package drain

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/prompb"

	"paas/cluster"
	"paas/server/outgoing"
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
	r := cluster.SampleSet{Labels: []string{"zone", "a", "app", "blog"}}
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
