package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/builder"
	"paas/builder/source"
	"paas/cluster"
	"paas/internal/wait"
)

const (
	// imageAge is how long the last image of an app stays, so that its next build stores only new layers. On a disk that
	// is short of space, it stays for busyAge, in which the leader may copy it and its tests may start.
	imageAge = 7 * 24 * time.Hour
	busyAge  = 15 * time.Minute
	// trimInterval is the time between two removals of old images.
	trimInterval = 10 * time.Minute
	// trimTime is the time that trimming gets to free a full disk before builds are stopped.
	trimTime = 8 * time.Second
)

// Standalone is a Worker with a builder of its own, for a node that is no server. Most nodes never build, so it opens
// the builder for its first order.
type Standalone struct {
	config builder.Config
	worker *Worker
	mux    *http.ServeMux
	opened chan *builder.Builder // capacity 1; passes the builder to Run
	filled chan struct{}         // capacity 1; the level of a disk has changed

	measuring sync.Mutex // older engines refuse to measure twice at a time

	mu      sync.Mutex
	builder *builder.Builder              // guarded by mu
	limits  builder.Limits                // of the last order; guarded by mu
	last    map[cluster.AppKey]builtImage // guarded by mu
	spaces  []cluster.Space               // guarded by mu
	roomAt  time.Time                     // when no disk was last full; guarded by mu
}

type builtImage struct {
	image cluster.Image
	at    time.Time
}

// NewStandalone removes the sources that an earlier process has left in c.Dir. It starts nothing.
func NewStandalone(c builder.Config) (*Standalone, error) {
	temp := filepath.Join(c.Dir, "tmp")
	if err := cmp.Or(os.RemoveAll(temp), os.MkdirAll(temp, 0o700)); err != nil {
		return nil, fmt.Errorf("prepare the directory for builds: %w", err)
	}
	s := &Standalone{config: c, mux: http.NewServeMux(), opened: make(chan *builder.Builder, 1), filled: make(chan struct{}, 1),
		last: map[cluster.AppKey]builtImage{}}
	s.config.AdjustLimits = s.adjust
	s.worker = New(Config{Build: s.build, TempDir: temp, Logger: c.Logger})
	s.mux.Handle(PathPrefix, s.worker.Handler())
	s.mux.HandleFunc("GET /v2/", s.serveImage)
	return s, nil
}

// ServeHTTP serves builds and their images. The caller must admit only servers.
func (s *Standalone) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// EngineUsage is builder.Builder.EngineUsage.
func (s *Standalone) EngineUsage(ctx context.Context) (builder.EngineUsage, error) {
	b, err := s.open()
	if err != nil {
		return builder.EngineUsage{}, err
	}
	s.measuring.Lock()
	defer s.measuring.Unlock()
	return b.EngineUsage(ctx)
}

func (s *Standalone) serveImage(w http.ResponseWriter, r *http.Request) {
	b, err := s.open()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	b.Contents().ServeHTTP(w, r)
}

// Run works until ctx ends.
func (s *Standalone) Run(ctx context.Context) error {
	if builder.Exists(s.config.Dir) { // it has images and a cache to clean up
		if _, err := s.open(); err != nil {
			s.config.Logger.Warn("the builder was not opened; the next build will retry", "err", err)
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.worker.Run(ctx) })
	select {
	case b := <-s.opened:
		g.Go(func() error { return b.Run(ctx) })
		s.trim(ctx, b)
	case <-ctx.Done():
	}
	return g.Wait()
}

func (s *Standalone) open() (_ *builder.Builder, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.builder == nil {
		if s.builder, err = builder.New(s.config); err != nil {
			return nil, err
		}
		s.opened <- s.builder
	}
	return s.builder, nil
}

func (s *Standalone) adjust(own builder.Limits) builder.Limits {
	s.mu.Lock()
	defer s.mu.Unlock()
	own.Time, own.MemoryBytes = cmp.Or(s.limits.Time, own.Time), cmp.Or(s.limits.MemoryBytes, own.MemoryBytes)
	own.CacheAge = cmp.Or(s.limits.CacheAge, own.CacheAge)
	return own
}

func (s *Standalone) build(ctx context.Context, order Order) (*builder.Result, error) {
	s.mu.Lock()
	s.limits = order.Limits
	s.mu.Unlock()
	b, err := s.open()
	if err != nil {
		return nil, err
	}
	result, err := b.Build(ctx, order.Request)
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.last[order.Request.Key] = builtImage{result.Image, time.Now()}
	}
	return result, err
}

// Measured takes the usage of the node's file systems. Builds end when one of them stays full.
func (s *Standalone) Measured(spaces []cluster.Space) {
	s.mu.Lock()
	judged, changed := cluster.JudgeSpaces(s.spaces, spaces)
	s.spaces = judged
	if worstLevel(judged) != cluster.SpaceFull {
		s.roomAt = time.Now()
	}
	stillFull := time.Since(s.roomAt) > trimTime
	s.mu.Unlock()
	if changed {
		wait.Notify(s.filled)
	}
	if stillFull {
		s.worker.Fail(source.DiskFull("cannot build", errors.New("builds pause when a disk is 90% full, and resume at 88%")))
	}
}

func worstLevel(spaces []cluster.Space) (worst cluster.SpaceLevel) {
	for _, s := range spaces {
		worst = max(worst, s.Level)
	}
	return worst
}

// trim removes old images, and the build cache of a disk that fills, until ctx ends.
func (s *Standalone) trim(ctx context.Context, b *builder.Builder) {
	for pause := trimInterval; ; {
		select {
		case <-s.filled:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		keep, level := s.imagesToKeep()
		err := b.Retain(ctx, keep)
		pause = trimInterval
		switch level {
		case cluster.SpaceTight:
			err = errors.Join(err, b.Trim(ctx), b.FreeEngine(ctx, nil, 24*time.Hour))
		case cluster.SpaceFull: // the cache of a build that is just ending can only be removed afterwards
			pause, err = time.Minute, errors.Join(err, b.Trim(ctx), b.FreeEngine(ctx, nil, 0))
		}
		if err != nil && ctx.Err() == nil {
			s.config.Logger.Warn("old images of builds were not removed; will retry", "err", err)
		}
	}
}

func (s *Standalone) imagesToKeep() (map[cluster.Image]bool, cluster.SpaceLevel) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keep, level := map[cluster.Image]bool{}, worstLevel(s.spaces)
	for app, built := range s.last {
		if age := time.Since(built.at); age > imageAge || level != cluster.SpaceAmple && age > busyAge {
			delete(s.last, app)
		} else {
			keep[built.image] = true
		}
	}
	return keep, level
}
