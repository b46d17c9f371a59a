package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"paas/builder"
)

var errStopped = errors.New("the node is stopping")

// Config configures a Worker.
type Config struct {
	// Build runs an order whose request is complete.
	Build func(context.Context, Order) (*builder.Result, error)
	// TempDir holds the sources of running builds.
	TempDir string
	Logger  *slog.Logger
}

// Worker implements Node. It is safe for concurrent use.
type Worker struct {
	config  Config
	running sync.WaitGroup

	mu      sync.Mutex
	jobs    map[string]*job // guarded by mu
	stopped bool            // guarded by mu
}

// New returns a Worker. It starts nothing.
func New(c Config) *Worker { return &Worker{config: c, jobs: map[string]*job{}} }

// Run waits until ctx ends, and then drops all builds.
func (w *Worker) Run(ctx context.Context) error {
	<-ctx.Done()
	w.mu.Lock()
	w.stopped = true
	for _, j := range w.jobs {
		j.drop()
	}
	w.mu.Unlock()
	w.running.Wait()
	return nil
}

// Fail ends the running builds with cause as their error.
func (w *Worker) Fail(cause error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, j := range w.jobs {
		j.cancel(cause)
	}
}

func (w *Worker) Start(ctx context.Context, id string, order Order, source io.Reader) error {
	dir, err := os.MkdirTemp(w.config.TempDir, "build-")
	if err != nil {
		return fmt.Errorf("create the build directory: %w", err)
	}
	if err := Unpack(ctx, source, dir); err != nil {
		w.discard(dir)
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped || w.jobs[id] != nil {
		w.discard(dir)
		if w.stopped {
			return errStopped
		}
		return nil
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	j := newJob(cancel, func() { _ = w.Remove(ctx, id) }) // it never fails
	w.jobs[id] = j
	order.Request = j.complete(order.Request, dir)
	w.running.Go(func() {
		result, err := w.build(ctx, order)
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		w.discard(dir)
		j.add(Event{End: &End{Result: result, Error: ErrorOf(err)}})
	})
	return nil
}

// build keeps a source that makes the builder panic from ending one node after the other.
func (w *Worker) build(ctx context.Context, order Order) (_ *builder.Result, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	return w.config.Build(ctx, order)
}

func (w *Worker) discard(dir string) {
	if err := os.RemoveAll(dir); err != nil {
		w.config.Logger.Warn("the source of a build was not removed; will retry at the next start", "err", err)
	}
}

func (w *Worker) find(id string) (*job, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.jobs[id] == nil {
		return nil, ErrUnknown
	}
	return w.jobs[id], nil
}

func (w *Worker) Follow(ctx context.Context, id string, from int, take func(Event) error) error {
	j, err := w.find(id)
	if err != nil {
		return err
	}
	for {
		events, changed, err := j.since(from)
		if err != nil {
			return err
		}
		for _, e := range events {
			if err := take(e); err != nil || e.End != nil {
				return err
			}
		}
		from += len(events)
		if err := take(Event{Pulse: true}); err != nil {
			return err
		}
		select {
		case <-changed:
		case <-time.After(pulseInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (w *Worker) Answer(_ context.Context, id string, a Answer) error {
	j, err := w.find(id)
	if err == nil {
		j.answer(a)
	}
	return err
}

func (w *Worker) Remove(_ context.Context, id string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, j := range w.jobs {
		if name == id || strings.HasPrefix(name, id+"-") {
			j.drop()
			delete(w.jobs, name)
		}
	}
	return nil
}
