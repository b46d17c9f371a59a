package engine

import (
	"bytes"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"paas/cluster"
)

func TestOnlyPortsThatOthersReachAreOffered(t *testing.T) {
	got := OfferedPorts("", "127.0.0.1:8443", "[::1]:8080", "0.0.0.0:443", "[::]:80", ":443", "10.0.0.1:7443", "nonsense", "10.0.0.1:99999")
	if want := []uint16{80, 443, 7443}; !slices.Equal(got, want) {
		t.Fatalf("offered %v, want %v", got, want)
	}
}

func TestFirewallMarkFollowsItsRules(t *testing.T) {
	one := Firewall{cluster: "0123456789abcdef", ports: []uint16{80}}
	two := Firewall{cluster: cluster.ClusterID("0123456789abcdef"), ports: []uint16{80, 443}}
	if slices.Equal(one.chains("docker0")[0].mark(), two.chains("docker0")[0].mark()) {
		t.Fatal("another set of ports has the same mark: the kernel's rules would not be renewed")
	}
	if !slices.Equal(one.chains("docker0")[0].mark(), one.chains("docker0")[0].mark()) {
		t.Fatal("the same rules have two marks: they would be written again and again")
	}
}

// TestRefusedNetworks reads the rules as the kernel does, on headers that are never sent.
func TestRefusedNetworks(t *testing.T) {
	chains := (&Firewall{cluster: "0123456789abcdef"}).ways("", nil)
	for address, want := range map[string]bool{
		"169.254.169.254":    true,
		"100.100.100.200":    true,
		"100.100.100.201":    false,
		"192.0.0.192":        true,
		"168.63.129.16":      true,
		"198.51.100.7":       false,
		"fd00:ec2::254":      true,
		"fd00:ec2::253":      false, // a resolver
		"fd20:ce::254":       true,
		"fd00:c1::a9fe:a9fe": true,
		"fd00:42::42":        true,
		"fd00:a9fe:a9fe::1":  true,
		"2001:db8::1":        false,
	} {
		to := netip.MustParseAddr(address)
		if got := slices.ContainsFunc(chains[1].rules, func(rule []expr.Any) bool { return meets(t, rule, to) }); got != want {
			t.Errorf("%s is refused: %t, want %t", address, got, want)
		}
	}
}

// meets reports whether a rule about the destination of packets holds for one. Rules about ports do not.
func meets(t *testing.T, rule []expr.Any, to netip.Addr) bool {
	t.Helper()
	proto, header := byte(unix.NFPROTO_IPV4), append(make([]byte, 16), to.AsSlice()...)
	if to.Is6() {
		proto, header = unix.NFPROTO_IPV6, append(make([]byte, 24), to.AsSlice()...)
	}
	var register []byte
	for _, e := range rule {
		switch e := e.(type) {
		case *expr.Meta:
			if e.Key != expr.MetaKeyNFPROTO {
				return false
			}
			register = []byte{proto}
		case *expr.Payload:
			register = slices.Clone(header[e.Offset : e.Offset+e.Len])
		case *expr.Bitwise:
			if len(e.Mask) != len(register) || len(e.Xor) != len(register) {
				t.Fatalf("a mask of %d bytes for %d", len(e.Mask), len(register))
			}
			for i := range register {
				register[i] = register[i]&e.Mask[i] ^ e.Xor[i]
			}
		case *expr.Cmp:
			if !bytes.Equal(register, e.Data) {
				return false
			}
		}
	}
	return true
}

func TestTheForwardingFilterHasOneMark(t *testing.T) {
	if one, two := forwardingChain(), forwardingChain(); !slices.Equal(one.mark(), two.mark()) {
		t.Error("the filter would be written again at each poll")
	}
}
