package cluster

import (
	"cmp"
	"hash/crc32"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"paas/cluster/radix"
)

// Link lets the containers of an app connect to another app or to a service, in that direction only.
type Link struct {
	To AppName `json:"to"`
	// Host is the name that the containers connect to. It does not change when To is renamed.
	Host Hostname `json:"host"`
	// Variable is the config variable that holds the URL; "" if another link took it over, or a project made the link.
	Variable string `json:"variable"`
	// Number selects the address of Host. It is unique among the app's links, from 0 to LinkNumbers-1.
	Number int `json:"number"`
	// Databases names additional databases of a service, sorted. The app has their URLs in DatabaseVariable.
	Databases []string `json:"databases,omitempty"`
}

// Variables returns the names of the variables that belong to l.
func (l Link) Variables() (all []string) {
	if l.Variable != "" {
		all = append(all, l.Variable)
	}
	for _, name := range l.Databases {
		all = append(all, DatabaseVariable(name))
	}
	return all
}

// VariablesOf returns the variables of a link that are set in the app's config.
func (a *App) VariablesOf(l Link) []string {
	return slices.DeleteFunc(l.Variables(), func(key string) bool { _, set := a.Config[key]; return !set })
}

// DatabaseVariable returns the config variable of an additional database as Rails names it: QUEUE_DATABASE_URL for
// queue.
func DatabaseVariable(name string) string { return strings.ToUpper(name) + "_DATABASE_URL" }

// MaxLinkedDatabases limits Link.Databases.
const MaxLinkedDatabases = 20

var linkedDatabaseRE = Pattern(`^[a-z][a-z0-9_]{0,39}$`)

// ValidateLinkedDatabases checks the names of a link's additional databases.
func ValidateLinkedDatabases(names []string) error {
	if len(names) > MaxLinkedDatabases {
		return Invalid("link", "too many databases").Because("the limit is %d per link", MaxLinkedDatabases)
	}
	for _, name := range names {
		if !linkedDatabaseRE().MatchString(name) {
			return Invalid("link", "database name %s is not valid", Quote(name)).
				Because("a name must be at most 40 lowercase letters, digits and underscores, and start with a letter").
				WithHint("for example: paas link blog db --databases cache,queue,cable")
		}
		if err := ValidateConfigKey(DatabaseVariable(name)); err != nil {
			return err
		}
	}
	return nil
}

const (
	// MaxLinks limits the outgoing links of one app.
	MaxLinks = 200
	// LinkNumbers is the number of addresses available for an app's links.
	LinkNumbers = 240
	// LevelLinks is the feature level that introduced the hosts' gateways.
	LevelLinks = 3
	// LinkedWebPort is forwarded to whichever port the linked app listens on.
	LinkedWebPort = 80
)

// LinkNetwork returns the addresses that each host's gateway serves for its own containers. Packets to them never leave
// the host. The range is reserved (RFC 2544), so it hides no real network.
func LinkNetwork() netip.Prefix { return netip.PrefixFrom(linkAddress(0), 24) }

// LinkResolver returns the address of the gateway's DNS server.
func LinkResolver() netip.Addr { return linkAddress(1) }

// Address returns the address of l.Host in the app's containers.
func (l Link) Address() netip.Addr { return linkAddress(10 + l.Number) }

func linkAddress(n int) netip.Addr { return netip.AddrFrom4([4]byte{198, 19, 255, byte(n)}) }

// LinkTo returns the app's link to another app. If there is none, it returns the link that would be created, without a
// variable.
func (a *App) LinkTo(to AppName) (l Link, exists bool) {
	if i := slices.IndexFunc(a.Links, func(l Link) bool { return l.To == to }); i >= 0 {
		return a.Links[i], true
	}
	l = Link{To: to, Host: to.PrivateHost(), Number: a.NextLink}
	if a.Project != nil { // a service that is destroyed and created again keeps its address in running containers
		l.Number = int(crc32.ChecksumIEEE([]byte(to)) % LinkNumbers)
	}
	for slices.ContainsFunc(a.Links, func(other Link) bool { return other.Number == l.Number }) {
		l.Number = (l.Number + 1) % LinkNumbers
	}
	return l, false
}

// OwnLink returns the link of a project's service to itself, which is not stored. Its jobs and one-off commands
// reach its replicas through it.
func OwnLink(app AppName) Link { return Link{To: app, Host: app.PrivateHost(), Number: LinkNumbers} }

