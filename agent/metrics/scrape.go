package metrics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster/metric"
	"paas/internal/wait"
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
	store   func([]metric.SampleSet)
	client  *http.Client
}

// scrapeTarget is one replica with metrics of its own.
type scrapeTarget struct {
	labels  []string
	born    int64  // of its app
	address string // of its port, host:port
	metrics string // "/metrics" or ":9100/metrics"
}

func newScraper(running func() []scrapeTarget, took func([]metric.SampleSet)) *scraper {
	return &scraper{running: running, store: took, client: &http.Client{Timeout: scrapeTime,
		Transport:     &http.Transport{DisableKeepAlives: true}, // no proxy: the host's proxy cannot reach containers
		CheckRedirect: func(*http.Request, []*http.Request) error { return errors.New("redirects are not followed") }}}
}

// run scrapes until ctx ends.
func (s *scraper) run(ctx context.Context) {
	for range wait.Every(ctx, scrapeEvery) {
		targets := s.running()
		all := make([]metric.SampleSet, len(targets))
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
func bounded(all []metric.SampleSet, most int) []metric.SampleSet {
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
		all[i].Add(metric.InstanceMetricsRead, 0)
		all[i].Add(metric.InstanceMetricsLeftOut, float64(left))
	}
	return all
}

// read scrapes one replica. The result includes whether the scrape succeeded.
func (s *scraper) read(ctx context.Context, t scrapeTarget) metric.SampleSet {
	r := metric.SampleSet{Labels: t.labels, Born: t.born}
	left, err := s.fetch(ctx, t, &r)
	up := 1.0
	if err != nil {
		r.Names, r.Values, up = nil, nil, 0
	}
	r.Add(metric.InstanceMetricsRead, up)
	r.Add(metric.InstanceMetricsLeftOut, float64(left))
	return r
}

func (s *scraper) fetch(ctx context.Context, t scrapeTarget, r *metric.SampleSet) (left int, err error) {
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
