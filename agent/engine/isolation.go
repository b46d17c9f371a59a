package engine

import (
	"slices"
	"strconv"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// isolatedTTL is the time to live of the packets of an isolated container. The host does not forward such packets, but
// links work, because they end on the host or on its bridge. Unlike a rule for the container's address, which Docker
// chooses at the start, this holds from the first packet, and without a running agent. It prevents accidents; a program
// can still choose another TTL for its socket.
const isolatedTTL = 1

const ttlSetting = "net.ipv4.ip_default_ttl"

// isIsolated reports whether confine has isolated a container, which then gets no IPv6.
func isIsolated(h *dockercontainer.HostConfig) bool { return h != nil && h.Sysctls[ttlSetting] != "" }

// confine applies the restrictions of a rehearsal.
func confine(h *dockercontainer.HostConfig, s Spec) {
	if s.Assignment.Isolated {
		h.Sysctls = map[string]string{ttlSetting: strconv.Itoa(isolatedTTL)}
	}
	if s.Assignment.LowPriority {
		h.CPUShares, h.OomScoreAdj = minCPUShares, 1000
	}
}

// refuseIsolated keeps isolated containers from the ports of the host, whose router leads to every app.
func refuseIsolated() []expr.Any {
	return slices.Concat([]expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.NFPROTO_IPV4}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 8, Len: 1}, // the TTL
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{isolatedTTL}},
	}, refuse())
}
