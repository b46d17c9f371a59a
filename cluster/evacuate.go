package cluster

import "fmt"

// MountedVolume returns the current record of an allocation's first volume. The allocation must have a mount. The name
// in a Mount dates from the placement, and a failover swaps names.
func (s *State) MountedVolume(a *Allocation) *Volume {
	m := a.Mounts[0]
	for v := range s.VolumesOf(a.App) {
		if v.ID == m.Volume {
			return v
		}
	}
	return &Volume{ID: m.Volume, App: a.App, Name: m.Name, Node: a.Node, Process: a.Type}
}

// EvacuationAdvice returns the commands that let the replica of an attached volume run on another node.
func (s *State) EvacuationAdvice(v *Volume) string {
	move := fmt.Sprintf("paas volumes move %s --node NODE -a %s", v.Name, v.App)
	n, err := s.Node(v.Node)
	down := err == nil && n.State == NodeDown
	app, err := s.App(v.App)
	switch {
	case (err != nil || app.Service == nil) && down:
		return DetachAdvice(v.App, v.Name) + " (it starts without the data)"
	case err != nil || app.Service == nil:
		return move + " (or without the data: " + DetachAdvice(v.App, v.Name) + ")"
	case app.Pair == nil && down:
		return fmt.Sprintf("paas services restore %s NEW", v.App)
	case app.Pair == nil:
		return move
	case v.Process == app.Service.Process():
		return fmt.Sprintf("paas services fail-over %s (the primary is here)", v.App)
	}
	on := "on"
	if app.Pair.Sync {
		on += " --sync"
	}
	return fmt.Sprintf("paas services standby %s off; paas volumes destroy %s -a %[1]s; paas services standby %[1]s %[3]s",
		v.App, v.Name, on)
}

// PrimaryDrains reports whether a is the primary of a service on a node that is being drained, and the standby is not.
func (s *State) PrimaryDrains(a *Allocation) bool {
	app, err := s.App(a.App)
	if err != nil || app.Pair == nil || a.Type != app.Service.Process() {
		return false
	}
	draining := func(member *Allocation) bool {
		n, err := s.Node(member.Node)
		return err == nil && n.Draining
	}
	standby := s.Member(a.App, app.Service.Standby())
	return draining(a) && standby != nil && !draining(standby)
}
