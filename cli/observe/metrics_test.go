package observe

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/internal/testutil/await"
	"paas/telemetry"
	"paas/telemetry/stores"
)

// A minute after the last request, which failed, the error rate is back at 0.
func TestErrorsNeedRequests(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	life, end := io.Pipe()
	served := make(chan error, 1)
	go func() {
		served <- stores.Serve(stores.Config{Dir: t.TempDir(), MemoryBytes: 100 << 20, MetricsBytes: 100 << 20,
			Retention: 24 * time.Hour, AuditRetention: 24 * time.Hour,
			Logger: slog.New(slog.DiscardHandler)}, socket, life)
	}()
	defer func() {
		_ = end.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	}()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		}}}
	send := func(path, kind string, body io.Reader) (string, error) {
		resp, err := client.Post("http://stores"+path, kind, body)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		return resp.Status + " " + string(text), err
	}
	await.Within(t, "the stores respond", await.Timeout, func() string {
		resp, err := client.Get("http://stores/newest")
		if err != nil {
			return err.Error()
		}
		_ = resp.Body.Close()
		return ""
	})
	start := time.Now().Add(-5 * time.Minute).Truncate(time.Second)
	for i := range 48 { // the one request comes after a minute
		at := start.Add(time.Duration(i) * metric.SampleInterval).UnixMilli()
		r := metric.SampleSet{Labels: []string{"app", "blog", "node", "one"}}
		r.Add(metric.RouterRequests+`{code_class="5xx"}`, float64(min(1, i/12)))
		var text bytes.Buffer
		if err := (&telemetry.Batch{At: at,
			Moments: []telemetry.Moment{{At: at, Readings: []metric.SampleSet{r}}}}).Encode(&text); err != nil {
			t.Fatal(err)
		}
		if said, err := send("/samples", "application/cbor", &text); err != nil || !strings.HasPrefix(said, "204") {
			t.Fatalf("write: %s, %v", said, err)
		}
	}
	query := strings.NewReplacer("$W", "60s", "$A", "blog").Replace(appCharts()[1].query)
	for after, want := range map[time.Duration]string{70 * time.Second: `"100"]`, 3 * time.Minute: `"0"]`} {
		form := url.Values{"query": {query}, "time": {start.Add(after).UTC().Format(time.RFC3339)}}
		said, err := send("/api/v1/query", "application/x-www-form-urlencoded", strings.NewReader(form.Encode()))
		if err != nil || !strings.Contains(said, want) {
			t.Errorf("after %v: %s, %v; want %s", after, said, err, want)
		}
	}
}
