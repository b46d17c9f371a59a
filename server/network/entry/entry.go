package entry

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/setting"
	"paas/server/control"
	"paas/server/network/dnsprovider"
)

// maxProblems keeps an Entry short in a cluster with hundreds of domains or routers.
const maxProblems = 10

// Config configures a Manager.
type Config struct {
	// Routers returns the last status of each router.
	Routers func() map[cluster.NodeID]cluster.RouterStatus
	// CheckFloating asks a router, as mesh.FloatingChecker does.
	CheckFloating func(ctx context.Context, router cluster.NodeID, addresses string) (string, error)
	// OpenDNS returns a client for the cluster's DNS account.
	OpenDNS func(*cluster.DNSAccount, *dnsprovider.Limiter) (dnsprovider.Account, error)
}

// Manager maintains the DNS records, and describes the cluster's entry. It is safe for concurrent use.
type Manager struct {
	*control.Plane
	config Config
	visits atomic.Pointer[map[cluster.Hostname]visit] // nil unless this server maintains the records
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{Plane: p, config: c} }

// Part returns the loop for the DNS records, and the metric of the floating address.
func (m *Manager) Part() control.Part {
	return control.Part{Leading: []control.Loop{{Name: "DNS records", Run: m.keepRecords}}, Metrics: m.samples}
}

// Describe returns how visitors reach the routers, or nil on a server that does not lead and so cannot tell.
func (m *Manager) Describe(st *cluster.State) *api.Entry {
	if !m.Store.Leading() {
		return nil
	}
	var visits map[cluster.Hostname]visit
	if v := m.visits.Load(); v != nil {
		visits = *v
	}
	return describe(st, m.config.Routers(), visits)
}

func describe(st *cluster.State, statuses map[cluster.NodeID]cluster.RouterStatus, visits map[cluster.Hostname]visit) (e *api.Entry) {
	var up []*cluster.Node
	for n := range st.Nodes() {
		if n.Router && n.State == cluster.NodeUp {
			up = append(up, n)
		}
	}
	switch {
	case setting.Floating(st) != "":
		e = describeFloating(setting.Split(setting.Floating(st)), up, statuses)
	case setting.KeepsDNS(st):
		e = describeRecords(st, up, visits)
	default:
		e = describeBalancer(up, statuses)
	}
	if more := len(e.Problems) - maxProblems; more > 0 {
		e.Problems = append(e.Problems[:maxProblems], "there are "+format.Count(more, "more problem"))
	}
	return e
}

func describeFloating(addresses []string, up []*cluster.Node, statuses map[cluster.NodeID]cluster.RouterStatus) *api.Entry {
	e, backups := &api.Entry{Kind: api.EntryFloating, Addresses: addresses}, 0
	for _, n := range up {
		s := statuses[n.ID].Entry
		if s.Eligible || s.Holds {
			e.Routers = append(e.Routers, n.ID)
		}
		switch {
		case s.Holds:
			e.Holder = n.Name
		case s.Eligible:
			backups++
		}
		if s.Problem != "" {
			e.Problems = append(e.Problems, fmt.Sprintf("node %s: %s", n.Name, format.Excerpt(s.Problem, 300)))
		}
	}
	address := "the floating address " + strings.Join(addresses, " and ")
	switch {
	case e.Holder == "" && e.Problems == nil && len(up) > 0: // an election takes a moment
		e.Text, e.Routers = "no router holds "+address+" yet", nil
	case e.Holder == "":
		e.Text, e.Routers = "no router holds "+address, nil
	case backups == 0:
		e.Text = fmt.Sprintf("node %s holds %s, and no other router can take it over", e.Holder, address)
	default:
		e.Text = fmt.Sprintf("node %s holds %s, and %s can take it over", e.Holder, address, format.Count(backups, "other router"))
	}
	return e
}

func describeRecords(st *cluster.State, up []*cluster.Node, visits map[cluster.Hostname]visit) *api.Entry {
	e, works := &api.Entry{Kind: api.EntryDNS}, false
	var adopted, others []cluster.Hostname
	if st.DNSAccount() == nil {
		e.Problems = append(e.Problems, "the cluster has no DNS account")
	}
	for _, n := range namesOf(st) {
		v := visits[n.host]
		if v.adopted {
			adopted = append(adopted, n.host)
		} else {
			others = append(others, n.host)
		}
		if n.base && v.adopted && v.failures == 0 {
			e.Addresses, works = texts(v.own), true
		}
		if v.problem != "" {
			e.Problems = append(e.Problems, fmt.Sprintf("%s: %s", n.host, v.problem))
		}
	}
	if !works {
		e.Text = "the DNS records of " + string(st.Settings().Domain) + " do not follow the routers yet"
		return e
	}
	for _, n := range up {
		e.Routers = append(e.Routers, n.ID)
	}
	e.Text = fmt.Sprintf("the DNS records of %s follow the routers (%s)", listNames(adopted), strings.Join(e.Addresses, ", "))
	if others != nil {
		e.Text += ", but not those of " + listNames(others)
	}
	return e
}

func listNames(all []cluster.Hostname) string {
	const shown = 5
	text := strings.Join(format.Strings(all[:min(len(all), shown)]), ", ")
	if len(all) > shown {
		text += fmt.Sprintf(" and %d more", len(all)-shown)
	}
	return text
}

// describeBalancer takes the health checks of several routers for those of a load balancer. A monitor checks only one.
func describeBalancer(up []*cluster.Node, statuses map[cluster.NodeID]cluster.RouterStatus) *api.Entry {
	e := &api.Entry{Kind: api.EntryLoadBalancer}
	for _, n := range up {
		if statuses[n.ID].Entry.Checked {
			e.Routers = append(e.Routers, n.ID)
		}
	}
	if len(e.Routers) < 2 {
		return &api.Entry{Kind: api.EntryNone, Text: "nothing leads visitors away from a lost router"}
	}
	e.Text = "a load balancer checks the health of " + format.Count(len(e.Routers), "router")
	return e
}
