package simulation

import (
	"context"
	"net"
	"sync"
	"syscall"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/fleet"
	"paas/store"
)

// server connects the real store, fleet and sessions as package server does, but without TLS and the other features.
type server struct {
	*control.Plane
	process   *process
	transport *store.Transport
	fleet     *fleet.Fleet
	sessions  *mesh.SessionServer
}

// noCalls is a stub for the calls that neither side of a simulated session makes.
type noCalls struct {
	mesh.ServerCalls
	mesh.NodeCalls
}

func startServer(p *process) *server {
	h, sim := p.host, p.host.sim
	s, log := &server{process: p}, sim.logger(p)
	s.transport = store.NewTransport(h.node.ID, s)
	st, err := store.Open(store.Config{Dir: h.dir, Node: h.node.ID, Transport: s.transport, Logger: log,
		DiskFault: s.diskFault,
		Applied: func(index uint64, entry []byte, before, after *cluster.State) {
			sim.checkEntry(h, index, entry, before, after)
		}})
	sim.must(err)
	if h.number == 0 {
		sim.must(st.Bootstrap())
	}
	s.Plane = control.New(control.Config{Store: st, Sealer: sim.sealer, Log: log, Self: h.node.ID, Zone: h.node.Zone})
	s.fleet = fleet.New(s.Plane, fleet.Config{Welcome: func() mesh.Welcome { return mesh.Welcome{} }})
	s.sessions = mesh.NewSessionServer(mesh.SessionServerConfig{Events: s.fleet, Calls: noCalls{}, Logger: log})
	p.start(func() { sim.must(st.Run(p.ctx)) })
	p.start(s.lead)
	return s
}

func (s *server) diskFault() error {
	switch {
	case s.process.killed:
		return syscall.EIO
	case s.process.host.fullDisks > 0:
		return syscall.ENOSPC
	}
	return nil
}

// Dial connects Raft to another server.
func (s *server) Dial(ctx context.Context, id cluster.NodeID) (net.Conn, error) {
	sim := s.process.host.sim

	return sim.dial(ctx, s.process, sim.host(id), func(peer *process, c net.Conn) { peer.server.transport.Hand(c) })
}

// lead runs the leader's loops during each of this server's terms.
func (s *server) lead() {
	end := func() {}
	for {
		select {
		case leading := <-s.Store.LeaderChanges():
			end()
			end = func() {}
			if leading {
				end = s.beginTerm()
			}
		case <-s.process.ctx.Done():
			end()
			return
		}
	}
}

func (s *server) beginTerm() (end func()) {
	sim := s.process.host.sim
	sim.count["terms"]++
	ctx, cancel := context.WithCancel(s.process.ctx)
	s.fleet.Reset()
	endTerm := s.BeginTerm(ctx)
	var loops sync.WaitGroup
	for _, l := range s.fleet.Part().Leading {
		loops.Go(func() { sim.must(l.Run(ctx)) })
	}
	return func() {
		cancel()
		loops.Wait()
		endTerm()
	}
}

// serveSession serves an agent if this server leads. A real follower would relay the session; here the agent tries the
// next server.
func (s *server) serveSession(c net.Conn, from *host) {
	defer c.Close()
	at, err := s.AwaitLeader(s.process.ctx, 5*time.Second)
	if err != nil || at.Term == nil {
		return
	}
	ctx, end := control.DuringTerm(s.process.ctx, at.Term)
	defer end()
	peer := mesh.Peer{ID: from.node.ID, Role: identity.RoleAgent}
	if from.dir != "" {
		peer.Role = identity.RoleServer
	}
	s.Log.Info("session ended", "node", from.node.Name, "err", s.sessions.Serve(ctx, c, peer))
}

// leaders returns the running servers that believe that they lead.
func (s *simulation) leaders() (all []*server) {
	for _, h := range s.hosts[:servers] {
		if h.process != nil && h.process.server.Store.Leading() {
			all = append(all, h.process.server)
		}
	}
	return all
}
