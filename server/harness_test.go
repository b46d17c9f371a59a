package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/builder/detect"
	"paas/builder/registry"
	"paas/cluster"
	"paas/identity"
	"paas/internal/issuance"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/internal/wait"
	"paas/server/deploy"
	"paas/server/git/githost"
	"paas/server/projects/catalogs"
	"paas/store/command"
)

// TestMain is also git's hook: the hook is a link to this binary.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "pre-receive" {
		os.Exit(githost.GitHook(os.Args, os.Stdin, os.Stdout))
	}
	if dir := os.Getenv(benchAgentsDir); dir != "" {
		if err := runBenchAgents(dir); err != nil {
			panic(err)
		}
		return
	}
	// Tests mostly wait for servers, so more run at once than there are processors. The command
	// line is parsed later and wins. Tests that mostly compute are not parallel: they would
	// starve the heartbeats of the others.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	// The registry's library starts one that it never ends.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/docker/go-events.(*Broadcaster).run"),
		// Raft leaves some proposals unanswered when it shuts down; the store gives them up.
		goleak.IgnoreAnyFunction("github.com/hashicorp/raft.(*deferError).Error"))
}

// longEnough bounds a wait for what has to happen; only a test that fails waits so long.
const longEnough = time.Minute

// host is a whole server with a scripted agent on it.
type host struct {
	t      testing.TB
	name   string
	listen string
	dir    string
	images *stubImages
	agent  *stubAgent
	log    *fixture.Log
	acme   mesh.ACMESettings // from the next start on
	asker  issuance.Prober
	// registry has the images for updates, so that no test reaches a real one.
	registry *stubRegistry
	// catalogs is nil for real Git servers.
	catalogs catalogs.Repositories
	domain   cluster.Hostname
	ssh      string // from the next start on
	// raftTimeout counts from the next start on; 0 is the product's.
	raftTimeout time.Duration

	server *Server
	client *api.Client
	token  string
	stop   func()
	ends   func() error // waits until the server ends by itself

	stopAgent func()
}

// newHost starts a server in a fresh directory, with an agent.
func newHost(t testing.TB) *host {
	t.Helper()
	return newHostWith(t, nil)
}

// newHostWith is newHost with something that keeps images.
func newHostWith(t testing.TB, images func(*stubImages, builder.Config) (deploy.Images, error)) *host {
	t.Helper()
	h := newOpenHost(t, images)
	h.login()
	return h
}

// login logs an admin in and waits for the node.
func (h *host) login() {
	h.t.Helper()
	token, err := h.server.NewAdminToken(h.t.Context(), "tester")
	if err != nil {
		h.t.Fatal(err)
	}
	h.token = token
	h.client = h.as(token)
	h.await("the node is up", func() bool {
		nodes, err := h.client.Nodes(h.t.Context())
		return err == nil && len(nodes) == 1 && nodes[0].State == cluster.NodeUp
	})
	h.awaitConnected()
}

// newOpenHost is newHostWith before there is any token.
func newOpenHost(t testing.TB, images func(*stubImages, builder.Config) (deploy.Images, error)) *host {
	t.Helper()
	h := makeHost(t, images)
	h.start()
	return h
}

// makeHost is newOpenHost before it starts.
func makeHost(t testing.TB, images func(*stubImages, builder.Config) (deploy.Images, error)) *host {
	t.Helper()
	h := &host{t: t, name: "node-1", listen: heldport.Address(t), dir: filepath.Join(t.TempDir(), "data"), images: &stubImages{real: images}, agent: newStubAgent(t), log: &fixture.Log{},
		registry: &stubRegistry{},
		asker: issuance.Prober{
			Lookup: func(context.Context, string) ([]netip.Addr, error) {
				return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
			},
			Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("connection refused") },
		}}
	t.Cleanup(func() {
		if h.stop != nil {
			h.stop()
		}
		if t.Failed() {
			t.Logf("the server said:\n%s", h.log)
		}
	})
	return h
}

