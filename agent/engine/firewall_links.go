package engine

import (
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"paas/cluster"
)

// gatewayPorts are the ports of the gateway for links on the cluster's bridge.
type gatewayPorts struct{ tcp, udp uint16 }

// linksChain names the chain that redirects to them.
const linksChain = "links"

// RedirectLinks redirects containers' packets for cluster.LinkNetwork to these ports of the host. The rules are in
// effect when it returns. It is safe for concurrent use.
func (f *Firewall) RedirectLinks(tcp, udp uint16) error {
	before := f.gateway.Swap(&gatewayPorts{tcp, udp})
	_, err := f.apply()
	if err != nil {
		f.gateway.Store(before) // a kernel without redirects can still filter
	}
	return err
}

// redirected matches ct status dnat: IPS_DST_NAT of the kernel.
const redirected = 1 << 5

func wasRedirected() []expr.Any {
	return []expr.Any{
		&expr.Ct{Key: expr.CtKeySTATUS, Register: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(redirected),
			Xor: make([]byte, 4)},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: make([]byte, 4)},
	}
}

// passes returns the rules that let redirected packets reach the gateway.
func (p *gatewayPorts) passes() [][]expr.Any {
	if p == nil {
		return nil
	}
	return [][]expr.Any{slices.Concat(wasRedirected(), toPort(unix.IPPROTO_TCP, p.tcp)),
		slices.Concat(wasRedirected(), toPort(unix.IPPROTO_UDP, p.udp))}
}

// chain returns the chain that redirects packets from a bridge.
func (p *gatewayPorts) chain(bridge string, shortcuts []Shortcut) firewallChain {
	redirect := func(protocol byte, port uint16) []expr.Any {
		return append(toNet(cluster.LinkNetwork()),
			&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{protocol}},
			&expr.Immediate{Register: 1, Data: binaryutil.BigEndian.PutUint16(port)},
			&expr.Redir{RegisterProtoMin: 1, Flags: unix.NF_NAT_RANGE_PROTO_SPECIFIED})
	}
	rules := [][]expr.Any{fromElsewhere(bridge)}
	for _, s := range shortcuts {
		rules = append(rules, s.rule())
	}
	return firewallChain{name: linksChain, hook: nftables.ChainHookPrerouting,
		rules: append(rules, redirect(unix.IPPROTO_TCP, p.tcp), redirect(unix.IPPROTO_UDP, p.udp))}
}
