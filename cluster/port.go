package cluster

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"paas/cluster/radix"
)

// PublicPort is a TCP or UDP port on which the routers listen for an app.
type PublicPort struct {
	// Public is unique in the cluster for each protocol. Target is the port in the container.
	Public int `json:"public"`
	Target int `json:"target"`
	// Allow lists the addresses and CIDR ranges of the clients, and is never empty.
	Allow []string `json:"allow"`
	// UDP is set for a UDP port, which needs LevelRouting.
	UDP bool `json:"udp,omitempty"`
}

// Protocol returns "tcp" or "udp".
func (p PublicPort) Protocol() string {
	if p.UDP {
		return "udp"
	}
	return "tcp"
}

// Name identifies p as commands do: "2222" for TCP, and "53/udp".
func (p PublicPort) Name() string { return strconv.Itoa(p.Public) + p.suffix() }

// Title names p in a sentence, as in "UDP port 53".
func (p PublicPort) Title() string {
	return strings.ToUpper(p.Protocol()) + " port " + strconv.Itoa(p.Public)
}

func (p PublicPort) suffix() string {
	if p.UDP {
		return "/udp"
	}
	return ""
}

// SameName reports whether p and q have the same public number and protocol.
func (p PublicPort) SameName(q PublicPort) bool { return p.Public == q.Public && p.UDP == q.UDP }

// MaxPublicPorts limits the public ports of one app.
const MaxPublicPorts = 100

// Equal reports whether p and q are the same.
func (p PublicPort) Equal(q PublicPort) bool {
	return p.SameName(q) && p.Target == q.Target && slices.Equal(p.Allow, q.Allow)
}

// SamePorts reports whether two normalized lists are the same.
func SamePorts(a, b []PublicPort) bool { return slices.EqualFunc(a, b, PublicPort.Equal) }

// ValidatePort checks that n is a port number.
func ValidatePort(n int) error {
	if n < 1 || n > 65535 {
		return Invalid("port", "port %d is not valid", n).Because("a port is a number from 1 to 65535")
	}
	return nil
}

// ReservedPort returns the reason why no app may have a public TCP port, or "".
func ReservedPort(port int) string {
	switch port {
	case 22:
		return "the nodes need it for SSH"
	case 53:
		return "the nodes need it for DNS"
	case 80, 443:
		return "the routers need it for HTTP and HTTPS"
	case 2375, 2376:
		return "it is the port of Docker's API"
	case 7443:
		return "paas needs it for its API and for traffic between nodes"
	}
	return ""
}

// reserved is ReservedPort for either protocol. UDP port 53 is free, because routers leave loopback to the host there.
func (p PublicPort) reserved() string {
	switch {
	case !p.UDP, p.Public == 7443:
		return ReservedPort(p.Public)
	case p.Public == 68, p.Public == 546:
		return "the nodes need it for DHCP"
	case p.Public == 443:
		return "the routers need it for HTTP/3"
	}
	return ""
}

// PortRefused returns the error for a public port that is needed for something else.
func PortRefused(p PublicPort, why string) *Error {
	return Conflict("port_reserved", "port %s cannot be opened", p.Name()).Because("%s", why).
		WithHint("choose another public port, as in " + strconv.Itoa(10000+p.Public%10000) + ":" + strconv.Itoa(p.Target) + p.suffix())
}

// ParsePortMapping parses "PUBLIC:TARGET", or "PUBLIC" with a target of 0. Either may end with "/tcp" or "/udp".
func ParsePortMapping(text string) (PublicPort, error) {
	numbers, udp := strings.CutSuffix(text, "/udp")
	if !udp {
		numbers = strings.TrimSuffix(text, "/tcp")
	}
	var ports [2]int
	for i, word := range strings.SplitN(numbers, ":", 2) {
		n, err := strconv.ParseUint(word, 10, 16)
		ports[i] = int(n)
		if err != nil || n == 0 {
			return PublicPort{}, Invalid("port", "port %s is not valid", Quote(text)).
				Because("it must be PORT or PUBLIC:TARGET, with numbers from 1 to 65535, and may end with /tcp or /udp").
				WithHint("for example: 2222:22 or 51820/udp")
		}
	}
	return PublicPort{Public: ports[0], Target: ports[1], UDP: udp}, nil
}

// NormalizePorts validates ports, and returns a sorted copy in which each Allow has sorted, canonical CIDR ranges.
func NormalizePorts(ports []PublicPort) ([]PublicPort, error) {
	if len(ports) > MaxPublicPorts {
		return nil, Invalid("port", "too many public ports").Because("the limit is %d per app", MaxPublicPorts)
	}
	var all []PublicPort
	for _, p := range ports {
		err := cmp.Or(ValidatePort(p.Public), ValidatePort(p.Target))
		if err != nil {
			return nil, err
		}
		if why := p.reserved(); why != "" {
			return nil, PortRefused(p, why)
		}
		if slices.ContainsFunc(all, p.SameName) {
			return nil, Invalid("port", "public port %s is listed twice", p.Name())
		}
		if p.Allow, err = p.normalizedAllow(); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b PublicPort) int { return cmp.Or(cmp.Compare(a.Protocol(), b.Protocol()), a.Public-b.Public) })
	return all, nil
}

