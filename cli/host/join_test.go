package host

import (
	"encoding/json"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/cli/clitest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/server"
)

// servesHere is somebody who works for a's cluster on this host, with the state in the
// directory that is returned.
func servesHere(t *testing.T, a *identity.Authority) (dir string, me *identity.Node) {
	t.Helper()
	dir = t.TempDir()
	me, err := a.NewNode(cluster.NodeID(identity.NewID()), identity.RoleAgent, nil, time.Now())
	if err == nil {
		err = me.Save(filepath.Join(dir, "node"))
	}
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: "@paas/cluster/" + identity.NewID()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	fixture.Serve(l, func(conn net.Conn) {
		_, _ = io.WriteString(conn, dir)
	})
	return dir, me
}

// TestNoStringIsUsedUpOnAHostOfTheCluster: a second process for it could not run.
func TestNoStringIsUsedUpOnAHostOfTheCluster(t *testing.T) {
	ours := identitytest.Authority(t, "test")
	public := netip.MustParseAddr("192.0.2.20")
	if err := checkJoin(clitest.JoinString(ours), public); err != nil {
		t.Fatalf("a new host: %v", err)
	}
	dir, me := servesHere(t, ours)
	err := checkJoin(clitest.JoinString(ours), public)
	if display.ExitCode(err) != display.ExitConflict || !strings.Contains(err.Error(), dir) ||
		!strings.Contains(err.Error(), string(me.ID)) || !strings.Contains(display.AsError(err).Hint, "it is still valid") {
		t.Errorf("a host that is in it: %v", err)
	}
	if err := checkJoin(clitest.JoinString(identitytest.Authority(t, "test")), public); err != nil {
		t.Errorf("another cluster: %v", err)
	}
}

// TestNamesakeIsWarnedOf on the host that joined, and of its own name alone.
func TestNamesakeIsWarnedOf(t *testing.T) {
	dir, me := servesHere(t, identitytest.Authority(t, "test"))
	for name, warns := range map[string]bool{"h1": true, "h2": false} {
		r := &cluster.Roster{Members: []cluster.Member{{ID: "0000000000000000", Name: name}, {ID: me.ID, Name: "h1"}}}
		if me.ID < r.Members[0].ID {
			t.Fatal("a roster is sorted")
		}
		var said strings.Builder
		in := &command.Invocation{Program: &command.Program{Out: &display.Output{Out: io.Discard, Err: &said}}}
		if err := warnNamesake(in, r, dir); err != nil || strings.Contains(said.String(), "is also named h1") != warns {
			t.Errorf("beside %s: %v, %q", name, err, said.String())
		}
	}
}

// TestAHostThatIsInNeedsNoString, and is told what to do if it was removed: the string is
// not looked at.
func TestAHostThatIsInNeedsNoString(t *testing.T) {
	ours := identitytest.Authority(t, "test")
	dir, _ := servesHere(t, ours)
	var said strings.Builder
	in := &command.Invocation{Program: &command.Program{Out: &display.Output{Out: io.Discard, Err: &said}}}
	if joins, err := needsJoin(in, clitest.JoinString(ours), dir, identity.RoleAgent); joins || err != nil {
		t.Fatalf("joins %t, %v", joins, err)
	}
	if got := said.String(); !strings.Contains(got, "no longer needed") ||
		!strings.Contains(got, "If the node was removed") || !strings.Contains(got, dir) {
		t.Errorf("it says %q", got)
	}
}

// The service keeps its join token. If servers refused to start with it after a long outage, the quorum would be lost.
func TestOnlyAnAgentMustRejoinAfterItsCertificateHasExpired(t *testing.T) {
	ours := identitytest.Authority(t, "test")
	in := &command.Invocation{Program: &command.Program{Out: &display.Output{Out: io.Discard, Err: io.Discard}}}
	for role, refused := range map[identity.Role]bool{identity.RoleAgent: true, identity.RoleServer: false} {
		dir := t.TempDir()
		n, err := ours.NewNode(cluster.NodeID(identity.NewID()), role, nil, time.Now().AddDate(0, 0, -40))
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Save(filepath.Join(dir, "node")); err != nil {
			t.Fatal(err)
		}
		joins, err := needsJoin(in, clitest.JoinString(ours), dir, role)
		if joins {
			t.Errorf("the %s would join again", role)
		}
		if refused && !cluster.HasCode(err, "certificate_expired") || !refused && err != nil {
			t.Errorf("the %s got the error %v", role, err)
		}
	}
}

