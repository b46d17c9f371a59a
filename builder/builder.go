package builder

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/builder/registry"
	"paas/cluster"
	"paas/internal/wait"
)

// Config makes a Builder.
type Config struct {
	// Dir is the builder's own: registry blobs, its port and password.
	Dir string
	// Cluster goes into the labels and names of what is made in the engine.
	Cluster  cluster.ClusterID
	Registry RegistryConfig
	// CacheSecret is the key from which the cache keys of apps are derived. It is the same on all servers of a cluster.
	// "" means the registry's password.
	CacheSecret cluster.Redacted
	// Sources are the other servers' registries; nil if there can be none.
	Sources registry.Sources
	// Network is the network of build steps: "" is the engine's default bridge,
	// "host" the host's own. Operators set it, apps cannot.
	Network string
	// Engine chooses the engine's builder; the zero value is the best it has.
	Engine Engine
	// Binary is the path of the paas executable; "" means the running one.
	Binary string
	Logger *slog.Logger
	Limits Limits
	// AdjustLimits changes the time, the memory and the cache age of Limits at each use; it may be nil.
	AdjustLimits func(Limits) Limits
}

// RegistryConfig says where the embedded registry listens.
type RegistryConfig struct {
	// Addr is a loopback host:port; "" means a free port, chosen once per Dir.
	Addr string
}

// Engine is one of the builders of a Docker Engine.
type Engine string

const (
	// EngineAuto is BuildKit where the engine has it, else the classic builder.
	EngineAuto     Engine = ""
	EngineBuildKit Engine = "buildkit"
	EngineClassic  Engine = "classic"
)

// Request is one build. Exactly one of Dir, Image and Archive is set. Package worker sends it to other nodes, without
// the fields that are tagged "-".
type Request struct {
	App cluster.AppName
	// Key names the app's images and caches, which are closed to builds of other apps. It is the app's
	// Identity, which a later app of the same name does not have; "" means App.
	Key cluster.AppKey
	Dir string `cbor:"-"` // unpacked source tree
	// Folder of the tree that the app lies in; "" is what the tree's paas.toml says, else
	// its root. The build sees nothing outside of it, except for a workspace that lists it.
	Folder string
	// Settings complete those of the tree.
	Settings cluster.BuildSettings
	// Detection, Observed, URL, Released, Mounts, InProject and Persistent are those of plan.App.
	Observed         cluster.ObservedSettings
	URL              string
	Detection        int
	Released, Mounts bool
	InProject        bool
	Persistent       []string
	// Image is a prebuilt image that the engine has or can pull.
	Image   string
	Archive *Archive `cbor:"-"`
	// Database is set if Image is that of a managed database, to which no user can deploy.
	Database bool
	// Keys are the config variables that the app has already. A required one of
	// app.json that is neither there nor has a default fails the build; a nil map
	// means unknown and fails nothing.
	Keys map[string]bool
	// Config holds the values of those variables. Steps that build a detected app see them;
	// a Dockerfile gets those that it declares with ARG, and may mount any as a secret.
	Config map[string]cluster.Redacted
	// Commit is the hash of the source; "" if it has none.
	Commit string
	// Logins are the credentials for pulls. The first one whose registry contains an image is used.
	Logins []Login
	// ExchangeLogin returns the credentials that a registry gets for one of Logins, such as a token for an access key. An
	// error of KindUnavailable counts as an unreachable registry. Nil sends logins as they are.
	ExchangeLogin func(context.Context, Login) (Login, error) `cbor:"-"`
	// CheckRegistry returns an error if the build may not contact the registry of a repository, which is like
	// "registry.example.com:5000/team/shop". Nil allows all.
	CheckRegistry func(ctx context.Context, repository string) error `cbor:"-"`
	// Archs are the architectures for which a prebuilt image is wanted; nil means the engine's.
	Archs []string
	// AcceptStale uses the engine's copy of a prebuilt image even after a rate limit or a rejected login.
	AcceptStale bool
	// Network replaces Config.Network unless it is "".
	Network string
	// LinkHosts are the host names of the app's links, to explain a build that fails to reach one.
	LinkHosts []string
	// Renew asks registries for base images that were not asked for since then,
	// and takes no step from the engine's cache. The zero time asks once a day.
	Renew time.Time
	// Before is an image of the app. It is the result if the new one holds the same; the zero
	// value compares nothing.
	Before cluster.Image
	// Service is nil unless a Compose file declares the app.
	Service *Service
	// Test asks for a test image too; nil if no tests will run.
	Test *TestRequest
	// Log takes the build's output, as whole lines in the format of package buildlog.
	// Nil discards it. It is written to by
	// one goroutine at a time, but while another calls Step or Warn.
	Log io.Writer `cbor:"-"`
	// Step takes headlines such as "Go app (go.mod)"; nil writes them to
	// Log as "-----> Go app (go.mod)".
	Step func(text string) `cbor:"-"`
	// Warn takes what a person should know; nil writes it to Log as " !     …".
	Warn func(cluster.Fix) `cbor:"-"`
}

