package integration

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/routeset"
	"paas/server/control"
	"paas/server/fleet"
	"paas/server/servertest"
	"paas/store/command"
)

func TestNodeGoesDownAndComesBack(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		state := func() cluster.NodeState {
			nodes, err := h.Client.Nodes(t.Context())
			if err != nil || len(nodes) != 1 {
				t.Fatalf("nodes: %+v %v", nodes, err)
			}
			return nodes[0].State
		}
		began := h.Server.Components().Fleet.LastHeartbeat(h.Server.Self) // the lease runs from the last heartbeat
		h.StopAgent()
		h.Await("the node is down", func() bool { return state() == cluster.NodeDown })
		if took := time.Since(began); took < mesh.NodeLease || took > mesh.NodeLease+20*time.Second {
			t.Errorf("it took %v", took)
		}
		h.StartAgent()
		h.Await("the node is up", func() bool { return state() == cluster.NodeUp })
		h.Await("the app runs", func() bool { return h.Agent.Running("blog") == 1 })
	})
}

// TestSilentReplicasAreListed: what routers know of replicas that answer nothing
// comes to people, until they answer again.
func TestSilentReplicasAreListed(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		since := time.Now().Add(-30 * time.Second).UTC()
		listed := func() api.AllocationInfo {
			list, err := h.Client.Processes(t.Context(), "blog")
			if err != nil || len(list.Allocations) != 1 {
				t.Fatalf("%+v, %v", list, err)
			}
			return list.Allocations[0]
		}
		silent := map[cluster.AllocationID]time.Time{listed().ID: since, "a-other": since}
		h.Agent.SetRouterStatus(cluster.RouterStatus{Silent: silent})
		h.Await("the replica is listed as silent", func() bool { return listed().SilentSince.Equal(since) })
		h.Agent.SetRouterStatus(cluster.RouterStatus{})
		h.Await("the replica is listed as before", func() bool { return listed().SilentSince.IsZero() })
	})
}

// TestDesiredChangesOnlyForWhomItConcerns: what has nothing to do with a node or
// the routes sends nothing to it.
func TestDesiredChangesOnlyForWhomItConcerns(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.MustSettle("blog")
		a := fleet.NewAssigner(h.Server.Plane)
		look := func() (*mesh.AssignmentSet, *routeset.Set) {
			all, _, err := a.DesiredFor(h.Server.Store.State(), h.Server.Self)
			if err != nil {
				t.Fatal(err)
			}
			return all.Assignments, all.Routes
		}
		set, table := look()
		if len(set.Assignments) != 1 || len(table.Table().Routes) != 2 || len(table.Of("blog").Routes[0].Upstreams) != 1 { // the app's, and the cluster's own
			t.Fatalf("%+v %+v", set, table)
		}
		if _, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeRead}); err != nil {
			t.Fatal(err)
		}
		if s, r := look(); s != set || r != table {
			t.Error("a token changed what a node should have")
		}
		h.CreateApp("shop")
		s, r := look()
		if s != set || r == table || r.Index <= table.Index {
			t.Error("a new app without replicas has a route, and no assignments")
		}
		h.Scale("blog", "web", 2)
		h.Await("a second replica is assigned", func() bool { s, _ := look(); return len(s.Assignments) == 2 && s.Index > set.Index })
	})
}

func TestCertificateStorage(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		s := h.Session()
		if _, _, err := s.LoadFile(ctx, "acme/key.pem"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("absent file: %v", err)
		}
		secret := []byte("-----PRIVATE canary-----")
		if err := s.StoreFile(ctx, "acme/key.pem", secret); err != nil {
			t.Fatal(err)
		}
		if got, at, err := s.LoadFile(ctx, "acme/key.pem"); err != nil || !bytes.Equal(got, secret) || time.Since(at) > time.Minute {
			t.Errorf("%q %v %v", got, at, err)
		}
		if keys, err := s.ListFiles(ctx, "acme/"); err != nil || len(keys) != 1 {
			t.Errorf("%v %v", keys, err)
		}
		f, _ := h.Server.Store.State().File("acme/key.pem")
		if bytes.Contains(f.Value.Box, []byte("canary")) {
			t.Error("the state holds plaintext")
		}
		if err := s.Lock(ctx, "issue", "router-1", time.Minute); err != nil {
			t.Fatal(err)
		}
		servertest.WantKind(t, s.Lock(ctx, "issue", "router-2", time.Minute), cluster.KindConflict, "")
		if err := errors.Join(s.Lock(ctx, "issue", "router-1", 0), s.Lock(ctx, "issue", "router-2", time.Minute)); err != nil {
			t.Error(err)
		}
		if err := s.DeleteFile(ctx, "acme/key.pem"); err != nil {
			t.Error(err)
		}
	})
}

