package enginetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/cluster"
	"paas/internal/wait"
)

// Fake is an in-memory container engine that works in a synctest bubble. Tests may read and change the exported fields
// while they hold Mu.
type Fake struct {
	inspected sync.Map // the references that Config has found

	Mu          sync.Mutex
	Images      map[string]bool
	ImageConfig engine.ImageConfig // of every image
	Registry    map[string]error   // the result of Fetch; ErrNoImage if absent
	containers  map[string]*fakeContainer
	Volumes     map[cluster.VolumeID]bool
	Shared      []string // pairs of allocations that ran with the same volume concurrently
	down        bool
	made        int
	watchers    []chan engine.Event
}

type fakeContainer struct {
	engine.Container
	spec engine.Spec
	logs []engine.Entry
	// doubtful is set after a signal, and once the engine has been down and so has forgotten its events.
	doubtful bool
}

// New returns a running engine without images, containers or volumes.
func New() *Fake {
	return &Fake{Images: map[string]bool{}, Registry: map[string]error{}, containers: map[string]*fakeContainer{},
		Volumes: map[cluster.VolumeID]bool{}}
}

// Runtime returns f as an engine.Runtime, without terminals, files and volume data.
func (f *Fake) Runtime() engine.Runtime {
	return engine.Runtime{Images: f, Containers: f, Volumes: f, Engine: f, Logs: f}
}

// lock locks f, or returns engine.ErrDown without locking.
func (f *Fake) lock() error {
	f.Mu.Lock()
	if f.down {
		f.Mu.Unlock()
		return engine.ErrDown
	}
	return nil
}

// SetDown ends all event streams and makes calls fail with engine.ErrDown.
func (f *Fake) SetDown() {
	f.Mu.Lock()
	f.down = true
	for _, c := range f.containers {
		c.doubtful = true
	}
	for _, w := range f.watchers {
		close(w)
	}
	f.watchers = nil
	f.Mu.Unlock()
}

// SetUp undoes SetDown.
func (f *Fake) SetUp() { f.Mu.Lock(); f.down = false; f.Mu.Unlock() }

func (f *Fake) List(context.Context) ([]engine.Container, error) {
	if err := f.lock(); err != nil {
		return nil, err
	}
	defer f.Mu.Unlock()
	var out []engine.Container
	for _, id := range slices.Sorted(maps.Keys(f.containers)) {
		out = append(out, f.containers[id].Container)
	}
	return out, nil
}

func (f *Fake) Inspect(_ context.Context, id string) (engine.Container, error) {
	if err := f.lock(); err != nil {
		return engine.Container{}, err
	}
	defer f.Mu.Unlock()
	if c, ok := f.containers[id]; ok {
		return c.Container, nil
	}
	return engine.Container{}, engine.ErrNoContainer
}

func (f *Fake) Create(_ context.Context, s engine.Spec) (string, error) {
	if err := f.lock(); err != nil {
		return "", err
	}
	defer f.Mu.Unlock()
	if name := s.Image.String(); name != "" && !f.Images[name] {
		return "", fmt.Errorf("%w: %s", engine.ErrNoImage, name)
	}
	for _, m := range s.Assignment.Mounts {
		if !f.Volumes[m.Volume] && !m.Fresh {
			return "", engine.ErrNoVolume
		}
		f.Volumes[m.Volume] = true
	}
	for id, c := range f.containers {
		if c.spec.Assignment.ID == s.Assignment.ID && s.OneOff == nil && c.OneOff == "" {
			f.finish(c, 137)
			delete(f.containers, id)
		}
	}
	f.made++
	c := &fakeContainer{spec: s, Container: engine.Container{ID: fmt.Sprintf("c%d", f.made), Allocation: s.Assignment.ID,
		App:      s.Assignment.App,
		Instance: s.Assignment.Instance(), Spec: s.Hash(), Created: true, Image: s.Image.String()}}
	for _, m := range s.Assignment.Mounts {
		c.Volumes = append(c.Volumes, m.Volume)
	}
	if s.OneOff != nil {
		c.OneOff = s.OneOff.Life
	}
	f.containers[c.ID] = c
	return c.ID, nil
}

func (f *Fake) Start(_ context.Context, id string) error {
	if err := f.lock(); err != nil {
		return err
	}
	defer f.Mu.Unlock()
	c, ok := f.containers[id]
	if !ok {
		return engine.ErrNoContainer
	}
	for _, o := range f.containers {
		if o != c && o.Running && slices.ContainsFunc(o.Volumes,
			func(v cluster.VolumeID) bool { return slices.Contains(c.Volumes, v) }) {
			f.Shared = append(f.Shared, string(o.Allocation)+" and "+string(c.Allocation))
		}
	}
	p, ok := programs()[strings.Join(c.spec.Assignment.Process.Command, " ")]
	if !ok {
		return errors.New("executable file not found")
	}
	c.Created, c.Running, c.StartedAt, c.PID, c.IP = false, true, time.Now(), 4711, "10.0.0."+id[1:]
	for _, l := range p.output {
		c.logs = append(c.logs, engine.Entry{At: time.Now(), Text: l})
	}
	if p.ends {
		time.AfterFunc(p.after, func() {
			f.Mu.Lock()
			defer f.Mu.Unlock()
			c.OOM = c.Running && p.oom
			f.finish(c, p.code)
		})
	}
	return nil
}

