package worker

import (
	"context"
	"slices"
	"sync"
	"time"

	"paas/builder"
	"paas/cluster"
)

// job holds the events of one build. It is safe for concurrent use.
type job struct {
	cancel     context.CancelCauseFunc
	unattended *time.Timer

	mu      sync.Mutex
	events  []Event             // guarded by mu
	open    map[int]chan Answer // the unanswered questions by position; guarded by mu
	changed chan struct{}       // closed and replaced at each change; guarded by mu
	dropped bool                // guarded by mu
}

// newJob returns a job that calls abandon when nobody has read its events for UnattendedTime.
func newJob(cancel context.CancelCauseFunc, abandon func()) *job {
	return &job{cancel: cancel, unattended: time.AfterFunc(UnattendedTime, abandon), open: map[int]chan Answer{},
		changed: make(chan struct{})}
}

// complete connects the request of an order to the job.
func (j *job) complete(req builder.Request, dir string) builder.Request {
	req.Dir, req.Log = dir, j
	req.Step = func(text string) { j.add(Event{Step: text}) }
	req.Warn = func(f cluster.Fix) { j.add(Event{Warning: f.String(), Fix: f.IfCommand()}) }
	req.CheckRegistry = func(ctx context.Context, repository string) error {
		_, err := j.ask(ctx, Question{Repository: repository})
		return err
	}
	req.ExchangeLogin = func(ctx context.Context, l builder.Login) (builder.Login, error) {
		if l == (builder.Login{}) {
			return l, nil
		}
		return j.ask(ctx, Question{Login: &l})
	}
	return req
}

func (j *job) Write(p []byte) (int, error) {
	j.add(Event{Log: string(p)})
	return len(p), nil
}

// update runs change under the lock, and wakes the followers.
func (j *job) update(change func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	change()
	close(j.changed)
	j.changed = make(chan struct{})
}

func (j *job) add(e Event) { j.update(func() { j.events = append(j.events, e) }) }

// drop cancels the build. Its followers get ErrUnknown instead of a failure, so that they can repeat it elsewhere.
func (j *job) drop() {
	j.update(func() { j.dropped = true })
	j.unattended.Stop()
	j.cancel(nil)
}

// since returns the events from a position on, and a channel that is closed when there are more.
func (j *job) since(from int) ([]Event, <-chan struct{}, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.dropped || from < 0 || from > len(j.events) {
		return nil, nil, ErrUnknown
	}
	j.unattended.Reset(UnattendedTime)
	return slices.Clone(j.events[from:]), j.changed, nil
}

// ask waits for the answer of this leader or a later one.
func (j *job) ask(ctx context.Context, q Question) (builder.Login, error) {
	answered := make(chan Answer, 1)
	j.update(func() {
		j.open[len(j.events)] = answered
		j.events = append(j.events, Event{Question: &q})
	})
	select {
	case a := <-answered:
		if a.Error != nil {
			return builder.Login{}, a.Error
		}
		return a.Login, nil
	case <-ctx.Done():
		return builder.Login{}, context.Cause(ctx)
	}
}

func (j *job) answer(a Answer) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if answered := j.open[a.Position]; answered != nil {
		answered <- a
		delete(j.open, a.Position)
		j.events[a.Position] = Event{}
	}
}
