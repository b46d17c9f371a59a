package observe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/identity"
	"paas/server/control"
	"paas/server/observe/logdrain"
	"paas/store/command"
)

const (
	// drainStateTimeout limits fetching the drain counters from the other servers.
	drainStateTimeout = 2 * time.Second
	// drainTestTimeout limits a drain test, for which a user is waiting.
	drainTestTimeout = 10 * time.Second
)

// drainService forwards the logs and metrics that this server receives to drains. It implements api.DrainService.
type drainService struct {
	*control.Plane
	peers *control.Peering

	mu    sync.RWMutex
	pumps map[cluster.DrainName]*runningDrain // guarded by mu
	// unusable holds the creation time of each drain already logged as unusable. Only reconcile uses it.
	unusable map[cluster.DrainName]time.Time
	// staleness belongs to queueMetrics, which only the leader's collector calls.
	staleness logdrain.Staleness
}

// runningDrain is the pump of a drain. It holds no copy of the record, whose app can be renamed.
type runningDrain struct {
	name      cluster.DrainName
	createdAt time.Time
	pump      *logdrain.Pump
	stop      context.CancelFunc
}

func newDrainService(c *control.Plane, p *control.Peering) *drainService {
	return &drainService{Plane: c, peers: p, pumps: map[cluster.DrainName]*runningDrain{}, unusable: map[cluster.DrainName]time.Time{}}
}

// Run keeps a pump for each drain until ctx ends.
func (s *drainService) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		st := s.Store.State()
		s.reconcile(ctx, st, &running)
		if s.AwaitChange(ctx, st, time.Hour) != nil {
			return nil
		}
	}
}

// reconcile starts and stops pumps to match the drains in st.
func (s *drainService) reconcile(ctx context.Context, st *cluster.State, running *sync.WaitGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, r := range s.pumps { // map order does not matter
		if r.current(st) == nil {
			r.stop()
			delete(s.pumps, name)
		}
	}
	for d := range st.Drains() {
		if s.pumps[d.Name] != nil {
			continue
		}
		target, err := s.target(d)
		if err != nil {
			if !s.unusable[d.Name].Equal(d.CreatedAt) {
				s.Log.Error("a drain cannot be used", "drain", string(d.Name), "err", err)
				s.unusable[d.Name] = d.CreatedAt
			}
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		r := &runningDrain{name: d.Name, createdAt: d.CreatedAt,
			pump: logdrain.NewPump(target, s.Log.With("drain", string(d.Name))), stop: stop}
		s.pumps[d.Name] = r
		running.Go(func() { r.pump.Run(ctx) })
	}
}

// DrainPurpose returns the encryption purpose that binds a target to its drain.
func DrainPurpose(name cluster.DrainName) string { return "drain/" + string(name) }

// target decrypts and returns a drain's target. The caller must close it.
func (s *drainService) target(d *cluster.Drain) (logdrain.Target, error) {
	text, err := s.Sealer.Open(d.Target, DrainPurpose(d.Name))
	if err != nil {
		return nil, err
	}
	var t cluster.DrainTarget
	if err := json.Unmarshal(text, &t); err != nil {
		return nil, errors.New("read the drain's destination: corrupt data") // err may contain part of the secret
	}
	return logdrain.New(&t, s.Guard(d.Inside))
}

// current returns the drain's record in st, with the app's current name, or nil if the drain was removed.
func (r *runningDrain) current(st *cluster.State) *cluster.Drain {
	if d, err := st.Drain(r.name); err == nil && d.CreatedAt.Equal(r.createdAt) {
		return d
	}
	return nil
}

// queueLogs queues log lines on each drain whose filter matches. It never waits for a target.
func (s *drainService) queueLogs(streams []logline.Stream) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	st := s.Store.State()
	for _, r := range s.pumps { // map order does not matter
		d := r.current(st)
		if d == nil || d.ReceivesMetrics() {
			continue
		}
		var lines []logdrain.Line
		for _, stream := range streams {
			app, source := metric.Label(stream.Labels, "app"), metric.Label(stream.Labels, "source")
			if !d.ReceivesLogs(cluster.AppName(app), cluster.LogSource(source)) {
				continue
			}
			for _, l := range stream.Lines {
				lines = append(lines, logdrain.Line{Labels: stream.Labels, Entry: l})
			}
		}
		if len(lines) > 0 {
			r.pump.Add(lines)
		}
	}
}

// states returns this server's delivery counters for each drain.
func (s *drainService) states() map[cluster.DrainName]api.DrainState {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make(map[cluster.DrainName]api.DrainState, len(s.pumps))
	for name, r := range s.pumps {
		all[name] = r.pump.State()
	}
	return all
}

func (s *drainService) serveStates(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(s.states()) // a peer that disconnected will retry
}

// allStates sums the counters of all servers. It skips servers that do not respond.
func (s *drainService) allStates(ctx context.Context) map[cluster.DrainName]api.DrainState {
	ctx, cancel := context.WithTimeout(ctx, drainStateTimeout)
	defer cancel()
	all := s.states()
	var mu sync.Mutex
	var g errgroup.Group
	for _, id := range s.OtherServers() {
		if id == s.Self {
			continue
		}
		g.Go(func() error {
			theirs, err := s.statesOf(ctx, id)
			if err != nil {
				s.Log.Debug("a server did not report its drain status", "server", id, "err", err)
			}
			mu.Lock()
			defer mu.Unlock()
			for name, state := range theirs {
				all[name] = all[name].With(state)
			}
			return nil
		})
	}
	_ = g.Wait() // the goroutines always return nil
	return all
}

