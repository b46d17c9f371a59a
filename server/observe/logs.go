package observe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// A followed line waits up to mergeDelay for an older one of another replica.
	mergeDelay = 150 * time.Millisecond
	logsAgain  = time.Second // before a node that could not be asked is asked again
	logsLines  = 100
	// maxHeld limits the lines that wait for a reader who does not keep up; the replicas'
	// streams wait then too.
	maxHeld = 4096
)

// logService implements api.LogService: it asks the nodes of the app's replicas
// and merges what they say.
type logService struct {
	*control.Plane
	node func(cluster.NodeID) (mesh.NodeCalls, error)
}

// Logs implements api.LogService.
func (s *logService) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	st, app, err := s.FindApp(ctx, in.App)
	if err != nil {
		return err
	}
	if err := known(st, app, in); err != nil {
		return err
	}
	in.Lines = cmp.Or(in.Lines, logsLines)
	if in.Follow {
		return s.follow(ctx, in, send)
	}
	var all lineHeap
	var g errgroup.Group
	for _, a := range chosen(st, in) {
		g.Go(func() error {
			one := in
			one.Allocations = []cluster.AllocationID{a.ID}
			if err := s.ask(ctx, a.Node, one, all.keep); err != nil && ctx.Err() == nil {
				return all.keep(s.absent(st, a, err))
			}
			return nil
		})
	}
	_ = g.Wait() // they report as lines
	for _, l := range all.take() {
		if err := send(l); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// known refuses a process type or a replica that is a slip of the pen: its output
// would be awaited for ever. With Follow a replica may come later, of a type that
// the app has.
func known(st *cluster.State, app *cluster.App, in mesh.LogsRequest) error {
	t := in.Type
	if in.Instance != "" {
		name, _, _ := strings.Cut(in.Instance, ".")
		t = cluster.ProcessType(name)
	}
	var here bool
	for a := range st.AllocationsOf(app.Name) {
		if a.Type == t && (in.Instance == "" || a.Instance() == in.Instance) {
			return nil
		}
		here = here || a.Type == t
	}
	if t != "" && t != cluster.ProcessRelease && !here {
		if err := control.CheckProcessType(st, app, t); err != nil {
			var e *cluster.Error
			if errors.As(err, &e) && errors.Is(err, control.ErrNewProcessType) {
				return e.WithFix("list the replicas", "paas ps -a %s", app.Name)
			}
			return err
		}
	}
	if in.Instance != "" && !in.Follow {
		return cluster.NotFound("instance", "app %s has no replica %.60q", app.Name, in.Instance).
			WithFix("list the replicas", "paas ps -a %s", app.Name)
	}
	return nil
}

// chosen are the allocations whose output is asked for and that have some: before
// its node has started a replica there is nothing to ask it.
func chosen(st *cluster.State, in mesh.LogsRequest) []*cluster.Allocation {
	var out []*cluster.Allocation
	for a := range st.AllocationsOf(in.App) {
		begun := a.Observed.State != cluster.AllocationPending && a.Observed.State != cluster.AllocationPulling
		if begun && (in.Type == "" || a.Type == in.Type) && (in.Instance == "" || a.Instance() == in.Instance) {
			out = append(out, a)
		}
	}
	return out
}

func (s *logService) ask(ctx context.Context, node cluster.NodeID, in mesh.LogsRequest, add func(mesh.LogLine) error) error {
	calls, err := s.node(node)
	if err != nil {
		return err
	}
	return calls.Logs(ctx, in, add)
}

// absent announces a replica that could not be asked.
func (s *logService) absent(st *cluster.State, a *cluster.Allocation, err error) mesh.LogLine {
	return mesh.LogLine{At: time.Now().UTC(), Instance: a.Instance(), Source: "paas",
		Text: fmt.Sprintf("the logs of %s on %s are unavailable: %s", a.Instance(), control.NodeName(st, a.Node), control.ErrorLine(err))}
}

// follow sends the lines of all chosen replicas, new ones included, until ctx
// ends or the app is gone.
func (s *logService) follow(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	g, ctx := errgroup.WithContext(ctx)
	lines := &lineHeap{news: make(chan struct{}, 1), room: make(chan struct{}, 1)}
	g.Go(func() error { return pump(ctx, lines, send) })
	g.Go(func() error {
		known := map[cluster.AllocationID]context.CancelFunc{}
		for {
			st := s.Store.State()
			if _, err := st.App(in.App); err != nil {
				return err
			}
			here := map[cluster.AllocationID]bool{}
			for _, a := range chosen(st, in) {
				here[a.ID] = true
				if known[a.ID] != nil || !a.Live() {
					continue
				}
				one, cancel := context.WithCancel(ctx)
				known[a.ID] = cancel
				ask := in
				g.Go(func() error {
					s.followOne(one, ask, a, lines)
					return nil
				})
			}
			for id, cancel := range known {
				if !here[id] {
					cancel()
					delete(known, id)
				}
			}
			in.Lines = max(in.Lines, logsLines) // of replicas that come later nothing is old
			select {
			case <-s.Store.Changed(st.Index()):
			case <-ctx.Done():
				for _, cancel := range known {
					cancel()
				}
				return context.Cause(ctx)
			}
		}
	})
	return g.Wait()
}

// followOne follows one replica while it lives. After a broken session it asks
// again and leaves out what it has sent already.
func (s *logService) followOne(ctx context.Context, in mesh.LogsRequest, a *cluster.Allocation, lines *lineHeap) {
	in.Allocations = []cluster.AllocationID{a.ID}
	var last time.Time
	told := false
	for ctx.Err() == nil {
		sent := last
		err := s.ask(ctx, a.Node, in, func(l mesh.LogLine) error {
			if !sent.IsZero() && !l.At.After(sent) {
				return nil
			}
			last, told = l.At, false
			in.Lines = max(in.Lines, logsLines) // what is printed while a session is broken
			return lines.add(ctx, l)
		})
		st := s.Store.State()
		if now, gone := st.Allocation(a.ID); gone != nil || !now.Live() || ctx.Err() != nil {
			return
		}
		if err != nil && !told {
			told = true
			_ = lines.add(ctx, s.absent(st, a, err)) // the loop's condition sees the end
		}
		_ = wait.Sleep(ctx, logsAgain) // the loop's condition sees the end
	}
}

// lineHeap collects lines of several replicas. It is safe for concurrent use.
type lineHeap struct {
	mu    sync.Mutex
	lines []mesh.LogLine // guarded by mu
	// news and room have capacity 1: there is a line, sent by add; there is room for
	// more, sent by take. Both are nil without a follower.
	news, room chan struct{}
}

// keep adds a line of what ends by itself. It never fails.
func (h *lineHeap) keep(l mesh.LogLine) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lines = append(h.lines, l)
	return nil
}

