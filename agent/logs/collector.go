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
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/wait"
)

const (
	// spoolBytes limits the logs that are buffered on disk while no server accepts them.
	spoolBytes = 256 << 20
	// batchInterval is how long lines are collected before they are sent together.
	batchInterval = 250 * time.Millisecond
	// batchBytes is the size at which a batch is sent early.
	batchBytes = 512 << 10
	// maxBatchBytes is the size at which reading pauses until the batch is on disk; Docker keeps the unread lines. A
	// batch of this size fits in one spool record.
	maxBatchBytes = 4 << 20
	// finishTime bounds the wait for the last lines of a container that is to be removed.
	finishTime = 2 * time.Second
	// strayTime is how long after the agent's start the read positions of unfollowed containers are kept. By then the
	// replicas of the previous run are adopted.
	strayTime = time.Hour
)

// Collector reads the logs of replicas and sends them to the servers. Unsent lines wait in the spool, and unread lines
// in Docker's log files. It is safe for concurrent use. Follow, Relabel, Finish, Forget and Capture may be called on a
// nil Collector.
type Collector struct {
	logs  engine.LogSource
	send  func(ctx context.Context, lines []byte) error
	spool *spool
	log   *slog.Logger
	// requests is Config.Requests.
	requests func() []logline.Stream

	since time.Time     // when this run of the agent began
	begin chan struct{} // capacity 1; signaled when pending grows
	full  chan struct{} // capacity 1; signaled when the batch reaches batchBytes

	flushing sync.Mutex // serializes flush; locked before mu

	mu      sync.Mutex
	taken   chan struct{}               // closed when the batch goes to the spool
	readers map[string]*containerReader // by container; guarded by mu, as are taken and the fields below
	pending []*containerReader          // readers that Run has yet to start
	read    map[string]int64            // by container: time of the last spooled line, in Unix nanoseconds
	batch   map[string]*logline.Stream
	size    int // of the batch, in bytes

	failedAt time.Time // of the last failed write to the spool; zero outside an outage
}

// spoolMark is a checkpoint of the read positions. Each spool file begins with one.
type spoolMark struct {
	Read map[string]int64 `json:"read"`
}

// The first byte of a record is its type.
const (
	recordMark  = 'm'
	recordLines = 'l'
)

// Config configures a Collector.
type Config struct {
	Dir    string // the spool is its subdirectory "output"
	Source engine.LogSource
	// Send delivers the CBOR encoding of []logline.Stream to a server. After an error of KindInvalid the batch is
	// dropped; after any other it is sent again.
	Send func(ctx context.Context, lines []byte) error
	// Requests returns the router's request logs since the previous call. It is nil without a router.
	Requests func() []logline.Stream
	Logger   *slog.Logger
}

// New opens the spool and returns a Collector. Run must follow, and closes the spool.
func New(c Config) (*Collector, error) {
	o := &Collector{
		logs: c.Source, send: c.Send, requests: c.Requests, log: c.Logger, since: time.Now(),
		readers: map[string]*containerReader{}, read: map[string]int64{}, batch: map[string]*logline.Stream{},
		full: make(chan struct{}, 1), begin: make(chan struct{}, 1), taken: make(chan struct{}),
	}
	var err error
	o.spool, err = openSpool(filepath.Join(c.Dir, "output"), spoolBytes, o.mark, o.restore)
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
		return []byte{recordMark} // cannot happen for strings and numbers
	}
	return append([]byte{recordMark}, text...)
}

// restore recovers the read positions from a record of the previous run.
func (o *Collector) restore(record []byte) {
	if len(record) == 0 {
		return
	}
	var mark spoolMark
	var streams []logline.Stream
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
			if c := metric.Label(s.Labels, "container"); c != "" && len(s.Lines) > 0 {
				o.read[c] = s.Lines[len(s.Lines)-1].At
			}
		}
	}
}

// Follow starts reading the logs of a running container, from its last read position. It may be called again for the
// same container.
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

// open creates the reader of a container. The caller holds mu.
func (o *Collector) open(a mesh.Assignment, container string) *containerReader {
	r := &containerReader{container: container, quota: logQuota{most: keptRate()}, done: make(chan struct{}),
		last:   timeOf(o.read[container]),
		labels: logLabels(&a, container), born: a.Born}
	o.readers[container] = r
	o.start(r)
	return r
}

func logLabels(a *mesh.Assignment, container string) []string {
	return append(metrics.ReplicaLabels(a), "source", string(cluster.LogSourceApp), "container", container)
}

// Relabel updates the labels of a container after its app was renamed.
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
	r.labels, r.born = logLabels(&a, container), a.Born
	if s := o.batch[container]; s != nil {
		s.Labels, s.Born = r.labels, r.born
	}
}

// start makes Run start the reader. The caller holds mu.
func (o *Collector) start(r *containerReader) {
	o.pending = append(o.pending, r)
	wait.Notify(o.begin)
}

// Finish waits until the logs of an exited container are read, before the container is removed. If it exited while the
// agent was down, they are read now. Finish may be called repeatedly until Forget.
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
	wait.For(ctx, done)
	o.flush(true)
}

// Forget drops the state of a removed container.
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
			if !wait.For(ctx, o.begin) {
				return nil
			}
			o.mu.Lock()
			begun := o.pending
			o.pending = nil
			o.mu.Unlock()
			for _, r := range begun {
				g.Go(func() error {
					o.readContainer(ctx, r)
					return nil
				})
			}
		}
	})
	g.Go(func() error {
		for tick := wait.Tick(batchInterval); ; {
			select {
			case <-tick:
				tick = wait.Tick(batchInterval)
			case <-o.full:
			case <-ctx.Done():
				o.flush(true)
				return nil
			}
			o.flush(false)
		}
	})
	g.Go(func() error { return o.sendSpool(ctx) })
	err := g.Wait()
	return errors.Join(err, o.spool.close())
}

// timeOf converts Unix nanoseconds. 0 is the zero time.
func timeOf(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns)
}
