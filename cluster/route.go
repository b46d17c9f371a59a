package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"paas/cluster/radix"
)

// WebPorts are the ports on which a cluster's routers serve browsers. Zero means the default port.
type WebPorts struct {
	HTTP, HTTPS int
	// PlainLoopback is set if routers also serve private names without TLS on their own hosts.
	PlainLoopback bool
}

// URL returns a URL for host that opens without a browser warning, where possible. Browsers trust plain HTTP on their
// own host, but not the certificate of a private name.
func (p WebPorts) URL(host Hostname) string {
	if p.PlainLoopback && host.Private() {
		return webURL("http://", host, p.HTTP, 80)
	}
	return p.SecureURL(host)
}

// SecureURL returns the HTTPS URL of host.
func (p WebPorts) SecureURL(host Hostname) string { return webURL("https://", host, p.HTTPS, 443) }

func webURL(scheme string, host Hostname, port, usual int) string {
	if port == 0 || port == usual {
		return scheme + string(host)
	}
	return scheme + string(host) + ":" + strconv.Itoa(port)
}

// Edition distinguishes r from all other releases of its app and of earlier apps with the same name. It is 0 if
// unknown. Routers use it in cache keys.
func (r *Release) Edition() int64 {
	if r.CreatedAt.IsZero() {
		return 0
	}
	return r.CreatedAt.UnixNano()
}

// edition returns the Edition of a's current release, or 0 if there is none.
func (s *State) edition(a *App) int64 {
	if a == nil || a.Current == 0 {
		return 0
	}
	if r, ok := radix.Get(s.releases, releaseKey(a.Name, a.Current)); ok {
		return r.Edition()
	}
	return 0
}

// Maintenance records that an app is in maintenance mode: visitors get a static page instead.
type Maintenance struct {
	Since time.Time `json:"since"`
	By    string    `json:"by"`
	// Page is the app's custom HTML page. If empty, routers serve their default page.
	Page string `json:"-" cbor:"page,omitempty"`
	// Own is set if there is a custom Page.
	Own bool `json:"own_page,omitempty"`
}

// MaxPageBytes limits a custom page. Every router keeps the page in memory and receives it with each route update.
const MaxPageBytes = 64 << 10

// ValidatePage checks that text is HTML in UTF-8, and at most MaxPageBytes long.
func ValidatePage(text string) error {
	e := Invalid("page", "the page is not valid")
	switch {
	case len(text) > MaxPageBytes:
		return e.Because("it has %d bytes; the limit is %d", len(text), MaxPageBytes).
			WithHint("host images elsewhere, and keep the CSS short")
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return e.Because("it is not UTF-8 text").WithHint("use an HTML file")
	case !strings.Contains(text, "<"):
		return e.Because("it is not HTML").WithHint("start it with: <!doctype html>")
	}
	return nil
}

// RouteTable is the configuration of the routers: a pure function of a State.
type RouteTable struct {
	Index uint64 `json:"index"`
	// Domain is the cluster's own; "" in tables of older servers.
	Domain Hostname `json:"domain,omitempty"`
	// Routes is sorted by host.
	Routes []Route `json:"routes"`
	// Pages holds the HTML pages of apps that have one of their own for maintenance.
	Pages map[AppName]string `json:"pages,omitempty"`
	// Ports is sorted by public port.
	Ports []PortRoute `json:"ports,omitempty"`
	// UDPPorts is a list of its own, so that an older router ignores them and does not open them for TCP.
	UDPPorts []PortRoute `json:"udp_ports,omitempty"`
}

