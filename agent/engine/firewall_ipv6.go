package engine

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"paas/agent/ipv6"
	"paas/cluster"
	"paas/internal/wait"
)

// masqueradeChain names the chain that gives the containers' IPv6 packets the host's address.
const masqueradeChain = "ipv6_masquerade"

// outboundIPv6 is the part of a Firewall that gives containers IPv6.
type outboundIPv6 struct {
	// uplinks is nil until the host has had IPv6. It is kept afterwards, because forwarding stays on.
	uplinks atomic.Pointer[[]string]
	// starts is held exclusively for an isolated container, so that the start of another does not connect it.
	starts sync.RWMutex
}

// EnableIPv6 gives the engine's containers outbound IPv6 while the host has it. Call it before Run and before any start.
func (f *Firewall) EnableIPv6() {
	f.engine.wall = f
	if uplinks := ipv6.Uplinks(); uplinks != nil { // the first write must keep the rules of the previous agent
		f.six.uplinks.Store(&uplinks)
	}
}

// keepIPv6 connects the running containers whenever the host gets IPv6, and repairs its settings, until ctx ends.
func (f *Firewall) keepIPv6(ctx context.Context) {
	for connected, last := false, ""; ctx.Err() == nil; _ = wait.Sleep(ctx, firewallPoll) {
		unrepaired := f.repairForwarding() // first, because Docker may hang
		n, err := f.prepareIPv6(ctx)
		if n != nil && !connected {
			if err = f.connectRunning(ctx, n); err == nil {
				f.log.Info("containers have outbound IPv6")
			}
		}
		connected = n != nil && err == nil
		if err = cmp.Or(unrepaired, err); err == nil {
			last = ""
		} else if err.Error() != last && ctx.Err() == nil && !errors.Is(err, ErrDown) {
			last = err.Error()
			f.log.Warn("containers have no outbound IPv6", "err", err)
		}
	}
}

// prepareIPv6 sets the host up, the rules first. It returns nil if containers get no IPv6, or after an error.
func (f *Firewall) prepareIPv6(ctx context.Context) (*ipv6.Network, error) {
	if f.engine.wall != f {
		return nil, releaseForwarding(f.cluster)
	}
	uplinks := ipv6.Uplinks()
	if uplinks == nil {
		return nil, nil
	}
	f.six.uplinks.Store(&uplinks)
	if _, err := f.apply(); err != nil {
		f.six.uplinks.Store(nil) // a kernel without NAT for IPv6 can still filter
		wait.Notify(f.dirty)
		return nil, err
	}
	four, err := f.engine.HostPrefix(ctx)
	if err != nil {
		return nil, err
	}
	bridge, err := net.InterfaceByName(bridgeName(f.cluster))
	if err == nil {
		err = ipv6.PrepareBridge(bridge)
	}
	if host := ipv6.HostForwarding(); err == nil {
		err = host.Locked(func() error { return host.Enable(f.filterForwarding) })
	}
	if err != nil {
		return nil, err
	}
	for _, rule := range forwardPasses(f.cluster) {
		if ip6tables(ctx, "--check", rule) != nil {
			_ = ip6tables(ctx, "--append", rule) // a host without the program has no such policy
		}
	}
	return &ipv6.Network{Bridge: bridge.Name, IPv4: four.Masked()}, nil
}

