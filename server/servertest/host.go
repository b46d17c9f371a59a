package servertest

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/identity"
	"paas/internal/issuance"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/deploy"
	"paas/server/projects/catalogs"
	"paas/store"
	"paas/store/command"
)

// LongEnough bounds a wait for what has to happen; only a test that fails waits so long.
const LongEnough = time.Minute

// Host is a whole server with a scripted agent on it.
type Host struct {
	T      testing.TB
	Name   string
	Listen string
	Dir    string
	Images *StubImages
	Agent  *StubAgent
	Log    *fixture.Log
	ACME   mesh.ACMESettings // from the next start on
	Prober issuance.Prober
	// Registry has the images for updates, so that no test reaches a real one.
	Registry *StubRegistry
	// Catalogs is nil for real Git servers.
	Catalogs catalogs.Repositories
	Domain   cluster.Hostname
	SSH      string // from the next start on
	// RaftTimeout counts from the next start on; 0 is the product's.
	RaftTimeout time.Duration
	// HistoryTimeout counts from the next start on; 0 is LongEnough, because git runs in real time.
	HistoryTimeout time.Duration
	// Proposing is that of store.Config, from the next start on.
	Proposing func(*store.Store, command.Command) error

	Server *server.Server
	Client *api.Client
	Token  string
	Stop   func()
	Ends   func() error // waits until the server ends by itself

	StopAgent func()
}

// NewHost starts a server in a fresh directory, with an agent.
func NewHost(t testing.TB) *Host {
	t.Helper()
	return NewHostWith(t, nil)
}

// NewHostWith is NewHost with something that keeps images.
func NewHostWith(t testing.TB, images func(*StubImages, builder.Config) (deploy.Images, error)) *Host {
	t.Helper()
	h := NewOpenHost(t, images)
	h.Login()
	return h
}

// Login logs an admin in and waits for the node.
func (h *Host) Login() {
	h.T.Helper()
	token, err := h.Server.NewAdminToken(h.T.Context(), "tester")
	if err != nil {
		h.T.Fatal(err)
	}
	h.Token = token
	h.Client = h.As(token)
	h.Await("the node is up", func() bool {
		nodes, err := h.Client.Nodes(h.T.Context())
		return err == nil && len(nodes) == 1 && nodes[0].State == cluster.NodeUp
	})
	h.awaitConnected()
}

// NewOpenHost is NewHostWith before there is any token.
func NewOpenHost(t testing.TB, images func(*StubImages, builder.Config) (deploy.Images, error)) *Host {
	t.Helper()
	h := MakeHost(t, images)
	h.Start()
	return h
}

// MakeHost is NewOpenHost before it starts.
func MakeHost(t testing.TB, images func(*StubImages, builder.Config) (deploy.Images, error)) *Host {
	t.Helper()
	h := &Host{T: t, Name: "node-1", Listen: heldport.Address(t), Dir: filepath.Join(t.TempDir(), "data"),
		Images: &StubImages{Real: images}, Agent: NewStubAgent(t), Log: &fixture.Log{}, Registry: &StubRegistry{},
		Prober: issuance.Prober{
			Lookup: func(context.Context, string) ([]netip.Addr, error) {
				return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
			},
			Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("connection refused") },
		}}
	t.Cleanup(func() {
		if h.Stop != nil {
			h.Stop()
		}
		if t.Failed() {
			t.Logf("the server said:\n%s", h.Log)
		}
	})
	return h
}

func (h *Host) config() server.Config {
	return InMemory(server.Config{Dir: h.Dir, Listen: h.Listen, SSH: h.SSH, Name: h.Name, Zone: "a", Version: "test",
		PublicHTTPS: 8443, ACME: h.ACME, Domain: h.Domain, Logger: slog.New(slog.NewTextHandler(h.Log, nil)),
		Overrides: server.Overrides{Prober: h.Prober, Catalogs: h.Catalogs, Registries: h.Registry.open, Images: h.Images.Open,
			Proposing: h.Proposing, RaftTimeout: h.RaftTimeout, HistoryTimeout: cmp.Or(h.HistoryTimeout, LongEnough)}})
}

