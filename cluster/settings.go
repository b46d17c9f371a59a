package cluster

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/radix"
)

// Settings holds the identity and the settings of the cluster.
type Settings struct {
	ID        ClusterID `json:"id"`
	Domain    Hostname  `json:"domain"` // apps live at NAME.DOMAIN; "localhost" is allowed here
	CreatedAt time.Time `json:"created_at"`
	// CACertificate (PEM) signs nodes and the API; EdgeCACertificate signs private
	// host names that the router serves. Their keys are sealed.
	CACertificate     string `json:"ca_certificate"`
	CAKey             Secret `json:"ca_key"`
	EdgeCACertificate string `json:"edge_ca_certificate"`
	EdgeCAKey         Secret `json:"edge_ca_key"`
	// FeatureLevel gates new command types: it rises only when all servers know them.
	// 0 means 1.
	FeatureLevel int `json:"feature_level"`
	// BackedUpAt is the time of the newest backup; zero without one.
	BackedUpAt time.Time `json:"backed_up_at,omitzero"`
	// BackupKey records whether the key has been read, because the event that says so is eventually dropped; see State.BackupKeyStatus.
	BackupKey KeyStatus `json:"backup_key,omitempty"`
	// Survived lists, sorted, the failures (one node, one zone) that the cluster has at some time been able to tolerate.
	Survived []LossKind `json:"survived,omitempty"`

	// OldDomains are earlier base domains. Their names are served like those of Domain.
	OldDomains []Hostname `json:"old_domains,omitempty"`
	// PublicURL is the origin of the dashboard and the API in links; "" means the address of a server.
	PublicURL string `json:"public_url,omitempty"`
	// PublishedIPs are the addresses of routers that paas has added to DNS records or adopted there, sorted. They outlast
	// their nodes, so that paas still knows which records it may remove.
	PublishedIPs []string `json:"published_ips,omitempty"`
	// AdoptedNames are the custom domains whose DNS records paas maintains, sorted.
	AdoptedNames []Hostname `json:"adopted_names,omitempty"`
	// Values holds the other settings of package setting, by name.
	Values map[string]SettingValue `json:"values,omitempty"`
}

// Host returns the app's default host name.
func (s *Settings) Host(app AppName) Hostname {
	return Hostname(string(app) + "." + string(s.Domain))
}

// BaseDomains returns Domain and OldDomains in a new slice.
func (s *Settings) BaseDomains() []Hostname { return append([]Hostname{s.Domain}, s.OldDomains...) }

// Hosts returns the app's host name under each base domain, starting with Host.
func (s *Settings) Hosts(app AppName) []Hostname {
	all := s.BaseDomains()
	for i, base := range all {
		all[i] = Hostname(app) + "." + base
	}
	return all
}

// AppOf returns the first label of a host name that is directly under a base domain, or "". No such app need exist.
func (s *Settings) AppOf(host Hostname) AppName {
	if label, parent, _ := strings.Cut(string(host), "."); slices.Contains(s.BaseDomains(), Hostname(parent)) {
		return AppName(label)
	}
	return ""
}

// PublicHost returns the host name in PublicURL, or "" if there is none or it is an IP address.
func (s *Settings) PublicHost() Hostname {
	u, err := url.Parse(s.PublicURL)
	if err != nil {
		return ""
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return ""
	}
	return Hostname(u.Hostname())
}

// OwnHosts returns the host names at which routers serve the dashboard and the API.
func (s *Settings) OwnHosts() []Hostname {
	all := s.BaseDomains()
	if host := s.PublicHost(); host != "" && !slices.Contains(all, host) {
		all = append(all, host)
	}
	return all
}

// SettingValue is the stored value of a setting. An empty one records that the default was chosen.
type SettingValue struct {
	Text   string  `json:"text,omitempty"`
	Secret *Secret `json:"secret,omitempty"`
	// Server is the node whose flag gave the value; "" if a user did.
	Server NodeID `json:"server,omitempty"`
}

// FollowsFlags reports whether a flag of server may replace v: it came from that server, or from one that has left.
func (v SettingValue) FollowsFlags(s *State, server NodeID) bool {
	if v.Server == "" || v.Server == server {
		return v.Server != ""
	}
	n, present := radix.Get(s.nodes, v.Server)
	return !present || !n.Server
}

// ownRoutes lead from the cluster's own names to its servers, unless an app has the name.
func (s *State) ownRoutes(uploaded Coverage) (all []Route) {
	var servers []Upstream
	for n := range s.Servers() {
		servers = append(servers, Upstream{
			Allocation: AllocationID("server-" + string(n.ID)), Instance: "server", Node: n.ID, Zone: n.Zone, Server: true,
		})
	}
	for _, host := range s.settings.OwnHosts() {
		if _, taken := radix.Get(s.domains, string(host)); !taken && host != "" && servers != nil {
			rt := Route{Host: host, Internal: host.Private(), Upstreams: servers}
			s.cover(&rt, uploaded)
			all = append(all, rt)
		}
	}
	return all
}

var bytesRE = Pattern(`(?i)^([0-9]{1,7}(?:\.[0-9]{1,3})?)([KMGT])(?:i?B)?$`)

// ParseBytes parses sizes such as "256M", "256MiB" and "1.5G". Units are powers of 1024.
func ParseBytes(s string) (int64, bool) {
	m := bytesRE().FindStringSubmatch(s)
	if m == nil {
		return 0, false
	}
	f, err := strconv.ParseFloat(m[1], 64)
	shift := 10 * (1 + strings.Index("KMGT", strings.ToUpper(m[2])))
	return int64(f * float64(int64(1)<<shift)), err == nil && f > 0
}
