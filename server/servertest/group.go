package servertest

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/internal/wait"
	"paas/server"
	"paas/server/deploy"
	"paas/store"
)

// Group is several servers of one cluster, each with its own agent.
type Group []*Host

// NewGroup starts a server and lets n-1 others join it.
func NewGroup(t *testing.T, n int) Group { return NewGroupWith(t, n, nil) }

// NewGroupWith is NewGroup with something that keeps images, as StubImages.Real makes it.
func NewGroupWith(t *testing.T, n int, images func(*StubImages, builder.Config) (deploy.Images, error)) Group {
	t.Helper()
	first := MakeHost(t, images)
	first.RaftTimeout = SteadyLead
	return GrowGroup(t, first, n)
}

// SteadyLead is Raft's timeout in a group. It outlasts the stalls of a busy machine, so the lead
// moves only when a test moves it; a server that stops hands it over at once.
const SteadyLead = 3 * time.Second

// stepDownTime limits StepDown. Raft may abandon a transfer after its timeout, so this allows for several.
const stepDownTime = 4 * SteadyLead

// GrowGroup starts first and lets n-1 others with its settings join it.
func GrowGroup(t *testing.T, first *Host, n int) Group {
	t.Helper()
	first.Start()
	first.Login()
	g := Group{first}
	for i := 1; i < n; i++ {
		g = append(g, g[0].Adopt(fmt.Sprintf("node-%d", i+1)))
	}
	g.Await("all vote", func() bool {
		voters := 0
		for _, v := range g[0].Server.Store.Servers() {
			if v == store.Voter {
				voters++
			}
		}
		nodes, err := g[0].Client.Nodes(t.Context())
		up := 0
		for _, x := range nodes {
			if x.State == cluster.NodeUp {
				up++
			}
		}
		return err == nil && voters == n && up == n
	})
	return g
}

// Await waits until cond holds.
func (g Group) Await(what string, cond func() bool) {
	g[0].T.Helper()
	await.True(g[0].T, what, cond)
}

// Leader waits for one, and returns its place in g and the others'.
func (g Group) Leader() (at int, others []int) {
	g[0].T.Helper()
	g.Await("a leader", func() bool {
		at, others = -1, nil
		for i, h := range g {
			if h.Stop == nil {
				continue
			}
			if now, _ := h.Server.CurrentTerm(); now != nil {
				at = i
			} else {
				others = append(others, i)
			}
		}
		return at >= 0
	})
	return at, others
}

// StepDown makes another server the leader if h leads.
func (h *Host) StepDown() (err error) {
	ctx, cancel := context.WithTimeout(h.T.Context(), stepDownTime)
	defer cancel()
	for range wait.Attempts(ctx) {
		if err = h.Server.Store.Step(ctx); err == nil {
			break
		}
	}
	return err
}

// Adopt starts a server that joined h's cluster.
func (h *Host) Adopt(name string) *Host {
	h.T.Helper()
	other := &Host{T: h.T, Name: name, Listen: heldport.Address(h.T), Prober: h.Prober, Catalogs: h.Catalogs, Registry: h.Registry,
		Dir: filepath.Join(h.T.TempDir(), name), Images: &StubImages{Real: h.Images.Real}, Agent: NewStubAgent(h.T),
		Log: &fixture.Log{}, Token: h.Token, RaftTimeout: h.RaftTimeout, Proposing: h.Proposing}
	other.Agent.Programs, other.Agent.MemoryBytes = h.Agent.Programs, h.Agent.MemoryBytes
	h.T.Cleanup(func() {
		if other.Stop != nil {
			other.Stop()
		}
		if h.T.Failed() {
			h.T.Logf("%s said:\n%s", name, other.Log)
		}
	})
	cfg := InMemory(server.Config{Dir: other.Dir, Listen: other.Listen, Name: name, Zone: "a"})
	if _, err := server.Join(h.T.Context(), cfg, h.JoinString(identity.RoleServer)); err != nil {
		h.T.Fatal(err)
	}
	other.Start()
	return other
}

// Left is a host of g that runs and is not at.
func (g Group) Left(at int) *Host {
	for i, h := range g {
		if i != at && h.Stop != nil {
			return h
		}
	}
	return nil
}

// NewKey returns a private key for a node that wants to join.
func NewKey(t testing.TB) *identity.Key {
	t.Helper()
	key, err := identity.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// Enter asks to be let in as a host in zone b, at a port that refuses the leader's calls.
func Enter(t testing.TB, j identity.JoinString, key *identity.Key, role identity.Role) (*identity.Node, error) {
	n, _, err := api.JoinCluster(t.Context(), Dial, j, key,
		api.JoinRequest{Role: role, Name: "new", Zone: "b", Address: heldport.Address(t), Apps: true,
			IPs: []netip.Addr{netip.MustParseAddr("10.9.8.7")}, Labels: map[string]string{"disk": "ssd"}})
	return n, err
}

// JoinString makes a join string on h.
func (h *Host) JoinString(role identity.Role) identity.JoinString {
	h.T.Helper()
	made, err := h.Client.CreateJoin(h.T.Context(), api.CreateJoin{Role: role})
	if err != nil {
		h.T.Fatal(err)
	}
	j, err := identity.ParseJoinString(made.Text)
	if err != nil {
		h.T.Fatal(err)
	}
	return j
}

// Member lets a host in that never starts.
func (h *Host) Member(role identity.Role) *identity.Node {
	h.T.Helper()
	n, err := Enter(h.T, h.JoinString(role), NewKey(h.T), role)
	if err != nil {
		h.T.Fatal(err)
	}
	return n
}

// NewRequest returns a GET request for a path of h, without credentials.
func (h *Host) NewRequest(path string) *http.Request {
	h.T.Helper()
	req, err := http.NewRequestWithContext(h.T.Context(), http.MethodGet, "https://"+h.Server.Addr().String()+path, nil)
	if err != nil {
		h.T.Fatal(err)
	}
	return req
}
