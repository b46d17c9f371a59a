package floating

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/net/ipv6"
)

// The layout of neighbor solicitations and advertisements (RFC 4861, section 4).
const (
	ndpTarget       = 8
	ndpOptions      = ndpTarget + net.IPv6len
	ndpOverride     = 0x20
	ndpSourceOption = 1
	ndpTargetOption = 2
	ndpHopLimit     = 255
)

// ndp implements neighbors for IPv6. The kernel adds the checksums.
type ndp struct {
	*ipv6.PacketConn
	device *net.Interface
	ip     netip.Addr
}

// listenNDP calls rival, until the result is closed, for each advertisement of ip by another host.
func listenNDP(device *net.Interface, ip netip.Addr, rival func(host string)) (neighbors, error) {
	conn, err := net.ListenPacket("ip6:ipv6-icmp", "::")
	if err != nil {
		return nil, err
	}
	n := &ndp{ipv6.NewPacketConn(conn), device, ip}
	var filter ipv6.ICMPFilter
	filter.SetAll(true)
	filter.Accept(ipv6.ICMPTypeNeighborAdvertisement)
	if err := errors.Join(n.SetICMPFilter(&filter), n.SetMulticastHopLimit(ndpHopLimit), n.SetMulticastLoopback(false),
		n.SetControlMessage(ipv6.FlagInterface|ipv6.FlagHopLimit, true)); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	go n.listen(rival)
	return n, nil
}

func (n *ndp) listen(rival func(string)) {
	buffer := make([]byte, 256)
	for {
		size, control, from, err := n.ReadFrom(buffer)
		if err != nil {
			return
		}
		packet := buffer[:size]
		// The hop limit proves that no router has forwarded it.
		if control == nil || control.IfIndex != n.device.Index || control.HopLimit != ndpHopLimit || size < ndpOptions {
			continue
		}
		if bytes.Equal(packet[ndpTarget:ndpOptions], n.ip.AsSlice()) && !bytes.HasSuffix(packet[ndpOptions:], n.device.HardwareAddr) {
			rival(from.String())
		}
	}
}

func (n *ndp) announce() error {
	return n.send(ipv6.ICMPTypeNeighborAdvertisement, ndpOverride, ndpTargetOption, net.IPv6linklocalallnodes)
}

func (n *ndp) probe() error {
	group := net.ParseIP("ff02::1:ff00:0") // the solicited-node address has the target's last 3 bytes
	copy(group[13:], n.ip.AsSlice()[13:])
	return n.send(ipv6.ICMPTypeNeighborSolicitation, 0, ndpSourceOption, group)
}

func (n *ndp) send(kind ipv6.ICMPType, flags, option byte, to net.IP) error {
	packet := slices.Concat([]byte{byte(kind), 0, 0, 0, flags, 0, 0, 0}, n.ip.AsSlice(), []byte{option, 1}, n.device.HardwareAddr)
	_, err := n.WriteTo(packet, &ipv6.ControlMessage{IfIndex: n.device.Index}, &net.IPAddr{IP: to})
	return err
}
