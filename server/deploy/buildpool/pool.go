package buildpool

import (
	"context"
	"net/http"
	"os"
	"sync"
	"time"

	"paas/builder"
	"paas/builder/registry"
	"paas/builder/worker"
	"paas/cluster"
	"paas/server/control"
)

// Images is this server's builder.
type Images interface {
	Build(ctx context.Context, r builder.Request) (*builder.Result, error)
	Import(ctx context.Context, r builder.Request, from registry.Sources, image cluster.Image) (cluster.Image, error)
	KeepAssets(ctx context.Context, image, previous cluster.Image, dir string) (registry.KeptAssets, error)
}

// Config configures a Pool.
type Config struct {
	Images Images
	// Transport reaches the workers of other nodes.
	Transport http.RoundTripper
	// CheckRoom returns an error if the disk of a node is too full for builds.
	CheckRoom func(id cluster.NodeID, name string) error
	// Limits returns the limits that the cluster's settings put on builds.
	Limits func() builder.Limits
	// Network is the Docker network of this server's builds, which also applies to agents.
	Network string
	TempDir string
}

// Pool is safe for concurrent use.
type Pool struct {
	*control.Plane
	config Config
	worker *worker.Worker
	queue  *queue
}

// New returns a Pool. It starts nothing.
func New(p *control.Plane, c Config) *Pool {
	build := func(ctx context.Context, o worker.Order) (*builder.Result, error) {
		return c.Images.Build(ctx, o.Request)
	}
	return &Pool{Plane: p, config: c, queue: newQueue(), worker: worker.New(worker.Config{Build: build, TempDir: c.TempDir, Logger: p.Log})}
}

// Part returns this server's worker, which builds for whichever server leads.
func (p *Pool) Part() control.Part {
	return control.Part{
		Always: []control.Loop{{Name: "build worker", Run: p.worker.Run}},
		Routes: []control.PeerRoute{control.ServerRoute(worker.PathPrefix, p.worker.Handler().ServeHTTP)},
	}
}

// FailLocal ends the builds of this server's worker with cause.
func (p *Pool) FailLocal(cause error) { p.worker.Fail(cause) }

// Describe returns a copy of a build's record with Queued set.
func (p *Pool) Describe(b *cluster.Build) cluster.Build {
	described := *b
	described.Queued = b.State == cluster.BuildRunning && p.queue.waits(b.ID)
	return described
}

// A Job is the build of an app for all of its architectures.
type Job struct {
	// ID need not be in the state.
	ID      cluster.BuildID
	App     *cluster.App
	Request builder.Request
	// Source has the tree in Request.Dir. It is nil for a prebuilt image, which the leader pulls without a queue.
	Source *Source
	// HandedOver reports whether the next leader continues the job, so that its nodes must keep building when its context
	// ends. It is nil if the job ends with this leader.
	HandedOver func() bool
	// Built is called with each image when this server has it, possibly by several goroutines.
	Built func(cluster.Image)
	// Waited is called with each time that the first architecture has spent in the queue. It may be nil.
	Waited func(time.Duration)
}

// A Source is a tree that is packed when another node needs it. It is safe for concurrent use.
type Source struct {
	dir, tempDir string
	once         sync.Once
	archive      worker.Archive
	err          error
}

// NewSource returns the Source of a directory. The caller must close it.
func (p *Pool) NewSource(dir string) *Source { return &Source{dir: dir, tempDir: p.config.TempDir} }

// Archive packs the tree at its first call.
func (s *Source) Archive(ctx context.Context) (worker.Archive, error) {
	s.once.Do(func() { s.archive, s.err = worker.Pack(ctx, s.dir, s.tempDir) })
	return s.archive, s.err
}

// Close removes the archive.
func (s *Source) Close() {
	if s.archive.Path != "" {
		_ = os.Remove(s.archive.Path) // the directory is also emptied at the next start
	}
}