func (s *drainService) statesOf(ctx context.Context, id cluster.NodeID) (all map[cluster.DrainName]api.DrainState, err error) {
	resp, err := s.peers.Request(ctx, id, http.MethodGet, "/drains", nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return all, json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&all)
}

func (s *drainService) Drains(ctx context.Context) ([]api.DrainInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	var out []api.DrainInfo
	states := s.allStates(ctx)
	for d := range st.Drains() {
		if !rest.ActorFrom(ctx).May(cluster.RoleViewer, d.App) {
			continue
		}
		out = append(out, api.DrainInfo{Drain: withoutTarget(d), DrainState: states[d.Name]})
	}
	return out, nil
}

func withoutTarget(d *cluster.Drain) cluster.Drain {
	out := *d
	out.Target = cluster.Secret{}
	return out
}

func (s *drainService) AddDrain(ctx context.Context, in api.AddDrain) (*api.NewDrain, error) {
	if err := s.Authorize(command.AddDrain{By: s.By(ctx), Drain: cluster.Drain{App: in.App}}); err != nil {
		return nil, err
	}
	t := cluster.DrainTarget{URL: in.URL.Reveal(), CA: in.CA, Headers: map[string]string{}}
	for name, value := range in.Headers {
		t.Headers[name] = value.Reveal()
	}
	if err := t.Validate(); err != nil {
		return nil, err
	}
	end, err := t.End()
	if err != nil {
		return nil, err
	}
	if end.Protocol == cluster.DrainNDJSON {
		t.Key = identity.NewSecret().Reveal()
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	d := cluster.Drain{Name: in.Name, App: in.App, Sources: in.Sources, Address: t.Address(),
		Inside: rest.ActorFrom(ctx).May(cluster.RoleOwner, "")}
	if err := s.Guard(d.Inside).CheckLiteral(ctx, end.URL); err != nil {
		return nil, cluster.Invalid("url", "the drain was not added").Because("%s", err).WithHint("use the public address of a log service")
	}
	if d.Name == "" {
		d.Name = freeDrainName(st, end.Protocol, in.App)
	}
	text, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	if d.Target, err = s.Sealer.Seal(text, DrainPurpose(d.Name)); err != nil {
		return nil, err
	}
	if _, err := s.Store.Propose(ctx, command.AddDrain{By: s.By(ctx), Drain: d}); err != nil {
		return nil, err
	}
	made, err := s.Store.State().Drain(d.Name)
	if err != nil {
		return nil, err
	}
	return &api.NewDrain{Drain: withoutTarget(made), Key: t.Key}, nil
}

// freeDrainName returns a name such as "blog-loki", or "loki" for a cluster-wide drain. It appends a number if the name
// is taken.
func freeDrainName(st *cluster.State, p cluster.DrainProtocol, app cluster.AppName) cluster.DrainName {
	name := cluster.DrainName(p)
	if app != "" {
		name = cluster.DrainName(app) + "-" + name
	}
	for n, free := 2, name; ; n++ {
		if _, err := st.Drain(free); err != nil {
			return free
		}
		free = cluster.DrainName(fmt.Sprintf("%s-%d", name, n))
	}
}

func (s *drainService) TestDrain(ctx context.Context, name cluster.DrainName) (*api.DrainTest, error) {
	d, err := s.findEditable(ctx, name)
	if err != nil {
		return nil, err
	}
	t, err := s.target(d)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	ctx, cancel := context.WithTimeout(ctx, drainTestTimeout)
	defer cancel()
	now := time.Now()
	line := logdrain.Line{Labels: []string{"source", string(cluster.LogSourcePlatform)},
		Entry: logline.Entry{At: now.UnixNano(),
			Text: "drain " + string(name) + " was tested by " + s.By(ctx).Actor, Fields: []string{"level", "info"}}}
	if d.App != "" {
		line.Labels = append(line.Labels, "app", string(d.App))
	}
	if d.ReceivesMetrics() {
		line.Fields = []string{"paas_drain_test", "1"}
	}
	answer, err := t.Send(ctx, t.Pack([]logdrain.Line{line}))
	if err != nil {
		return nil, cluster.Conflict("drain_target", "%s did not accept the test line", d.Address).Because("%v", err).
			WithFix("fix the destination, or remove the drain and add it again", "paas drains remove %s", name)
	}
	return &api.DrainTest{Name: name, Answer: answer, Took: time.Since(now)}, nil
}

func (s *drainService) RemoveDrain(ctx context.Context, name cluster.DrainName) error {
	if _, err := s.findEditable(ctx, name); err != nil {
		return err
	}
	_, err := s.Store.Propose(ctx, command.RemoveDrain{By: s.By(ctx), Name: name})
	return err
}

// findEditable returns a drain, and an error unless the caller may change it.
func (s *drainService) findEditable(ctx context.Context, name cluster.DrainName) (*cluster.Drain, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	d, err := st.Drain(name)
	if err != nil {
		return nil, err
	}
	return d, command.Authorize(st, command.RemoveDrain{By: s.By(ctx), Name: name})
}
