package stores

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/internal/testutil/fixture"
	"paas/telemetry"
)

func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

func open(t *testing.T, dir string) *Stores {
	t.Helper()
	s, err := Open(Config{Dir: dir, MemoryBytes: 100 << 20, MetricsBytes: 100 << 20, Retention: 24 * time.Hour,
		AuditRetention: 365 * 24 * time.Hour, Logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// openTemp opens empty stores, and closes them before their directory is removed. Otherwise a background merge of the
// log database could panic during a later test.
func openTemp(t *testing.T) *Stores {
	t.Helper()
	s := open(t, t.TempDir())
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// write stores a batch as it arrives.
func write(t testing.TB, s *Stores, b *telemetry.Batch) error {
	t.Helper()
	return s.Write(t.Context(), bytes.NewReader(b.AppendPacked(nil)))
}

// world is a cluster of one host and two apps that is measured every five seconds.
type world struct {
	start time.Time
}

func (w world) at(step int) time.Time {
	return w.start.Add(time.Duration(step) * metric.SampleInterval)
}

// fill writes the steps from one to another, the last one not included.
func (w world) fill(t *testing.T, s *Stores, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		at := w.at(i).UnixMilli()
		host := metric.SampleSet{Labels: []string{"node", "one", "zone", "a"}}
		host.Add(metric.NodeCPUs, 2)
		b := telemetry.Batch{At: at, Moments: []telemetry.Moment{{At: at, Readings: []metric.SampleSet{host}}}}
		for n, app := range []string{"blog", "shop"} {
			r := metric.SampleSet{Labels: []string{"app", app, "node", "one"}}
			r.Add(metric.RouterRequests+`{code_class="2xx"}`, float64(i*50*(n+1)))
			r.Add(metric.RouterRequests+`{code_class="5xx"}`, float64(i*5))
			b.Moments[0].Readings = append(b.Moments[0].Readings, r)
		}
		if err := write(t, s, &b); err != nil {
			t.Fatal(err)
		}
	}
}

// ask queries as Grafana does, and returns the response's data.
func ask(t *testing.T, s *Stores, path string, form url.Values, apps ...string) string {
	t.Helper()
	status, data := answer(t, s, path, form, apps...)
	if status != http.StatusOK {
		t.Fatalf("%s %v: %d %s", path, form, status, data)
	}
	return data
}

func answer(t *testing.T, s *Stores, path string, form url.Values, apps ...string) (int, string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, "/api/v1/"+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header[telemetry.OnlyApps] = apps
	w := httptest.NewRecorder()
	s.handler().ServeHTTP(w, r)
	var out struct {
		Status, Error, ErrorType string
		Data                     json.RawMessage
	}
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil {
		t.Fatalf("%s: %v in %s", path, err, w.Body)
	}
	if w.Code != http.StatusOK {
		return w.Code, out.ErrorType + ": " + out.Error
	}
	return w.Code, string(out.Data)
}

func TestQueriesMatchPrometheus(t *testing.T) {
	s := openTemp(t)
	w := world{start: time.Now().Add(-10 * time.Minute).Truncate(time.Second)}
	w.fill(t, s, 0, 61)
	now := fmt.Sprint(w.at(60).Unix())
	for name, c := range map[string]struct {
		path string
		form url.Values
		apps []string
		want string
	}{
		"a rate": {"query", url.Values{"query": {`sum by (app) (rate(paas_router_requests_total{code_class="2xx"}[1m]))`}, "time": {now}}, nil,
			`{"resultType":"vector","result":[{"metric":{"app":"blog"},"value":[` + now + `,"10"]},{"metric":{"app":"shop"},"value":[` + now +
				`,"20"]}]}`},
		"one app only": {"query", url.Values{"query": {`sum(rate(paas_router_requests_total{code_class="2xx"}[1m])) + sum(rate(paas_router_requests_total{code_class="5xx"}[1m]))`}, "time": {now}}, []string{"blog"},
			`{"resultType":"vector","result":[{"metric":{},"value":[` + now + `,"11"]}]}`},
		"hosts are for those who see everything": {"query", url.Values{"query": {`paas_node_cpus`}, "time": {now}}, []string{"blog"},
			`{"resultType":"vector","result":[]}`},
		"Grafana's test": {"query", url.Values{"query": {"1+1"}, "time": {now}}, nil, `{"resultType":"scalar","result":[` + now + `,"2"]}`},
		"a range": {"query_range", url.Values{"query": {"paas_node_cpus"}, "start": {fmt.Sprint(w.at(0).Unix())},
			"end": {fmt.Sprint(w.at(12).Unix())}, "step": {"30s"}}, nil,
			fmt.Sprintf(`{"resultType":"matrix","result":[{"metric":{"__name__":"paas_node_cpus","node":"one","zone":"a"},"values":[[%d,"2"],[%d,"2"],[%d,"2"]]}]}`,
				w.at(0).Unix(), w.at(6).Unix(), w.at(12).Unix())},
		"series": {"series", url.Values{"match[]": {`{app="blog",code_class="5xx"}`}}, nil,
			`[{"__name__":"paas_router_requests_total","app":"blog","code_class":"5xx","node":"one"}]`},
		"labels":            {"labels", nil, nil, `["__name__","app","code_class","node","zone"]`},
		"labels of an app":  {"labels", nil, []string{"shop"}, `["__name__","app","code_class","node"]`},
		"values":            {"label/app/values", nil, nil, `["blog","shop"]`},
		"values of one app": {"label/app/values", nil, []string{"shop"}, `["shop"]`},
		"names of nothing": {"unmeasured", url.Values{"query": {`paas_node_cpuss > 1 or sum(rate({__name__="paas_events_total"}[1m])) + paas_router_request_duration_seconds_bucket + orders`}}, nil,
			`[{"name":"orders"},{"name":"paas_node_cpuss","near":["paas_node_cpus"]}]`},
		"metadata": {"metadata", url.Values{"metric": {"paas_node_up"}}, nil,
			`{"paas_node_up":[{"type":"gauge","help":"1 if the node's agent is responding, else 0","unit":""}]}`},
	} {
		if got := ask(t, s, c.path, c.form, c.apps...); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestBadQueriesAreRefused(t *testing.T) {
	s := openTemp(t)
	for name, c := range map[string]struct {
		path string
		form url.Values
		want string
	}{
		"nothing":      {"query", nil, "the query is empty"},
		"half a query": {"query", url.Values{"query": {"sum("}}, "unclosed left parenthesis"},
		"no time":      {"query", url.Values{"query": {"1"}, "time": {"soon"}}, `time "soon" is not a valid time`},
		"no step":      {"query_range", url.Values{"query": {"1"}, "start": {"1"}, "end": {"2"}}, `step "" is not a valid duration`},
		"too many points": {"query_range", url.Values{"query": {"1"}, "start": {"1"}, "end": {"20000"}, "step": {"1"}},
			"more than 11000 points"},
		"backwards":   {"query_range", url.Values{"query": {"1"}, "start": {"3"}, "end": {"2"}, "step": {"1"}}, "before start"},
		"no selector": {"series", nil, "match[] is required"},
		"half a rule": {"unmeasured", url.Values{"query": {"sum("}}, "unclosed left parenthesis"},
	} {
		if status, got := answer(t, s, c.path, c.form); status != http.StatusBadRequest || !strings.Contains(got, c.want) {
			t.Errorf("%s: %d %s, want 400 and %q", name, status, got, c.want)
		}
	}
}

// measure writes a host's readings for one moment, and marks silent sources as stale.
func measure(t *testing.T, s *Stores, at time.Time, names ...string) {
	t.Helper()
	r := metric.SampleSet{Labels: []string{"node", "two"}}
	for _, n := range names {
		r.Add(n, 1)
	}
	if err := write(t, s, &telemetry.Batch{At: at.UnixMilli(),
		Moments: []telemetry.Moment{{At: at.UnixMilli(), Readings: []metric.SampleSet{r}}}}); err != nil {
		t.Fatal(err)
	}
	if err := s.sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// counted asks for the number of a metric's series at a moment.
func counted(t *testing.T, s *Stores, metric string, at time.Time) string {
	t.Helper()
	return ask(t, s, "query", url.Values{"query": {"count(" + metric + ")"}, "time": {at.Format(time.RFC3339Nano)}})
}

// TestSilentSourcesEnd: sums forget a replica that was stopped, while others are heard.
func TestSilentSourcesEnd(t *testing.T) {
	s := openTemp(t)
	w := world{start: time.Now().Add(-time.Minute)}
	w.fill(t, s, 0, 2)
	measure(t, s, w.at(2), "other")
	if got := counted(t, s, "paas_node_cpus", w.at(3)); !strings.Contains(got, `"1"`) {
		t.Errorf("a source that missed one reading is gone: %s", got)
	}
	measure(t, s, w.at(4), "other")
	if got := counted(t, s, "paas_node_cpus", w.at(4).Add(time.Second)); !strings.Contains(got, `"result":[]`) {
		t.Errorf("a silent source still counts: %s", got)
	}
	w.fill(t, s, 6, 8) // it speaks again
	if got := counted(t, s, "paas_node_cpus", w.at(7)); !strings.Contains(got, `"1"`) {
		t.Errorf("a source that came back is not there: %s", got)
	}
}

// A source's existing series have no gap when it adds a metric.
func TestGrowingSourcesHaveNoGap(t *testing.T) {
	s := openTemp(t)
	start := time.Now().Add(-time.Minute)
	measure(t, s, start, "old")
	for _, seconds := range []time.Duration{6, 11, 16} {
		measure(t, s, start.Add(seconds*time.Second), "old", "new")
	}
	if got := counted(t, s, "old", start.Add(staleAfter+500*time.Millisecond)); !strings.Contains(got, `"1"`) {
		t.Errorf("a series ended although it is measured: %s", got)
	}
}

// Samples that one server missed are copied from another server, once.
func TestCopiesFillGaps(t *testing.T) {
	whole, gapped := openTemp(t), openTemp(t)
	w := world{start: time.Now().Add(-time.Hour).Truncate(time.Second)}
	w.fill(t, whole, 0, 100)
	w.fill(t, gapped, 0, 20)
	w.fill(t, gapped, 80, 100)
	for _, want := range []int{60 * 5, 0} { // five series
		var text bytes.Buffer
		if err := whole.export(t.Context(), w.at(0).UnixMilli(), w.at(99).UnixMilli(), &text); err != nil {
			t.Fatal(err)
		}
		added, err := gapped.fill(t.Context(), &text)
		if err != nil {
			t.Fatal(err)
		}
		if want > 0 && added < want {
			t.Errorf("%d samples added, want at least %d", added, want)
		}
	}
	form := url.Values{"query": {"sum(count_over_time(paas_router_requests_total[15m]))"}, "time": {fmt.Sprint(w.at(99).Unix())}}
	if a, b := ask(t, whole, "query", form), ask(t, gapped, "query", form); a != b {
		t.Errorf("the copies differ:\n%s\n%s", a, b)
	}
}

// Samples that are too old to be added individually are copied as a block.
func TestOlderBlocksAreCopied(t *testing.T) {
	dir := t.TempDir()
	whole, fresh := openTemp(t), open(t, dir)
	w := world{start: time.Now().Add(-4 * time.Hour).Truncate(time.Second)}
	w.fill(t, whole, 0, 4*720)
	if err := whole.metrics.Compact(t.Context()); err != nil {
		t.Fatal(err)
	}
	var begins []int
	for before := w.at(4 * 720).UnixMilli(); before > 0; {
		answer := httptest.NewRecorder()
		whole.handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, fmt.Sprint("/block?before=", before), nil))
		n, err := fresh.addBlock(answer.Body)
		if err != nil || n >= int(before) {
			t.Fatalf("a block before %d begins at %d, %v", before, n, err)
		}
		before, begins = int64(n), append(begins, n)
	}
	if n := len(whole.metrics.Blocks()); n < 2 || len(begins) != n+1 {
		t.Errorf("%d of %d blocks were copied", len(begins)-1, n)
	}
	if err := fresh.Close(); err != nil { // or wait for a minute
		t.Fatal(err)
	}
	fresh = open(t, dir)
	defer fresh.Close()
	form := url.Values{"query": {"sum(count_over_time(paas_router_requests_total[2h]))"}, "time": {fmt.Sprint(w.at(2 * 720).Unix())}}
	if a, b := ask(t, whole, "query", form), ask(t, fresh, "query", form); a != b || strings.Contains(a, `"result":[]`) {
		t.Errorf("the copies differ:\n%s\n%s", a, b)
	}
}

// TestBlocksStayInTheirFolder: an archive cannot write elsewhere, and half a block is none.
func TestBlocksStayInTheirFolder(t *testing.T) {
	s := openTemp(t)
	for _, name := range []string{"../outside", "/outside", "meta.json"} {
		var text bytes.Buffer
		out := tar.NewWriter(&text)
		if err := errors.Join(out.WriteHeader(&tar.Header{Name: name, Size: 1, Mode: 0o600}), out.Close()); err == nil {
			t.Fatal("half an archive was closed without an error")
		}
		if n, err := s.addBlock(&text); err == nil {
			t.Errorf("%s was taken: %d", name, n)
		}
	}
	left, err := filepath.Glob(filepath.Join(s.cfg.Dir, "metrics", "*"+partialBlockSuffix))
	if _, outside := os.Stat(filepath.Join(s.cfg.Dir, "metrics", "outside")); err != nil || len(left) > 0 || outside == nil {
		t.Errorf("left behind: %v, %v, outside %v", left, err, outside)
	}
}

// Written data survives a crash, and a damaged block does not keep the others from being read.
func TestDataSurvives(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	w := world{start: time.Now().Add(-4 * time.Hour).Truncate(time.Second)}
	w.fill(t, s, 0, 4*720)
	if err := s.metrics.Compact(t.Context()); err != nil {
		t.Fatal(err)
	}
	newest := s.newest()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	blocks, err := filepath.Glob(filepath.Join(dir, "metrics", "01*"))
	if err != nil || len(blocks) < 2 {
		t.Fatalf("blocks %v, %v", blocks, err)
	}
	slices.Sort(blocks)
	fixture.WriteFile(t, filepath.Join(blocks[0], "index"), "damaged")
	s = open(t, dir)
	defer s.Close()
	if got := s.newest(); got != newest {
		t.Errorf("newest is %d, was %d", got, newest)
	}
	if got := ask(t, s, "query", url.Values{"query": {"paas_node_cpus"},
		"time": {fmt.Sprint(w.at(4*720 - 1).Unix())}}); !strings.Contains(got, `"2"`) {
		t.Errorf("the newest measurement: %s", got)
	}
	aside, err := filepath.Glob(filepath.Join(dir, "metrics", "damaged-*"))
	if err != nil || len(aside) != 1 {
		t.Errorf("set aside: %v, %v", aside, err)
	}
}

// TestFullDiskRefusesWrites: the rest of the disk is for the control plane.
func TestFullDiskRefusesWrites(t *testing.T) {
	s := openTemp(t)
	s.cfg.ReserveBytes = 1 << 62
	if err := write(t, s, &telemetry.Batch{At: 1}); err != telemetry.ErrFull {
		t.Errorf("a full disk: %v", err)
	}
}

func TestLabelsOfMetrics(t *testing.T) {
	for name, want := range map[string]string{
		`up`:               `{__name__="up", app="a"}`,
		`n{le="0.1"}`:      `{__name__="n", app="a", le="0.1"}`,
		`n{x="1",y="b c"}`: `{__name__="n", app="a", x="1", y="b c"}`,
		metric.JoinSeries("n", []string{"x", `a",b="\`, "y", "\n}"}): `{__name__="n", app="a", x="a\",b=\"\\", y="\n}"}`,
		`n{`:     "",
		`n{x="1`: "",
	} {
		l, err := labelsOf(name, []string{"app", "a"})
		if (err != nil) != (want == "") || err == nil && l.String() != want {
			t.Errorf("%s: %s, %v, want %s", name, l, err, want)
		}
	}
}

// Damaged data is deleted when it is old, and oldest first when there is too much.
func TestDamagedDataIsDeleted(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	s := &Stores{cfg: Config{Dir: dir, MetricsBytes: 1000, LogsBytes: 1000}, log: quiet()}
	for name, f := range map[string]struct {
		size int
		age  time.Duration
	}{
		"metrics/damaged-old":   {10, damagedKept + time.Hour},
		"metrics/damaged-new":   {100, time.Hour},
		"metrics/01SOUND":       {900, damagedKept + time.Hour},
		"damaged-logs-20260101": {400, 3 * time.Hour},
		"damaged-logs-20260102": {300, 2 * time.Hour},
		"damaged-audit-2026":    {200, time.Hour},
	} {
		folder := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Join(folder, "part"), 0o700),
			os.WriteFile(filepath.Join(folder, "part", "file"), make([]byte, f.size), 0o600),
			os.Chtimes(folder, now, now.Add(-f.age))); err != nil {
			t.Fatal(err)
		}
	}
	s.tidy(now)
	var left []string
	for _, pattern := range []string{"damaged-*", "metrics/*"} {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range paths {
			left = append(left, filepath.Base(p))
		}
	}
	if want := []string{"damaged-audit-2026", "damaged-logs-20260102", "01SOUND", "damaged-new"}; !slices.Equal(left, want) {
		t.Errorf("left: %v, want %v", left, want)
	}
	if s.cfg.MetricsBytes != 900 || s.cfg.LogsBytes != 500 {
		t.Errorf("the stores may use %d and %d bytes, want 900 and 500", s.cfg.MetricsBytes, s.cfg.LogsBytes)
	}
}
