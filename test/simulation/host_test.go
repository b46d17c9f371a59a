package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"paas/cluster"
)

// host is a machine. It keeps its disk and its containers when its paas process is killed.
type host struct {
	sim     *simulation
	number  int
	node    cluster.Node
	links   []link // to each host, by number
	dir     string // of the store; "" if the host is not a server
	process *process
	engine
	// clockOffset is the error of the wall clock.
	clockOffset time.Duration
	// fullDisks counts the faults that fill the disk.
	fullDisks int
	// stopped is set from a kill until the next start.
	stopped bool
}

// process is one run of paas on a host: an agent, and on some hosts a server.
type process struct {
	host    *host
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	conns   []*conn
	killed  bool
	server  *server // may be nil
}

func (p *process) start(f func()) {
	p.running.Add(1)
	goOn(p.host, func() {
		defer p.running.Done()
		f()
	})
}

func (h *host) start() {
	p := &process{host: h}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	if h.dir != "" {
		p.server = startServer(p)
	}
	h.process, h.stopped = p, false
	a := &agent{process: p, engine: &h.engine, name: fmt.Sprint(h.sim.random.Uint64())}
	p.start(a.keepSession)
	p.start(a.reconcile)
}

// kill ends the process as SIGKILL does: from now on it neither writes to its disk nor sends data. kill returns when
// the process has released its files.
func (h *host) kill() {
	p := h.process
	h.process, h.stopped, p.killed = nil, true, true
	for _, c := range slices.Clone(p.conns) {
		_ = c.Close() // it cannot fail
	}
	p.cancel()
	p.running.Wait()
}

// isolate cuts all links from and to h.
func (h *host) isolate() (heal func()) { return h.sim.partition([]*host{h}) }

// partition cuts the links between a group and all other hosts.
func (s *simulation) partition(group []*host) (heal func()) {
	var heals []func()
	for _, in := range group {
		for _, out := range s.hosts {
			if !slices.Contains(group, out) {
				heals = append(heals, in.links[out.number].cut(), out.links[in.number].cut())
			}
		}
	}
	return func() {
		for _, heal := range heals {
			heal()
		}
	}
}
