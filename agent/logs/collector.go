package logs

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sync/errgroup"

	"paas/agent/engine"
	"paas/agent/metrics"
	"paas/api/mesh"
	"paas/cluster"
	"paas/wait"
)

const (
	// spoolBytes limits the output that waits on the disk while no server takes it.
	spoolBytes = 256 << 20
	// The agent gathers lines for gatherTime and then sends them together.
	gatherTime = 200 * time.Millisecond
	// With gatherBytes of them it sends them earlier.
	gatherBytes = 512 << 10
	// With gatherLimit of them it reads no more until the disk has taken some: the engine keeps
	// what was not read. One record of the spool has room for them.
	gatherLimit = 4 << 20
	// finishTime bounds the wait for the last lines of a container that is to be removed.
	finishTime = 2 * time.Second
	// A container that is not followed is forgotten after strayTime: by then the replicas that
	// an earlier life of the agent left are adopted.
	strayTime = time.Hour
)

// Collector reads what replicas print and sends it to the servers, which keep it. What no
// server takes waits in the spool, and what was not read yet in the engine's own logs.
type Collector struct {
	logs  engine.LogSource
	send  func(ctx context.Context, lines []byte) error
	spool *spool
	log   *slog.Logger
	// requests returns what the router wrote down since it was called last; nil without one.
	requests func() []cluster.OutputStream

	since time.Time     // when this life of the agent began
	begin chan struct{} // has a place for one signal: begun grew
	full  chan struct{} // has a place for one signal: much was gathered

	mu       sync.Mutex
	taken    chan struct{}            // closed when what was gathered goes to the spool
	readers  map[string]*outputReader // by container; guarded by mu, as are taken and the fields below
	begun    []*outputReader          // those that run has yet to start
	read     map[string]int64         // until when a container's output is in the spool, in ns
	gathered map[string]*cluster.OutputStream
	size     int // of what was gathered, in bytes
}

// spoolMark is a record that says what was read before: each file of the spool begins with
// one.
type spoolMark struct {
	Read map[string]int64 `json:"read"`
}

// The first byte of a record says what it holds.
const (
	recordMark  = 'm'
	recordLines = 'l'
)

// Config configures a Collector.
type Config struct {
	Dir    string // the spool is its subdirectory "output"
	Source engine.LogSource
	// Send delivers the CBOR encoding of []cluster.OutputStream to a server. After an error of KindInvalid the batch is
	// dropped; after any other it is sent again.
	Send func(ctx context.Context, lines []byte) error
	// Requests returns the router's request logs since the previous call. It is nil without a router.
	Requests func() []cluster.OutputStream
	Logger   *slog.Logger
}

// New opens the spool and returns a Collector. Run must follow, and closes the spool.
func New(c Config) (*Collector, error) {
	o := &Collector{
		logs: c.Source, send: c.Send, requests: c.Requests, log: c.Logger, since: time.Now(),
		readers: map[string]*outputReader{}, read: map[string]int64{}, gathered: map[string]*cluster.OutputStream{},
		full: make(chan struct{}, 1), begin: make(chan struct{}, 1), taken: make(chan struct{}),
	}
	var err error
	o.spool, err = openSpool(filepath.Join(c.Dir, "output"), spoolBytes, o.mark, o.remember)
	return o, err
}

// mark encodes the time up to which each container's log was read.
func (o *Collector) mark() []byte {
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.since) > strayTime {
		maps.DeleteFunc(o.read, func(container string, _ int64) bool { return o.readers[container] == nil })
	}
	text, err := cbor.Marshal(spoolMark{o.read})
	if err != nil {
		return []byte{recordMark} // numbers and names encode always
	}
	return append([]byte{recordMark}, text...)
}

// remember takes a record of an earlier life.
func (o *Collector) remember(record []byte) {
	if len(record) == 0 {
		return
	}
	var mark spoolMark
	var streams []cluster.OutputStream
	switch record[0] {
	case recordMark:
		if cbor.Unmarshal(record[1:], &mark) == nil && mark.Read != nil {
			o.read = mark.Read
		}
	case recordLines:
		if cbor.Unmarshal(record[1:], &streams) != nil {
			return
		}
		for _, s := range streams {
			if c := labelOf(s.Labels, "container"); c != "" && len(s.Lines) > 0 {
				o.read[c] = s.Lines[len(s.Lines)-1].At
			}
		}
	}
}

func labelOf(labels []string, name string) string {
	for i := 0; i+1 < len(labels); i += 2 {
		if labels[i] == name {
			return labels[i+1]
		}
	}
	return ""
}