// Route sends one host name to an app's web replicas. A wildcard stands for the names one
// label below its parent that have no route of their own.
type Route struct {
	Host      Hostname   `json:"host"`
	App       AppName    `json:"app"`
	Upstreams []Upstream `json:"upstreams,omitempty"` // sorted by allocation; empty: no healthy replica
	// Port is Domain.Port. The addresses of Upstreams have it already.
	Port int `json:"port,omitempty"`
	// Path, Strip and RedirectURL are those of the Domain. Routers below LevelRouting must not get them.
	Path        string `json:"path,omitempty"`
	Strip       bool   `json:"strip,omitempty"`
	RedirectURL string `json:"redirect_url,omitempty"`
	// Born is App.Born; 0 if an older server sent the route.
	Born int64 `json:"born,omitempty"`
	// Edition identifies the app's current release, whose responses may be cached while no replica runs; 0 means none.
	Edition int64 `json:"edition,omitempty"`
	// Static is set if all upstreams are static sites. Routers then cache their files without an opt-in.
	Static bool `json:"static,omitempty"`
	// Internal asks for a certificate of the cluster's own edge CA instead of ACME.
	Internal bool `json:"internal"`
	// Certificate is the uploaded one to serve; "": the router gets one itself.
	Certificate CertificateID `json:"certificate,omitempty"`
	// Ends is set if nothing renews Certificate. The router obtains its own, and serves this one until it expires.
	Ends bool `json:"ends,omitempty"`
	// Traffic are the app's rules, and PasswordHash belongs to their User; nil: none.
	Traffic      *TrafficRules `json:"traffic,omitempty"`
	PasswordHash string        `json:"password_hash,omitempty"`
	// SignIn is added by the leader if Traffic requires sign-in. Without it, such a route admits no one.
	SignIn *RouteSignIn `json:"sign_in,omitempty"`
	// Idle is set if no web replica is desired: the app is scaled to zero, or was never deployed.
	Idle bool `json:"idle,omitempty"`
	// Redirect is the host name to which requests are redirected; "" routes them to App.
	Redirect Hostname `json:"redirect,omitempty"`
	// Maintenance is set if requests get a maintenance page: the table's page for App, or else the router's default.
	Maintenance bool `json:"maintenance,omitempty"`
	// NoIndex asks search engines not to index the responses.
	NoIndex bool `json:"no_index,omitempty"`
	// Stopped is set if the app's web processes were stopped.
	Stopped bool `json:"stopped,omitempty"`
	// Wakes is set if a waiting request will get a replica: the app is asleep, or its replicas are starting.
	Wakes bool `json:"wakes,omitempty"`
	// Grows is set if additional replicas are starting, so that a request may be served sooner if it waits briefly.
	Grows bool `json:"grows,omitempty"`
	// Canary is the part of Upstreams that get a fixed share of the requests; nil without one.
	Canary *RouteCanary `json:"canary,omitempty"`
}

// Upstream is one healthy replica.
type Upstream struct {
	Allocation AllocationID `json:"allocation"`
	Instance   string       `json:"instance"` // "web.3"
	Node       NodeID       `json:"node"`
	Zone       string       `json:"zone"`
	Address    string       `json:"address"` // host:port on Node
	Protocol   Protocol     `json:"protocol,omitempty"`
	// Edition identifies the replica's release; 0 means unknown, as in tables of older servers.
	Edition int64 `json:"edition,omitempty"`
	// Server is set if the upstream is the API and the dashboard of the server on Node, not a replica.
	Server bool `json:"server,omitempty"`
	// Restarting is set while paas restarts on Node. The replica runs, but routers on other nodes cannot reach it.
	Restarting bool `json:"restarting,omitempty"`
	// Drain is Rollout.Drain of the replica's release; 0 means DefaultDrain.
	Drain time.Duration `json:"drain_ns,omitempty"`
}

// RouterStatus is a router's latest acknowledgement. It is kept in the leader's memory, never in Raft.
type RouterStatus struct {
	Node NodeID `json:"node"`
	// Index of the table that every new request meets.
	Index uint64 `json:"index"`
	// InFlight counts requests and upgraded connections per allocation that is in
	// no table any more but still has some.
	InFlight map[AllocationID]int `json:"in_flight,omitempty"`
	// Streams counts the WebSockets and event streams among InFlight, which no drain time would see end. Routers before
	// LevelHangs omit it.
	Streams map[AllocationID]int `json:"streams,omitempty"`
	// Silent has the time since which each of these allocations has accepted connections but sent no response. The
	// router uses them only if there is no other.
	Silent map[AllocationID]time.Time `json:"silent,omitempty"`
	// Hung lists those of Silent that have shown no sign of life for longer than a request may take, sorted.
	Hung []AllocationID `json:"hung,omitempty"`
	// Waiting are the apps of which the router holds requests until a replica serves,
	// sorted.
	Waiting []AppName `json:"waiting,omitempty"`
	// Unbound and UnboundUDP have the reason for each public port on which the router cannot listen.
	Unbound    map[int]string `json:"unbound,omitempty"`
	UnboundUDP map[int]string `json:"unbound_udp,omitempty"`
	// Entry is zero for routers before LevelEntry.
	Entry RouterEntry `json:"entry,omitzero"`
}

