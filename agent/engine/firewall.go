package engine

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"paas/cluster"
)

// Firewall keeps the host and the cloud's metadata out of the containers' reach.
// It owns one nftables table, named after the cluster, and one rule in DOCKER-USER (see Shortcut): what
// Docker, firewalld or an operator put elsewhere holds beside it. Each of its
// chains looks only at packets that come from the cluster's bridge or, of build
// steps, from the engine's own.
//
// Offered to containers and builds, on every address of the host: DNS, and ports.
// Everything else there is refused, so that a service that its operator thinks
// of as local is local.
type Firewall struct {
	cluster cluster.ClusterID
	ports   []uint16
	engine  *Docker // nil: builds are not looked after
	log     *slog.Logger

	known   atomic.Pointer[defaultBridge] // see bridge
	dirty   chan struct{}                 // capacity 1: known is new
	started sync.Once                     // calls findBridge

	gateway   atomic.Pointer[gatewayPorts] // nil while no container has links
	shortcuts atomic.Pointer[[]Shortcut]   // nil before the first
	writing   sync.Mutex                   // held by apply

	six outboundIPv6
}

// NewFirewall is the firewall of a cluster that offers ports to its containers, and to
// the build steps of engine, if there is one.
func NewFirewall(id cluster.ClusterID, ports []uint16, engine *Docker, log *slog.Logger) *Firewall {
	return &Firewall{cluster: id, ports: ports, engine: engine, log: log, dirty: make(chan struct{}, 1)}
}

// firewallPriority is just before the priority of everybody's filter chains (0):
// a refusal is final wherever it is made, an acceptance is not.
const firewallPriority = -10

// firewallPoll is how long a table that somebody removed stays away.
const firewallPoll = 10 * time.Second

const dnsPort = 53

// OfferedPorts are the ports of addresses that others than this host can reach.
func OfferedPorts(addresses ...string) []uint16 {
	var out []uint16
	for _, a := range addresses {
		host, port, err := net.SplitHostPort(a)
		n, convErr := strconv.ParseUint(port, 10, 16)
		if ip, parseErr := netip.ParseAddr(host); err != nil || convErr != nil || parseErr == nil && ip.IsLoopback() {
			continue
		}
		out = append(out, uint16(n))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Run maintains the table until ctx ends. The table then stays, because the containers keep running, but its rules
// for build steps expire. Without permission to write the table, Run logs one warning.
func (f *Firewall) Run(ctx context.Context) error {
	var g errgroup.Group
	if f.engine != nil {
		g.Go(func() error { f.follow(ctx); return nil })
		g.Go(func() error { f.keepIPv6(ctx); return nil })
	}
	g.Go(func() error { return f.keep(ctx) })
	return g.Wait()
}

func (f *Firewall) keep(ctx context.Context) error {
	var last string
	for turn := 0; ; turn = (turn + 1) % len(leaseSets) {
		changed, err := f.apply()
		err = cmp.Or(err, f.renewLease(leaseSets[turn], buildLease)) // also after an error: the old rules still apply
		switch {
		case err != nil && err.Error() != last:
			last = err.Error()
			f.log.Warn("containers can reach services on the host", "err", err)
		case err == nil && changed:
			f.log.Info("containers are blocked from services on the host", "table", f.table().Name, "ports", f.ports)
			fallthrough
		case err == nil:
			last = ""
		}
		select {
		case <-f.dirty:
		case <-time.After(firewallPoll):
		case <-ctx.Done():
			return nil
		}
	}
}

// apply writes the table, in one transaction, unless it is there as it must be.
// Containers that come and go are no change of the table.
func (f *Firewall) apply() (changed bool, err error) {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.started.Do(f.findBridge)
	c, err := openNetfilter()
	if err != nil {
		return false, fmt.Errorf("open netfilter: %w", err)
	}
	table, bridge := f.table(), f.bridge()
	want := f.chains(bridge.Interface)
	if f.stands(table, want) {
		if bridge.Interface == "" {
			return false, nil
		}
		return false, admit(c, table, bridge.Containers)
	}
	c.AddTable(table) // so that there is one to delete
	c.DelTable(table)
	c.AddTable(table)
	sets := containerSets(table, bridge.Containers)
	for _, name := range leaseSets {
		sets[leaseSet(table, name)] = leaseElements(bridge.Interface, buildLease)
	}
	for set, elements := range sets {
		if err := c.AddSet(set, elements); err != nil {
			return false, fmt.Errorf("write netfilter table %s: %w", table.Name, err)
		}
	}
	for _, w := range want {
		w.add(c, table)
	}
	if err := c.Flush(); err != nil {
		return false, fmt.Errorf("write netfilter table %s: %w", table.Name, err)
	}
	return true, nil
}

// openNetfilter returns a connection for one short task.
func openNetfilter(options ...nftables.ConnOption) (*nftables.Conn, error) {
	return nftables.New(append(options, nftables.WithSockOptions(func(c *netlink.Conn) error {
		// A transaction and its replies must fit in the buffers, which by default hold about 130 rules.
		// If they cannot grow, Flush reports a table that is too large.
		const size = 8 << 20 // a limit, not an allocation
		_ = c.SetReadBuffer(size)
		_ = c.SetWriteBuffer(size)
		return nil
	}))...)
}

// stands reports whether the kernel has exactly what is wanted.
func (f *Firewall) stands(table *nftables.Table, want []firewallChain) bool {
	c, err := openNetfilter(nftables.AsLasting()) // opening and closing a socket costs more than a query
	if err != nil {
		return false
	}
	defer func() { _ = c.CloseLasting() }()
	for _, w := range want {
		have, err := c.GetRules(table, w.in(table))
		if err != nil || len(have) != len(w.rules) {
			return false
		}
		mark := w.mark()
		for _, r := range have {
			if !bytes.Equal(r.UserData, mark) {
				return false
			}
		}
	}
	return true
}

// removeFirewall removes the cluster's table. Who may not make one has none.
func removeFirewall(id cluster.ClusterID) error {
	_ = shortcutPass("--delete", id) // most hosts have none
	c, err := openNetfilter()
	if err != nil {
		return fmt.Errorf("open netfilter: %w", err)
	}
	table := (&Firewall{cluster: id}).table()
	c.AddTable(table) // deleting what is not there fails
	c.DelTable(table)
	if err := c.Flush(); err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, unix.EOPNOTSUPP) {
		return fmt.Errorf("remove netfilter table %s: %w", table.Name, err)
	}
	return nil
}

func (f *Firewall) table() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: "paas_" + short(f.cluster)}
}

