package fleet

import (
	"slices"

	"paas/api/mesh"
)

func (f *Fleet) recordServer(h mesh.Hello) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.servers, h.Node.ID)
	if h.Node.Server && h.Server != nil {
		f.servers[h.Node.ID] = h.Server
	}
}

// serverReports returns the last report of each server that is still a member.
func (f *Fleet) serverReports() (all []*mesh.ServerReport) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, report := range f.servers {
		if n, err := f.Store.State().Node(id); err == nil && n.Server {
			all = append(all, report)
		} else if f.Store.State().WasRemoved(id) {
			delete(f.servers, id)
		}
	}
	return all
}

// ServerListeners returns the addresses on which the servers listen. It lacks those of a server that has never
// connected to this process.
func (f *Fleet) ServerListeners() (all []string) {
	for _, report := range f.serverReports() {
		all = append(all, report.Listeners...)
	}
	return all
}

// DifferingFlags returns the flags that should be the same on all servers but are not, sorted.
func (f *Fleet) DifferingFlags() (names []string) {
	seen := map[string]string{}
	for _, report := range f.serverReports() {
		for name, value := range report.Flags {
			if other, known := seen[name]; known && other != value {
				names = append(names, name)
			}
			seen[name] = value
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