func (h *host) config() Config {
	return inMemory(Config{Dir: h.dir, Listen: h.listen, SSH: h.ssh, Name: h.name, Zone: "a", Version: "test",
		PublicHTTPS: 8443, ACME: h.acme, Domain: h.domain, Logger: slog.New(slog.NewTextHandler(h.log, nil)),
		Overrides: Overrides{Prober: h.asker, Catalogs: h.catalogs, Registries: h.registry.open, Images: h.images.open,
			RaftTimeout: h.raftTimeout}})
}

// start runs a server on the directory, with the agent's replicas as they are.
func (h *host) start() {
	h.t.Helper()
	// A child process that another test starts has a copy of the last listener until its exec.
	group{h}.await("the port is free", func() bool {
		conn, err := dial(h.t.Context(), "tcp", h.listen)
		if err == nil {
			_ = conn.Close()
		}
		return err != nil
	})
	s, err := New(h.config())
	if err != nil {
		h.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.ServeTunnels(func(ctx context.Context, conn *tls.Conn, _ mesh.Peer) {
		<-ctx.Done() // whoever is served waits
		_ = conn.Close()
	})
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	h.server = s
	h.ends = func() error { // by itself
		defer h.stopAgent()
		defer cancel()
		h.stop = nil
		select {
		case err := <-done:
			return err
		case <-time.After(longEnough):
			return errors.New("it does not end")
		}
	}
	h.wait("the server is ready", s.Ready())
	h.startAgent()
	h.stop = func() {
		h.t.Helper()
		h.stop = nil
		cancel()
		select {
		case err := <-done:
			if err != nil {
				h.t.Errorf("the server ended with: %v", err)
			}
		case <-time.After(longEnough):
			var waiting strings.Builder
			_ = pprof.Lookup("goroutine").WriteTo(&waiting, 1) // a Builder takes everything
			h.t.Fatalf("the server did not stop:\n%s", &waiting)
		}
		h.stopAgent() // it outlives the server, as it does on another host
	}
	if h.token != "" {
		h.client = h.as(h.token)
	}
}

// startAgent gives the node an agent, with the replicas that are there.
func (h *host) startAgent() {
	ctx, cancel := context.WithCancel(context.Background())
	gone := make(chan struct{})
	h.agent.name = h.name
	go func() { defer close(gone); h.agent.run(ctx, h.server) }()
	h.stopAgent = func() {
		cancel()
		<-gone
	}
}

// restart is a power cut for the server; containers run on. It comes back on another port.
func (h *host) restart() {
	h.t.Helper()
	h.stop()
	h.listen = heldport.Address(h.t)
	h.start()
	h.awaitConnected()
}

// awaitConnected waits until the server can call its agent. The state may list the node as up before that.
func (h *host) awaitConnected() {
	h.t.Helper()
	h.session()
	h.await("the node is connected", func() bool { return errorOf(h.server.Components().Sessions.Node(h.server.Self)) == nil })
}

// as returns a client with another token.
func (h *host) as(token string) *api.Client {
	h.t.Helper()
	return h.newClient(api.ClientConfig{Token: cluster.Redacted(token), Version: "test"})
}

// newClient returns a client of h. It sets URL and Dial, and TLS if that is nil.
func (h *host) newClient(config api.ClientConfig) *api.Client {
	h.t.Helper()
	address := h.server.Addr().String()
	config.URL, config.TLS = "https://"+address, cmp.Or(config.TLS, identity.PinnedConfig(h.server.CAPEM()))
	config.Dial = func(ctx context.Context) (net.Conn, error) { return dial(ctx, "tcp", address) }
	c, err := api.NewClient(config)
	if err != nil {
		h.t.Fatal(err)
	}
	return c
}

// transport returns an HTTP transport that trusts h's authority.
func (h *host) transport() *http.Transport {
	return &http.Transport{DialContext: dial, TLSClientConfig: identity.PinnedConfig(h.server.CAPEM())}
}

func (h *host) wait(what string, c <-chan struct{}) {
	h.t.Helper()
	select {
	case <-c:
	case <-time.After(longEnough):
		h.t.Fatalf("waited in vain: %s\n%s", what, h.log)
	}
}

// await waits until cond holds, looking again at every change of the state.
func (h *host) await(what string, cond func() bool) {
	h.t.Helper()
	deadline := time.After(longEnough)
	for {
		changed := h.server.Store.Changed(h.server.Store.State().Index())
		if cond() {
			return
		}
		tick := time.NewTimer(20 * time.Millisecond)
		select {
		case <-changed:
		case <-tick.C:
		case <-deadline:
			h.t.Fatalf("waited in vain: %s", what)
		}
		tick.Stop()
	}
}

func (h *host) createApp(name cluster.AppName) {
	h.t.Helper()
	if _, err := h.client.CreateApp(h.t.Context(), api.CreateApp{Name: name}); err != nil {
		h.t.Fatal(err)
	}
}

// scale sets the quantity of a process type without waiting for its replicas.
func (h *host) scale(app cluster.AppName, typ cluster.ProcessType, quantity int) {
	h.t.Helper()
	change := api.Scale{Changes: []api.ScaleChange{{Type: typ, Quantity: quantity}}}
	if _, err := h.client.Scale(h.t.Context(), app, change); err != nil {
		h.t.Fatal(err)
	}
}

// propose commits a command without going through the API.
func (h *host) propose(c command.Command) {
	h.t.Helper()
	if _, err := h.server.Store.Propose(h.t.Context(), c); err != nil {
		h.t.Fatal(err)
	}
}

// deploy sends a source tree and returns what was told meanwhile.
func (h *host) deploy(app cluster.AppName, files map[string]string) (*api.DeployResult, *news, error) {
	return h.deployCtx(h.t.Context(), app, files)
}

func (h *host) deployCtx(ctx context.Context, app cluster.AppName, files map[string]string) (*api.DeployResult, *news, error) {
	n := &news{}
	res, err := h.client.DeploySource(ctx, app, api.DeploySource{Archive: sourceArchive(h.t, files)}, n.add)
	return res, n, err
}

// deployGated is deploy, and opens a gate once the caller is told cue. The server tells only the
// states that it sees, and a rollout that waits for nothing may end between two looks.
func (h *host) deployGated(app cluster.AppName, files map[string]string, cue, gate string) (*api.DeployResult, *news, error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), longEnough)
	defer cancel()
	n := &news{}
	res, err := h.client.DeploySource(ctx, app, api.DeploySource{Archive: sourceArchive(h.t, files)}, func(p api.Progress) {
		if n.add(p); strings.Contains(p.Text, cue) {
			h.agent.release(gate)
		}
	})
	return res, n, err
}