// firewallChain is a chain as it should be: its rules in order.
type firewallChain struct {
	name  string
	hook  *nftables.ChainHook
	rules [][]expr.Any
}

func (w firewallChain) in(table *nftables.Table) *nftables.Chain {
	policy := nftables.ChainPolicyAccept
	kind := nftables.ChainTypeFilter
	if w.name == linksChain || w.name == masqueradeChain {
		kind = nftables.ChainTypeNAT
	}
	return &nftables.Chain{Table: table, Name: w.name, Type: kind, Hooknum: w.hook,
		Priority: nftables.ChainPriorityRef(firewallPriority), Policy: &policy}
}

func (w firewallChain) add(c *nftables.Conn, table *nftables.Table) {
	chain, mark := c.AddChain(w.in(table)), w.mark()
	for _, r := range w.rules {
		c.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: r, UserData: mark})
	}
}

// mark identifies the rules, so that a table of another version is seen as such.
func (w firewallChain) mark() []byte {
	h := sha256.New()
	for _, r := range w.rules {
		for _, e := range r {
			var value any = e
			if m, ok := e.(*expr.Match); ok {
				value = m.Info // as a field, it would be printed as an address
			}
			_, _ = fmt.Fprintf(h, "%T%+v\n", e, value) // a hash takes everything
		}
	}
	return h.Sum(nil)
}

// chains are the ways of packets from the cluster's bridge and from the engine's
// own, which is "" where none is known.
func (f *Firewall) chains(engines string) []firewallChain {
	gateway := f.gateway.Load()
	unanswered := slices.Concat(toNet(cluster.LinkNetwork()), refuse()) // what no gateway took must not leave the host
	out := f.ways("", append([][]expr.Any{fromElsewhere(bridgeName(f.cluster)), answers(), unanswered}, gateway.passes()...))
	if gateway != nil {
		out = append(out, gateway.chain(bridgeName(f.cluster), f.usableShortcuts()))
	}
	if engines != "" {
		out = append(out, f.buildChains()...)
	}
	return append(out, f.ipv6Chains()...)
}

// ways are the two that a packet can take: to this host, or through it. What
// passes lets pass is none of this firewall's business.
func (f *Firewall) ways(of string, passes [][]expr.Any) []firewallChain {
	input := append(passes, toPort(unix.IPPROTO_UDP, dnsPort), toPort(unix.IPPROTO_TCP, dnsPort))
	forward := slices.Clone(input) // some clouds' resolvers have link local addresses
	input = append(input, neighbourDiscovery(), refuseIsolated())
	for _, p := range f.ports {
		input = append(input, toPort(unix.IPPROTO_TCP, p))
	}
	input = append(input, refuse())
	for _, p := range cluster.MetadataNetworks() {
		forward = append(forward, slices.Concat(toNet(p), refuse()))
	}
	if of != "" {
		of += "_"
	}
	return []firewallChain{
		{name: of + "to_host", hook: nftables.ChainHookInput, rules: input},
		{name: of + "through_host", hook: nftables.ChainHookForward, rules: forward},
	}
}

func accept() expr.Any { return &expr.Verdict{Kind: expr.VerdictAccept} }

func refuse() []expr.Any {
	return []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_ICMPX_UNREACH, Code: unix.NFT_REJECT_ICMPX_ADMIN_PROHIBITED}}
}

// fromElsewhere lets pass what no container of ours sent.
func fromElsewhere(bridge string) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: interfaceName(bridge)},
		accept(),
	}
}

// interfaceName pads a name as the kernel does.
func interfaceName(name string) []byte {
	padded := make([]byte, unix.IFNAMSIZ)
	copy(padded, name)
	return padded
}

// answers lets pass what belongs to a connection that was let pass: the
// router's requests come back this way.
func answers() []expr.Any {
	return []expr.Any{
		&expr.Ct{Key: expr.CtKeySTATE, Register: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4,
			Mask: binaryutil.NativeEndian.PutUint32(expr.CtStateBitESTABLISHED | expr.CtStateBitRELATED), Xor: make([]byte, 4)},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: make([]byte, 4)},
		accept(),
	}
}

func toPort(proto byte, port uint16) []expr.Any { return append(forPort(proto, port), accept()) }

// forPort matches packets to a port.
func forPort(proto byte, port uint16) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{proto}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}, // the destination port
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.BigEndian.PutUint16(port)},
	}
}

// toNet matches packets to p.
func toNet(p netip.Prefix) []expr.Any {
	proto, offset, size := byte(unix.NFPROTO_IPV4), uint32(16), uint32(4) // where the destination is
	if p.Addr().Is6() {
		proto, offset, size = unix.NFPROTO_IPV6, 24, 16
	}
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{proto}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: size},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: size, Mask: net.CIDRMask(p.Bits(), int(size)*8), Xor: make([]byte, size)},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: p.Addr().AsSlice()},
	}
}