// add adds a line for who follows. It waits while maxHeld are there, until ctx ends.
func (h *lineHeap) add(ctx context.Context, l mesh.LogLine) error {
	for !h.tryAdd(l) {
		if !wait.For(ctx, h.room) {
			return context.Cause(ctx)
		}
	}
	wait.Notify(h.news)
	return nil
}

func (h *lineHeap) tryAdd(l mesh.LogLine) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.lines) >= maxHeld {
		return false
	}
	h.lines = append(h.lines, l)
	if len(h.lines) < maxHeld && h.room != nil {
		wait.Notify(h.room) // others that wait may come, too
	}
	return true
}

// take empties the heap, oldest line first.
func (h *lineHeap) take() []mesh.LogLine {
	h.mu.Lock()
	out := h.lines
	h.lines = nil
	h.mu.Unlock()
	if h.room != nil {
		wait.Notify(h.room)
	}
	slices.SortStableFunc(out, func(a, b mesh.LogLine) int { return a.At.Compare(b.At) })
	return out
}

// pump sends lines a moment after they came, so that those of several replicas
// come in order.
func pump(ctx context.Context, lines *lineHeap, send func(mesh.LogLine) error) error {
	for {
		if !wait.For(ctx, lines.news) {
			return context.Cause(ctx)
		}
		if err := wait.Sleep(ctx, mergeDelay); err != nil {
			return err
		}
		for _, l := range lines.take() {
			if err := send(l); err != nil {
				return err
			}
		}
	}
}
