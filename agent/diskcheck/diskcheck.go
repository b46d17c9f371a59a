package diskcheck

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"syscall"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
)

const (
	// interval is the time between two tests of a volume.
	interval = 15 * time.Second
	// hangTime is the age at which a test counts as hung.
	hangTime = 15 * time.Second
	// lookupTime limits Config.Dir. It is below hangTime, so that a hung Docker is not reported as a hung disk.
	lookupTime = 5 * time.Second
)

// A fault is the value of the metric's label "reason"; "" is none.
type fault string

const (
	hung    fault = "hung"
	full    fault = "full"
	failing fault = "failing"
)

// Config connects a Checker to its node.
type Config struct {
	// Volumes returns the volumes to test.
	Volumes func() []cluster.VolumeRef
	// Dir returns the directory of a volume. After an error, the volume is not tested until the next round.
	Dir func(context.Context, cluster.VolumeRef) (string, error)
}

// Checker tests volumes regularly. It is safe for concurrent use.
type Checker struct {
	config Config
	stat   func(dir string) (device uint64, err error)
	write  func(dir string) error

	mu      sync.Mutex
	volumes map[cluster.VolumeID]*volume
}

// volume is the state of one volume's tests. Checker.mu guards it.
type volume struct {
	dir     string    // "" until it is known
	began   time.Time // of the test in progress; zero if there is none
	device  uint64
	written *write // by the current or last test; nil if there was none
	tested  bool
	fault   fault
}

// write is one test write, which the volumes of a device share.
type write struct {
	began time.Time
	done  chan struct{}
	err   error // valid when done is closed
}

// New returns a Checker that has not started yet.
func New(c Config) *Checker {
	return &Checker{config: c, stat: statDir, write: writeBlock, volumes: map[cluster.VolumeID]*volume{}}
}

// Run tests the volumes until ctx ends. It does not wait for tests that are blocked in the kernel.
func (c *Checker) Run(ctx context.Context) error {
	for {
		c.startTests(ctx)
		if wait.Sleep(ctx, interval) != nil {
			return nil
		}
	}
}

// startTests starts a test for each volume that has none in progress, and forgets volumes that are gone.
func (c *Checker) startTests(ctx context.Context) {
	refs := c.config.Volumes()
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, v := range c.volumes {
		if v.began.IsZero() && !slices.ContainsFunc(refs, func(r cluster.VolumeRef) bool { return r.Volume == id }) {
			delete(c.volumes, id)
		}
	}
	for _, ref := range refs {
		v := c.volumes[ref.Volume]
		if v == nil {
			v = &volume{}
			c.volumes[ref.Volume] = v
		}
		if v.began.IsZero() {
			v.began = time.Now()
			go c.test(ctx, ref, v, v.dir)
		}
	}
}

func (c *Checker) test(ctx context.Context, ref cluster.VolumeRef, v *volume, dir string) {
	var err error
	if dir == "" {
		ctx, cancel := context.WithTimeout(ctx, lookupTime)
		defer cancel()
		if dir, err = c.config.Dir(ctx, ref); err != nil {
			dir = ""
		}
	}
	if dir != "" {
		var device uint64
		if device, err = c.stat(dir); err == nil {
			err = c.sharedWrite(v, device, dir)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	v.dir, v.began, v.fault = dir, time.Time{}, ""
	// A missing volume has its own alert, and an agent that is not root cannot reach volumes.
	v.tested = dir != "" && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.EACCES)
	switch {
	case !v.tested || err == nil:
	case errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT):
		v.fault = full
	default:
		v.fault = failing
	}
}

// sharedWrite returns the result of a write to a device: one that another volume has in progress or made in this
// round, or else a new one. An error is not shared, because it may be about the other directory.
func (c *Checker) sharedWrite(v *volume, device uint64, dir string) error {
	own := &write{began: time.Now(), done: make(chan struct{})}
	w := own
	c.mu.Lock()
	for _, other := range c.volumes {
		if x := other.written; x != nil && other.device == device && x.current() {
			w = x
		}
	}
	v.device, v.written = device, w
	c.mu.Unlock()
	if w == own {
		defer close(w.done)
		w.err = c.write(dir)
		return w.err
	}
	<-w.done
	if w.err != nil {
		return c.write(dir)
	}
	return nil
}

// current reports whether w is in progress or belongs to this round.
func (w *write) current() bool {
	select {
	case <-w.done:
		return time.Since(w.began) < interval/2
	default:
		return true
	}
}

// Samples returns the results for the volumes that could be tested. It never waits for a disk.
func (c *Checker) Samples() (all []metric.SampleSet) {
	refs := c.config.Volumes()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ref := range refs {
		v := c.volumes[ref.Volume]
		if v == nil {
			continue
		}
		found := v.fault
		if !v.began.IsZero() && time.Since(v.began) >= hangTime {
			found = hung
		} else if !v.tested {
			continue
		}
		r := metric.SampleSet{Labels: []string{"app", string(ref.App), "volume", string(ref.Name)}}
		for _, f := range []fault{hung, full, failing} {
			value := 0.0
			if f == found {
				value = 1
			}
			r.Add(metric.VolumeUnwritable+`{reason="`+string(f)+`"}`, value)
		}
		all = append(all, r)
	}
	return all
}
