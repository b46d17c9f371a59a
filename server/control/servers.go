package control

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/setting"
	"paas/store"
)

// Voters is the set of voting servers, as seen from one server.
type Voters struct {
	Others []cluster.NodeID // sorted
	Self   int              // 1 if this server votes, too
}

// Voters returns the servers that vote in Raft.
func (p *Plane) Voters() Voters {
	var v Voters
	for id, voting := range p.Store.Servers() {
		switch {
		case voting != store.Voter:
		case id == p.Self:
			v.Self = 1
		default:
			v.Others = append(v.Others, id)
		}
	}
	slices.Sort(v.Others)
	return v
}

// Count returns the number of voters.
func (v Voters) Count() int { return len(v.Others) + v.Self }

// Needed returns how many other voters must hold a copy of this server's data for a majority to hold it. Such data
// survives the loss of any minority.
func (v Voters) Needed() int { return cluster.Majority(v.Count()) - v.Self }

// NearestServers returns the other servers in the order in which to fetch from them: first the leader, which builds the
// images, then the servers in this zone.
func (p *Plane) NearestServers() []cluster.NodeID {
	leader, _ := p.Store.FollowLeader()
	rank := map[cluster.NodeID]int{leader: -1}
	for m := range p.Store.State().Servers() {
		if m.ID != leader && m.Zone != p.config.Zone {
			rank[m.ID] = 1
		}
	}
	all := p.OtherServers()
	slices.SortStableFunc(all, func(a, b cluster.NodeID) int { return cmp.Compare(rank[a], rank[b]) })
	return all
}

// OtherServers returns the other servers in the address book.
func (p *Plane) OtherServers() []cluster.NodeID { return p.config.Book.servers() }

// ServerAddresses returns the addresses of all servers, including this one.
func (p *Plane) ServerAddresses() []string { return p.config.Book.serverAddresses() }

// ClientAddresses returns the addresses at which clients reach the API: those of the servers, and then the floating ones.
func (p *Plane) ClientAddresses() []string {
	all := p.ServerAddresses()
	if p.HoldsFloating == nil {
		return all
	}
	for _, ip := range setting.IPs(setting.Floating(p.Store.State())) {
		all = append(slices.Clip(all), p.apiAddress(ip.String()))
	}
	return all
}

// ServersLeaderFirst returns the other members of the Raft group, the leader first.
func (p *Plane) ServersLeaderFirst() []cluster.NodeID {
	var all []cluster.NodeID
	leader, _ := p.Store.Leader()
	for id := range p.Store.Servers() {
		if id != p.Self {
			all = append(all, id)
		}
	}
	slices.SortFunc(all, func(a, b cluster.NodeID) int {
		if (a == leader) != (b == leader) {
			if a == leader {
				return -1
			}
			return 1
		}
		return strings.Compare(string(a), string(b))
	})
	return all
}
