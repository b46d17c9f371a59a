package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

// readPublicPorts reads x-paas.tcp or x-paas.udp.
func (s *service) readPublicPorts(protocol string, stated []publicPort) {
	for _, p := range stated {
		text := scalar(p.Port)
		key := "x-paas." + protocol + ":" + text
		switch port, err := cluster.ParsePortMapping(text); {
		case !s.accept(key, err):
		case strings.Contains(text, "/") && port.Protocol() != protocol:
			s.refuse(key, "move it to x-paas."+port.Protocol(), "%s is not a %s port", text, strings.ToUpper(protocol))
		default:
			port.Target, port.Allow, port.UDP = cmp.Or(port.Target, port.Public), p.Allow, protocol == "udp"
			s.out.Ports = append(s.out.Ports, port)
		}
	}
}

// notePrivateUDP reports an entry of ports that x-paas.udp does not open. A range gets one note.
func (s *service) notePrivateUDP(key string, p types.ServicePortConfig) {
	private := func(target uint32) bool {
		return slices.ContainsFunc(s.Ports, func(o types.ServicePortConfig) bool {
			return o.Protocol == "udp" && o.Target == target && o.HostIP == p.HostIP
		}) && !slices.ContainsFunc(s.out.Ports, func(o cluster.PublicPort) bool { return o.UDP && o.Target == int(target) })
	}
	if private(p.Target-1) && !among(tlsPorts, fmt.Sprint(p.Target-1)) {
		return
	}
	subject := fmt.Sprintf("port %d/udp stays", p.Target)
	for last := p.Target + 1; private(last); last++ {
		subject = fmt.Sprintf("ports %d-%d/udp stay", p.Target, last)
	}
	s.note(key, fmt.Sprintf(`to open it, add x-paas: {udp: [{port: "%s:%d", allow: [CIDR]}]}`, cmp.Or(p.Published, fmt.Sprint(p.Target)), p.Target),
		"%s private, because a public port needs a list of allowed clients", subject)
}

// writePublicPorts returns the value of x-paas.tcp or x-paas.udp.
func writePublicPorts(protocol string, ports []cluster.PublicPort) (list []any) {
	for _, p := range ports {
		if p.Protocol() == protocol {
			list = append(list, newMapping().put("port", fmt.Sprintf("%d:%d", p.Public, p.Target)).put("allow", p.Allow))
		}
	}
	return list
}