func (h *host) mustDeploy(app cluster.AppName, files map[string]string) *api.DeployResult {
	h.t.Helper()
	res, n, err := h.deploy(app, files)
	if err != nil {
		h.t.Fatalf("deploy: %v\n%s", err, n)
	}
	return res
}

// news collects progress.
type news struct {
	mu   sync.Mutex
	list []api.Progress
}

func (n *news) add(p api.Progress) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.list = append(n.list, p)
}

// String is the news as a pusher sees it.
func (n *news) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var b strings.Builder
	for _, p := range n.list {
		api.RenderPlain(&b, p)
	}
	return b.String()
}

func (n *news) last() api.Progress {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.list) == 0 {
		return api.Progress{}
	}
	return n.list[len(n.list)-1]
}

// stubImages "builds" what a file named Procfile says: one line per process, whose
// command is a script for stubAgent. A file named "build" can make it fail or wait, and one named "allow" has the
// addresses that web answers.
type stubImages struct {
	unpulled  string // a prebuilt image that cannot be had
	mu        sync.Mutex
	retained  map[cluster.Image]bool
	trimmed   int
	slow      atomic.Int32 // counts the slow builds that have started
	slowEnded atomic.Int32
	// real makes what keeps images; nil keeps none.
	real     func(*stubImages, builder.Config) (deploy.Images, error)
	building chan string // if set, told the app of each build that begins to wait
	// base is the content of a base image that builds get if they ask for it anew; got is what they have.
	base, got string            // guarded by mu
	asked     []builder.Request // for images to be renewed; guarded by mu
}

