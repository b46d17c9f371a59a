package control

import (
	"context"
	"sync"
)

// leaderTerm tracks the period in which this server is the leader and ready to serve. Outside of it, requests and
// sessions are forwarded to the leader.
type leaderTerm struct {
	mu      sync.Mutex
	ctx     context.Context // ends with the term; nil: this server does not lead; guarded by mu
	changed chan struct{}   // closed when ctx is replaced; guarded by mu
}

func newLeaderTerm() *leaderTerm { return &leaderTerm{changed: make(chan struct{})} }

// begin starts a term that lasts until ctx ends. The caller must then call end.
func (t *leaderTerm) begin(ctx context.Context) (end func()) {
	t.change(func() { t.ctx = ctx })
	return func() { t.change(func() { t.ctx = nil }) }
}

func (t *leaderTerm) change(set func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	set()
	close(t.changed)
	t.changed = make(chan struct{})
}

// now returns the context of the current term, or nil, and a channel that is closed when that changes.
func (t *leaderTerm) now() (context.Context, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx != nil && t.ctx.Err() != nil {
		return nil, t.changed // its loops are about to end: nothing new begins
	}
	return t.ctx, t.changed
}

// BeginTerm lets this server serve as the leader until ctx ends. end must be called then.
func (p *Plane) BeginTerm(ctx context.Context) (end func()) { return p.term.begin(ctx) }

// CurrentTerm returns a context that ends with this server's term as leader, or nil if it does not lead. The channel
// is closed when that changes.
func (p *Plane) CurrentTerm() (context.Context, <-chan struct{}) { return p.term.now() }

// TermEnded reports whether ctx, which belongs to a loop of the leader, has ended or is about to. The end of a term
// reaches its own context first, so an operation can fail for that reason while ctx.Err is still nil.
func (p *Plane) TermEnded(ctx context.Context) bool {
	term, _ := p.term.now()
	return term == nil || ctx.Err() != nil
}

// DuringTerm returns a context that is done when ctx or term is.
func DuringTerm(ctx, term context.Context) (context.Context, context.CancelFunc) {
	both, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(term, func() { cancel(ErrNotLeading) })
	return both, func() {
		stop()
		cancel(nil)
	}
}

type repeatedKey struct{}

// Repeated marks ctx as that of work which the next leader starts again, so that its parts need not be resumed singly.
func Repeated(ctx context.Context) context.Context {
	return context.WithValue(ctx, repeatedKey{}, true)
}

// IsRepeated reports whether ctx comes from Repeated.
func IsRepeated(ctx context.Context) bool { return ctx.Value(repeatedKey{}) != nil }
