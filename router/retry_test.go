package router

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
)

// deaf is a replica that closes connections before it has read a request.
func deaf(t *testing.T, id cluster.AllocationID) cluster.Upstream {
	t.Helper()
	l := fixture.Listen(t)
	fixture.Serve(l, func(c net.Conn) {
		_, _ = c.Read(make([]byte, 1)) // the rest of the request is unread
	})
	return cluster.Upstream{Allocation: id, Zone: "a", Address: l.Addr().String()}
}

// mortal is a replica with a fault. A request for /die ends it, and one for /break ends the process
// that has the connection while others of the replica accept new ones.
type mortal struct {
	cluster.Upstream
	hits atomic.Int64 // requests that met the fault
}

func newMortal(t *testing.T, id cluster.AllocationID, protocol cluster.Protocol) *mortal {
	t.Helper()
	m := &mortal{}
	l, err := net.Listen("tcp", ownAddress()) // it refuses connections once the replica has ended
	if err != nil {
		t.Fatal(err)
	}
	s := &httptest.Server{Listener: l, Config: &http.Server{}}
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetHTTP1(protocol != cluster.ProtocolH2C)
	s.Config.Protocols.SetUnencryptedHTTP2(protocol == cluster.ProtocolH2C)
	var mu sync.Mutex
	var conns []net.Conn
	s.Config.ConnState = func(c net.Conn, state http.ConnState) {
		if state == http.StateNew {
			mu.Lock()
			defer mu.Unlock()
			conns = append(conns, c)
		}
	}
	s.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.URL.Path {
		case "/die":
			m.hits.Add(1)
			_ = s.Config.Close()
		case "/break":
			m.hits.Add(1)
			mu.Lock() // connections that are accepted from now on belong to other processes
			defer mu.Unlock()
			for _, c := range conns {
				_ = c.Close()
			}
			conns = nil
		}
		_, _ = io.WriteString(w, "x")
	})
	s.Start()
	t.Cleanup(s.Close)
	m.Upstream = cluster.Upstream{Allocation: id, Zone: "a", Address: s.Listener.Addr().String(), Protocol: protocol}
	return m
}

// A request that makes an app end meets one replica of it, whether the connection is new or had been idle.
func TestARequestEndsOneReplicaAtMost(t *testing.T) {
	for _, protocol := range []cluster.Protocol{0, cluster.ProtocolH2C} {
		for _, path := range []string{"/die", "/break"} {
			for _, before := range []int{0, 60} {
				t.Run(fmt.Sprintf("%s%s after %d", protocol, path, before), func(t *testing.T) {
					r := start(t, certstest.NewStore(t), nil)
					var all []*mortal
					var ups []cluster.Upstream
					for i := range 3 {
						m := newMortal(t, cluster.AllocationID(fmt.Sprintf("a-%d", i)), protocol)
						all, ups = append(all, m), append(ups, m.Upstream)
					}
					r.SetTable(tableOf(1, routeTo("a.localhost", ups...)))
					c := r.client(t)
					for range before {
						get(t, c, "https://a.localhost/")
					}
					if status, body := get(t, c, "https://a.localhost"+path); status != 502 || !strings.Contains(body, "H-broken") {
						t.Errorf("status = %d: %s", status, body)
					}
					met, hits := 0, int64(0)
					for _, m := range all {
						if n := m.hits.Load(); n > 0 {
							met, hits = met+1, hits+n
						}
					}
					if met != 1 || hits > 2 {
						t.Errorf("%d replicas got the request, %d times", met, hits)
					}
					for range 30 {
						if status, body := get(t, c, "https://a.localhost/"); status != 200 {
							t.Fatalf("afterwards: status = %d: %s", status, body)
						}
					}
				})
			}
		}
	}
}

// Requests that wait in a replica which ends by something else go to another one.
func TestUnreadRequestsGoToAnotherReplica(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", deaf(t, "a-1"), backend(t, "a-2", say("x")))))
	for range 50 {
		if status, body := get(t, r.client(t), "https://a.localhost/"); status != 200 {
			t.Fatalf("status = %d: %s", status, body)
		}
	}
	if r.Metrics().Retries == 0 {
		t.Error("no request met the replica that reads none")
	}
}
