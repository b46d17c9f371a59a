package mesh

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/memnet"
)

// certificates returns the identities of a server and a node of one cluster.
func certificates(t *testing.T) (server, node *identity.Node) {
	t.Helper()
	ca := identitytest.Authority(t, "test")
	server = identitytest.Node(t, ca, "00000000000000ff", identity.RoleServer, net.IPv4(127, 0, 0, 1))
	node = identitytest.Node(t, ca, testNode, identity.RoleAgent)
	return server, node
}

// The same session as under fake time, over the connections of production, and
// nothing of it is left when both ends return.
//
// It runs in a bubble, too, for the sake of the others: yamux leaves a timer for
// each stream that only one side closed, and what that timer does takes another
// one out of a pool of the whole process. From real time it would fire in the
// middle of a later test's bubble, and the runtime ends a process for that. The
// bubble's clock stands still while sockets are open, so no timeout can expire.
func TestSessionOverMutualTLSLeavesNothing(t *testing.T) {
	memnet.Test(t, sessionOverMutualTLS)
}

func sessionOverMutualTLS(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	serverID, nodeID := certificates(t)
	l := fixture.Listen(t)
	w := newWorld()
	w.want(1, 1)
	s := newSessionServer(w)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	served := make(chan error, 1)
	go func() { served <- serveOne(ctx, l, serverID, s) }()
	conn, err := tls.Dial("tcp", l.Addr().String(), nodeID.ClientConfig(ALPNSession))
	if err != nil {
		t.Fatal(err)
	}
	calls := &nodeCalls{ended: make(chan error, 10)}
	agent, err := NewAgentSession(t.Context(),
		SessionConfig{Conn: conn, Hello: Hello{Node: cluster.Node{ID: testNode}}, Calls: calls,
			Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	got, ran := make(chan Desired, 10), make(chan error, 1)
	go func() { ran <- agent.Run(ctx, func(d Desired) { got <- d }) }()
	if d := await.Receive(t, "the first set", got); d.Assignments == nil && d.Routes == nil {
		t.Errorf("got %+v", d)
	}
	checkServerCalls(t, agent)
	node, err := s.Node(testNode)
	if err != nil {
		t.Fatal(err)
	}
	checkNodeCalls(t, node, calls)
	if err := agent.Report([]Observed{{ID: "a-1"}}); err != nil {
		t.Error(err)
	}
	stop()
	if err := await.Receive(t, "the agent", ran); !errors.Is(err, context.Canceled) {
		t.Errorf("run: got %v", err)
	}
	if err := await.Receive(t, "the server", served); !errors.Is(err, context.Canceled) {
		t.Errorf("serve: got %v", err)
	}
	_ = l.Close()
	<-time.After(sessionCloseWait + NodeLease) // the streams' timers fire here, in fake time
}

// serveOne serves the first session that arrives at l.
func serveOne(ctx context.Context, l net.Listener, id *identity.Node, s *SessionServer) error {
	raw, err := l.Accept()
	if err != nil {
		return err
	}
	conn := tls.Server(raw, id.ServerConfig(ALPNSession))
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	node, role, err := identity.PeerNode(conn.ConnectionState())
	if err != nil {
		return err
	}
	return s.Serve(ctx, conn, Peer{node, role})
}

func FuzzSessionMessage(f *testing.F) {
	for _, v := range []any{message{Heartbeat: true}, message{Hello: &Hello{Node: cluster.Node{ID: testNode}}},
		message{Observed: []Observed{{ID: "a-1"}}},
		message{Assignments: &AssignmentSet{Index: 1, Assignments: []Assignment{{ID: "a-1"}}}}, callRequest{Method: "logs"}, callReply{Error: toWire(errors.New("x"))}} {
		body, err := Marshal(v)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(append([]byte{0, 0, byte(len(body) >> 8), byte(len(body))}, body...))
	}
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Add([]byte{0, 0xff, 0xff, 0xff, 0x9b, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, wire []byte) {
		body, _ := readBody(strings.NewReader(string(wire)), maxMessage, nil)
		var m message
		if Unmarshal(body, &m) == nil {
			if _, err := Marshal(m); err != nil {
				t.Errorf("%x does not survive: %v", wire, err)
			}
		}
		var q callRequest
		_ = Unmarshal(body, &q)
		var r callReply
		if Unmarshal(body, &r) == nil {
			_ = r.Error.err()
		}
	})
}
