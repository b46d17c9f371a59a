package servertest

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
	"paas/server"
)

// StubAgent runs scripts in place of containers. A process's command says what
// becomes of its replicas:
//
//	ok            healthy at once
//	crash CODE    exits with CODE at once, and says why
//	boot          starting until its gate is opened
//	listen PORT   ignores $PORT
//	needs KEY     crashes without that variable
//	stray         likewise, and listens on another port until then
//	linger        healthy at once, and does not stop until its gate is opened
//
// As a release or one-off command: "ok", "exit CODE", "hang", "echo", "env KEY".
type StubAgent struct {
	Disk     *StubDisk
	t        testing.TB
	Node     *identity.Node // nil: the server's own
	name     string         // of the server's own node
	joinedAs string         // the name of another node; "" derives one from its ID
	Zone     string
	Mu       sync.Mutex
	runs     int
	Replicas map[cluster.AllocationID]*StubReplica
	open     map[string]bool // gates
	Session  *mesh.AgentSession
	// telling is held from a look at the replicas until its report, so that an older state
	// never follows a newer one.
	telling sync.Mutex
	router  cluster.RouterStatus // guarded by telling
	// Purged are the apps and paths that its router was told to forget.
	Purged []string
	// Started has every assignment that it got. Replicas of the releases in Crashing, such as "blog v3", crash.
	Started  []mesh.Assignment
	Crashing []string
	// Welcome has the settings that its router got last.
	Welcome atomic.Pointer[mesh.Welcome]
	// Programs plays databases and migrations unless it is nil. MemoryBytes is the node's memory; 0 means 1 GiB.
	Programs    *StubPrograms
	MemoryBytes int64
	// Written are the data files of each replica, Saved the copies on the node, and Pinned the ID of the one that must not
	// expire. They are guarded by Mu.
	Written []cluster.DataFile
	Saved   []cluster.SavedCopy
	Pinned  string
}

// Serve keeps a session with s until ctx ends.
func (a *StubAgent) Serve(ctx context.Context, s *server.Server) {
	for ctx.Err() == nil {
		if err := a.connect(ctx, s); err != nil && ctx.Err() == nil {
			if a.Programs == nil { // "make model" is verbose, and changes leaders all the time
				a.t.Logf("agent: session ended: %v", err)
			}
			_ = wait.Sleep(ctx, 50*time.Millisecond)
		}
	}
}

func (a *StubAgent) connect(ctx context.Context, s *server.Server) error {
	node, name, zone := s.Node(), a.name, "a"
	if a.Node != nil {
		node, name, zone = a.Node, cmp.Or(a.joinedAs, "agent-"+string(a.Node.ID)), a.Zone
	}
	conn, err := DialTLS(ctx, s.Addr().String(), node.ClientConfig(mesh.ALPNSession))
	if err != nil {
		return err
	}
	hello := mesh.Hello{
		Node: cluster.Node{ID: node.ID, Name: name, Zone: zone, Router: a.Node == nil, Apps: true, Address: s.Addr().String(),
			FeatureLevel: cluster.FeatureLevel, Arch: "amd64", MemoryBytes: cmp.Or(a.MemoryBytes, 1<<30), CPUMilli: 4000},
		Observed: a.observed(nil)}
	sess, err := mesh.NewAgentSession(ctx, mesh.SessionConfig{Conn: conn, Calls: a, Heartbeat: a.Disk.Heartbeat, Volume: a.Disk.copy,
		Logger: slog.New(slog.DiscardHandler), Hello: hello, OnWelcome: func(w mesh.Welcome) { a.Welcome.Store(&w) }})
	if err != nil {
		return err
	}
	a.Welcome.Store(new(sess.Welcome()))
	a.Mu.Lock()
	a.Session = sess
	a.Mu.Unlock()
	defer func() {
		a.Mu.Lock()
		defer a.Mu.Unlock()
		a.Session = nil // or a test would ask what has ended
	}()
	a.telling.Lock()
	_ = sess.Report(a.observed(nil)) // what changed since the hello
	a.telling.Unlock()
	return sess.Run(ctx, func(d mesh.Desired) {
		a.telling.Lock()
		defer a.telling.Unlock()
		if d.Assignments != nil {
			if gone := a.Disk.follow(d.Assignments); len(gone) > 0 {
				_ = sess.ReportGone(gone)
			}
			_ = sess.Report(a.reconcile(d.Assignments.Assignments))
		}
		if d.Routes != nil {
			a.router.Index = d.Routes.Index
			_ = sess.ReportRouter(a.router)
		}
	})
}

