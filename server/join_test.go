package server_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store"
	"paas/store/command"
)

func TestAServerJoinsOnlyAfterTheFirstServerHasRegistered(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, registersAt := servertest.MakeHost(t, nil), time.Now().Add(time.Minute)
		h.Proposing = func(_ *store.Store, c command.Command) error {
			if _, registers := c.(command.RegisterNode); registers && time.Now().Before(registersAt) {
				return errors.New("the agent is slow")
			}
			return nil
		}
		h.Start()
		token, err := h.Server.NewAdminToken(t.Context(), "tester")
		h.Must(err)
		h.Client = h.As(token)
		j := h.JoinString(identity.RoleServer)
		c := servertest.InMemory(server.Config{Dir: filepath.Join(t.TempDir(), "data"), Listen: heldport.Address(t), Name: "new", Zone: "b"})

		_, err = server.Join(t.Context(), c, j)
		servertest.WantKind(t, err, cluster.KindUnavailable, "starting")
		if nodes := slices.Collect(h.Server.Store.State().Nodes()); len(nodes) > 0 {
			t.Errorf("node %s was admitted", nodes[0].Name)
		}

		servertest.PassTime(time.Until(registersAt) - 5*time.Second)
		h.Must(servertest.ErrorOf(server.Join(t.Context(), c, j)))
	})
}

func TestServerThatJoinsMayBeCutOffAnywhere(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		j := h.JoinString(identity.RoleServer)
		c := servertest.InMemory(server.Config{Dir: filepath.Join(t.TempDir(), "data"), Listen: heldport.Address(t), Name: "new", Zone: "b"})
		l := server.PathsOf(c.Dir)
		if _, err := server.Join(t.Context(), c, j); err != nil {
			t.Fatal(err)
		}
		first, err := identity.LoadNode(l.Node)
		if err != nil {
			t.Fatal(err)
		}
		// The key comes back as if the end had come before it was removed, and then file
		// after file is not there yet.
		again := filepath.Join(t.TempDir(), "again")
		for _, missing := range []string{"", l.Joined, l.Settings, l.SealKey, filepath.Join(l.Node, "node.pem")} {
			writeKeyOf(t, first, l.JoinKey)
			if missing != "" {
				if err := os.Rename(missing, again); err != nil {
					t.Fatal(err)
				}
			}
			_, err := server.New(server.Config{Dir: c.Dir, Listen: "127.0.0.1:0", Overrides: server.Overrides{Images: (&servertest.StubImages{}).Open}})
			servertest.WantKind(t, err, cluster.KindConflict, "join_unfinished")
			if _, err := server.Join(t.Context(), c, j); err != nil {
				t.Fatal(err)
			}
			n, err := identity.LoadNode(l.Node)
			if err != nil || n.ID != first.ID || n.Role != identity.RoleServer {
				t.Fatalf("without %q the host became %v, %v, not %v again", missing, n, err, first)
			}
			for _, file := range []string{l.Settings, l.SealKey, l.Roster, l.Joined} {
				if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
					t.Errorf("%s: %v, %v", file, info, err)
				}
			}
			if _, err := os.Stat(l.JoinKey); err == nil {
				t.Error("the key of the join is left behind")
			}
		}
	})
}

// writeKeyOf writes n's key to path, as a join does before it asks.
func writeKeyOf(t testing.TB, n *identity.Node, path string) {
	t.Helper()
	dir := t.TempDir()
	if err := n.Save(dir); err != nil {
		t.Fatal(err)
	}
	data := fixture.ReadFile(t, filepath.Join(dir, "node.pem"))
	at := lastBlock(data)
	fixture.WriteFile(t, path, data[at:])
}

// lastBlock is where the last PEM block of data begins.
func lastBlock(data []byte) int {
	at := 0
	for i := range data {
		if i+10 < len(data) && string(data[i:i+10]) == "-----BEGIN" {
			at = i
		}
	}
	return at
}

func TestServerDoesNotStartFromAnAgentsDirectory(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		n := identitytest.Node(t, h.Server.Trust().Authority(), cluster.NodeID(identity.NewID()), identity.RoleAgent)
		l := server.PathsOf(t.TempDir())
		if err := n.Save(l.Node); err != nil {
			t.Fatal(err)
		}
		_, err := server.New(server.Config{Dir: l.Dir, Listen: "127.0.0.1:0", Overrides: server.Overrides{Images: (&servertest.StubImages{}).Open}})
		servertest.WantKind(t, err, cluster.KindConflict, "role")
		if _, err := os.Stat(l.SealKey); err == nil {
			t.Error("a new cluster was begun in it")
		}
	})
}

// The cluster's keys are for servers: an agent of the cluster, one that was removed,
// and strangers do not get them.
func TestOnlyServersGetTheClustersKeys(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		self, err := h.Server.Store.State().Node(h.Server.Self)
		if err != nil {
			t.Fatal(err)
		}
		ask := func(n *identity.Node) (int, error) {
			d := &mesh.Dialer{Connect: servertest.Dial, Node: func() *identity.Node { return n }, Addresses: func(cluster.NodeID) []string { return []string{h.Server.Addr().String()} }}
			client := &http.Client{Transport: d.Transport(mesh.ALPNPeer, control.PeerDialTime)}
			defer client.CloseIdleConnections()
			res, err := client.Get("https://" + string(self.ID) + "/trust")
			if err != nil {
				return 0, err
			}
			return res.StatusCode, res.Body.Close()
		}
		server, err := servertest.Enter(t, h.JoinString(identity.RoleServer), servertest.NewKey(t), identity.RoleServer)
		if err != nil {
			t.Fatal(err)
		}
		agent, err := servertest.Enter(t, h.JoinString(identity.RoleAgent), servertest.NewKey(t), identity.RoleAgent)
		if err != nil {
			t.Fatal(err)
		}
		if code, err := ask(server); code != http.StatusOK || err != nil {
			t.Errorf("a server got %d, %v", code, err)
		}
		for range 100 {
			if code, err := ask(agent); code == http.StatusOK {
				t.Fatalf("an agent got the keys, %v", err)
			}
		}
	})
}
