package gateway

import (
	"net"
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestAnAppIsCalledWhileAConnectionIsOpen(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	var a activity
	now := time.Now()
	after := func(d time.Duration, want ...cluster.AppName) {
		t.Helper()
		if now = now.Add(d); !slices.Equal(a.report(now), want) {
			t.Errorf("after %s, want %q", d, want)
		}
	}
	after(0)
	a.call("api", conn)
	after(time.Second, "api")
	after(time.Second)
	after(scanInterval, "api")
	_ = client.Close()
	_, _ = conn.Read(make([]byte, 1)) // returns when the FIN has arrived
	after(scanInterval)
	if len(a.open) > 0 {
		t.Errorf("still tracked: %v", a.open)
	}
}
