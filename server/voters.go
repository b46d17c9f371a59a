package server

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster"
	"paas/store"
)

// voters are the servers that vote, as one server sees them.
type voters struct {
	others []cluster.NodeID // sorted
	self   int              // 1 if this server votes, too
}

func (c *control) voters() voters {
	var v voters
	for id, voting := range c.store.Servers() {
		switch {
		case voting != store.Voter:
		case id == c.self:
			v.self = 1
		default:
			v.others = append(v.others, id)
		}
	}
	slices.Sort(v.others)
	return v
}

func (v voters) all() int { return len(v.others) + v.self }

// wanting is how many of the others have to hold what this server holds, for a majority
// to. What a majority holds survives the loss of any minority.
func (v voters) wanting() int { return cluster.Majority(v.all()) - v.self }

// imageServers are the other servers, likeliest to have an image first: the leader
// made it; after it those of this server's own zone.
func (c *control) imageServers() []cluster.NodeID {
	leader, _ := c.store.FollowLeader()
	rank := map[cluster.NodeID]int{leader: -1}
	for _, m := range c.store.State().Roster().Servers() {
		if m.ID != leader && m.Zone != c.config.Zone {
			rank[m.ID] = 1
		}
	}
	all := c.otherServers()
	slices.SortStableFunc(all, func(a, b cluster.NodeID) int { return cmp.Compare(rank[a], rank[b]) })
	return all
}

// otherServers returns the other servers in the address book.
func (c *control) otherServers() []cluster.NodeID { return c.config.Book.servers() }

// serverAddresses returns the addresses of all servers, including this one.
func (c *control) serverAddresses() []string { return c.config.Book.serverAddresses() }

// serversLeaderFirst returns the other members of the Raft group, the leader first.
func (c *control) serversLeaderFirst() []cluster.NodeID {
	var all []cluster.NodeID
	leader, _ := c.store.Leader()
	for id := range c.store.Servers() {
		if id != c.self {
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
