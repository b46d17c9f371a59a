package effect

import (
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// compareSize finds a database that has another plan, standby or setting. A plan is identified by its memory.
func (c appChange) compareSize() {
	db := c.now.app.Service
	if db == nil || c.was.app.Service == nil || c.was.app.Current == 0 {
		return
	}
	resized := func(subject, was, now string) {
		if was != now {
			c.add(Resizes, subject, "changes the %s of database %s: %s → %s", subject, c.name, was, now)
		}
	}
	memory := func(s side) string { return format.Memory(s.release.Processes[db.Process()].MemoryBytes) }
	resized("plan", memory(c.was), memory(c.now))
	resized("standby", c.was.standby(), c.now.standby())
	if changes := c.was.app.Service.InRelease(c.was.release).SettingChanges(db.InRelease(c.now.release)); changes != nil {
		c.add(Resizes, "settings", "changes the settings of database %s: %s", c.name, strings.Join(changes, ", "))
	}
}

// standby returns the mode of the database's standby. One that is being removed counts as gone.
func (s side) standby() string {
	switch pair := s.app.Pair; {
	case pair == nil || pair.Phase == cluster.PairEnding:
		return "off"
	case pair.Sync:
		return "sync"
	}
	return "async"
}
