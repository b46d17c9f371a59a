package floating

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// The layout of an ARP packet for IPv4 over Ethernet (RFC 826).
const (
	macBytes      = 6
	arpSenderMAC  = 8
	arpSenderIP   = arpSenderMAC + macBytes
	arpBytes      = 28
	arpRequest    = 1
	arpReply      = 2
	broadcastByte = 0xff
)

// arp implements neighbors for IPv4, with the probes and announcements of RFC 5227.
type arp struct {
	*os.File
	device *net.Interface
	ip     netip.Addr
}

// listenARP calls rival, until the result is closed, for each packet in which another host uses ip as its own.
func listenARP(device *net.Interface, ip netip.Addr, rival func(host string)) (neighbors, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	a := &arp{device: device, ip: ip}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: arpSenderIP},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: binary.BigEndian.Uint32(ip.AsSlice()), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: arpBytes},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := cmp.Or(unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program), unix.Bind(fd, a.everyone())); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	a.File = os.NewFile(uintptr(fd), "arp")
	go a.listen(rival)
	return a, nil
}

func (a *arp) listen(rival func(string)) {
	packet := make([]byte, arpBytes)
	for {
		n, err := a.Read(packet)
		if err != nil && !errors.Is(err, unix.ENETDOWN) { // which is reported once
			return
		}
		if sender := net.HardwareAddr(packet[arpSenderMAC:arpSenderIP]); n == arpBytes && !bytes.Equal(sender, a.device.HardwareAddr) {
			rival(sender.String())
		}
	}
}

func (a *arp) everyone() *unix.SockaddrLinklayer {
	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))
	to := &unix.SockaddrLinklayer{Protocol: protocol, Ifindex: a.device.Index, Halen: macBytes}
	copy(to.Addr[:], bytes.Repeat([]byte{broadcastByte}, macBytes))
	return to
}

// announce sends a request and a reply, because some devices learn only from one of them.
func (a *arp) announce() error {
	return cmp.Or(a.send(arpRequest, a.ip, make([]byte, macBytes)), a.send(arpReply, a.ip, a.device.HardwareAddr))
}

func (a *arp) probe() error {
	return a.send(arpRequest, netip.IPv4Unspecified(), make([]byte, macBytes))
}

func (a *arp) send(operation byte, senderIP netip.Addr, targetMAC []byte) error {
	packet := slices.Concat([]byte{0, unix.ARPHRD_ETHER, unix.ETH_P_IP >> 8, 0, macBytes, net.IPv4len, 0, operation},
		a.device.HardwareAddr, senderIP.AsSlice(), targetMAC, a.ip.AsSlice())
	raw, err := a.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = unix.Sendto(int(fd), packet, 0, a.everyone()) })
	return cmp.Or(closed, err)
}