// renew stands for a registry that has another base image from now on.
func (s *stubImages) renew(base string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.base = base
}

// baseFor returns what a build begins with.
func (s *stubImages) baseFor(r builder.Request) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !r.Renew.IsZero() {
		s.got, s.asked = s.base, append(s.asked, r)
	}
	return s.got
}

func (s *stubImages) Run(ctx context.Context) error { <-ctx.Done(); return nil }

func (s *stubImages) Endpoint() cluster.RegistryEndpoint {
	return cluster.RegistryEndpoint{Address: "127.0.0.1:5000", Username: "paas", Password: "secret"}
}

func (s *stubImages) Retain(_ context.Context, keep map[cluster.Image]bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retained = keep
	return nil
}

// CheckLogin accepts only passwords that begin with "right".
func (*stubImages) CheckLogin(_ context.Context, l builder.Login) error {
	if !strings.HasPrefix(string(l.Password), "right") {
		return cluster.Conflict("registry_login", "cannot log in to %s", l.Registry).WithHint("check the password")
	}
	return nil
}

// open stands for builder.New.
func (s *stubImages) open(c builder.Config) (deploy.Images, error) {
	if s.real != nil {
		return s.real(s, c)
	}
	return s, nil
}

func (*stubImages) Import(_ context.Context, _ builder.Request, _ registry.Sources, image cluster.Image) (cluster.Image, error) {
	return image, nil
}

func (s *stubImages) Hold(map[cluster.Image]bool) {}

func (s *stubImages) Ensure(context.Context, cluster.Image) error { return nil }

func (s *stubImages) Read(context.Context, cluster.Image, func(registry.Piece) error) error {
	return nil
}

func (s *stubImages) Contents() http.Handler { return http.NotFoundHandler() }

func (s *stubImages) Trim(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trimmed++
	return nil
}

