package observe

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/server/control"
	"paas/telemetry"
	"paas/wait"
)

const (
	// The leader sends new measurements to the servers every batchEvery.
	batchEvery = 2 * time.Second
	// spareBatches limits the batches that wait while this server's stores start: they read
	// what they kept for up to six seconds.
	spareBatches = 30
	// handTime bounds handing a batch to one server.
	handTime = 5 * time.Second
	// maxSpare limits the output that waits for stores that do not answer, in bytes.
	maxSpare = 32 << 20
	// gapTime without a batch is a gap.
	gapTime = 5 * batchEvery
)

// measurements keeps what hosts measured. The leader collects it and hands it to every
// server; each one keeps its own copy, and fills what it missed from the others.
type measurements struct {
	*control.Plane
	peers   *control.Peering
	stores  *telemetry.Process                       // nil: this server keeps none
	kept    func([]cluster.OutputStream)             // is told of lines that were given to the stores
	sendOn  func([]telemetry.Moment)                 // is told of measurements while this server leads
	sources []func(*cluster.State) []cluster.Reading // of the features; not changed after the start
	dir     string                                   // of the stores

	fresh  chan struct{} // has a place for one signal: waiting grew
	missed chan struct{} // has a place for one signal: gaps grew

	// No gap begins before oldest, in Unix ms. What is older is history.
	oldest int64

	mu        sync.Mutex
	moments   []telemetry.Moment                   // heard since the last batch
	newest    map[cluster.NodeID][]cluster.Reading // of the leader's term; "" is the cluster's own
	last      int64                                // time of the newest batch, in Unix ms; 0: none is known
	waiting   []waitingBatch                       // those that the stores did not take yet
	spare     [][]byte                             // lines that the stores did not take, and another server has
	spareSize int                                  // in bytes
	unkept    int64                                // since when lines are neither stored nor spare, in Unix ms; 0: they are
	gaps      []gap                                // the newest last
	notes     []cluster.OutputStream               // lines of this server's own
	happened  map[cluster.AppName]map[string]int   // events by action, since this server leads
}

// heard takes what a host measured.
func (m *measurements) heard(node cluster.NodeID, readings []cluster.Reading, now time.Time) {
	st := m.Store.State()
	n, err := st.Node(node)
	if err != nil {
		return // it was removed
	}
	readings = slices.DeleteFunc(readings, func(r cluster.Reading) bool { // of an earlier app with the name
		born := st.BornOf(cluster.AppName(labelOf(r.Labels, "app")))
		return r.Born != 0 && born != 0 && r.Born != born
	})
	for i := range readings {
		readings[i].Born = 0
		readings[i].Labels = append(readings[i].Labels, "node", n.Name, "zone", string(n.Zone))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.newest[node] = readings
	m.moments = append(m.moments, telemetry.Moment{At: now.UnixMilli(), Readings: readings})
}

// collect hands out batches while this server leads.
func (m *measurements) collect(ctx context.Context) error {
	m.mu.Lock()
	m.moments = nil // they were said to another leader's term
	clear(m.newest)
	clear(m.happened)
	m.mu.Unlock()
	var own time.Time // when this server's own readings were made
	for wait.Sleep(ctx, batchEvery) == nil {
		now := time.Now()
		if now.Sub(own) >= cluster.ReadingInterval-batchEvery/2 {
			own = now
			m.readState(m.Store.State(), now)
		}
		m.handOut(ctx, m.batch(now))
	}
	return nil
}

// readState adds what the state says, and forgets hosts that were removed or are down.
func (m *measurements) readState(st *cluster.State, now time.Time) {
	readings := stateReadings(st, m.Self)
	for _, source := range m.sources {
		readings = append(readings, source(st)...)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	readings = append(readings, m.eventReadings()...)
	m.newest[""] = readings
	m.moments = append(m.moments, telemetry.Moment{At: now.UnixMilli(), Readings: readings})
	for id := range m.newest {
		if n, err := st.Node(id); id != "" && (err != nil || n.State == cluster.NodeDown) {
			delete(m.newest, id)
		}
	}
}

// batch returns the measurements since the last batch; nil if there are none.
func (m *measurements) batch(now time.Time) *telemetry.Batch {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.moments) == 0 {
		return nil
	}
	b := &telemetry.Batch{After: m.last, At: max(now.UnixMilli(), m.last+1), Moments: m.moments}
	m.moments = nil
	return b
}

// handOut gives a batch to every server. One that does not take it notices with the next.
func (m *measurements) handOut(ctx context.Context, b *telemetry.Batch) {
	if b == nil {
		return
	}
	var text bytes.Buffer
	if err := b.Encode(&text); err != nil {
		m.Log.Error("measurements could not be encoded and are lost", "err", err)
		return
	}
	m.take(b, text.Bytes())
	if m.sendOn != nil {
		m.sendOn(b.Moments)
	}
	ctx, cancel := context.WithTimeout(ctx, handTime)
	defer cancel()
	var g errgroup.Group
	for _, id := range m.OtherServers() {
		if id == m.Self {
			continue
		}
		g.Go(func() error {
			resp, err := m.peers.Request(ctx, id, http.MethodPost, "/measurements", bytes.NewReader(text.Bytes()))
			if err == nil {
				err = resp.Body.Close()
			}
			if err != nil {
				m.Log.Debug("a server did not take measurements", "server", id, "err", err)
			}
			return nil
		})
	}
	_ = g.Wait() // none returns an error
}

// waitingBatch is one that the stores did not take yet.
type waitingBatch struct {
	after, at int64 // the time that it covers, in Unix ms
	text      []byte
}

// take puts a batch aside for this server's stores.
func (m *measurements) take(b *telemetry.Batch, text []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.last
	m.last = max(last, b.At)
	if m.stores == nil {
		return
	}
	if last == 0 || b.After > last || b.At-last > gapTime.Milliseconds() {
		m.miss(gap{from: max(last, m.oldest), to: b.At, lines: last == 0})
	}
	m.waiting = append(m.waiting, waitingBatch{after: last, at: b.At, text: text})
	if len(m.waiting) > spareBatches {
		m.miss(gap{from: m.waiting[0].after, to: m.waiting[0].at})
		m.waiting = m.waiting[1:]
	}
	wait.Notify(m.fresh)
}

// keep gives this server's stores what waits for them, until ctx ends.
func (m *measurements) keep(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := m.hand(ctx); err != nil {
			m.Log.Debug("measurements wait", "err", err)
			_ = wait.Sleep(ctx, time.Second) // its end is the loop's
			continue
		}
		select {
		case <-m.fresh:
		case <-ctx.Done():
		}
	}
	return nil
}

