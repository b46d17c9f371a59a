package server

import (
	"time"

	"paas/cluster"
)

type copyTarget struct {
	app  cluster.AppName
	name cluster.VolumeName
}

// copying notes that a request fills a volume, until done is called.
func (m *volumeMemory) copying(app cluster.AppName, name cluster.VolumeName) (done func()) {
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
		if m.copies[target]--; m.copies[target] == 0 {
			delete(m.copies, target)
		}
	}
}

// abandoned reports whether v is the target of a copy that nothing works on and the state does not describe. An
// incomplete volume that is attached is that of a service which is being restored, and is not meant.
func (m *volumeMemory) abandoned(v *cluster.Volume) bool {
	if !v.Incomplete || v.Destroyed || v.Attached() || v.Copy != nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.copies[copyTarget{v.App, v.Name}] == 0
}

// takeFollower returns the follower of a copy to the first caller, and nil to later ones.
func (m *volumeMemory) takeFollower(id cluster.CopyID) *copyFollower {
	f, _ := m.followers.LoadAndDelete(id)
	follower, _ := f.(*copyFollower)
	return follower
}

// copyPatience returns how long a copy waits for a node or a backup.
func (m *volumeMemory) copyPatience() time.Duration {
	if d := m.patience.Load(); d != 0 {
		return time.Duration(d)
	}
	return copyPatience
}
