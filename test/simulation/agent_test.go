package simulation

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// engine is the part of a node that outlives its agent: the containers, and what it has saved.
type engine struct {
	assignments *mesh.AssignmentSet
	routes      *cluster.RouteTable
	roster      *cluster.Roster
	containers  map[cluster.AllocationID]*container
	dirty       signal
}

// container is a simulated replica. If its command is "crash", it exits soon after each start.
type container struct {
	mesh.Assignment
	observed cluster.Observation
	reported cluster.Observation
	running  bool
	due      time.Time // of its next transition
}

// agent runs a real session, and simulated containers. Unlike the real agent it starts a replica whose volume is in
// use, so that only the control plane keeps writers apart.
type agent struct {
	*process
	*engine
	name    string
	session *mesh.AgentSession // nil between sessions
}

func (a *agent) keepSession() {
	sim := a.host.sim
	for i := a.host.number; a.ctx.Err() == nil; i++ {
		a.runSession(sim.hosts[i%servers])
		_ = wait.Sleep(a.ctx, sim.between(50*time.Millisecond, 300*time.Millisecond)) // the loop checks ctx
	}
}

func (a *agent) runSession(with *host) {
	ctx, cancel := context.WithTimeout(a.ctx, time.Second)
	defer cancel()
	c, err := a.host.sim.dial(ctx, a.process, with, func(p *process, c net.Conn) { p.server.serveSession(c, a.host) })
	if err != nil {
		return
	}
	session, err := mesh.NewAgentSession(a.ctx, mesh.SessionConfig{Conn: c, Calls: noCalls{}, Heartbeat: a.heartbeat,
		Roster: a.roster, Logger: slog.New(slog.DiscardHandler),
		Hello: mesh.Hello{Node: a.host.node, Observed: a.all(), Process: a.name}})
	if err != nil {
		return
	}
	a.session = session
	defer func() { a.session = nil }()
	// Reports fail only if the session has ended, and the next Hello repeats them.
	_ = session.Report(a.all())
	if a.routes != nil {
		_ = session.ReportRouter(cluster.RouterStatus{Index: a.routes.Index})
	}
	_ = session.Run(a.ctx, a.receive)
}

func (a *agent) heartbeat() mesh.Heartbeat {
	space := cluster.Space{Path: "/", TotalBytes: 100 << 30, FreeBytes: 50 << 30}
	if a.host.fullDisks > 0 {
		space.FreeBytes = 0
	}
	space.Level = space.Judge(cluster.SpaceAmple)
	return mesh.Heartbeat{Space: []cluster.Space{space}}
}

func (a *agent) all() (all []mesh.Observed) {
	for _, id := range slices.Sorted(maps.Keys(a.containers)) {
		all = append(all, mesh.Observed{ID: id, Observation: a.containers[id].observed})
	}
	return all
}

func (a *agent) receive(d mesh.Desired) {
	if a.killed {
		return
	}
	if d.Roster != nil {
		a.roster = d.Roster
	}
	if d.Assignments != nil {
		a.host.sim.checkAssignments(a.host, d.Assignments)
		a.assignments = d.Assignments
		a.dirty.notify()
	}
	if d.Routes != nil {
		a.routes = d.Routes.Table()
		a.host.sim.checkRoutes(a.host, a.routes)
		_ = a.session.ReportRouter(cluster.RouterStatus{Index: d.Routes.Index})
	}
}

// reconcile moves the containers towards the saved assignments.
func (a *agent) reconcile() {
	for a.ctx.Err() == nil {
		next := time.Hour
		assigned := map[cluster.AllocationID]bool{}
		for _, x := range a.assignments.Assignments {
			assigned[x.ID] = true
			if a.containers[x.ID] == nil {
				a.containers[x.ID] = &container{}
			}
			a.containers[x.ID].Assignment = x
		}
		for _, id := range slices.Sorted(maps.Keys(a.containers)) {
			c := a.containers[id]
			if !assigned[id] || c.Desired == cluster.DesiredStop {
				a.stop(c)
			} else if !time.Now().Before(c.due) {
				a.advance(c)
			}
			if c.observed != c.reported {
				a.report(c)
			}
			if d := time.Until(c.due); d > 0 {
				next = min(next, d)
			}
			if !assigned[id] && c.observed.State.Terminal() {
				delete(a.containers, id)
			}
		}
		select {
		case <-a.dirty.changed():
		case <-time.After(next):
		case <-a.ctx.Done():
		}
	}
}

func (a *agent) report(c *container) {
	c.reported = c.observed
	a.host.sim.tracef("%s: %s %s/%s %s is %s", a.host.node.Name, c.ID, c.App, c.Instance(), c.Release, c.observed.State)
	if a.session != nil {
		_ = a.session.Report([]mesh.Observed{{ID: c.ID, Observation: c.observed}})
	}
}

// advance makes the next transition of a container that should run.
func (a *agent) advance(c *container) {
	sim, o, now := a.host.sim, &c.observed, time.Now()
	switch {
	case o.State.Terminal(), o.State == cluster.AllocationHealthy && c.running:
	case o.State == cluster.AllocationPending:
		o.State, c.due = cluster.AllocationPulling, now.Add(sim.between(10*time.Millisecond, time.Second))
	case o.State == cluster.AllocationPulling && a.host.fullDisks > 0:
		o.State, o.Reason = cluster.AllocationFailed, "no space left on device"
	case !c.running:
		*o = cluster.Observation{State: cluster.AllocationStarting, ContainerID: "c-" + string(c.ID), StartedAt: now.UTC(),
			Restarts: o.Restarts}
		c.running, c.due = true, now.Add(sim.between(50*time.Millisecond, 2*time.Second))
		sim.checkVolumes(a.host, c)
	case c.Process.Command[0] == "crash":
		c.crash()
	default:
		o.State, o.HealthySince = cluster.AllocationHealthy, now.UTC()
		if c.Type == cluster.ProcessWeb {
			o.Address = a.host.node.Name + ":8080"
		}
	}
}

// stop makes the next transition of a container that should stop.
func (a *agent) stop(c *container) {
	switch o := &c.observed; {
	case o.State.Terminal():
	case c.running && o.State != cluster.AllocationStopping:
		o.State, o.HealthySince = cluster.AllocationStopping, time.Time{}
		c.due = time.Now().Add(a.host.sim.between(10*time.Millisecond, 3*time.Second))
	case !c.running || !time.Now().Before(c.due):
		o.State, o.HealthySince, c.running = cluster.AllocationStopped, time.Time{}, false
	}
}

func (c *container) crash() {
	o := &c.observed
	o.State, o.HealthySince, o.ExitCode = cluster.AllocationBackoff, time.Time{}, 1
	o.Restarts++
	c.running, c.due = false, time.Now().Add(time.Second<<min(o.Restarts-1, 4))
}