// hand gives the stores the batches and lines that wait, in their order.
func (m *measurements) hand(ctx context.Context) error {
	for {
		m.mu.Lock()
		waiting, spare := m.waiting, m.spare
		m.mu.Unlock()
		switch {
		case len(waiting) > 0:
			if err := m.stores.Write(ctx, bytes.NewReader(waiting[0].text)); err != nil {
				return err
			}
			m.mu.Lock()
			if len(m.waiting) > 0 && m.waiting[0].at == waiting[0].at { // it was not dropped meanwhile
				m.waiting = m.waiting[1:]
			}
			m.mu.Unlock()
		case len(spare) > 0:
			if err := m.stores.WriteLines(ctx, bytes.NewReader(spare[0])); err != nil {
				return err
			}
			m.mu.Lock()
			m.spare, m.spareSize = m.spare[1:], m.spareSize-len(spare[0])
			m.mu.Unlock()
		default:
			m.missUnkept()
			return nil
		}
	}
}

// serveBatch takes a batch from the leader.
func (m *measurements) serveBatch(w http.ResponseWriter, r *http.Request) {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCopy))
	var b telemetry.Batch
	if err == nil {
		err = b.Decode(bytes.NewReader(text))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	m.take(&b, text)
	w.WriteHeader(http.StatusNoContent)
}

// serveCopy gives another server what this one has of a time.
func (m *measurements) serveCopy(w http.ResponseWriter, r *http.Request) {
	from, err1 := strconv.ParseInt(r.FormValue("from"), 10, 64)
	to, err2 := strconv.ParseInt(r.FormValue("to"), 10, 64)
	if err := errors.Join(err1, err2); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	m.pass(w, r, telemetry.Question{Method: http.MethodGet, Path: "/copy",
		Query: url.Values{"from": {strconv.FormatInt(from, 10)}, "to": {strconv.FormatInt(to, 10)}}})
}

// serveBlock gives another server a block of older measurements.
func (m *measurements) serveBlock(w http.ResponseWriter, r *http.Request) {
	m.pass(w, r, telemetry.Question{Method: http.MethodGet, Path: "/block", Query: url.Values{"before": {r.FormValue("before")}}})
}

// onlyParameter says which apps another server may show to the one who asks.
const onlyParameter = "paas_only_apps"

// serveQuestion asks this server's stores for another server.
func (m *measurements) serveQuestion(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	only := q[onlyParameter]
	q.Del(onlyParameter)
	m.pass(w, r, telemetry.Question{Method: http.MethodGet, Path: strings.TrimPrefix(r.URL.Path, "/measurements/ask"), Query: q, OnlyApps: only})
}

// pass gives a request to the stores, and their answer to w.
func (m *measurements) pass(w http.ResponseWriter, r *http.Request, q telemetry.Question) {
	resp, err := m.stores.Ask(r.Context(), q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	defer resp.Body.Close()
	w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
	w.Header().Set(statusHeader, strconv.Itoa(resp.StatusCode))
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler) // the other side must not take half for all
	}
}

// serveSearch searches this server's lines for another server.
func (m *measurements) serveSearch(w http.ResponseWriter, r *http.Request) {
	m.pass(w, r, telemetry.Question{Method: http.MethodPost, Path: "/search", Body: http.MaxBytesReader(w, r.Body, maxSearch)})
}

func serveNothing(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, errNoStores.Error(), http.StatusNotImplemented)
}
