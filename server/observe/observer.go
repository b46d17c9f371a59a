package observe

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/telemetry"
)

// Config configures an Observer.
type Config struct {
	Peers *control.Peering
	// Stores is the process that stores metrics and logs in Dir; nil if this server stores none.
	Stores *telemetry.Process
	Dir    string
	// Node returns the connection to a node's agent.
	Node func(cluster.NodeID) (mesh.NodeCalls, error)
}

// Observer collects, stores and forwards metrics, logs and events.
type Observer struct {
	collector *collector
	drains    *drainService
	node      func(cluster.NodeID) (mesh.NodeCalls, error)
}

// New returns an Observer. It starts nothing.
func New(p *control.Plane, c Config) (*Observer, error) {
	drains := newDrainService(p, c.Peers)
	m := &collector{
		Plane: p, peers: c.Peers, stores: c.Stores, dir: c.Dir, onLogs: drains.queueLogs, onMetrics: drains.queueMetrics,
		oldest:      time.Now().Add(-fillLimit).UnixMilli(),
		newest:      map[cluster.NodeID][]metric.SampleSet{},
		eventCounts: map[cluster.AppName]map[string]int{},
		capacities:  map[cluster.NodeID]telemetry.Capacity{},
		undelivered: map[cluster.NodeID]gap{},
		apps:        appcache.New(appSamples),
		fresh:       make(chan struct{}, 1),
		missed:      make(chan struct{}, 1),
	}
	if c.Stores != nil {
		if err := beginHistory(c.Dir, m.oldest); err != nil {
			return nil, fmt.Errorf("record which metrics to backfill: %w", err)
		}
	}
	return &Observer{collector: m, drains: drains, node: c.Node}, nil
}

// Part returns the loops, routes and API services for metrics, logs, drains and events.
func (o *Observer) Part() control.Part {
	m := o.collector
	p := control.Part{
		Leading: []control.Loop{{Name: "measurements", Run: m.collect}, {Name: "audit trail", Run: m.writeAuditTrail}},
		Always:  []control.Loop{{Name: "drains", Run: o.drains.Run}},
		Routes: []control.PeerRoute{control.ServerRoute("GET /drains", o.drains.serveStates),
			control.NodeRoute("POST /output", m.serveLogs)},
		API: func(s *api.Services) {
			s.Metrics, s.Output, s.Drains = o.Metrics(), &logSearchService{m}, o.drains
			s.Logs, s.Events, s.Changes = &logService{m.Plane, o.node}, &eventService{m.Plane}, &changeService{m.Plane}
		},
	}
	if m.stores != nil {
		p.Always = append(p.Always, control.Loop{Name: "measurement stores", Run: m.stores.Run},
			control.Loop{Name: "measurements' copy", Run: m.syncStores})
	}
	p.Always = append(p.Always, control.Loop{Name: "own output", Run: m.flushOwnLines},
		control.Loop{Name: "undelivered logs", Run: m.reportUndelivered})
	for pattern, serve := range map[string]http.HandlerFunc{
		"POST /measurements":        m.serveBatch,
		"GET /measurements":         m.serveCopy,
		"GET /measurements/block":   m.serveBlock,
		"GET /measurements/ask/":    m.serveQuery,
		"POST /measurements/gap":    m.serveGap,
		"POST /measurements/lines":  m.serveLines,
		"POST /measurements/search": m.serveSearch,
	} {
		if m.stores == nil {
			serve = serveNoStores
		}
		p.Routes = append(p.Routes, control.ServerRoute(pattern, serve))
	}
	return p
}

// AddSource adds a function whose samples the leader records regularly. It must be called before the loops run.
func (o *Observer) AddSource(source func(*cluster.State) []metric.SampleSet) {
	o.collector.sources = append(o.collector.sources, source)
}

// AddSamples records the metrics that a node has reported.
func (o *Observer) AddSamples(node cluster.NodeID, samples []metric.SampleSet, now time.Time) {
	o.collector.addSamples(node, samples, now)
}

// AddLogs stores a batch of log lines from this server's own agent.
func (o *Observer) AddLogs(ctx context.Context, lines []byte) error {
	return o.collector.ingestLogs(ctx, o.collector.Self, lines)
}

// LogWriter returns a writer whose lines are stored with labels. It is not safe for concurrent use.
func (o *Observer) LogWriter(labels []string) *mesh.Lines {
	return newLogWriter(o.collector.addOwnLine, labels)
}

// Metrics returns the service that evaluates queries. It also serves Prometheus' HTTP API.
func (o *Observer) Metrics() *Metrics { return &Metrics{o.collector} }

// Exposition returns the handler of /metrics.
func (o *Observer) Exposition() http.Handler { return &exposition{o.collector} }

// DrainStates returns the counters of the drains that run on this server.
func (o *Observer) DrainStates() map[cluster.DrainName]api.DrainState { return o.drains.states() }

// EventCounts returns the number of an app's events by action since this server became the leader.
func (o *Observer) EventCounts(app cluster.AppName) map[string]int {
	o.collector.mu.Lock()
	defer o.collector.mu.Unlock()
	return maps.Clone(o.collector.eventCounts[app])
}
