package router

import (
	"strconv"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/router/wire"
)

const (
	// maxWaiting limits the buffered lines.
	maxWaiting = 30 * completeRate
	// maxPath limits the length of a logged path, in bytes.
	maxPath = 500
)

// requestLog buffers one line per request until it is taken. Of a very busy app, it has a sample.
type requestLog struct {
	mu    sync.Mutex
	lines []logline.Entry
	// Lines of the level error are sampled apart from others, so that rare ones are all logged.
	errors, others sampler
	noticed        time.Time // of the last notice
	left           int       // requests dropped since the last notice
}

// add logs a request. It omits the query, which may hold secrets.
func (l *requestLog) add(ex *exchange, method, path []byte) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &l.others
	if levelOf(ex) == "error" {
		s = &l.errors
	}
	rate := s.sample(now)
	if rate == 0 || len(l.lines) > maxWaiting {
		l.left++
		return
	}
	line := lineOf(ex, string(method), path, now)
	if rate > 1 {
		line.Fields = append(line.Fields, logline.SampleRateField, strconv.Itoa(rate))
	}
	l.lines = append(l.lines, line)
}

func levelOf(ex *exchange) string {
	switch {
	case ex.closed:
	case ex.failed != "" && byRule(ex.status), ex.failed == failDrain.code && ex.status < 500:
		return "warn"
	case ex.failed != "" || ex.status >= 500:
		return "error"
	}
	return "info"
}

func lineOf(ex *exchange, method string, rawPath []byte, now time.Time) logline.Entry {
	path, status, level := encodePath(rawPath[:min(len(rawPath), maxPath)]), strconv.Itoa(ex.status), levelOf(ex)
	took := milliseconds(now.Sub(ex.start))
	text := method + " " + path + " " + status + " " + took + " ms"
	f := make([]string, 0, 30) // with the replica and the cache
	f = append(f, "level", level, "method", method, "path", path, "status", status, "ms", took, "request", ex.id,
		"host", ex.host, "protocol", ex.protocol, "bytes", strconv.FormatInt(ex.sent, 10))
	if ex.replica != "" {
		f = append(f, "replica", string(ex.replica), logline.ReplicaNameField, ex.replicaName, "app_ms", milliseconds(ex.answered))
	}
	if ex.cache != cacheOut {
		f = append(f, "cache", ex.cache.String())
	}
	if ex.failed != "" {
		text += " " + ex.failed
		f = append(f, "code", ex.failed)
	}
	if ex.exceeded != "" {
		text += " (paas traffic set --" + ex.exceeded + ")"
		f = append(f, "setting", ex.exceeded)
	}
	if ex.failed == failDrain.code {
		text += " (cut off by a deployment or restart; raise [deploy] drain)"
		f = append(f, "setting", "drain")
	}
	if client := ex.policy.loggedAddress(ex.client); client != "" {
		f = append(f, "client", client)
		if level == "warn" && byRule(ex.status) {
			text += " " + client // it helps to find clients that are refused by mistake
		}
	}
	if agent := ex.loggedAgent(); agent != "" {
		f = append(f, "user_agent", agent)
	}
	return logline.Entry{At: now.UnixNano(), Text: text, Fields: f}
}

func (ex *exchange) loggedAgent() string {
	if head, ok := ex.fields.(*wire.Head); ok && ex.agent == "" {
		return printableAgent(head.Get("user-agent"))
	}
	return printableAgent(ex.agent)
}

// printableAgent returns a copy of a user agent that is safe to show, and that a rule can deny.
func printableAgent[T string | []byte](agent T) string {
	var room [cluster.MaxAgentBytes]byte
	text := room[:copy(room[:], agent)]
	for i, c := range text {
		if c < ' ' || c > '~' {
			text[i] = '?'
		}
	}
	return string(text)
}

// milliseconds formats d with one decimal place.
func milliseconds(d time.Duration) string {
	var room [24]byte
	tenths := (max(d, 0).Microseconds() + 50) / 100
	return string(append(strconv.AppendInt(room[:0], tenths/10, 10), '.', byte('0'+tenths%10)))
}

// take empties the buffer. At most once per second, it adds the number of dropped requests.
func (l *requestLog) take() []logline.Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); l.left > 0 && now.Sub(l.noticed) >= time.Second {
		text := "… " + strconv.Itoa(l.left) + " requests not logged: above " + strconv.Itoa(completeRate) + " per second, the log is a sample"
		l.lines = append(l.lines, logline.Entry{At: now.UnixNano(), Text: text,
			Fields: []string{"level", "warn", "left_out", strconv.Itoa(l.left)}})
		l.left, l.noticed = 0, now
	}
	out := l.lines
	l.lines = nil
	return out
}

// Requests returns the request logs of all apps since the previous call.
func (r *Router) Requests() []logline.Stream {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []logline.Stream
	take := func(app cluster.AppName, l *appLoad) {
		if lines := l.log.take(); len(lines) > 0 {
			labels := []string{"app", string(app), "source", string(cluster.LogSourceRouter)}
			all = append(all, logline.Stream{Labels: labels, Lines: lines, Born: l.born})
		}
	}
	for app, l := range r.reportedLoadsLocked() {
		take(app, l)
	}
	for l, app := range r.displaced {
		if l.n.Load() == 0 {
			delete(r.displaced, l)
		}
		take(app, l)
	}
	r.forgetLoadsLocked() // their last requests may have ended since the table changed
	return all
}