// Routes computes the route table of this state.
func (s *State) Routes() *RouteTable {
	t := &RouteTable{Index: s.index, Domain: s.settings.Domain}
	uploaded := s.Coverage()
	apps := map[AppName]bool{"": true}
	for a := range s.Apps() {
		apps[a.Name] = true
	}
	for d := range s.Domains() {
		apps[d.App] = true
	}
	for app := range apps { // sorted below
		if r := s.RoutesOf(app, uploaded); r != nil {
			t.Add(r)
		}
	}
	t.Sort()
	return t
}

// Add appends the routes of an app. Call Sort after the last one.
func (t *RouteTable) Add(r *AppRoutes) {
	t.Routes = append(t.Routes, r.Routes...)
	t.AddPorts(r.Ports)
	if r.Page == "" {
		return
	}
	if t.Pages == nil {
		t.Pages = map[AppName]string{}
	}
	t.Pages[r.App] = r.Page
}

// Sort orders the routes by host, and the ports by number.
func (t *RouteTable) Sort() {
	slices.SortFunc(t.Routes, func(a, b Route) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Path, b.Path), cmp.Compare(a.App, b.App))
	})
	slices.SortFunc(t.Ports, comparePortRoutes)
	slices.SortFunc(t.UDPPorts, comparePortRoutes)
}

// AppRoutes is one app's part of a RouteTable. The App of the cluster's own domain is "".
type AppRoutes struct {
	App    AppName
	Routes []Route
	Page   string // the app's own maintenance page
	Ports  []PortRoute
}

// RoutesOf computes the routes of an app, or returns nil if it has none. uploaded is the state's Coverage.
//
// The result depends on the settings, the certificates, the app with its releases, allocations and domains, the apps
// that it is a child of with their releases, and the nodes of its allocations. For "", it depends on all domains and
// the servers instead. DerivedPaths adds the apps that share a default domain with it, and their review apps.
func (s *State) RoutesOf(app AppName, uploaded Coverage) *AppRoutes {
	r := &AppRoutes{App: app}
	if app == "" {
		r.Routes = s.ownRoutes(uploaded)
	}
	a := s.LookupApp(app)
	if a != nil && s.PrivateChild(a) {
		return nil
	}
	shared := s.sharedRoute(app)
	add := func(d Domain) {
		rt := shared
		rt.Host, rt.Redirect, rt.Port, rt.Upstreams = d.Host, d.Redirect, d.Port, atPort(shared.Upstreams, d.Port)
		rt.Path, rt.Strip, rt.RedirectURL = d.Path, d.Strip, d.RedirectURL
		rt.Internal = d.Host.Private() || d.Host.Wildcard()
		s.cover(&rt, uploaded)
		r.Routes = append(r.Routes, rt)
	}
	if a != nil && !a.Destroying && a.Service == nil {
		for _, host := range s.settings.Hosts(app) {
			if d, found := radix.Get(s.domains, string(host)); !found || d.App != app { // it may predate the base domain
				add(Domain{Host: host})
			}
		}
	}
	for d := range s.DomainsOf(app) {
		add(*d)
	}
	for _, d := range s.DerivedPaths(a) {
		add(d)
	}
	if len(r.Routes) > 0 && shared.Maintenance {
		r.Page = a.Maintenance.Page
	}
	if r.Ports = s.portRoutes(a); len(r.Routes)+len(r.Ports) == 0 {
		return nil
	}
	return r
}

