package socket

import (
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"

	"paas/internal/testutil/heldport"
)

func TestSparePortsAreThoseThatConnectTakesLast(t *testing.T) {
	for _, c := range []struct {
		ephemeral, reserved string
		want                portSet
	}{
		{"32768\t32773\n", "\n", portSet{32769, 32771, 32773}},
		{"1025\t1029\n", "", portSet{1026, 1028}},
		{"65532\t65535\n", "", portSet{65533, 65535}},
		{"40000\t40011\n", "80,40001,40004-40007\n", portSet{40003, 40009, 40011}},
		{"40000\t40011\n", "all\n", nil},
		{"", "", nil},
	} {
		if got := parseSparePorts(c.ephemeral, c.reserved); !slices.Equal(got, c.want) {
			t.Errorf("%q without %q: %v, want %v", c.ephemeral, c.reserved, got, c.want)
		}
	}
}

func TestDialReusesAPortInTimeWaitButNoOpenOne(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	only := netip.MustParseAddrPort(heldport.Address(t)).Port()
	connect := func() (client *net.TCPConn, server net.Conn, port uint16) {
		t.Helper()
		client, err := portSet{only}.dial(t.Context(), l.Addr().String())
		if err == nil {
			server, err = l.Accept()
		}
		if err != nil {
			t.Fatal(err)
		}
		return client, server, client.LocalAddr().(*net.TCPAddr).AddrPort().Port()
	}
	closeFirst := func(client *net.TCPConn, server net.Conn) {
		_ = client.CloseWrite()
		_, _ = io.Copy(io.Discard, server)
		_ = server.Close()
		_, _ = io.Copy(io.Discard, client)
		_ = client.Close()
	}
	for round := range 3 {
		client, server, port := connect()
		if port != only {
			t.Errorf("round %d: port %d, want %d", round, port, only)
		}
		second, secondServer, port := connect()
		if port == only {
			t.Errorf("round %d: two connections have port %d", round, port)
		}
		closeFirst(second, secondServer)
		closeFirst(client, server)
	}
}

func TestThisHostHasSparePorts(t *testing.T) {
	if len(sparePorts()) == 0 {
		t.Error("no spare ports: the kernel's settings could not be read")
	}
}
