package udp

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
)

// echoConn returns a Conn to a replica that returns each datagram.
func echoConn() Conn {
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(far, far) }()
	return OverStream(near)
}

func TestFlowsAreBoundedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := NewTable[int](16)
		send := func(owner string, key int) {
			table.Send(t.Context(), key, []byte("x"), func() Path {
				return Path{Owner: owner, Dial: func(context.Context) (Conn, error) { return echoConn(), nil },
					Reply: func([]byte) error { return nil }}
			})
			synctest.Wait()
		}
		send("dns", 0)
		for key := range 100 {
			send("dns", key)
		}
		send("game", 100)
		table.mu.Lock()
		if len(table.flows) != 9 || table.flows[0] == nil || table.flows[99] == nil || table.flows[100] == nil {
			t.Errorf("after a flood: %v", table.flows)
		}
		table.mu.Unlock()
		for i, idle := range []time.Duration{shortIdle, longIdle - shortIdle} {
			time.Sleep(idle)
			synctest.Wait()
			table.mu.Lock()
			if len(table.flows) != 1-i || len(table.owners) != 1-i {
				t.Errorf("after another %s: %v", idle, table.flows)
			}
			table.mu.Unlock()
		}
	})
}

func TestAFlowWaitsForTheNextReplicaWithoutLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var release, dials atomic.Int32
		table, replies := NewTable[int](2), make(chan string, 3)
		path := Path{Reply: func(d []byte) error { replies <- string(d); return nil }, Dial: func(context.Context) (Conn, error) {
			if dials.Add(1) == 2 {
				return nil, ErrNoReplica
			}
			own := release.Load()
			return While(echoConn(), func() bool { return release.Load() == own }), nil
		}}
		for i, text := range []string{"a", "b", "c"} {
			release.Store(int32(i / 2))
			table.Send(t.Context(), 0, []byte(text), func() Path { return path })
			if got := <-replies; got != text {
				t.Errorf("sent %q, got %q", text, got)
			}
		}
		if dials.Load() != 3 {
			t.Errorf("%d dials", dials.Load())
		}
	})
}

func TestRepliesKeepTheirSizeAndComeFromTheAddressThatWasUsed(t *testing.T) {
	replica, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer replica.Close()
	go func() {
		for buffer := make([]byte, MaxDatagramBytes); ; {
			n, from, err := replica.ReadFrom(buffer)
			if err != nil {
				return
			}
			_, _ = replica.WriteTo(buffer[:n], from)
		}
	}()
	at := replica.LocalAddr().(*net.UDPAddr).AddrPort()
	p := New(Config{MaxFlows: 8, Changed: func() {}, Logger: slog.New(slog.DiscardHandler),
		Dial: func(context.Context, cluster.NodeID, cluster.AppName, int) (Conn, error) { return Dial(at) }})
	route := cluster.PortRoute{App: "dns", Nodes: []cluster.PortNode{{}}, Sleeps: true, // the kernel chooses for port 0
		PublicPort: cluster.PublicPort{Allow: []string{"127.0.0.0/8"}}}
	p.SetRoutes([]cluster.PortRoute{route, {PublicPort: cluster.PublicPort{Public: int(at.Port())}}})
	go func() { _ = p.Run(t.Context()) }()
	await.True(t, "a report of the port in use", func() bool { return p.Unbound()[int(at.Port())] != "" })
	port := p.sockets[":0"].LocalAddr().(*net.UDPAddr).AddrPort().Port()
	conn, err := Dial(netip.AddrPortFrom(netip.MustParseAddr("127.0.0.9"), port)) // it ignores other sources
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.(socketConn).SetDeadline(time.Now().Add(20 * time.Second))
	for _, size := range []int{1, 0, 65507, 1400} {
		text := strings.Repeat("x", size)
		_ = conn.Send([]byte(text))
		if got, err := conn.Receive(); err != nil || string(got) != text {
			t.Fatalf("sent %d bytes, got %d: %v", size, len(got), err)
		}
	}
	if len(p.Called()) != 1 || p.admit(0, netip.MustParseAddr("192.0.2.1")) != nil || len(p.Called()) != 0 {
		t.Error("exactly the allowed clients must reach and wake the app")
	}
}

func TestTheWaitForAReplicaIncludesTheWaitForOtherDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := NewTable[int](4096)
		path := Path{Dial: func(context.Context) (Conn, error) { time.Sleep(nodeTime); return nil, ErrNoReplica }}
		for key := range 1000 {
			table.Send(t.Context(), key, nil, func() Path { return path })
		}
		began := time.Now()
		table.Wait()
		if time.Since(began) > waitTime+nodeTime {
			t.Errorf("datagrams waited for %s", time.Since(began))
		}
	})
}
