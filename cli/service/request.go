package service

import (
	"net/netip"
	"slices"

	"paas/agent/hostfirewall"
	"paas/cluster"
)

// Request describes an installation or a removal. The CLI sends it to a host that may run another version, so fields may
// only be added.
type Request struct {
	// Join is the role in which the host joins a cluster; "" creates one.
	Join string `json:"join,omitempty"`
	// JoinToken admits the host. A dry run and a host that has joined already need none.
	JoinToken string `json:"join_token,omitempty"`
	// Cluster is the CA fingerprint of the cluster to join, if it is known.
	Cluster string `json:"cluster,omitempty"`
	// Restore is the backup from which the host becomes a server; nil for none.
	Restore *Restore `json:"restore,omitempty"`
	// Set replaces the values of the flags that it names, but adds release keys. Unset removes flags.
	Set   []Flag   `json:"set,omitempty"`
	Unset []string `json:"unset,omitempty"`

	// PublicName is the name or address at which the client reaches the host, and PublicIPs are its addresses.
	PublicName string       `json:"public_name,omitempty"`
	PublicIPs  []netip.Addr `json:"public_ips,omitempty"`
	// PublicGiven is set if the user has given PublicName, which then also applies to an existing node.
	PublicGiven bool `json:"public_given,omitempty"`
	// Filtered maps the TCP ports that the client cannot reach to the reason.
	Filtered map[string]string `json:"filtered,omitempty"`
	// LoggedIn lists the CA fingerprints of the clusters to which the client is logged in.
	LoggedIn []string `json:"logged_in,omitempty"`
	// NoLogin asks for no login, whatever LoggedIn has.
	NoLogin bool `json:"no_login,omitempty"`
	// Skip lists checks to leave out.
	Skip []string `json:"skip,omitempty"`

	DryRun    bool `json:"dry_run,omitempty"`
	Uninstall bool `json:"uninstall,omitempty"`
	Purge     bool `json:"purge,omitempty"` // with Uninstall
	Force     bool `json:"force,omitempty"` // uninstalls a server that the quorum needs
}

// The checks that a Request can skip.
const (
	CheckDNS        = "dns"
	CheckPorts      = "ports"
	CheckDisk       = "disk"
	CheckContainers = "containers"
)

// Checks reports whether a check is not skipped.
func (r *Request) Checks(check string) bool { return !slices.Contains(r.Skip, check) }

// Values returns the values that r sets for a flag.
func (r *Request) Values(name string) (values []string) {
	for _, f := range r.Set {
		if f.Name == name {
			values = append(values, f.Value)
		}
	}
	return values
}

// Ports returns the TCP ports that a new node with r's settings offers to other hosts.
func (r *Request) Ports() (ports []string) {
	s, _ := r.apply("") // empty settings accept every change
	for _, f := range s.addresses() {
		if !OnLoopback(f.Value) {
			ports = append(ports, port(f.Value))
		}
	}
	return ports
}

// apply returns s with r's changes.
func (r *Request) apply(s settings) (_ settings, err error) {
	if r.Join != "" && r.Join != s.role() {
		s = s.withVariable("PAAS_MODE", r.Join)
	}
	names := slices.Clone(r.Unset)
	for _, f := range r.Set {
		names = append(names, f.Name)
	}
	for _, name := range names {
		values := r.Values(name)
		if name == "release-key" && values != nil { // keys are added
			trusted := s.values(name)
			values = append(trusted, slices.DeleteFunc(values, func(key string) bool { return slices.Contains(trusted, key) })...)
		}
		if s, err = s.with(name, values...); err != nil {
			return s, err
		}
	}
	return s, nil
}

// Result is the outcome of a Request.
type Result struct {
	// Steps lists what was done, or would be done by a dry run. It is empty if the host needed no change.
	Steps []string `json:"steps"`
	// Node is nil after a dry run or a removal.
	Node *Node `json:"node,omitempty"`
	// Firewall is that of the host, for advice about ports that the client cannot reach.
	Firewall hostfirewall.Firewall `json:"firewall,omitzero"`
	// Error is set if the request failed on another host.
	Error *cluster.Error `json:"error,omitempty"`
}