// forwardPasses exempt the bridge from a policy of dropping forwarded packets, which ufw and Docker set. The firewall's own
// refusals still apply.
func forwardPasses(id cluster.ClusterID) [][]string {
	bridge := bridgeName(id)
	return [][]string{{"-i", bridge, "!", "-o", bridge}, {"-o", bridge, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED"}}
}

func ip6tables(ctx context.Context, action string, rule []string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return exec.CommandContext(ctx, "ip6tables", slices.Concat([]string{"--wait", action, "FORWARD"}, rule, []string{"-j", "ACCEPT"})...).Run()
}

func removeForwardPasses(ctx context.Context, id cluster.ClusterID) {
	for _, rule := range forwardPasses(id) {
		for removed := true; removed; { // concurrent starts may have added it twice
			removed = ip6tables(ctx, "--delete", rule) == nil
		}
	}
}

func (f *Firewall) connectRunning(ctx context.Context, n *ipv6.Network) error {
	all, err := f.engine.List(ctx)
	for _, c := range all {
		err = errors.Join(err, f.engine.connectIPv6(ctx, n, c.ID))
	}
	return err
}

// startWithIPv6 calls start for a container that is not isolated. It starts without IPv6 if that cannot be set up.
func (f *Firewall) startWithIPv6(ctx context.Context, id string, start func() error) error {
	n, _ := f.prepareIPv6(ctx) // keepIPv6 logs the error
	if n == nil {
		return start()
	}
	f.six.starts.RLock()
	defer f.six.starts.RUnlock()
	if err := n.ConnectDuring(ctx, start); err != nil {
		return err
	}
	if f.engine.connectIPv6(ctx, n, id) != nil { // it may have exited meanwhile, which a second look shows
		if err := f.engine.connectIPv6(ctx, n, id); err != nil {
			f.log.Warn("container has no outbound IPv6", "container", id, "err", err)
		}
	}
	return nil
}

// ipv6Chains do for IPv6 what Docker's rules do for IPv4. The filter is always there, because containers keep their addresses.
func (f *Firewall) ipv6Chains() []firewallChain {
	const in, out = expr.MetaKeyIIFNAME, expr.MetaKeyOIFNAME
	bridge, pass, drop := interfaceName(bridgeName(f.cluster)), []expr.Any{accept()}, []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}
	notIPv6 := append(meta(expr.MetaKeyNFPROTO, expr.CmpOpNeq, []byte{unix.NFPROTO_IPV6}), accept())
	fromBridge, toBridge := meta(in, expr.CmpOpEq, bridge), meta(out, expr.CmpOpEq, bridge)
	rules := [][]expr.Any{notIPv6, slices.Concat(fromBridge, toBridge, drop), answers(), slices.Concat(toBridge, drop),
		append(wasRedirected(), accept())} // to a published port
	var chains []firewallChain
	if uplinks := f.six.uplinks.Load(); uplinks != nil {
		for _, name := range *uplinks {
			rules = append(rules, slices.Concat(fromBridge, meta(out, expr.CmpOpEq, interfaceName(name)), pass))
		}
		chains = append(chains, firewallChain{name: masqueradeChain, hook: nftables.ChainHookPostrouting, rules: [][]expr.Any{notIPv6,
			slices.Concat(fromBridge, []expr.Any{&expr.Masq{}})}})
	}
	for _, prefix := range []string{"docker", "br-"} { // Docker's other networks
		rules = append(rules, slices.Concat(fromBridge, meta(out, expr.CmpOpEq, []byte(prefix)), refuse()))
	}
	return append(chains, firewallChain{name: "ipv6_forward", hook: nftables.ChainHookForward, rules: rules})
}

func meta(key expr.MetaKey, op expr.CmpOp, data []byte) []expr.Any {
	return []expr.Any{&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Op: op, Register: 1, Data: data}}
}

// neighbourDiscovery accepts IPv6's counterpart of ARP, but no router advertisement or redirect.
func neighbourDiscovery() []expr.Any {
	const solicitation, advertisement = 135, 136
	return append(meta(expr.MetaKeyL4PROTO, expr.CmpOpEq, []byte{unix.IPPROTO_ICMPV6}),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Len: 1},
		&expr.Cmp{Op: expr.CmpOpGte, Register: 1, Data: []byte{solicitation}},
		&expr.Cmp{Op: expr.CmpOpLte, Register: 1, Data: []byte{advertisement}}, accept())
}
