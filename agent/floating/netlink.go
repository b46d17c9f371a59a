package floating

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// assignment is an address of this host.
type assignment struct {
	device int
	prefix netip.Prefix
	valid  time.Duration // the rest of its lifetime; over a century if it has none
}

// leased reports whether leaseAddress has made x. Any other address belongs to the host's administrator.
func (x assignment) leased() bool { return x.prefix.IsSingleIP() && x.valid <= longLease }

func listAddresses() (all []assignment, err error) {
	messages, err := execute(unix.RTM_GETADDR, netlink.Dump, make([]byte, unix.SizeofIfAddrmsg))
	if err != nil {
		return nil, fmt.Errorf("list this host's addresses: %w", err)
	}
	for _, m := range messages {
		if x, ok := parseAssignment(m.Data); ok {
			all = append(all, x)
		}
	}
	return all, nil
}

// parseAssignment reads a struct ifaddrmsg with its attributes.
func parseAssignment(data []byte) (x assignment, ok bool) {
	if len(data) < unix.SizeofIfAddrmsg {
		return x, false
	}
	attributes, _ := netlink.UnmarshalAttributes(data[unix.SizeofIfAddrmsg:]) // without any, there is no address
	var ip netip.Addr
	x.device, x.valid = int(binary.NativeEndian.Uint32(data[4:])), 1<<32*time.Second
	for _, a := range attributes {
		switch {
		case a.Type == unix.IFA_LOCAL, a.Type == unix.IFA_ADDRESS && !ip.IsValid(): // the second is the peer, if there is one
			ip, _ = netip.AddrFromSlice(a.Data)
		case a.Type == unix.IFA_CACHEINFO && len(a.Data) >= unix.SizeofIfaCacheinfo:
			x.valid = time.Duration(binary.NativeEndian.Uint32(a.Data[4:])) * time.Second
		}
	}
	x.prefix = netip.PrefixFrom(ip, int(data[1]))
	return x, x.prefix.IsValid()
}

// leaseAddress adds an address that the kernel removes after a time, or renews it. The host's own connections do not use it
// as their source: an IPv4 address is not the interface's first, and an IPv6 address is deprecated.
func leaseAddress(device int, ip netip.Addr, valid time.Duration) error {
	lifetimes := make([]byte, unix.SizeofIfaCacheinfo) // struct ifa_cacheinfo
	binary.NativeEndian.PutUint32(lifetimes[4:], uint32(valid/time.Second))
	if ip.Is4() {
		copy(lifetimes, lifetimes[4:8])
	}
	_, err := execute(unix.RTM_NEWADDR, netlink.Acknowledge|netlink.Create|netlink.Replace,
		addressMessage(device, ip, netlink.Attribute{Type: unix.IFA_CACHEINFO, Data: lifetimes}))
	return err
}

// removeAddress succeeds if the host does not have the address.
func removeAddress(device int, ip netip.Addr) error {
	_, err := execute(unix.RTM_DELADDR, netlink.Acknowledge, addressMessage(device, ip))
	if errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

func addressMessage(device int, ip netip.Addr, more ...netlink.Attribute) []byte {
	family, flags := byte(unix.AF_INET), uint32(unix.IFA_F_NOPREFIXROUTE)
	if ip.Is6() {
		family, flags = unix.AF_INET6, flags|unix.IFA_F_NODAD // the previous holder may still have it
	}
	attributes, _ := netlink.MarshalAttributes(append(more, // they always fit
		netlink.Attribute{Type: unix.IFA_LOCAL, Data: ip.AsSlice()}, netlink.Attribute{Type: unix.IFA_ADDRESS, Data: ip.AsSlice()},
		netlink.Attribute{Type: unix.IFA_FLAGS, Data: binary.NativeEndian.AppendUint32(nil, flags)}))
	return append(binary.NativeEndian.AppendUint32([]byte{family, byte(ip.BitLen()), 0, 0}, uint32(device)), attributes...)
}

func execute(kind netlink.HeaderType, flags netlink.HeaderFlags, data []byte) ([]netlink.Message, error) {
	c, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Execute(netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: data})
}