// Result is what a build made.
type Result struct {
	Image     cluster.Image
	Method    string // "dockerfile", "go", "node", "python", "static", "image"
	Reason    string // why this method
	Processes map[cluster.ProcessType]cluster.Process
	Rollout   cluster.Rollout
	// Detection is that of plan.Plan, or else of the request.
	Detection int
	// Observed are those of the request, as the build has revised them.
	Observed cluster.ObservedSettings
	// Variants are the image for further architectures of Request.Archs.
	Variants []cluster.Image
	// Declared holds the process settings that the source has, which take precedence over manual ones.
	Declared map[cluster.ProcessType]cluster.ManualSettings
	// Volumes are the paths that the image declares with VOLUME, sorted.
	Volumes []string
	// Canary is paas.toml's; nil when it says nothing.
	Canary *cluster.Canary
	// Env holds defaults for config variables that the app does not have yet:
	// paas.toml [env], app.json, generated secrets.
	Env map[string]cluster.Redacted
	// Generated maps the variables of Env with random values to their generators, and Required lists the variables
	// that the app must have.
	Generated map[string]string
	Required  []string
	// Args are the build arguments that config variables can set, sorted. Bundled is set if the build may have embedded
	// public variables.
	Args    []string
	Bundled bool
	// Test is nil unless it was requested. Seed is nil unless the source has a seed command for review apps.
	Test *TestImage
	Seed *cluster.Process
	// Formation is app.json's, for a first release.
	Formation map[cluster.ProcessType]int
	// DeployBranch is paas.toml's; "" when it says nothing.
	DeployBranch string
	// GitRetentionDays is paas.toml's; nil when it is not set.
	GitRetentionDays *int
	// Bases are the images that the build began with, in the order of the Dockerfile.
	Bases []cluster.Base
	// Phases says how long "context", "build" and "push" took.
	Phases map[string]time.Duration
}

// Builder builds images and keeps them. Its methods may be called concurrently.
type Builder struct {
	config    Config
	logger    *slog.Logger
	engine    *engine
	registry  *registry.Registry
	slots     chan struct{} // a build puts one in and takes it out
	pulls     chan struct{} // likewise, for prebuilt images
	dirty     chan struct{} // capacity 1: a collection failed and has to be tried again
	active    atomic.Int32  // builds under way
	binary    binaryHash
	private   *privateImages
	origins   *baseOrigins
	retries   packageRetries
	cacheUses *cacheJournal
	cacheGrew chan struct{} // signals the end of a build
	unlimited sync.Once     // says once that steps have no limits

	mu     sync.Mutex
	later  bool                  // the last collection left what was fresh or in use
	asked  map[string]time.Time  // base images: when this process last asked their registry
	misses map[string]*pullError // base images: the last pull that failed
}

