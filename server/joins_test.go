package server_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/control/controltest"
	"paas/server/servertest"
	"paas/store/codec"
	"paas/store/command"
)

func TestHostJoinsOnceAndGetsALostAnswerAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		for _, role := range []identity.Role{identity.RoleAgent, identity.RoleServer} {
			j, key := h.JoinString(role), servertest.NewKey(t)
			n, err := servertest.Enter(t, j, key, role)
			if err != nil {
				t.Fatal(err)
			}
			if n.Role != role || n.AuthorityFingerprint() != j.Fingerprint {
				t.Errorf("joined as %s of another authority", n)
			}
			rec, err := h.Server.Store.State().Node(n.ID)
			if err != nil || rec.Name != "new" || rec.Zone != "b" || rec.Server != (role == identity.RoleServer) ||
				rec.Labels["disk"] != "ssd" || rec.State != cluster.NodeUnknown {
				t.Errorf("its record is %+v, %v", rec, err)
			}
			again, err := servertest.Enter(t, j, key, role)
			if err != nil || again.ID != n.ID {
				t.Errorf("the same host asked again and became %v, %v", again, err)
			}
			if _, err := servertest.Enter(t, j, servertest.NewKey(t), role); cluster.KindOf(err) != cluster.KindUnauthenticated {
				t.Errorf("another host with the same string: %v", err)
			}
		}
		joins, err := h.Client.Joins(t.Context())
		if err != nil || len(joins) != 2 || !joins[0].Used() || !joins[1].Used() {
			t.Errorf("the list says %+v, %v", joins, err)
		}
	})
}

// TestNobodyJoinsAtALiveNodesAddress: it would be reached by nobody, and its string
// would be used up. Who is in already, and an address whose node is down, are no such case.
func TestNobodyJoinsAtALiveNodesAddress(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		j, key := h.JoinString(identity.RoleAgent), servertest.NewKey(t)
		ask := func(address string) error {
			_, _, err := api.JoinCluster(t.Context(), servertest.Dial, j, key,
				api.JoinRequest{Role: identity.RoleAgent, Name: "new", Zone: "b", Address: address})
			return err
		}
		taken, free := nodesOf(h)[0].Address, heldport.Address(t)
		servertest.WantKind(t, ask(taken), cluster.KindConflict, "address_taken")
		if err := ask(free); err != nil {
			t.Fatalf("the string is used up by a join that was refused: %v", err)
		}
		if err := ask(taken); err != nil {
			t.Errorf("the host that joined with it asks again: %v", err)
		}
		j, key = h.JoinString(identity.RoleAgent), servertest.NewKey(t)
		if err := ask(free); err != nil {
			t.Errorf("the address of a node that nobody hears: %v", err)
		}
	})
}