// ProjectLink reports whether l, a link from a to another app, exists only because both are services of one project.
func (a *App) ProjectLink(l Link, to *App) bool {
	return a.SameProject(to) && l.Variable == "" && len(l.Databases) == 0
}

// PrivateHost returns the name at which new links reach the app.
func (n AppName) PrivateHost() Hostname { return Hostname(n + ".internal") }

// URLVariable names a config variable after an app: SHOP_API_URL for shop-api.
func URLVariable(app AppName) string {
	return strings.ToUpper(strings.ReplaceAll(string(app), "-", "_")) + "_URL"
}

// LinkedProcess returns the process type that links connect to: web, or else the first type with a port, or else
// ProcessMain. It returns "" if there is none.
func (r *Release) LinkedProcess() ProcessType {
	if r.Processes[ProcessWeb].Port > 0 {
		return ProcessWeb
	}
	for _, t := range slices.Sorted(maps.Keys(r.Processes)) {
		if r.Processes[t].Port > 0 && t != ProcessRelease {
			return t
		}
	}
	if p, ok := r.Processes[ProcessMain]; ok && p.Job == nil {
		return ProcessMain
	}
	return ""
}

// AcceptsLinks reports whether x, an allocation of app, is meant to take the connections of links and public ports.
// It ignores health, which each node tracks without a server.
func (s *State) AcceptsLinks(app *App, x *Allocation) bool {
	if x.Desired != DesiredRun {
		return false
	}
	if app.Service != nil {
		return x.Type == app.Service.Process()
	}
	rel, ok := radix.Get(s.releases, releaseKey(app.Name, x.Release))
	return ok && x.Type == rel.LinkedProcess()
}

// LinkedTo returns the apps that have a link to the given app, sorted.
func (s *State) LinkedTo(to AppName) []AppName {
	var from []AppName
	for a := range s.Apps() {
		if _, linked := a.LinkTo(to); linked {
			from = append(from, a.Name)
		}
	}
	return from
}

// MoveLinks points all links to from at to. Their hosts and addresses do not change. If both apps exist, as in an
// upgrade of a database, they also swap their project membership and public ports.
func (d *Draft) MoveLinks(from, to AppName) {
	if old, ok := radix.Get(d.s.apps, from); ok && (old.Project != nil || len(old.Ports) > 0) {
		if next, ok := radix.Get(d.s.apps, to); ok {
			a, b := *old, *next
			a.Project, b.Project, a.Ports, b.Ports = b.Project, a.Project, b.Ports, a.Ports
			d.PutApp(a)
			d.PutApp(b)
		}
	}
	for found := range d.State().Apps() {
		if i := slices.IndexFunc(found.Links, func(l Link) bool { return l.To == from }); i >= 0 {
			a := *found
			a.Links = slices.Clone(a.Links)
			a.Links[i].To = to
			d.PutApp(a)
		}
	}
}

// MetadataNetworks returns the addresses of cloud metadata services, which hand out a machine's credentials. Neither
// apps nor user-supplied targets may reach them. OpenStack's IPv6 address is omitted: it is link-local, so no bridge
// forwards it and it is never a valid target.
func MetadataNetworks() []netip.Prefix { return slices.Clone(metadataNetworks) }

var metadataNetworks = []netip.Prefix{
	netip.MustParsePrefix("169.254.0.0/16"),         // AWS, Azure, Google, Hetzner, DigitalOcean, OpenStack and others
	netip.MustParsePrefix("100.100.100.200/32"),     // Alibaba
	netip.MustParsePrefix("192.0.0.192/32"),         // Oracle
	netip.MustParsePrefix("168.63.129.16/32"),       // Azure's agent
	netip.MustParsePrefix("fd00:ec2::254/128"),      // AWS
	netip.MustParsePrefix("fd00:ec2::23/128"),       // AWS pod identity
	netip.MustParsePrefix("fd20:ce::254/128"),       // Google
	netip.MustParsePrefix("fd00:c1::a9fe:a9fe/128"), // Oracle
	netip.MustParsePrefix("fd00:100::100:200/128"),  // Alibaba
	netip.MustParsePrefix("fd00:42::42/128"),        // Scaleway
	netip.MustParsePrefix("fd00:a9fe:a9fe::1/128"),  // Akamai
}

// ServesMetadata reports whether ip is in MetadataNetworks.
func ServesMetadata(ip netip.Addr) bool {
	return slices.ContainsFunc(metadataNetworks, func(n netip.Prefix) bool { return n.Contains(ip) })
}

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