// Start runs a server on the directory, with the agent's replicas as they are.
func (h *Host) Start() {
	h.T.Helper()
	// A child process that another test starts has a copy of the last listener until its exec.
	Group{h}.Await("the port is free", func() bool {
		conn, err := Dial(h.T.Context(), "tcp", h.Listen)
		if err == nil {
			_ = conn.Close()
		}
		return err != nil
	})
	s, err := server.New(h.config())
	if err != nil {
		h.T.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.ServeTunnels(func(ctx context.Context, conn *tls.Conn, _ mesh.Peer) {
		<-ctx.Done() // whoever is served waits
		_ = conn.Close()
	})
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	h.Server = s
	h.Ends = func() error { // by itself
		defer h.StopAgent()
		defer cancel()
		h.Stop = nil
		select {
		case err := <-done:
			return err
		case <-time.After(LongEnough):
			return errors.New("it does not end")
		}
	}
	h.wait("the server is ready", s.Ready())
	h.StartAgent()
	h.Stop = func() {
		h.T.Helper()
		h.Stop = nil
		cancel()
		select {
		case err := <-done:
			if err != nil {
				h.T.Errorf("the server ended with: %v", err)
			}
		case <-time.After(LongEnough):
			var waiting strings.Builder
			_ = pprof.Lookup("goroutine").WriteTo(&waiting, 1) // a Builder takes everything
			h.T.Fatalf("the server did not stop:\n%s", &waiting)
		}
		h.StopAgent() // it outlives the server, as it does on another host
	}
	if h.Token != "" {
		h.Client = h.As(h.Token)
	}
}

// StartAgent gives the node an agent, with the replicas that are there.
func (h *Host) StartAgent() {
	ctx, cancel := context.WithCancel(context.Background())
	gone := make(chan struct{})
	h.Agent.name = h.Name
	go func() { defer close(gone); h.Agent.Serve(ctx, h.Server) }()
	h.StopAgent = func() {
		cancel()
		<-gone
	}
}

// Restart is a power cut for the server; containers run on. It comes back on another port.
func (h *Host) Restart() {
	h.T.Helper()
	h.Stop()
	h.Listen = heldport.Address(h.T)
	h.Start()
	h.awaitConnected()
}

// awaitConnected waits until the server can call its agent. The state may list the node as up before that.
func (h *Host) awaitConnected() {
	h.T.Helper()
	h.Session()
	h.Await("the node is connected", func() bool { return ErrorOf(h.Server.Components().Sessions.Node(h.Server.Self)) == nil })
}

// As returns a client with another token.
func (h *Host) As(token string) *api.Client {
	h.T.Helper()
	return h.NewClient(api.ClientConfig{Token: cluster.Redacted(token), Version: "test"})
}

// NewClient returns a client of h. It sets URL and Dial, and TLS if that is nil.
func (h *Host) NewClient(config api.ClientConfig) *api.Client {
	h.T.Helper()
	address := h.Server.Addr().String()
	config.URL, config.TLS = "https://"+address, cmp.Or(config.TLS, identity.PinnedConfig(h.Server.CAPEM()))
	config.Dial = func(ctx context.Context) (net.Conn, error) { return Dial(ctx, "tcp", address) }
	c, err := api.NewClient(config)
	if err != nil {
		h.T.Fatal(err)
	}
	return c
}

// Transport returns an HTTP transport that trusts h's authority.
func (h *Host) Transport() *http.Transport {
	return &http.Transport{DialContext: Dial, TLSClientConfig: identity.PinnedConfig(h.Server.CAPEM())}
}

// wait receives from c, and fails the test after LongEnough.
func (h *Host) wait(what string, c <-chan struct{}) {
	h.T.Helper()
	select {
	case <-c:
	case <-time.After(LongEnough):
		h.T.Fatalf("waited in vain: %s\n%s", what, h.Log)
	}
}

// Await waits until cond holds, looking again at every change of the state.
func (h *Host) Await(what string, cond func() bool) {
	h.T.Helper()
	deadline := time.After(LongEnough)
	for {
		changed := h.Server.Store.Changed(h.Server.Store.State().Index())
		if cond() {
			return
		}
		tick := time.NewTimer(20 * time.Millisecond)
		select {
		case <-changed:
		case <-tick.C:
		case <-deadline:
			h.T.Fatalf("waited in vain: %s", what)
		}
		tick.Stop()
	}
}

// Propose commits a command without going through the API.
func (h *Host) Propose(c command.Command) {
	h.T.Helper()
	if _, err := h.Server.Store.Propose(h.T.Context(), c); err != nil {
		h.T.Fatal(err)
	}
}
