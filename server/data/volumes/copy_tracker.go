package volumes

import (
	"sync"

	"paas/cluster"
)

// copyTracker holds what the leader knows of copies apart from the state. The zero value is ready for use, and it is
// safe for concurrent use.
type copyTracker struct {
	mu     sync.Mutex
	copies map[copyTarget]int // how many requests of this server are filling a volume

	followers sync.Map // *copyFollower by cluster.CopyID, until the copy's worker takes it
}

type copyTarget struct {
	app  cluster.AppName
	name cluster.VolumeName
}

// copying notes that a request fills a volume, until done is called.
func (m *copyTracker) copying(app cluster.AppName, name cluster.VolumeName) (done func()) {
	target := copyTarget{app, name}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.copies == nil {
		m.copies = map[copyTarget]int{}
	}
	m.copies[target]++
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.copies[target]--
		if m.copies[target] == 0 {
			delete(m.copies, target)
		}
	}
}

// abandoned reports whether v is the target of a copy that nothing works on and the state does not describe. An
// incomplete volume that is attached is that of a service which is being restored, and is not meant.
func (m *copyTracker) abandoned(v *cluster.Volume) bool {
	if !v.Incomplete || v.Destroyed || v.Attached() || v.Copy != nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.copies[copyTarget{v.App, v.Name}] == 0
}

// takeFollower returns the follower of a copy to the first caller, and nil to later ones.
func (m *copyTracker) takeFollower(id cluster.CopyID) *copyFollower {
	f, _ := m.followers.LoadAndDelete(id)
	follower, _ := f.(*copyFollower)
	return follower
}

// Filling keeps the leader from rolling back an incomplete volume that the caller fills, until done is called.
func (m *Manager) Filling(app cluster.AppName, name cluster.VolumeName) (done func()) {
	return m.copies.copying(app, name)
}