// 100 tries each with a string that is wrong, expired, replayed, revoked or for the
// other role: none gets in, and no try leaves anything behind.
func TestNoBadJoinStringLetsAnybodyIn(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		replayed := h.JoinString(identity.RoleAgent)
		if _, err := servertest.Enter(t, replayed, servertest.NewKey(t), identity.RoleAgent); err != nil {
			t.Fatal(err)
		}
		revoked := h.JoinString(identity.RoleAgent)
		if err := h.Client.RevokeJoin(ctx, revoked.ID); err != nil {
			t.Fatal(err)
		}
		wrong := h.JoinString(identity.RoleAgent)
		_, wrong.Secret, _ = identity.NewJoinSecret()
		unknown := wrong
		unknown.ID, unknown.Secret, _ = identity.NewJoinSecret()
		foreign := h.JoinString(identity.RoleAgent)
		foreign.Fingerprint = "sha256:" + strings.Repeat("0", 64)

		before := len(nodesOf(h))
		for name, x := range map[string]struct {
			join identity.JoinString
			role identity.Role
			kind cluster.Kind
		}{
			"replayed":                 {replayed, identity.RoleAgent, cluster.KindUnauthenticated},
			"revoked":                  {revoked, identity.RoleAgent, cluster.KindUnauthenticated},
			"wrong secret":             {wrong, identity.RoleAgent, cluster.KindUnauthenticated},
			"unknown ID":               {unknown, identity.RoleAgent, cluster.KindUnauthenticated},
			"expired":                  {expiredJoin(h), identity.RoleAgent, cluster.KindUnauthenticated},
			"an agent's for a server":  {h.JoinString(identity.RoleAgent), identity.RoleServer, cluster.KindForbidden},
			"a server's for an agent":  {h.JoinString(identity.RoleServer), identity.RoleAgent, cluster.KindForbidden},
			"another cluster's":        {foreign, identity.RoleAgent, cluster.KindUnauthenticated},
			"an agent's for no role":   {h.JoinString(identity.RoleAgent), identity.RoleNone, cluster.KindInvalid},
			"a server's for no role":   {h.JoinString(identity.RoleServer), identity.RoleNone, cluster.KindInvalid},
			"somebody's empty secret":  {identity.JoinString{Addresses: wrong.Addresses, Fingerprint: wrong.Fingerprint, ID: wrong.ID}, identity.RoleAgent, cluster.KindUnauthenticated},
			"the secret of another ID": {identity.JoinString{Addresses: wrong.Addresses, Fingerprint: wrong.Fingerprint, ID: wrong.ID, Secret: replayed.Secret}, identity.RoleAgent, cluster.KindUnauthenticated},
		} {
			ask := askerToJoin(h, x.join, servertest.NewKey(t), x.role)
			for range 100 {
				joined, err := ask()
				if err == nil {
					t.Fatalf("%s: somebody got in as %s", name, joined.Node)
				}
				if e := (*cluster.Error)(nil); !errors.As(err, &e) || e.Kind != x.kind && e.Code != "throttled" {
					t.Fatalf("%s: got %v, want kind %s", name, err, x.kind)
				}
			}
		}
		if after := len(nodesOf(h)); after != before {
			t.Errorf("there are %d nodes in place of %d", after, before)
		}
	})
}

// askerToJoin returns a function that sends one join request, without the retries of JoinCluster.
func askerToJoin(h *servertest.Host, j identity.JoinString, key *identity.Key, role identity.Role) func() (*api.Joined, error) {
	h.T.Helper()
	c := h.NewClient(api.ClientConfig{TLS: j.ClientConfig()})
	h.T.Cleanup(func() { c.Close() })
	csr, err := key.Request()
	if err != nil {
		h.T.Fatal(err)
	}
	return func() (*api.Joined, error) {
		return c.Join(h.T.Context(), api.JoinRequest{ID: j.ID, Secret: j.Secret, CSR: csr, Role: role, Name: "new", Zone: "b"})
	}
}

// expiredJoin makes a join string whose time is over.
func expiredJoin(h *servertest.Host) identity.JoinString {
	h.T.Helper()
	j := h.JoinString(identity.RoleAgent)
	id, secret, hash := identity.NewJoinSecret()
	past := time.Now().UTC().Add(-2 * time.Hour)
	h.Propose(command.CreateJoin{By: command.By{Actor: "tester", At: past},
		Join: cluster.Join{ID: id, Hash: hash, ExpiresAt: past.Add(time.Hour)}})
	j.ID, j.Secret = id, secret
	return j
}

func nodesOf(h *servertest.Host) []api.NodeInfo {
	h.T.Helper()
	nodes, err := h.Client.Nodes(h.T.Context())
	if err != nil {
		h.T.Fatal(err)
	}
	return nodes
}