// Follow reads the output of a container that runs from now on, from where it was read before. It
// may be called again for the same container.
func (o *Collector) Follow(a mesh.Assignment, container string) {
	if o == nil || container == "" {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.readers[container]
	if r == nil {
		o.open(a, container)
		return
	}
	select {
	case <-r.done: // the same container was started again
		r.done = make(chan struct{})
		o.start(r)
	default:
	}
}

// open makes the reader of a container. The caller holds mu.
func (o *Collector) open(a mesh.Assignment, container string) *outputReader {
	r := &outputReader{container: container, quota: logQuota{most: keptRate()}, done: make(chan struct{}), last: timeOf(o.read[container]),
		labels: outputLabels(&a, container), born: a.Born}
	o.readers[container] = r
	o.start(r)
	return r
}

func outputLabels(a *mesh.Assignment, container string) []string {
	return append(metrics.ReplicaLabels(a), "source", string(cluster.OutputApp), "container", container)
}

// Relabel is for a container whose app was renamed.
func (o *Collector) Relabel(a mesh.Assignment, container string) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.readers[container]
	if r == nil {
		return
	}
	r.labels, r.born = outputLabels(&a, container), a.Born
	if s := o.gathered[container]; s != nil {
		s.Labels, s.Born = r.labels, r.born
	}
}

// start has run read on. The caller holds mu.
func (o *Collector) start(r *outputReader) {
	o.begun = append(o.begun, r)
	wait.Notify(o.begin)
}

// Finish waits until everything is read that an ended container printed: it is about to be
// removed. If the agent was not running when it ended, its log is read now. It may be called
// again until the container is gone and forget is called.
func (o *Collector) Finish(ctx context.Context, a mesh.Assignment, container string) {
	if o == nil || container == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, finishTime)
	defer cancel()
	o.mu.Lock()
	r := o.readers[container]
	if r == nil {
		r = o.open(a, container)
	}
	done := r.done
	o.mu.Unlock()
	select {
	case <-done:
	case <-ctx.Done():
	}
	o.gather(true)
}

// Forget drops what is remembered of a container that was removed.
func (o *Collector) Forget(container string) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.readers, container)
	delete(o.read, container)
}

// Run reads and sends until ctx ends.
func (o *Collector) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		for {
			select {
			case <-o.begin:
			case <-ctx.Done():
				return nil
			}
			o.mu.Lock()
			begun := o.begun
			o.begun = nil
			o.mu.Unlock()
			for _, r := range begun {
				g.Go(func() error {
					o.listen(ctx, r)
					return nil
				})
			}
		}
	})
	g.Go(func() error {
		tick := time.NewTicker(gatherTime)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
			case <-o.full:
			case <-ctx.Done():
				o.gather(true)
				return nil
			}
			o.gather(false)
		}
	})
	g.Go(func() error { return o.sends(ctx) })
	err := g.Wait()
	return errors.Join(err, o.spool.close())
}

// timeOf is a moment in ns; 0 is the zero time.
func timeOf(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns)
}

// gather puts what was read into the spool. It also says what was left out, of a replica
// that is silent since or that ended.
func (o *Collector) gather(all bool) {
	o.mu.Lock()
	var streams []cluster.OutputStream
	for container, s := range o.gathered {
		if r := o.readers[container]; r != nil && r.quota.left > 0 && (all || time.Since(r.quota.leftLast) > time.Second) {
			left, at := r.quota.told()
			s.Lines = append(s.Lines, leftOut(left, at, r.quota.most))
		}
		if len(s.Lines) > 0 {
			streams = append(streams, *s)
		} else if r := o.readers[container]; r == nil || r.quota.left == 0 {
			delete(o.gathered, container)
		}
		s.Lines = nil
	}
	o.size = 0
	close(o.taken)
	o.taken = make(chan struct{})
	o.mu.Unlock()
	if o.requests != nil {
		streams = append(streams, o.requests()...)
	}
	if len(streams) == 0 {
		return
	}
	text, err := cbor.Marshal(streams)
	if err == nil {
		err = o.spool.add(append([]byte{recordLines}, text...))
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil {
		o.log.Error("output of replicas was not written down and is not kept", "err", err)
	}
	for _, s := range streams {
		container := labelOf(s.Labels, "container")
		r := o.readers[container]
		if r == nil {
			continue // a router's, or of a container that is gone
		}
		o.read[container] = s.Lines[len(s.Lines)-1].At
		if err != nil {
			r.quota.left += len(s.Lines)
			r.quota.leftLast = timeOf(o.read[container])
		}
	}
}