func TestEdgeCertificatesOnlyForRoutes(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		s := h.Session()
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		sign := func(host string) ([]byte, error) {
			csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{host}}, key)
			if err != nil {
				t.Fatal(err)
			}
			return s.SignEdge(t.Context(), csr)
		}
		chain, err := sign("blog.localhost")
		if err != nil {
			t.Fatal(err)
		}
		block, _ := pem.Decode(chain)
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		status, err := h.Client.Status(t.Context())
		pool := x509.NewCertPool()
		if err != nil || !pool.AppendCertsFromPEM([]byte(status.EdgeCA)) {
			t.Fatalf("status: %+v %v", status, err)
		}
		if _, err := cert.Verify(x509.VerifyOptions{Roots: pool, DNSName: "blog.localhost"}); err != nil {
			t.Error(err)
		}
		if _, err := sign("*.localhost"); err != nil {
			t.Errorf("the fallback of routers: %v", err)
		}
		if _, err := sign("localhost"); err != nil {
			t.Errorf("the dashboard's name: %v", err)
		}
		for _, host := range []string{"shop.localhost", "example.com", "paas", "blog.localhost.evil.example", "*", "*.com", "*.blog.localhost", "x.*.localhost"} {
			if _, err := sign(host); err == nil {
				t.Errorf("%s was signed", host)
			}
		}
		// A public host is served so until the ACME server has signed its own.
		h.ACME = mesh.ACMESettings{Directory: "https://acme.example.com/directory", Email: "ops@example.com"}
		h.Restart()
		if _, err := h.Client.AddDomain(t.Context(), "blog", api.AddDomain{Host: "blog.example.com"}); err != nil {
			t.Fatal(err)
		}
		h.Await("a public host is signed", func() bool {
			s = h.Session() // the node's agent may come back in between and end this one
			_, err := sign("blog.example.com")
			return err == nil
		})
	})
}

func TestConfigRevealIsAudited(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		if _, err := h.Client.ChangeConfig(ctx, "blog", api.ChangeConfig{Set: map[string]cluster.Redacted{"KEY": "canary"}}); err != nil {
			t.Fatal(err)
		}
		if _, err := h.Client.ConfigValue(ctx, "blog", "KEY"); err != nil {
			t.Fatal(err)
		}
		events, err := h.Client.Events(ctx, "blog", 1)
		if err != nil || len(events) != 1 || events[0].Action != "config.revealed" || events[0].Actor != "tester" || events[0].Target != "KEY" {
			t.Errorf("events: %+v %v", events, err)
		}
		var export strings.Builder
		if err := h.Client.Export(ctx, &export); err != nil || strings.Contains(export.String(), "canary") || !strings.Contains(export.String(), "blog") {
			t.Errorf("export: %v\n%s", err, export.String())
		}
		if strings.Contains(h.Log.String(), "canary") {
			t.Error("the log holds a config value")
		}
	})
}

