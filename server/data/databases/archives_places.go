package databases

import (
	"paas/cluster"
	"paas/server/data/archive"
)

func (a *Backups) ownPlace() string { return "server " + a.serverName }

// otherServers returns the other servers that are up, by their names as places of backups.
func (a *Backups) otherServers(st *cluster.State) map[string]cluster.NodeID {
	servers := map[string]cluster.NodeID{}
	for n := range st.Servers() {
		if n.ID == a.Self || n.State != cluster.NodeUp {
			continue
		}
		name := "server " + n.Name
		if servers[name] != "" || n.Name == a.serverName {
			name += " " + string(n.ID)
		}
		servers[name] = n.ID
	}
	return servers
}

// Remainder describes an archive without its copies on the lost nodes. It does no I/O, and only the leader knows the result.
func (a *Backups) Remainder(id cluster.ArchiveID, lost map[cluster.NodeID]bool) archive.Remainder {
	a.mu.Lock()
	k := a.keepers[id]
	a.mu.Unlock()
	if k == nil {
		return archive.Remainder{Unknown: true}
	}
	servers := a.otherServers(a.Store.State())
	servers[a.ownPlace()] = a.Self
	return k.replicator.Without(func(place string) bool { return lost[servers[place]] })
}