func (s *stubImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	if r.Image != "" && r.Image == s.unpulled {
		return nil, cluster.Errorf(cluster.KindBuildFailed, "image", "image %s cannot be pulled", r.Image)
	}
	r.Step("Stub app detected")
	source := "web: ok\n"
	dockerfile, _ := os.ReadFile(filepath.Join(r.Dir, "Dockerfile"))
	if extendsDatabase := strings.HasPrefix(string(dockerfile), "FROM postgres:"); r.Dir != "" && !extendsDatabase {
		data, err := os.ReadFile(filepath.Join(r.Dir, r.Folder, "Procfile"))
		if err != nil {
			return nil, cluster.Errorf(cluster.KindBuildFailed, "build.procfile", "the app was not built").Because("there is no Procfile")
		}
		source = string(data)
	}
	_, _ = fmt.Fprintf(r.Log, "compiling %s\n\x1b[31mred\x1b[0m\n", r.App)
	if command := r.Settings.BuildCommand; command != "" {
		_, _ = fmt.Fprintln(r.Log, "build command:", command)
	}
	mode, _ := os.ReadFile(filepath.Join(r.Dir, "build"))
	switch strings.TrimSpace(string(mode)) {
	case "fail":
		return nil, cluster.Errorf(cluster.KindBuildFailed, "build.failed", "the app was not built").Because("main.go:3: syntax error")
	case "slow":
		s.slow.Add(1)
		defer s.slowEnded.Add(1)
		if err := wait.Sleep(ctx, slowBuildTime); err != nil {
			return nil, err
		}
		_, _ = fmt.Fprintln(r.Log, "compiled slowly")
	case "wait":
		if s.building != nil {
			s.building <- string(r.App)
		}
		<-ctx.Done()
		return nil, context.Cause(ctx)
	}
	base := s.baseFor(r)
	from := cluster.Base{Name: "debian", Digest: "sha256:" + base}
	if procfile, digest, ok := stubPull(r.Image); ok {
		source, base, from = procfile, digest, cluster.Base{Name: r.Image, Digest: digest}
	}
	procs, err := detect.ParseProcfile([]byte(source))
	if err != nil {
		return nil, err
	}
	out := &builder.Result{Method: "stub", Reason: "Procfile found", Processes: map[cluster.ProcessType]cluster.Process{},
		Rollout: cluster.Rollout{MinHealthy: time.Millisecond, Drain: 2 * time.Second},
		Env:     map[string]cluster.Redacted{"FROM_APP_JSON": "yes"}, Phases: map[string]time.Duration{"push": time.Millisecond},
		Image: cluster.Image{Repository: "apps/" + string(r.App), Digest: fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(source+base)))},
		Bases: []cluster.Base{from}, Detection: r.Detection}
	if r.Archive != nil {
		out.Method, out.Image.Digest = builder.MethodArchive, fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("archive"+base)))
	}
	if text, err := os.ReadFile(filepath.Join(r.Dir, "paas.toml")); err == nil && r.Dir != "" {
		if manifest, err := detect.ParseManifest(text); err == nil {
			out.GitRetentionDays = manifest.GitRetentionDays
			if version := manifest.Build.Detection; version != 0 {
				out.Detection = map[int]int{1: 0, 2: 2}[version]
			}
		}
	}
	for t, command := range procs {
		p := cluster.Process{Command: strings.Fields(strings.TrimPrefix(fmt.Sprint(command), "")), MemoryBytes: 64 << 20, CPUMilli: 50}
		if t == cluster.ProcessWeb {
			p.Port, p.Check = 8080, cluster.Check{Kind: cluster.CheckTCP}
			if allow, err := os.ReadFile(filepath.Join(r.Dir, "allow")); err == nil && r.Dir != "" {
				p.Traffic = &cluster.TrafficRules{Allow: strings.Fields(string(allow))}
			}
		}
		if schedule, err := os.ReadFile(filepath.Join(r.Dir, string(t)+".cron")); err == nil && r.Dir != "" {
			p.Job = &cluster.Job{Cron: string(schedule), Timezone: "UTC", Concurrency: cluster.ConcurrencyForbid,
				MissedFires: cluster.MissedFiresOne, Timeout: time.Hour}
		}
		out.Processes[t] = p
	}
	return out, nil
}

// stubAgent runs scripts in place of containers. A process's command says what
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
type stubAgent struct {
	disk *stubDisk
	t    testing.TB
	node *identity.Node // nil: the server's own
	name string         // of the server's own node
	zone string
	mu   sync.Mutex
	runs int
	have map[cluster.AllocationID]*stubReplica
	open map[string]bool // gates
	sess *mesh.AgentSession
	// telling is held from a look at the replicas until its report, so that an older state
	// never follows a newer one.
	telling sync.Mutex
	// purged are the apps and paths that its router was told to forget.
	purged []string
	// started has every assignment that it got. Replicas of the releases in crashing, such as "blog v3", crash.
	started  []mesh.Assignment
	crashing []string
	// welcome has the settings that its router got last.
	welcome atomic.Pointer[mesh.Welcome]
	// programs plays databases and migrations unless it is nil. memoryBytes is the node's memory; 0 means 1 GiB.
	programs    *stubPrograms
	memoryBytes int64
	// level is the feature level that it reports; 0 means the current one.
	level int
}

type stubReplica struct {
	a   mesh.Assignment
	obs cluster.Observation
	log []string
}

func newStubAgent(t testing.TB) *stubAgent {
	return &stubAgent{t: t, disk: &stubDisk{}, have: map[cluster.AllocationID]*stubReplica{}, open: map[string]bool{}}
}

// run keeps a session with s until ctx ends.
func (a *stubAgent) run(ctx context.Context, s *Server) {
	for ctx.Err() == nil {
		if err := a.connect(ctx, s); err != nil && ctx.Err() == nil {
			if a.programs == nil { // "make model" is verbose, and changes leaders all the time
				a.t.Logf("agent: session ended: %v", err)
			}
			_ = wait.Sleep(ctx, 50*time.Millisecond)
		}
	}
}