// TestOperatorsTakeANodeOutOfService: through the API, on a cluster of one node that
// has nowhere to drain to.
func TestOperatorsTakeANodeOutOfService(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Scale("blog", "web", 3)
		h.MustSettle("blog")
		nodes, err := h.Client.Nodes(ctx)
		if err != nil || len(nodes) != 1 || nodes[0].LastHeard.IsZero() {
			t.Fatalf("nodes: %+v, %v", nodes, err)
		}
		name := nodes[0].Name
		if err := h.Client.WatchDrain(ctx, name, nil); cluster.KindOf(err) != cluster.KindConflict {
			t.Errorf("a node that does not drain is watched: %v", err)
		}
		n, err := h.Client.UpdateNode(ctx, string(nodes[0].ID)[:6], api.UpdateNode{Schedule: cluster.ScheduleDraining, SetLabels: map[string]string{"disk": "ssd"}})
		if err != nil || !n.Draining || n.AllLabels["disk"] != "ssd" || len(n.Replicas) != 3 {
			t.Fatalf("%+v, %v", n, err)
		}
		err = h.Client.WatchDrain(ctx, name, nil)
		var e *cluster.Error
		if !errors.As(err, &e) || e.Kind != cluster.KindUnplaceable || !strings.Contains(e.Reason, "blog web.1, blog web.2, blog web.3: "+name) || !strings.Contains(e.Reason, "draining") {
			t.Errorf("a drain with nowhere to go: %v", err)
		}
		list, err := h.Client.Processes(ctx, "blog")
		if err != nil || len(list.Unplaced) != 3 || list.Unplaced[0].Slot != 1 || list.Unplaced[2].Slot != 3 {
			t.Errorf("ps: %+v, %v", list, err)
		}
		if n, err = h.Client.Node(ctx, name); err != nil || len(n.Replicas[0].Stays) == 0 {
			t.Errorf("info: %+v, %v", n, err)
		}
		if _, err := h.Client.RemoveNode(ctx, name, api.RemoveNode{Force: true}); cluster.KindOf(err) != cluster.KindConflict {
			t.Errorf("the only server was removed: %v", err)
		}
		if n, err = h.Client.UpdateNode(ctx, name, api.UpdateNode{Schedule: cluster.ScheduleOpen}); err != nil || n.Draining {
			t.Errorf("uncordon: %+v, %v", n, err)
		}
		if _, err := h.Client.UpdateNode(ctx, name, api.UpdateNode{}); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("no change at all: %v", err)
		}
		if _, err := h.Client.Node(ctx, "nobody"); cluster.KindOf(err) != cluster.KindNotFound {
			t.Errorf("no such node: %v", err)
		}
	})
}

// TestARemovedNodeIsForgotten: what its router said counts no more.
func TestARemovedNodeIsForgotten(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		f := h.Server.Components().Fleet
		n := cluster.Node{ID: "0000000000000001", Name: "gone", Zone: "a", Router: true}
		h.Propose(command.RegisterNode{By: control.Platform(), Node: n})
		h.Await("the router is heard", func() bool { // a pass over the state before forgets it as a stranger
			f.NodeAlive(n.ID, mesh.Heartbeat{})
			if err := f.NodeRouter(t.Context(), cluster.RouterStatus{Node: n.ID, Silent: map[cluster.AllocationID]time.Time{"a-1": time.Now()}}); err != nil {
				t.Fatal(err)
			}
			return len(f.SilentReplicas()) == 1
		})
		h.Propose(command.RemoveNode{By: control.Platform(), ID: n.ID, Until: time.Now().Add(time.Hour), Force: true})
		h.Await("nothing is left of it", func() bool { return len(f.SilentReplicas()) == 0 && f.LastHeartbeat(n.ID).IsZero() })
	})
}

// TestNobodySpeaksForAnotherHostsReplicas: last words of a replica count only if its
// own host says them.
func TestNobodySpeaksForAnotherHostsReplicas(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		list, err := h.Client.Processes(t.Context(), "blog")
		if err != nil || len(list.Allocations) != 1 {
			t.Fatalf("%+v, %v", list, err)
		}
		id, f := list.Allocations[0].ID, h.Server.Components().Fleet
		for want, node := range []cluster.NodeID{"0000000000000001", h.Server.Self} {
			said := mesh.Observed{ID: id, Observation: list.Allocations[0].Observed, Log: []string{"words"}}
			if err := f.NodeObserved(t.Context(), node, mesh.News{Observed: []mesh.Observed{said}}); err != nil {
				t.Fatal(err)
			}
			if got := len(f.CrashLogs().Of(t.Context(), node, id)); got != want {
				t.Errorf("node %s said something of a replica of %s: %d lines are kept, want %d", node, h.Server.Self, got, want)
			}
		}
	})
}

// TestARolloutThatNobodyLedIsNotLate: its last step forward was an hour ago, and
// there has been a leader for a moment.
func TestARolloutThatNobodyLedIsNotLate(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.MustDeploy("blog", servertest.Procfile("web: ok # again\n"))
		hourAgo := command.By{Actor: "tester", At: time.Now().Add(-time.Hour).UTC()}
		h.Propose(command.Rollback{By: hourAgo, App: "blog", To: 1})
		if x := h.Deployment("blog"); x.State != cluster.DeploymentSucceeded {
			t.Errorf("the deployment has %s: %+v", x.State, x.Failure)
		}
	})
}