// TestAServerOnLoopbackIsAlone: nobody else can join it. One that has others does not
// go there.
func TestAServerOnLoopbackIsAlone(t *testing.T) {
	single, several := t.TempDir(), t.TempDir()
	me, err := identitytest.Authority(t, "test").NewNode("0123456789abcdef", identity.RoleServer, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	roster := cluster.Roster{Members: []cluster.Member{{ID: me.ID, Server: true}}}
	for dir, other := range map[string]cluster.NodeID{single: "", several: "fedcba9876543210"} {
		if other != "" {
			roster.Members = append(roster.Members, cluster.Member{ID: other})
		}
		data, err := json.Marshal(roster)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, "roster.json"), data, 0o600)
		}
		if err == nil {
			err = me.Save(filepath.Join(dir, "node"))
		}
		if err != nil {
			t.Fatal(err)
		}
		roster.Members = roster.Members[:1]
	}
	for _, c := range []struct {
		dir, listen, advertise string
		alone                  bool
		code                   int
	}{
		{t.TempDir(), "127.0.0.1:7443", "", true, display.ExitOK},
		{single, "0.0.0.0:7443", "127.0.0.1", true, display.ExitOK},
		{single, "0.0.0.0:7443", "192.0.2.20", false, display.ExitOK},
		{single, "127.0.0.1:7443", "192.0.2.20", false, display.ExitOK},
		{several, "0.0.0.0:7443", "192.0.2.20", false, display.ExitOK},
		{several, "0.0.0.0:7443", "", false, display.ExitOK},
		{several, "0.0.0.0:7443", "127.0.0.1", true, display.ExitUsage},
		{several, "127.0.0.1:7443", "", true, display.ExitUsage},
	} {
		got, err := isLoopbackOnly(server.Config{Dir: c.dir, Listen: c.listen, Advertise: c.advertise})
		if err != nil && display.ExitCode(err) != c.code || err == nil && (c.code != display.ExitOK || got != c.alone) {
			t.Errorf("%+v: alone %t, %v", c, got, err)
		}
	}
}

func TestCheckJoinRefusesUnreachableAddresses(t *testing.T) {
	j := clitest.JoinString(identitytest.Authority(t, "test"))
	for _, ip := range []string{"127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::", "224.0.0.1",
		"ff02::1", "169.254.1.1", "fe80::1", "255.255.255.255"} {
		if err := checkJoin(j, netip.MustParseAddr(ip)); display.ExitCode(err) != display.ExitUsage {
			t.Errorf("%s, wherever it is from: %v", ip, err)
		}
		if err := checkAdvertised(ip, nil); (err == nil) != netip.MustParseAddr(ip).Unmap().IsLoopback() {
			t.Errorf("a server that is the only one, at %s: %v", ip, err)
		}
	}
	for _, ip := range []string{"192.0.2.20", "10.0.0.1", "2001:db8::1", "fd00::1"} {
		if err := checkJoin(j, netip.MustParseAddr(ip)); err != nil {
			t.Errorf("%s: %v", ip, err)
		}
	}
}

func TestIPAmongInterfaceAddresses(t *testing.T) {
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("10.77.0.2"), Mask: net.CIDRMask(24, 32)},
		&net.IPNet{IP: net.ParseIP("fd00::2"), Mask: net.CIDRMask(64, 128)}}
	for ip, want := range map[string]bool{"10.77.0.2": true, "::ffff:10.77.0.2": true, "fd00::2": true,
		"10.77.0.9": false, "fd00::9": false} {
		if got := ipAmong(own, netip.MustParseAddr(ip)); got != want {
			t.Errorf("%s is this host's: %t", ip, got)
		}
	}
}