// sharedRoute returns the fields that all routes of an app have in common.
func (s *State) sharedRoute(app AppName) Route {
	rt := Route{App: app, Upstreams: s.Upstreams(app)}
	a := s.LookupApp(app)
	if a == nil {
		return rt
	}
	rt.Idle, rt.Stopped = a.Current == 0 || a.Quantity(ProcessWeb) == 0, a.Stops(ProcessWeb)
	rt.Wakes = !rt.Stopped && (a.Sleeps() || len(rt.Upstreams) == 0) && s.wakes(a)
	rt.Grows = s.grows(a, len(rt.Upstreams))
	if rt.Traffic = s.TrafficOf(a); rt.Traffic != nil {
		rt.PasswordHash = rt.Traffic.PasswordHash
	}
	rt.NoIndex, rt.Maintenance = s.Temporary(a), a.Maintenance != nil
	rt.Born, rt.Edition, rt.Static = a.Born(), s.edition(a), s.static(a, rt.Upstreams)
	rt.Canary = s.canaryOf(a, rt.Upstreams)
	return rt
}

// cover gives rt the stored certificate for its host, if there is one. The servers renew only the wildcard certificate
// of the current base domain.
func (s *State) cover(rt *Route, uploaded Coverage) {
	if c := uploaded.Of(rt.Host); c != nil {
		rt.Certificate, rt.Ends = c.ID, c.Ordered && (s.dnsAccount == nil || c != uploaded["*."+s.settings.Domain])
	}
}

// wakes reports whether a request that waits for a replica of a will get one soon: a scales to zero, or a replica of
// the current release is about to start, as after a rollback. One that crashed at startup may never serve.
func (s *State) wakes(a *App) bool {
	soon := a.Sleeps()
	for x := range s.AllocationsOf(a.Name) {
		if x.Type != ProcessWeb || x.Desired != DesiredRun {
			continue
		}
		switch x.Observed.State {
		case AllocationBackoff, AllocationFailed:
			return false
		case AllocationPending, AllocationStarting:
			soon = soon || x.Release == a.Current && x.Observed.Restarts == 0
		}
	}
	return soon
}

// grows reports whether fewer replicas of a serve than are wanted, and another one of the release
// that serves is on its way and has not crashed.
func (s *State) grows(a *App, serving int) bool {
	if serving == 0 || serving >= a.Quantity(ProcessWeb) {
		return false
	}
	for x := range s.AllocationsOf(a.Name) {
		if x.Type == ProcessWeb && x.Desired == DesiredRun && x.Release == a.Current &&
			x.Observed.State < AllocationHealthy && x.Observed.Restarts == 0 {
			return true
		}
	}
	return false
}

// Upstreams computes the replicas that routers send an app's requests to: a function of
// the app, its allocations with their releases, and the zones of nodes.
func (s *State) Upstreams(app AppName) []Upstream {
	var ups, doubtful []Upstream
	for a := range s.AllocationsOf(app) {
		switch {
		case a.Routed():
			ups = append(ups, s.upstream(a))
		case a.Doubtful():
			doubtful = append(doubtful, s.upstream(a))
		}
	}
	if a, ok := radix.Get(s.apps, app); ok && len(ups) < LeastServing(a.Quantity(ProcessWeb)) {
		ups = append(ups, doubtful...)
	}
	return ups
}

// upstream is a as routers know it.
func (s *State) upstream(a *Allocation) Upstream {
	u := Upstream{Allocation: a.ID, Instance: a.Instance(), Node: a.Node, Address: a.Observed.Address}
	if n, ok := radix.Get(s.nodes, a.Node); ok {
		u.Zone, u.Restarting = n.Zone, n.Restart != nil
	}
	if r, ok := radix.Get(s.releases, releaseKey(a.App, a.Release)); ok {
		u.Protocol, u.Edition = r.Processes[a.Type].Protocol, r.Edition()
		if r.Rollout.Drain != DefaultDrain {
			u.Drain = r.Rollout.Drain
		}
	}
	return u
}
