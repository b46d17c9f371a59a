package router

import (
	"context"
	"io"
	"net"
	"net/netip"
	"strconv"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
)

func TestPublicPortsSurviveARestartWithoutAServer(t *testing.T) {
	t.Parallel()
	https, dir, store := netip.MustParseAddrPort(ownAddress()), certstest.TempDir(t), certstest.NewStore(t)
	configure := func(c *Config) {
		c.HTTPS, c.Dir = https.String(), dir
		c.DialPort = func(_ context.Context, node cluster.NodeID, app cluster.AppName, port int) (net.Conn, error) {
			near, far := net.Pipe()
			go func() {
				defer far.Close()
				_, _ = io.WriteString(far, string(node)+" "+string(app)+" "+strconv.Itoa(port))
			}()
			return near, nil
		}
	}
	free, taken := int(https.Port())+1, int(https.Port())
	table := &cluster.RouteTable{Index: 1}
	for _, port := range []int{taken, free} {
		table.Ports = append(table.Ports, cluster.PortRoute{App: "git", Nodes: []cluster.PortNode{{ID: "n2"}},
			PublicPort: cluster.PublicPort{Public: port, Target: 22, Allow: []string{"127.0.0.0/8"}}})
	}
	r := start(t, store, configure)
	r.SetTable(table)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}

	r = start(t, store, configure)
	await.True(t, "a report of the port in use", func() bool { return r.Status().Unbound[taken] != "" })
	conn := fixture.Dial(t, netip.AddrPortFrom(https.Addr(), uint16(free)).String())
	defer conn.Close()
	if got, err := io.ReadAll(conn); err != nil || string(got) != "n2 git 22" {
		t.Errorf("got %q, %v", got, err)
	}
}