func (a *stubAgent) connect(ctx context.Context, s *Server) error {
	node, name, zone := s.Node(), a.name, "a"
	if a.node != nil {
		node, name, zone = a.node, "agent-"+string(a.node.ID), a.zone
	}
	conn, err := dialTLS(ctx, s.Addr().String(), node.ClientConfig(mesh.ALPNSession))
	if err != nil {
		return err
	}
	sess, err := mesh.NewAgentSession(ctx, mesh.SessionConfig{Conn: conn, Calls: a, Heartbeat: a.disk.heartbeat, Volume: a.disk.copy, Logger: slog.New(slog.DiscardHandler), Hello: mesh.Hello{
		Node: cluster.Node{ID: node.ID, Name: name, Zone: zone, Router: a.node == nil, Apps: true, Address: s.Addr().String(),
			FeatureLevel: cmp.Or(a.level, cluster.FeatureLevel), Arch: "amd64", MemoryBytes: cmp.Or(a.memoryBytes, 1<<30), CPUMilli: 4000},
		Observed: a.observed(nil)}, OnWelcome: func(w mesh.Welcome) { a.welcome.Store(&w) }})
	if err != nil {
		return err
	}
	a.welcome.Store(new(sess.Welcome()))
	a.mu.Lock()
	a.sess = sess
	a.mu.Unlock()
	defer func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.sess = nil // or a test would ask what has ended
	}()
	a.telling.Lock()
	_ = sess.Report(a.observed(nil)) // what changed since the hello
	a.telling.Unlock()
	return sess.Run(ctx, func(d mesh.Desired) {
		a.telling.Lock()
		defer a.telling.Unlock()
		if d.Assignments != nil {
			if gone := a.disk.follow(d.Assignments); len(gone) > 0 {
				_ = sess.ReportGone(gone)
			}
			_ = sess.Report(a.reconcile(d.Assignments.Assignments))
		}
		if d.Routes != nil {
			_ = sess.ReportRouter(cluster.RouterStatus{Index: d.Routes.Index})
		}
	})
}

// session is the one that the agent has now. A server may know of it before the
// agent does.
func (h *host) session() *mesh.AgentSession {
	h.t.Helper()
	var s *mesh.AgentSession
	h.await("the agent has a session", func() bool {
		h.agent.mu.Lock()
		defer h.agent.mu.Unlock()
		s = h.agent.sess
		return s != nil
	})
	return s
}

// observed is all, or the given replicas.
func (a *stubAgent) observed(ids []cluster.AllocationID) []mesh.Observed {
	a.mu.Lock()
	defer a.mu.Unlock()
	if ids == nil {
		for id := range a.have {
			ids = append(ids, id)
		}
	}
	var out []mesh.Observed
	for _, id := range ids {
		if r := a.have[id]; r != nil {
			out = append(out, mesh.Observed{ID: id, Observation: r.obs, Log: r.log})
		}
	}
	return out
}

// reconcile makes what there is what there should be.
func (a *stubAgent) reconcile(want []mesh.Assignment) []mesh.Observed {
	a.mu.Lock()
	named := map[cluster.AllocationID]bool{}
	changed := []cluster.AllocationID{}
	for _, w := range want {
		named[w.ID] = true
		r := a.have[w.ID]
		if r == nil {
			r = &stubReplica{a: w}
			a.have[w.ID], a.started = r, append(a.started, w)
		}
		r.a = w
		was := r.obs
		a.play(r)
		if r.obs != was {
			changed = append(changed, w.ID)
		}
	}
	for id := range a.have {
		if !named[id] {
			delete(a.have, id)
		}
	}
	a.mu.Unlock()
	return a.observed(changed)
}