func TestJoinStringsAreMadeWithinLimits(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		for _, in := range []api.CreateJoin{{}, {Role: identity.RoleNone}, {Role: identity.RoleAgent, TTL: time.Second},
			{Role: identity.RoleAgent, TTL: server.MaxJoinLife + time.Second}} {
			_, err := h.Client.CreateJoin(t.Context(), in)
			servertest.WantKind(t, err, cluster.KindInvalid, "")
		}
		made, err := h.Client.CreateJoin(t.Context(), api.CreateJoin{Role: identity.RoleServer})
		if err != nil || !made.Server || made.CreatedBy != "tester" || made.ExpiresAt.Sub(made.CreatedAt) != server.DefaultJoinLife {
			t.Fatalf("made %+v, %v", made, err)
		}
		// Nothing that is kept or told holds the secret.
		j, err := identity.ParseJoinString(made.Text)
		if err != nil {
			t.Fatal(err)
		}
		export, err := codec.Export(h.Server.Store.State())
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(export)+h.Log.String(), j.Secret.Reveal()) {
			t.Error("the secret is in the export or in the log")
		}
	})
}

func TestFirstHostsStringsAreShownWhileItIsAlone(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		if _, _, err := h.Server.FirstJoins(ctx); err != nil {
			t.Fatal(err)
		}
		forServer, forAgent, err := h.Server.FirstJoins(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if joins, err := h.Client.Joins(ctx); err != nil || len(joins) != 2 {
			t.Errorf("strings that nobody used pile up: %+v, %v", joins, err)
		}
		for role, made := range map[identity.Role]*api.NewJoin{identity.RoleServer: forServer, identity.RoleAgent: forAgent} {
			j, err := identity.ParseJoinString(made.Text)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := servertest.Enter(t, j, servertest.NewKey(t), role); err != nil {
				t.Errorf("the string for a role %s: %v", role, err)
			}
		}
		if forServer, forAgent, err = h.Server.FirstJoins(ctx); forServer != nil || forAgent != nil || err != nil {
			t.Errorf("strings are shown in a cluster of several hosts: %v %v %v", forServer, forAgent, err)
		}
	})
}

// A join string names several servers: one that is down, or somebody else by now,
// keeps no host out. When none is left, the text says what to look at.
func TestHostAsksTheNextServer(t *testing.T) {
	t.Parallel()
	h, stranger := servertest.NewHost(t), servertest.NewHost(t)
	closed := heldport.Address(t)
	plain := listenPlain(t)
	j := h.JoinString(identity.RoleAgent)
	good := j.Addresses[0]
	j.Addresses = []string{closed, plain, stranger.Server.Addr().String(), good}
	if _, err := servertest.Enter(t, j, servertest.NewKey(t), identity.RoleAgent); err != nil {
		t.Errorf("the last address was the right one: %v", err)
	}
	for address, want := range map[string]struct{ code, hint string }{
		closed:                          {"unreachable", "firewall"},
		plain:                           {"tls", "has the wrong address"},
		stranger.Server.Addr().String(): {identity.CodeStranger, "of the intended cluster"},
	} {
		j.Addresses = []string{address}
		_, err := servertest.Enter(t, j, servertest.NewKey(t), identity.RoleAgent)
		var e *cluster.Error
		if !errors.As(err, &e) || e.Code != want.code || !strings.Contains(e.Hint, want.hint) || !strings.Contains(e.Error(), address) {
			t.Errorf("%s: got %v, hint %q; want code %s, and the address named", address, err, e.Hint, want.code)
		}
	}
}

// listenPlain is something that answers, and speaks no TLS.
func listenPlain(t testing.TB) string {
	t.Helper()
	srv := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(srv.Close)
	return srv.Listener.Addr().String()
}

// TestAHostForItselfMakesNoJoinString: nobody could ever use one of "paas up".
func TestAHostForItselfMakesNoJoinString(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		alone := server.JoinsOfALoneServer(controltest.New(t))
		_, err := alone.CreateJoin(t.Context(), api.CreateJoin{Role: identity.RoleAgent})
		servertest.WantKind(t, err, cluster.KindConflict, "alone")
		forServer, forAgent, err := alone.First(t.Context())
		if err != nil || forServer != nil || forAgent != nil {
			t.Errorf("its console shows %v, %v, %v", forServer, forAgent, err)
		}
	})
}
