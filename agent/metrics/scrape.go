package metrics

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
)

const (
	// scrapeEvery is the interval between scrapes of the apps' own metrics.
	scrapeEvery = 15 * time.Second
	scrapeTime  = 5 * time.Second
	// maxScrape and maxAppSeries limit the response of one replica, in bytes and in samples.
	maxScrape    = 4 << 20
	maxAppSeries = 1000
	// maxSeriesName limits a name with its labels. maxOwnBytes limits the samples of all replicas on a host, which
	// travel in a heartbeat.
	maxSeriesName = 1000
	maxOwnBytes   = 4 << 20
	// maxParallelScrapes limits how many replicas are scraped concurrently.
	maxParallelScrapes = 8
)

// scraper scrapes the metrics endpoints that apps declare in paas.toml.
type scraper struct {
	running func() []scrapeTarget
	store   func([]cluster.SampleSet)
	client  *http.Client
}

// scrapeTarget is one replica with metrics of its own.
type scrapeTarget struct {
	labels  []string
	born    int64  // of its app
	address string // of its port, host:port
	metrics string // "/metrics" or ":9100/metrics"
}

func newScraper(running func() []scrapeTarget, took func([]cluster.SampleSet)) *scraper {
	return &scraper{running: running, store: took, client: &http.Client{Timeout: scrapeTime,
		Transport:     &http.Transport{DisableKeepAlives: true}, // no proxy: the host's proxy cannot reach containers
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("redirects are not followed") }}}
}

// run scrapes until ctx ends.
func (s *scraper) run(ctx context.Context) {
	tick := time.NewTicker(scrapeEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		targets := s.running()
		all := make([]cluster.SampleSet, len(targets))
		var g errgroup.Group
		g.SetLimit(maxParallelScrapes)
		for i, t := range targets {
			g.Go(func() error {
				all[i] = s.read(ctx, t)
				return nil
			})
		}
		_ = g.Wait() // none returns an error
		s.store(bounded(all, maxOwnBytes))
	}
}

// bounded drops the samples of replicas that do not fit in most bytes.
func bounded(all []cluster.SampleSet, most int) []cluster.SampleSet {
	size := 0
	for i := range all {
		n := 0
		for _, name := range all[i].Names {
			n += len(name) + 10
		}
		if size += n; size <= most {
			continue
		}
		size -= n
		left := len(all[i].Names)
		all[i].Names, all[i].Values = nil, nil
		all[i].Add(cluster.MetricInstanceMetricsRead, 0)
		all[i].Add(cluster.MetricInstanceMetricsLeftOut, float64(left))
	}
	return all
}

// read scrapes one replica. The result includes whether the scrape succeeded.
func (s *scraper) read(ctx context.Context, t scrapeTarget) cluster.SampleSet {
	r := cluster.SampleSet{Labels: t.labels, Born: t.born}
	left, err := s.fetch(ctx, t, &r)
	up := 1.0
	if err != nil {
		r.Names, r.Values, up = nil, nil, 0
	}
	r.Add(cluster.MetricInstanceMetricsRead, up)
	r.Add(cluster.MetricInstanceMetricsLeftOut, float64(left))
	return r
}

func (s *scraper) fetch(ctx context.Context, t scrapeTarget, r *cluster.SampleSet) (left int, err error) {
	host, port, err := net.SplitHostPort(t.address)
	if err != nil {
		return 0, err
	}
	path := t.metrics
	if own, rest, found := strings.Cut(strings.TrimPrefix(path, ":"), "/"); found && strings.HasPrefix(path, ":") {
		port, path = own, "/"+rest
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(host, port)+path, nil)
	if err != nil {
		return 0, err
	}
	req.Header.Set("Accept", "text/plain;version=0.0.4")
	resp, err := s.client.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("unexpected status %s", resp.Status)
	}
	return parseExposition(io.LimitReader(resp.Body, maxScrape), r, maxAppSeries)
}

// parseExposition parses the Prometheus text format and adds up to most samples to r. It returns the number of dropped
// samples, including malformed lines.
func parseExposition(from io.Reader, r *cluster.SampleSet, most int) (left int, err error) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, 64<<10)
	for lines.Scan() {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		name, value, ok := parseSample(line)
		if !ok || len(r.Names) >= most || len(name) > maxSeriesName || strings.HasPrefix(name, "paas_") { // reserved for the platform
			left++
			continue
		}
		r.Add(name, value)
	}
	return left, lines.Err()
}

// parseSample parses `name{label="value"} 1.5 1700000000000`. It ignores the timestamp.
func parseSample(line string) (name string, value float64, ok bool) {
	end := strings.IndexAny(line, "{ \t")
	if end <= 0 || !isMetricName(line[:end]) {
		return "", 0, false
	}
	name, rest := line[:end], strings.TrimSpace(line[end:])
	if strings.HasPrefix(rest, "{") {
		labels, after, ok := parseLabels(rest[1:])
		if !ok {
			return "", 0, false
		}
		if labels != "" {
			name += "{" + labels + "}"
		}
		rest = strings.TrimSpace(after)
	}
	number := strings.Fields(rest)
	if len(number) == 0 {
		return "", 0, false
	}
	value, err := strconv.ParseFloat(number[0], 64)
	return name, value, err == nil
}

// parseLabels parses the labels between "{" and "}". It replaces characters that need escaping, and prefixes the
// platform's own label names with "exported_".
func parseLabels(text string) (labels, after string, ok bool) {
	var all []string
	seen := map[string]bool{}
	for {
		text = strings.TrimLeft(text, " \t,")
		if strings.HasPrefix(text, "}") {
			return strings.Join(all, ","), text[1:], true
		}
		name, rest, found := strings.Cut(text, "=")
		name, rest = strings.TrimSpace(name), strings.TrimLeft(rest, " \t")
		if !found || !isMetricName(name) || strings.HasPrefix(name, "__") || !strings.HasPrefix(rest, `"`) {
			return "", "", false
		}
		var value strings.Builder
		i := 1
		for ; i < len(rest) && rest[i] != '"'; i++ {
			switch c := rest[i]; {
			case c == '\\' && i+1 < len(rest):
				i++
				value.WriteByte(map[byte]byte{'n': ' ', '"': '\'', '\\': '/'}[rest[i]])
			default:
				value.WriteByte(c)
			}
		}
		if i >= len(rest) {
			return "", "", false
		}
		switch name {
		case "app", "process", "instance", "release", "node", "zone":
			name = "exported_" + name
		}
		if seen[name] {
			return "", "", false
		}
		seen[name] = true
		all = append(all, name+`="`+strings.ToValidUTF8(strings.ReplaceAll(value.String(), "\x00", ""), "")+`"`)
		text = rest[i+1:]
	}
}

// isMetricName reports whether s may name a metric or a label.
func isMetricName(s string) bool {
	for i, c := range []byte(s) {
		if !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == ':' || i > 0 && c >= '0' && c <= '9') {
			return false
		}
	}
	return s != ""
}

// scrapeTargets returns the running replicas that expose metrics.
func (m *Meter) scrapeTargets() []scrapeTarget {
	var all []scrapeTarget
	seen := m.config.Observed()
	for _, id := range slices.Sorted(maps.Keys(seen)) {
		w, ok := m.config.Assignment(id)
		if ok && w.Process.Metrics != "" && seen[id].Address != "" {
			all = append(all, scrapeTarget{labels: ReplicaLabels(&w), born: w.Born, address: seen[id].Address,
				metrics: w.Process.Metrics})
		}
	}
	return all
}