// play moves a replica on. The caller holds mu.
func (a *stubAgent) play(r *stubReplica) {
	if r.a.Run != nil {
		a.playRun(r)
		return
	}
	verb, arg, _ := strings.Cut(strings.Join(r.a.Process.Command, " "), " ")
	if slices.Contains(a.crashing, fmt.Sprintf("%s %s", r.a.App, r.a.Release)) {
		verb, arg = "crash", "1"
	}
	if r.obs.Result != "" {
		return
	}
	if r.a.Desired == cluster.DesiredStop && (verb != "linger" || a.open[arg]) {
		r.obs = cluster.Observation{State: cluster.AllocationStopped, ContainerID: r.obs.ContainerID}
		return
	}
	if r.obs.ContainerID == "" {
		r.obs = cluster.Observation{State: cluster.AllocationStarting, ContainerID: "c-" + string(r.a.ID), StartedAt: time.Now().UTC()}
	}
	var code int
	_, _ = fmt.Sscan(arg, &code)
	switch {
	case verb == "fetch" && !a.open[arg]:
		r.obs = cluster.Observation{State: cluster.AllocationFailed, Reason: "its image is not in the registry"}
	case verb == "crash" && !r.a.Process.Container.RestartPolicy().Restarts(code):
		r.obs.State, r.obs.Result, r.obs.ExitCode = cluster.AllocationFailed, cluster.RunFailed, code
		if code == 0 {
			r.obs.State, r.obs.Result = cluster.AllocationStopped, cluster.RunSucceeded
		}
	case verb == "crash":
		r.obs.State, r.obs.Restarts, r.obs.ExitCode = cluster.AllocationBackoff, 1, code
		r.obs.Reason = fmt.Sprintf("exited with code %d after 0.1s", code)
		r.log = []string{"starting up", "\x1b[31mcannot find module ./config/prod\x1b[0m"}
	case verb == "boot" && !a.open[arg]:
	case verb == "listen" && arg != fmt.Sprint(r.a.Process.Port):
		r.obs.Reason = cluster.NotListeningYet(r.a.Process.Port, []string{arg})
	case verb == "needs" && r.a.Env[arg] == "":
		r.obs.State, r.obs.Restarts, r.obs.ExitCode = cluster.AllocationBackoff, 1, 1
		r.obs.Reason, r.log = "exited with code 1 after 0.1s", []string{arg + " is not set"}
	case verb == "stray" && !a.open[arg]:
		r.obs.Reason = "listens on 3000, not on 8080"
	case r.obs.State != cluster.AllocationHealthy:
		r.obs.State, r.obs.HealthySince = cluster.AllocationHealthy, time.Now().UTC()
		if r.a.Type == cluster.ProcessWeb {
			r.obs.Address = "127.0.0.1:8080"
		}
	}
}

// release opens a gate: replicas that boot behind it become healthy.
func (a *stubAgent) release(gate string) {
	a.telling.Lock()
	defer a.telling.Unlock()
	a.mu.Lock()
	a.open[gate] = true
	var changed []cluster.AllocationID
	for id, r := range a.have {
		was := r.obs
		if a.play(r); r.obs != was {
			changed = append(changed, id)
		}
	}
	sess := a.sess
	a.mu.Unlock()
	if len(changed) > 0 && sess != nil { // else the next session tells it all
		_ = sess.Report(a.observed(changed)) // likewise
	}
}

// running counts the replicas of an app that are not gone.
func (a *stubAgent) running(app cluster.AppName) (n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.have {
		if r.a.App == app && !r.obs.State.Terminal() {
			n++
		}
	}
	return n
}

// env returns what the instance of the newest release was given.
func (a *stubAgent) env(app cluster.AppName, instance string) (env map[string]cluster.Redacted) {
	a.mu.Lock()
	defer a.mu.Unlock()
	newest := cluster.ReleaseVersion(0)
	for _, r := range a.have {
		if r.a.App == app && r.a.Instance() == instance && r.a.Release > newest {
			newest, env = r.a.Release, r.a.Env
		}
	}
	return env
}

// ran is how many release and one-off commands were begun.
func (a *stubAgent) ran() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.runs
}

