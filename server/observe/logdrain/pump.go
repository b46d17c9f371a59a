package logdrain

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"paas/api"
	"paas/internal/wait"
)

const (
	// queueBytes limits the size of a target's queue.
	queueBytes = 8 << 20
	// The queue of a metrics drain grows to hold queuedRounds calls of AddSamples, up to maxSampleQueueBytes.
	queuedRounds        = 4
	maxSampleQueueBytes = 512 << 20
	// batchBytes and batchLines limit the size of a batch.
	batchBytes = 1 << 20
	batchLines = 5000
	// batchInterval is the minimum time between two batches, unless a batch is full. A single line is sent immediately,
	// and a burst is sent together.
	batchInterval = 250 * time.Millisecond
	// maxRetryDelay is the longest delay between two attempts to reach a target.
	maxRetryDelay = 30 * time.Second
	// maxSuspectTries limits the attempts for a batch that may itself cause the error. They take about 90 s.
	maxSuspectTries = 10
	// flushTimeout is how long a pump keeps delivering after its context is done.
	flushTimeout = 3 * time.Second
)

// Pump queues the lines of one drain and delivers them to its target. It is safe for concurrent use.
type Pump struct {
	target Target
	log    *slog.Logger
	fresh  chan struct{} // capacity 1; signals new lines

	mu    sync.Mutex
	lines []Line // guarded by mu, as are the fields below
	size  int    // of lines, in bytes
	limit int    // of size
	state api.DrainState
}

// NewPump returns a Pump for t. Run closes t when it returns.
func NewPump(t Target, log *slog.Logger) *Pump {
	return &Pump{target: t, log: log, fresh: make(chan struct{}, 1), limit: queueBytes}
}

// Add queues lines without blocking. Lines that do not fit are dropped and counted as lost.
func (p *Pump) Add(lines []Line) {
	p.mu.Lock()
	for i := range lines {
		n := lines[i].bytes()
		if p.size+n > p.limit {
			p.state.Lost++
			continue
		}
		p.size += n
		p.lines = append(p.lines, lines[i])
	}
	p.mu.Unlock()
	wait.Notify(p.fresh)
}

// AddSamples is like Add for the metrics of a few seconds. Those of a large cluster would not fit in the usual queue.
func (p *Pump) AddSamples(lines []Line) {
	size := 0
	for i := range lines {
		size += lines[i].bytes()
	}
	p.mu.Lock()
	p.limit = max(p.limit, min(queuedRounds*size, maxSampleQueueBytes))
	p.mu.Unlock()
	p.Add(lines)
}

// State returns the delivery counters and the last error.
func (p *Pump) State() api.DrainState {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.state
	s.Waiting = uint64(len(p.lines))
	return s
}

// Run delivers lines until ctx is done, then flushes the queue for up to flushTimeout.
func (p *Pump) Run(ctx context.Context) {
	defer p.target.Close()
	for ctx.Err() == nil {
		wait.For(ctx, p.fresh)
		for began := time.Now(); ctx.Err() == nil && p.deliver(ctx); began = time.Now() {
			p.awaitBatch(ctx, began)
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()
	for p.deliver(ctx) {
	}
}

// awaitBatch waits until a batch is full or batchInterval has passed since last.
func (p *Pump) awaitBatch(ctx context.Context, last time.Time) {
	t := time.NewTimer(batchInterval - time.Since(last))
	defer t.Stop()
	for !p.batchFull() {
		select {
		case <-p.fresh:
		case <-t.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// batchFull reports whether the queue holds a full batch.
func (p *Pump) batchFull() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.size >= batchBytes || len(p.lines) >= batchLines
}

// batch returns the oldest lines. They stay in the queue until finishBatch removes them.
func (p *Pump) batch() []Line {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := 0
	for size := 0; n < min(len(p.lines), batchLines); n++ {
		if size += p.lines[n].bytes(); size > batchBytes && n > 0 {
			break
		}
	}
	return p.lines[:n:n]
}

// deliver sends one batch and retries until the target accepts or permanently rejects it. It returns false if the queue
// is empty or ctx is done.
func (p *Pump) deliver(ctx context.Context) bool {
	batch := p.batch()
	if len(batch) == 0 {
		return false
	}
	parcel, suspect := p.target.Pack(batch), 0
	backoff := wait.Backoff{First: 250 * time.Millisecond, Limit: maxRetryDelay}
	for {
		_, err := p.target.Send(ctx, parcel)
		if ctx.Err() != nil && err != nil {
			return false
		}
		var no *Refusal
		refused := errors.As(err, &no)
		if refused && no.Suspect {
			suspect++
		}
		if err == nil || refused && (no.Final || suspect == maxSuspectTries) {
			p.finishBatch(batch, no)
			return true
		}
		p.mu.Lock()
		p.recordFailure(err)
		p.mu.Unlock()
		if refused && no.After > 0 {
			backoff = wait.Backoff{First: no.After, Limit: maxRetryDelay}
		}
		if wait.Sleep(ctx, backoff.Next()) != nil {
			return false
		}
	}
}

// finishBatch removes a delivered or rejected batch from the queue and updates the counters.
func (p *Pump) finishBatch(batch []Line, no *Refusal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range batch {
		p.size -= batch[i].bytes()
	}
	sent := len(batch)
	if no != nil {
		lost := len(batch)
		if no.Lines > 0 {
			lost = min(no.Lines, lost)
		}
		sent -= lost
		p.state.Lost += uint64(lost)
		p.recordFailure(no)
	} else if p.state.Failing {
		p.log.Info("drain recovered", "address", p.target.Address())
		p.state.Failing = false
	}
	p.state.Sent += uint64(sent)
	clear(p.lines[:len(batch)])
	if p.lines = p.lines[len(batch):]; len(p.lines) == 0 {
		p.lines = nil // release the memory of a burst
	}
}

// recordFailure records a delivery error. The caller holds mu.
func (p *Pump) recordFailure(err error) {
	if !p.state.Failing {
		p.log.Warn("drain delivery failed", "address", p.target.Address(), "err", err)
	}
	p.state.Failing, p.state.Error, p.state.ErrorAt = true, err.Error(), time.Now().UTC()
}