// finish stops a container and notifies the watchers. The caller holds Mu.
func (f *Fake) finish(c *fakeContainer, code int) {
	if !c.Running {
		return
	}
	c.Running, c.ExitCode, c.FinishedAt = false, code, time.Now()
	for _, w := range f.watchers {
		w <- engine.Event{Container: c.ID, Allocation: c.Allocation}
	}
}

func (f *Fake) Stop(ctx context.Context, id string, grace time.Duration) error {
	if err := f.lock(); err != nil {
		return err
	}
	c, ok := f.containers[id]
	if !ok || !c.Running {
		f.Mu.Unlock()
		if !ok {
			return engine.ErrNoContainer
		}
		return nil
	}
	c.doubtful = true
	code := 143
	if programs()[strings.Join(c.spec.Assignment.Process.Command, " ")].ignoresTERM {
		f.Mu.Unlock()
		if wait.Sleep(ctx, grace) != nil {
			return ctx.Err()
		}
		f.Mu.Lock()
		code = 137
	}
	f.finish(c, code)
	f.Mu.Unlock()
	return nil
}

func (f *Fake) Remove(_ context.Context, id string) error {
	if err := f.lock(); err != nil {
		return err
	}
	defer f.Mu.Unlock()
	if c, ok := f.containers[id]; ok {
		f.finish(c, 137)
		delete(f.containers, id)
	}
	return nil
}

func (f *Fake) ListVolumes(context.Context) ([]cluster.HeldVolume, error) {
	if err := f.lock(); err != nil {
		return nil, err
	}
	defer f.Mu.Unlock()
	out := []cluster.HeldVolume{}
	for _, id := range slices.Sorted(maps.Keys(f.Volumes)) {
		if f.Volumes[id] {
			out = append(out, cluster.HeldVolume{ID: id})
		}
	}
	return out, nil
}

func (f *Fake) DestroyVolume(_ context.Context, ref cluster.VolumeRef) error {
	id := ref.Volume
	if err := f.lock(); err != nil {
		return err
	}
	defer f.Mu.Unlock()
	for _, c := range f.containers {
		if slices.Contains(c.Volumes, id) {
			return errors.New("volume is in use")
		}
	}
	delete(f.Volumes, id)
	return nil
}

func (f *Fake) Info(context.Context) (engine.Info, error) {
	if err := f.lock(); err != nil {
		return engine.Info{}, err
	}
	defer f.Mu.Unlock()
	return engine.Info{Version: "fake", Arch: "amd64", MemoryBytes: 8 << 30, CPUs: 2}, nil
}

func (f *Fake) Watch(ctx context.Context, connected func(), news func(engine.Event)) error {
	if err := f.lock(); err != nil {
		return err
	}
	w := make(chan engine.Event, 1000)
	f.watchers = append(f.watchers, w)
	f.Mu.Unlock()
	connected()
	for {
		select {
		case e, ok := <-w:
			if !ok {
				return engine.ErrDown
			}
			news(e)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (f *Fake) ExitedByItself(_ context.Context, id string, _ time.Time) (bool, error) {
	if err := f.lock(); err != nil {
		return false, err
	}
	defer f.Mu.Unlock()
	c := f.containers[id]
	return c != nil && !c.Running && !c.Created && !c.doubtful, nil
}

func (f *Fake) Logs(_ context.Context, id string, q engine.LogQuery, line func(engine.Entry) error) error {
	if err := f.lock(); err != nil {
		return err
	}
	c, ok := f.containers[id]
	if !ok {
		f.Mu.Unlock()
		return engine.ErrNoContainer
	}
	logs := slices.Clone(c.logs)
	f.Mu.Unlock()
	if q.Tail >= 0 {
		logs = logs[max(0, len(logs)-q.Tail):]
	}
	var err error
	for _, e := range logs {
		if err == nil && e.At.After(q.Since) {
			err = line(e)
		}
	}
	return err
}

// Kill makes a container exit with code, as if it had crashed.
func (f *Fake) Kill(id string, code int) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.finish(f.containers[id], code)
}

// KillAt is like Kill, with another exit time than the present.
func (f *Fake) KillAt(id string, code int, at time.Time) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.finish(f.containers[id], code)
	f.containers[id].FinishedAt = at
}

// Signal stops a container with a kill event, as "docker stop" and a Docker shutdown do.
func (f *Fake) Signal(id string, code int) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	c := f.containers[id]
	c.doubtful = true
	for _, w := range f.watchers {
		w <- engine.Event{Container: c.ID, Allocation: c.Allocation, Killed: true}
	}
	f.finish(c, code)
}

// All returns every container, even while the engine is down.
func (f *Fake) All() []engine.Container {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	var out []engine.Container
	for _, c := range f.containers {
		out = append(out, c.Container)
	}
	return out
}

var _ interface {
	engine.Images
	engine.Containers
	engine.Volumes
	engine.Engine
	engine.LogSource
} = (*Fake)(nil)