// SetRouterStatus reports status, with the index of the current routes. Like a real router, the agent repeats it
// whenever the routes change, and in each new session.
func (a *StubAgent) SetRouterStatus(status cluster.RouterStatus) {
	a.telling.Lock()
	defer a.telling.Unlock()
	status.Index = a.router.Index
	a.router = status
	a.Mu.Lock()
	sess := a.Session
	a.Mu.Unlock()
	if sess != nil {
		_ = sess.ReportRouter(status) // if the session has ended, the next one reports it
	}
}

// observed is all, or the given replicas.
func (a *StubAgent) observed(ids []cluster.AllocationID) []mesh.Observed {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	if ids == nil {
		for id := range a.Replicas {
			ids = append(ids, id)
		}
	}
	var out []mesh.Observed
	for _, id := range ids {
		if r := a.Replicas[id]; r != nil {
			out = append(out, mesh.Observed{ID: id, Observation: r.Observation, Log: r.log})
		}
	}
	return out
}

// reconcile makes what there is what there should be.
func (a *StubAgent) reconcile(want []mesh.Assignment) []mesh.Observed {
	a.Mu.Lock()
	named := map[cluster.AllocationID]bool{}
	changed := []cluster.AllocationID{}
	for _, w := range want {
		named[w.ID] = true
		r := a.Replicas[w.ID]
		if r == nil {
			r = &StubReplica{Assignment: w}
			a.Replicas[w.ID], a.Started = r, append(a.Started, w)
		}
		r.Assignment = w
		was := r.Observation
		a.play(r)
		if r.Observation != was {
			changed = append(changed, w.ID)
		}
	}
	for id := range a.Replicas {
		if !named[id] {
			delete(a.Replicas, id)
		}
	}
	a.Mu.Unlock()
	return a.observed(changed)
}

// play moves a replica on. The caller holds Mu.
func (a *StubAgent) play(r *StubReplica) {
	if r.Assignment.Run != nil {
		a.playRun(r)
		return
	}
	verb, arg, _ := strings.Cut(strings.Join(r.Assignment.Process.Command, " "), " ")
	if slices.Contains(a.Crashing, fmt.Sprintf("%s %s", r.Assignment.App, r.Assignment.Release)) {
		verb, arg = "crash", "1"
	}
	if r.Observation.Result != "" {
		return
	}
	if r.Assignment.Desired == cluster.DesiredStop && (verb != "linger" || a.open[arg]) {
		r.Observation = cluster.Observation{State: cluster.AllocationStopped, ContainerID: r.Observation.ContainerID}
		return
	}
	if r.Observation.ContainerID == "" {
		r.Observation = cluster.Observation{State: cluster.AllocationStarting, ContainerID: "c-" + string(r.Assignment.ID), StartedAt: time.Now().UTC()}
	}
	var code int
	_, _ = fmt.Sscan(arg, &code)
	switch {
	case verb == "fetch" && !a.open[arg]:
		r.Observation = cluster.Observation{State: cluster.AllocationFailed, Reason: "its image is not in the registry"}
	case verb == "crash" && !r.Assignment.Process.Container.RestartPolicy().Restarts(code):
		r.Observation.State, r.Observation.Result, r.Observation.ExitCode = cluster.AllocationFailed, cluster.RunFailed, code
		if code == 0 {
			r.Observation.State, r.Observation.Result = cluster.AllocationStopped, cluster.RunSucceeded
		} else {
			r.log = []string{"cannot find module ./config/prod"}
		}
	case verb == "crash":
		r.Observation.State, r.Observation.Restarts, r.Observation.ExitCode = cluster.AllocationBackoff, 1, code
		r.Observation.Reason = fmt.Sprintf("exited with code %d after 0.1s", code)
		r.log = []string{"starting up", "\x1b[31mcannot find module ./config/prod\x1b[0m"}
	case verb == "boot" && !a.open[arg]:
	case r.Observation.Symptom.Evicted: // the test that has killed it also restarts it
	case verb == "listen" && arg != fmt.Sprint(r.Assignment.Process.Port):
		s := cluster.PortSymptom(r.Assignment.Process.Port, arg)
		r.Observation.Reason, r.Observation.Symptom = s.NotListeningYet(s.PortAdvice()), s
	case verb == "needs" && r.Assignment.Env[arg] == "":
		r.Observation.State, r.Observation.Restarts, r.Observation.ExitCode = cluster.AllocationBackoff, 1, 1
		r.Observation.Reason, r.log = "exited with code 1 after 0.1s", []string{arg + " is not set"}
	case verb == "stray" && !a.open[arg]:
		r.Observation.Reason = "listens on 3000, not on 8080"
	case r.Observation.State != cluster.AllocationHealthy:
		r.Observation.State, r.Observation.HealthySince = cluster.AllocationHealthy, time.Now().UTC()
		if r.Assignment.Type == cluster.ProcessWeb {
			r.Observation.Address = "127.0.0.1:8080"
		}
	}
}

