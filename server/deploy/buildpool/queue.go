package buildpool

import (
	"slices"
	"sync"

	"paas/builder"
	"paas/cluster"
	"paas/internal/wait"
	"paas/scheduler"
)

// queue applies scheduler.NextBuild whenever something changes. It is safe for concurrent use.
type queue struct {
	mu      sync.Mutex
	tickets []*ticket      // in the order of arrival; guarded by mu
	served  map[string]int // see scheduler.NextBuild; guarded by mu
	starts  int            // guarded by mu
}

// ticket is a place in the queue, which a build keeps when it is repeated.
type ticket struct {
	job    cluster.BuildID
	build  scheduler.QueuedBuild // guarded by queue.mu
	placed chan struct{}         // capacity 1; signals that the build has a node
}

func newQueue() *queue { return &queue{served: map[string]int{}} }

// join adds a build. The caller must call leave.
func (q *queue) join(job cluster.BuildID, b scheduler.QueuedBuild) *ticket {
	t := &ticket{job: job, build: b, placed: make(chan struct{}, 1)}
	q.update(func() { q.tickets = append(q.tickets, t) })
	return t
}

// request sets the nodes that can run a build, and returns the one that it has got, or "".
func (q *queue) request(t *ticket, nodes []cluster.NodeID) cluster.NodeID {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !slices.Equal(t.build.Nodes, nodes) {
		t.build.Nodes = nodes
		if !slices.Contains(nodes, t.build.Node) {
			t.build.Node = ""
		}
		q.dispatch()
	}
	return t.build.Node
}

// waits reports whether a job is in the queue, and has a node for none of its architectures.
func (q *queue) waits(job cluster.BuildID) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.ContainsFunc(q.tickets, func(t *ticket) bool { return t.job == job }) &&
		!slices.ContainsFunc(q.tickets, func(t *ticket) bool { return t.job == job && t.build.Node != "" })
}

// load counts the other builds that run on the nodes that t has requested, and those that wait for one of them.
func (q *queue) load(t *ticket) (running, waiting int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	requested := func(id cluster.NodeID) bool { return slices.Contains(t.build.Nodes, id) }
	for _, other := range q.tickets {
		switch b := other.build; {
		case other == t:
		case requested(b.Node):
			running++
		case b.Node == "" && slices.ContainsFunc(b.Nodes, requested):
			waiting++
		}
	}
	return running, waiting
}

// vacate frees the slot of a build, which then waits for its next request.
func (q *queue) vacate(t *ticket) { q.update(func() { t.build.Node, t.build.Nodes = "", nil }) }

func (q *queue) leave(t *ticket) {
	q.update(func() {
		if q.tickets = slices.DeleteFunc(q.tickets, func(x *ticket) bool { return x == t }); len(q.tickets) == 0 {
			clear(q.served)
		}
	})
}

func (q *queue) update(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
	q.dispatch()
}

// dispatch fills the free slots. The caller holds mu.
func (q *queue) dispatch() {
	builds := make([]scheduler.QueuedBuild, len(q.tickets))
	for i, t := range q.tickets {
		builds[i] = t.build
	}
	for {
		i, node := scheduler.NextBuild(builds, q.served, builder.DefaultConcurrent)
		if i < 0 {
			return
		}
		q.starts++
		builds[i].Node, q.tickets[i].build.Node, q.served[builds[i].Owner] = node, node, q.starts
		wait.Notify(q.tickets[i].placed)
	}
}
