package observe

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/wait"
)

const (
	// ownLogInterval is the interval at which the server flushes its own log lines to the stores.
	ownLogInterval = 500 * time.Millisecond
	// maxOwnLines limits the server's own lines that are buffered while the stores are unavailable.
	maxOwnLines = 20_000
	// auditBatch limits the event lines in one write.
	auditBatch = 500
)

// addOwnLine buffers a log line of a build or of the platform.
func (c *collector) addOwnLine(labels []string, line logline.Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.ownLines) >= maxOwnLines {
		c.ownLines = c.ownLines[1:]
	}
	c.ownLines = append(c.ownLines, logline.Stream{Labels: labels, Lines: []logline.Entry{line}})
}

// flushOwnLines writes the server's own lines to the stores until ctx is done.
func (c *collector) flushOwnLines(ctx context.Context) error {
	for {
		if !wait.For(ctx, wait.Tick(ownLogInterval)) {
			return nil
		}
		c.mu.Lock()
		notes := c.ownLines
		c.ownLines = nil
		c.mu.Unlock()
		if len(notes) == 0 {
			continue
		}
		if err := c.storeLogs(ctx, mergeStreams(notes)); err != nil {
			c.Log.Debug("build logs are not stored yet", "err", err)
			c.mu.Lock()
			c.ownLines = append(notes, c.ownLines...)
			c.ownLines = c.ownLines[max(0, len(c.ownLines)-maxOwnLines):]
			c.mu.Unlock()
		}
	}
}

// mergeStreams joins adjacent streams that have the same labels.
func mergeStreams(all []logline.Stream) []logline.Stream {
	var out []logline.Stream
	for _, s := range all {
		if n := len(out); n > 0 && strings.Join(out[n-1].Labels, "\x00") == strings.Join(s.Labels, "\x00") {
			out[n-1].Lines = append(out[n-1].Lines, s.Lines...)
			continue
		}
		s.Lines = append([]logline.Entry(nil), s.Lines...)
		out = append(out, s)
	}
	return out
}

// writeAuditTrail copies cluster events to the log stores. It runs on the leader. Every event becomes a platform log
// line, and a change by a user also becomes an audit line.
func (c *collector) writeAuditTrail(ctx context.Context) error {
	var backoff wait.Backoff
	for ctx.Err() == nil {
		last, err := c.lastEvent(ctx)
		if err == nil {
			backoff.Reset()
			err = c.writeEventsAfter(ctx, last)
		}
		if err != nil && ctx.Err() == nil {
			c.Log.Debug("the audit log is not stored yet", "err", err)
			_ = wait.Sleep(ctx, backoff.Next()) // the loop checks ctx
		}
	}
	return nil
}

// lastEvent returns the index of the newest event in the stores, or 0.
func (c *collector) lastEvent(ctx context.Context) (index uint64, err error) {
	for _, source := range []cluster.LogSource{cluster.LogSourcePlatform, cluster.LogSourceAudit} { // their retention periods differ
		err = c.search(ctx, logline.Search{Sources: []cluster.LogSource{source}, Last: 1}, func(f map[string]string) error {
			n, err := strconv.ParseUint(f["index"], 10, 64)
			index = max(index, n)
			return err
		})
		if errors.Is(err, errNoStores) { // without stores, only drains receive events, and only new events
			return c.Store.State().Index(), nil
		}
		if err != nil {
			return 0, err
		}
	}
	return index, nil
}

func (c *collector) writeEventsAfter(ctx context.Context, last uint64) error {
	for {
		st := c.Store.State()
		var lines []logline.Stream
		var events []*cluster.Event
		for e := range st.EventsSince(last) {
			if len(lines) >= auditBatch && e.Index != eventIndex(lines[len(lines)-1]) {
				break // events of one command share an index
			}
			lines, events = append(lines, eventLines(e)...), append(events, e)
		}
		if len(lines) == 0 {
			if err := c.AwaitChange(ctx, st, time.Hour); err != nil {
				return err
			}
			continue
		}
		if err := c.storeLogs(ctx, mergeStreams(lines)); err != nil {
			return err
		}
		c.countEvents(events)
		last = eventIndex(lines[len(lines)-1])
	}
}

// countEvents adds events to the counters of this leader term.
func (c *collector) countEvents(events []*cluster.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range events {
		c.eventSets = nil
		switch e.Action {
		case "app.destroyed":
			delete(c.eventCounts, e.App)
			continue
		case "app.renamed":
			delete(c.eventCounts, cluster.AppName(e.Before))
		}
		if c.eventCounts[e.App] == nil {
			c.eventCounts[e.App] = map[string]int{}
		}
		c.eventCounts[e.App][e.Action]++
	}
}

// eventSamples returns the event counters as metrics. The caller holds mu.
func (c *collector) eventSamples() []metric.SampleSet {
	if c.eventSets != nil {
		return c.eventSets
	}
	var all []metric.SampleSet
	for app, actions := range c.eventCounts {
		var r metric.SampleSet
		if app != "" {
			r.Labels = []string{"app", string(app)}
		}
		for _, action := range slices.Sorted(maps.Keys(actions)) { // the stores cache a set by the order of its names
			r.Add(metric.Events+`{action="`+action+`"}`, float64(actions[action]))
		}
		all = append(all, r)
	}
	c.eventSets = all
	return all
}

// eventLines turns an event into lines for the log.
func eventLines(e *cluster.Event) []logline.Stream {
	fields := []string{"actor", e.Actor, "action", e.Action, "target", e.Target, "level", "info"}
	for _, f := range [][2]string{{"before", e.Before}, {"after", e.After}, {"request", e.Request}} {
		if f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	fields = append(fields, "index", strconv.FormatUint(e.Index, 10)) // eventIndex expects the index last
	line := logline.Entry{At: e.At.UnixNano(), Text: e.Text, Fields: fields}
	of := func(s cluster.LogSource) logline.Stream {
		labels := []string{"source", string(s)}
		if e.App != "" {
			labels = append(labels, "app", string(e.App))
		}
		return logline.Stream{Labels: labels, Lines: []logline.Entry{line}}
	}
	all := []logline.Stream{of(cluster.LogSourcePlatform)}
	if changedByUser(e) {
		line.Text = e.Actor + ": " + e.Text
		all = append(all, of(cluster.LogSourceAudit))
	}
	return all
}

// changedByUser reports whether an event belongs in the audit trail. Internal components make no requests, so any event
// with a request ID does. A token may be named like a component, so the actor's name decides only for events without a
// request ID, such as all events before cluster.LevelUsers.
func changedByUser(e *cluster.Event) bool {
	return e.Request != "" || e.Actor != "paas" && e.Actor != "scheduler" && !strings.HasPrefix(e.Actor, "agent ")
}

func eventIndex(s logline.Stream) uint64 {
	f := s.Lines[len(s.Lines)-1].Fields
	n, _ := strconv.ParseUint(f[len(f)-1], 10, 64) // eventLines wrote a valid number
	return n
}

// newLogWriter returns a writer that passes each line to keep. It is not safe for concurrent use.
func newLogWriter(keep func(labels []string, line logline.Entry), labels []string) *mesh.Lines {
	return &mesh.Lines{Take: func(text string) {
		level := "info"
		if strings.HasPrefix(text, " !") {
			level = "error"
		}
		if keep != nil {
			keep(labels, logline.Entry{At: time.Now().UnixNano(), Text: text, Fields: []string{"level", level}})
		}
	}}
}