// New opens the registry in c.Dir and binds its port, so that Endpoint is known.
// Nothing is served before Run.
func New(c Config) (*Builder, error) {
	c.Limits = c.Limits.withDefaults()
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	logger := c.Logger.With("component", "builder")
	e, err := newEngine()
	if err != nil {
		return nil, err
	}
	b := &Builder{
		config: c, logger: logger, engine: e,
		slots: make(chan struct{}, c.Limits.Concurrent), pulls: make(chan struct{}, c.Limits.Concurrent),
		dirty: make(chan struct{}, 1),
		asked: map[string]time.Time{}, misses: map[string]*pullError{},
	}
	b.registry, err = registry.New(registry.Config{Dir: registryDir(c.Dir), Addr: c.Registry.Addr, Sources: c.Sources, Logger: logger})
	if err != nil {
		return nil, err
	}
	b.private = &privateImages{file: filepath.Join(c.Dir, "private-images.json")}
	b.origins = &baseOrigins{file: filepath.Join(c.Dir, "base-origins.json")}
	b.retries = packageRetries{dir: filepath.Join(c.Dir, "package-retries")}
	b.cacheUses = &cacheJournal{file: filepath.Join(c.Dir, "build-cache.json")}
	b.cacheGrew = make(chan struct{}, 1)
	return b, nil
}

// Endpoint says where the registry listens and how to log in.
func (b *Builder) Endpoint() cluster.RegistryEndpoint { return b.registry.Endpoint() }

// Contents serves what the registry holds, by digest and without a password: GET and
// HEAD of the registry's protocol, for hosts that have proved who they are.
func (b *Builder) Contents() http.Handler { return b.registry.Contents() }

// Has reports whether the registry holds an image, layers included.
func (b *Builder) Has(ctx context.Context, image cluster.Image) bool {
	return b.registry.Has(ctx, image)
}

// Hold sets the images to keep. Run copies the missing ones from other servers.
func (b *Builder) Hold(keep map[cluster.Image]bool) { b.registry.Hold(keep) }

// Ensure waits until the registry holds an image; see registry.Registry.Ensure.
func (b *Builder) Ensure(ctx context.Context, image cluster.Image) error {
	return b.registry.Ensure(ctx, image)
}

// Read calls take for each piece of an image; see registry.Registry.Read.
func (b *Builder) Read(ctx context.Context, image cluster.Image, take func(registry.Piece) error) error {
	return b.registry.Read(ctx, image, take)
}

// Put adds a piece of an image to the registry of a Builder that is not running. dir is its Config.Dir.
func Put(dir string, p registry.Piece) error { return registry.Put(registryDir(dir), p) }

// Exists reports whether a Builder has been opened in dir.
func Exists(dir string) bool {
	_, err := os.Stat(registryDir(dir))
	return err == nil
}

func registryDir(dir string) string { return filepath.Join(dir, "registry") }

// retryEvery is the first pause after a collection that failed; it doubles up to retryMost.
const (
	retryEvery = 5 * time.Second
	retryMost  = 5 * time.Minute
)

// Run serves the registry, copies images that are to be kept and are not here,
// completes collections that failed or left something, and prunes the build cache, until ctx ends.
func (b *Builder) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return b.registry.Run(ctx) })
	g.Go(func() error { b.recollect(ctx); return nil })
	g.Go(func() error { b.pruneCacheDaily(ctx); return nil })
	g.Go(func() error { b.pruneSupersededAfterBuilds(ctx); return nil })
	err := g.Wait()
	_ = b.engine.client().Close() // idle connections only
	if err != nil {
		return fmt.Errorf("run builder: %w", err)
	}
	return nil
}

// recollect tries again after a failed collection, with growing pauses, and comes
// back for what was too fresh or in use.
func (b *Builder) recollect(ctx context.Context) {
	for failures := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(registry.GracePeriod):
			if !b.leftLater() {
				continue
			}
		case <-b.dirty:
			if wait.Sleep(ctx, wait.Delay(retryEvery, retryMost, failures+1)) != nil {
				return
			}
		}
		if err := b.collect(ctx); err != nil && ctx.Err() == nil {
			b.logger.Warn("images not cleaned up, trying again", "err", err)
			failures++
			wait.Notify(b.dirty)
			continue
		}
		failures = 0
	}
}

func (b *Builder) leftLater() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.later
}
