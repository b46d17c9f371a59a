package backups

import (
	"paas/cluster"
	"paas/server/data/archive"
)

func (m *Manager) ownPlace() string { return "server " + m.serverName }

// otherServers returns the other servers that are up, by their names as places of backups.
func (m *Manager) otherServers(st *cluster.State) map[string]cluster.NodeID {
	servers := map[string]cluster.NodeID{}
	for n := range st.Servers() {
		if n.ID == m.Self || n.State != cluster.NodeUp {
			continue
		}
		name := "server " + n.Name
		if servers[name] != "" || n.Name == m.serverName {
			name += " " + string(n.ID)
		}
		servers[name] = n.ID
	}
	return servers
}

// Remainder describes an archive without its copies on the lost nodes. It does no I/O, and only the leader knows the result.
func (m *Manager) Remainder(id cluster.ArchiveID, lost map[cluster.NodeID]bool) archive.Remainder {
	m.mu.Lock()
	k := m.keepers[id]
	m.mu.Unlock()
	if k == nil {
		return archive.Remainder{Unknown: true}
	}
	servers := m.otherServers(m.Store.State())
	servers[m.ownPlace()] = m.Self
	return k.replicator.Without(func(place string) bool { return lost[servers[place]] })
}