func (p PublicPort) normalizedAllow() ([]string, error) {
	if len(p.Allow) == 0 || len(p.Allow) > maxPrefixes {
		return nil, Invalid("allow", "port %s cannot be opened", p.Name()).
			Because("it needs 1 to %d allowed addresses or CIDR ranges, and has %d", maxPrefixes, len(p.Allow)).
			WithHint("allow a range such as 192.0.2.0/24, or everybody with 0.0.0.0/0 and ::/0")
	}
	return ParsePrefixes("allow", p.Allow)
}

// PublicCaller returns the name under which routers connect to a container's TCP port. No app can have that name.
func PublicCaller(target int) AppName { return AppName(":" + strconv.Itoa(target)) }

// Caller is PublicCaller for the target and the protocol of p.
func (p PublicPort) Caller() AppName { return PublicCaller(p.Target) + AppName(p.suffix()) }

// IsPublicCaller reports whether n stands for the routers.
func (n AppName) IsPublicCaller() bool { return strings.HasPrefix(string(n), ":") }

// PortRoute sends the connections of a public port to the replicas of an app.
type PortRoute struct {
	PublicPort
	App AppName `json:"app"`
	// Nodes should run the replicas. Each of them chooses among its own.
	Nodes []PortNode `json:"nodes,omitempty"`
	// Database is set if there is one primary at most. Connections to any other node are stale.
	Database bool `json:"database,omitempty"`
	// Sleeps is set if the app scales to zero.
	Sleeps bool `json:"sleeps,omitempty"`
}

// PortNode is a possible destination of a PortRoute.
type PortNode struct {
	ID   NodeID `json:"id"`
	Zone string `json:"zone,omitempty"`
	// Down is set if the leader has lost the node. Routers try it last.
	Down bool `json:"down,omitempty"`
}

// Equal reports whether r and q are the same.
func (r PortRoute) Equal(q PortRoute) bool {
	return r.PublicPort.Equal(q.PublicPort) && r.App == q.App && slices.Equal(r.Nodes, q.Nodes) &&
		r.Database == q.Database && r.Sleeps == q.Sleeps
}

func comparePortRoutes(a, b PortRoute) int {
	return cmp.Or(a.Public-b.Public, cmp.Compare(a.App, b.App))
}

// AddPorts appends each route to the list for its protocol.
func (t *RouteTable) AddPorts(routes []PortRoute) {
	for _, r := range routes {
		if r.UDP {
			t.UDPPorts = append(t.UDPPorts, r)
		} else {
			t.Ports = append(t.Ports, r)
		}
	}
}

// portRoutes returns the routes of the public ports of a, which may be nil.
func (s *State) portRoutes(a *App) (routes []PortRoute) {
	if a == nil || len(a.Ports) == 0 || a.Destroying {
		return nil
	}
	var nodes []PortNode
	for x := range s.AllocationsOf(a.Name) {
		if n, ok := radix.Get(s.nodes, x.Node); ok && s.AcceptsLinks(a, x) && !a.HoldsConnections() {
			nodes = append(nodes, PortNode{ID: n.ID, Zone: n.Zone, Down: n.State == NodeDown})
		}
	}
	slices.SortFunc(nodes, func(a, b PortNode) int { return cmp.Compare(a.ID, b.ID) })
	nodes = slices.Compact(nodes)
	for _, p := range a.Ports {
		routes = append(routes, PortRoute{PublicPort: p, App: a.Name, Nodes: nodes, Database: a.Service != nil, Sleeps: a.Sleeps()})
	}
	return routes
}

// RequireProjects returns refusal with a reason if a node that runs apps or a router is below LevelProjects.
func (s *State) RequireProjects(refusal *Error) error {
	for n := range radix.Values(s.nodes) {
		if (n.Apps || n.Router) && !n.Supports(LevelProjects) {
			return refusal.Because("node %s runs version %s, which does not support it", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// PortHost returns the default host name for an additional HTTP port of an app.
func (s *Settings) PortHost(app AppName, port int) Hostname {
	return s.Host(app + AppName("-"+strconv.Itoa(port)))
}

// atPort returns upstreams with another port; 0 changes nothing. Process.Protocol applies only to the process's own
// port.
func atPort(upstreams []Upstream, port int) []Upstream {
	if port == 0 {
		return upstreams
	}
	upstreams = slices.Clone(upstreams)
	for i, u := range upstreams {
		if at, err := netip.ParseAddrPort(u.Address); err == nil && int(at.Port()) != port {
			upstreams[i].Address, upstreams[i].Protocol = netip.AddrPortFrom(at.Addr(), uint16(port)).String(), ProtocolHTTP1
		}
	}
	return upstreams
}