// Logs implements mesh.NodeCalls.
func (a *stubAgent) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	a.mu.Lock()
	var lines []mesh.LogLine
	for _, id := range in.Allocations {
		if r := a.have[id]; r != nil {
			lines = append(lines, mesh.LogLine{At: r.obs.StartedAt, Instance: r.a.Instance(), Source: "app", Text: "hello from " + r.a.Instance()})
		}
	}
	a.mu.Unlock()
	for _, l := range lines {
		if err := send(l); err != nil {
			return err
		}
	}
	if in.Follow {
		<-ctx.Done()
	}
	return nil
}

// Exec implements mesh.NodeCalls.
func (a *stubAgent) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	var volume cluster.VolumeID
	a.mu.Lock()
	if r := a.have[in.Allocation]; r != nil && len(r.a.Mounts) > 0 {
		volume = r.a.Mounts[0].Volume
	}
	a.mu.Unlock()
	if a.programs.script(ctx, in.Command, t, a.disk, volume) || a.disk.script(ctx, t, volume) {
		return 0, nil
	}
	return a.command(ctx, in.Command, map[string]cluster.Redacted{"ALLOCATION": cluster.Redacted(in.Allocation)}, t)
}

// Copy implements mesh.NodeCalls: it sends back what comes.
func (a *stubAgent) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	return a.command(ctx, []string{"cat"}, nil, t)
}

// Connect implements mesh.NodeCalls, likewise, unless the replica has STUB_RESPONSE.
func (a *stubAgent) Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	if how := a.env(in.App, in.Instance)["STUB_RESPONSE"]; how != "" {
		return 0, a.respond(ctx, in.Allocation, how.Reveal(), t)
	}
	return a.command(ctx, []string{"cat"}, nil, t)
}

// Cache implements mesh.NodeCalls.
func (a *stubAgent) Cache(_ context.Context, in mesh.CacheRequest) ([]cluster.CacheUse, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if in.Purge != "" {
		a.purged = append(a.purged, fmt.Sprint(in.Purge, " ", in.Paths))
		return []cluster.CacheUse{{App: in.Purge, Purged: 3, PurgedFromDisk: 5}}, nil
	}
	return []cluster.CacheUse{{App: "blog", Entries: 3, Hits: 2}, {App: "other", Hits: 1}}, nil
}

// Run implements mesh.NodeCalls.
func (a *stubAgent) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	a.mu.Lock()
	a.runs++
	a.mu.Unlock()
	if in.Assignment.Type == "restore" && len(in.Assignment.Mounts) == 1 {
		defer a.programs.replayLog(in.Command, a.disk, in.Assignment.Mounts[0].Volume)
		return a.disk.copy(ctx, mesh.VolumeRequest{App: in.App, Volume: in.Assignment.Mounts[0]}, t)
	}
	if in.Assignment.Type == "restore" && a.programs != nil { // the verification of a backup
		return 0, errorOf(io.Copy(io.Discard, mesh.Input(ctx, t)))
	}
	return a.command(ctx, a.programs.migrate(in.Command, in.Assignment), in.Assignment.Env, t)
}

func (a *stubAgent) command(ctx context.Context, argv []string, env map[string]cluster.Redacted, t mesh.Terminal) (int, error) {
	say := func(s string) { _ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(s + "\n")}) }
	if len(argv) == 3 && argv[1] == "-c" && strings.HasPrefix(argv[2], "ok") { // the release command of a Compose file
		argv = strings.Fields(argv[2])
	}
	switch argv[0] {
	case "ok":
		say("migrated")
		return 0, nil
	case "exit":
		var code int
		_, _ = fmt.Sscan(argv[1], &code)
		say("relation users does not exist")
		return code, nil
	case "env":
		say(env[argv[1]].Reveal())
		return 0, nil
	case "hang":
		say("migrating")
		<-ctx.Done()
		return 0, ctx.Err()
	case "cat":
		for {
			f, err := t.Recv(ctx)
			if errors.Is(err, io.EOF) || f.Kind == mesh.FrameEOF {
				return 0, nil
			}
			if err != nil {
				return 0, err
			}
			_ = t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: f.Data})
		}
	}
	return 127, nil
}