// OpenGate opens a gate: replicas that boot behind it become healthy.
func (a *StubAgent) OpenGate(gate string) {
	a.telling.Lock()
	defer a.telling.Unlock()
	a.Mu.Lock()
	a.open[gate] = true
	var changed []cluster.AllocationID
	for id, r := range a.Replicas {
		was := r.Observation
		a.play(r)
		if r.Observation != was {
			changed = append(changed, id)
		}
	}
	sess := a.Session
	a.Mu.Unlock()
	if len(changed) > 0 && sess != nil { // else the next session tells it all
		_ = sess.Report(a.observed(changed)) // likewise
	}
}

// CloseGate undoes OpenGate for the replicas that start or stop later.
func (a *StubAgent) CloseGate(gate string) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	delete(a.open, gate)
}

// Running counts the replicas of an app that are not gone.
func (a *StubAgent) Running(app cluster.AppName) (n int) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	for _, r := range a.Replicas {
		if r.Assignment.App == app && !r.Observation.State.Terminal() {
			n++
		}
	}
	return n
}

// Env returns what the instance of the newest release was given.
func (a *StubAgent) Env(app cluster.AppName, instance string) (env map[string]cluster.Redacted) {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	newest := cluster.ReleaseVersion(0)
	for _, r := range a.Replicas {
		if r.Assignment.App == app && r.Assignment.Instance() == instance && r.Assignment.Release > newest {
			newest, env = r.Assignment.Release, r.Assignment.Env
		}
	}
	return env
}

// Ran is how many release and one-off commands were begun.
func (a *StubAgent) Ran() int {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	return a.runs
}

// playRun moves a run on: "exit CODE" ends at once, and any other command runs until it is stopped. The caller holds
// Mu.
func (a *StubAgent) playRun(r *StubReplica) {
	command := r.Assignment.Run.Command
	if command == nil {
		command = r.Assignment.Process.Command
	}
	if !r.Observation.State.Terminal() {
		command = a.Programs.migrate(command, &r.Assignment)
	}
	code, exits := strings.CutPrefix(strings.Join(command, " "), "exit ")
	switch {
	case r.Observation.State.Terminal():
	case r.Assignment.Desired == cluster.DesiredStop:
		r.Observation = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunStopped, Reason: "was stopped"}
	case exits && code == "0":
		r.Observation = cluster.Observation{State: cluster.AllocationStopped, Result: cluster.RunSucceeded, Reason: "exited with code 0"}
	case exits:
		r.Observation = cluster.Observation{State: cluster.AllocationFailed, Result: cluster.RunFailed, Reason: "exited with code " + code}
		r.Observation.ExitCode, _ = strconv.Atoi(code)
		r.log = []string{"starting", "TypeError: cannot reach " + r.Assignment.Env["API_TOKEN"].Reveal(), "    at run (/app/job.js:3:9)"}
	default:
		r.Observation = cluster.Observation{State: cluster.AllocationHealthy}
	}
}

// StubReplica is a replica of a StubAgent, whose mutex guards it.
type StubReplica struct {
	Assignment  mesh.Assignment
	Observation cluster.Observation
	log         []string
}

// NewStubAgent returns an agent without replicas. Serve connects it.
func NewStubAgent(t testing.TB) *StubAgent {
	return &StubAgent{t: t, Disk: &StubDisk{}, Replicas: map[cluster.AllocationID]*StubReplica{}, open: map[string]bool{}}
}

// Session is the one that the agent has now. A server may know of it before the
// agent does.
func (h *Host) Session() *mesh.AgentSession {
	h.T.Helper()
	var s *mesh.AgentSession
	h.Await("the agent has a session", func() bool {
		h.Agent.Mu.Lock()
		defer h.Agent.Mu.Unlock()
		s = h.Agent.Session
		return s != nil
	})
	return s
}
