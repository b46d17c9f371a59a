package cluster

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"paas/cluster/radix"
)

// PublicPort is a TCP port on which the routers accept connections for an app.
type PublicPort struct {
	// Public is unique in the cluster. Target is the port in the container.
	Public int `json:"public"`
	Target int `json:"target"`
	// Allow lists the addresses and CIDR ranges of the clients, and is never empty.
	Allow []string `json:"allow"`
}

// MaxPublicPorts limits the public ports of one app.
const MaxPublicPorts = 100

// Equal reports whether p and q are the same.
func (p PublicPort) Equal(q PublicPort) bool {
	return p.Public == q.Public && p.Target == q.Target && slices.Equal(p.Allow, q.Allow)
}

// SamePorts reports whether two normalized lists are the same.
func SamePorts(a, b []PublicPort) bool { return slices.EqualFunc(a, b, PublicPort.Equal) }

// ValidatePort checks that n is a TCP port.
func ValidatePort(n int) error {
	if n < 1 || n > 65535 {
		return Invalid("port", "port %d is not valid", n).Because("a port is a number from 1 to 65535")
	}
	return nil
}

// ReservedPort returns the reason why no app may have a public port, or "".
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

// PortRefused returns the error for a public port that is needed for something else.
func PortRefused(p PublicPort, why string) *Error {
	return Conflict("port_reserved", "port %d cannot be opened", p.Public).Because("%s", why).
		WithHint("choose another public port, as in " + strconv.Itoa(10000+p.Public%10000) + ":" + strconv.Itoa(p.Target))
}

// ParsePortMapping parses "PUBLIC:TARGET", or "PUBLIC" with a target of 0.
func ParsePortMapping(text string) (public, target int, err error) {
	var ports [2]int
	for i, word := range strings.SplitN(text, ":", 2) {
		n, err := strconv.ParseUint(word, 10, 16)
		if ports[i] = int(n); err != nil || n == 0 {
			return 0, 0, Invalid("port", "port %s is not valid", Quote(text)).
				Because("it must be PORT or PUBLIC:TARGET, with TCP ports from 1 to 65535").WithHint("for example: 2222:22")
		}
	}
	return ports[0], ports[1], nil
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
		if why := ReservedPort(p.Public); why != "" {
			return nil, PortRefused(p, why)
		}
		if slices.ContainsFunc(all, func(q PublicPort) bool { return q.Public == p.Public }) {
			return nil, Invalid("port", "public port %d is listed twice", p.Public)
		}
		if p.Allow, err = p.normalizedAllow(); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b PublicPort) int { return a.Public - b.Public })
	return all, nil
}

func (p PublicPort) normalizedAllow() ([]string, error) {
	if len(p.Allow) == 0 || len(p.Allow) > maxPrefixes {
		return nil, Invalid("allow", "port %d cannot be opened", p.Public).
			Because("it needs 1 to %d allowed addresses or CIDR ranges, and has %d", maxPrefixes, len(p.Allow)).
			WithHint("allow a range such as 192.0.2.0/24, or everybody with 0.0.0.0/0 and ::/0")
	}
	return ParsePrefixes("allow", p.Allow)
}

// PublicCaller returns the name under which routers connect to a container's port. No app can have that name.
func PublicCaller(target int) AppName { return AppName(":" + strconv.Itoa(target)) }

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
		if (n.Apps || n.Router) && n.FeatureLevel < LevelProjects {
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
