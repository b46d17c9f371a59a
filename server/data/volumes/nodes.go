package volumes

import (
	"cmp"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
)

// CheckAvailable returns an error unless the node of v is connected, and has the data.
func (m *Manager) CheckAvailable(st *cluster.State, v *cluster.Volume) error {
	if m.reports.Missing(st, v) {
		return cluster.Conflict("volume_node", "the data of volume %s is missing on its node", v.Name).
			WithDetails("", "paas volumes -a %s", v.App)
	}
	return m.CheckConnected(st, v.Node, nil)
}

// CheckConnected returns an error if the target node, or that of source, is not connected. source may be nil, and
// does not count if it has no node yet.
func (m *Manager) CheckConnected(st *cluster.State, target cluster.NodeID, source *cluster.Volume) error {
	for _, id := range []cluster.NodeID{target, cmp.Or(source, &cluster.Volume{Node: target}).Node} {
		if id != "" && !m.nodes.Connected(id) {
			return cluster.Errorf(cluster.KindUnavailable, "node", "node %s is not connected", control.NodeName(st, id)).
				WithFix("check which nodes are up", "paas nodes")
		}
	}
	return nil
}

// nodeForCopy returns the requested node, else the volume's node if it is up, else the node with the most room.
func nodeForCopy(st *cluster.State, v *cluster.Volume, in api.CopyVolume) (node cluster.NodeID, err error) {
	if in.Node != "" {
		if node, err = control.NodeNamed(st, in.Node); err != nil {
			return "", err
		}
	}
	if in.Disk != "" && node == "" && v != nil {
		node = v.Node
	}
	if node != "" || in.Action == api.CopyMove {
		return node, nil
	}
	if n, err := st.Node(cmp.Or(v, &cluster.Volume{}).Node); err == nil && n.State == cluster.NodeUp {
		return n.ID, nil
	}
	return scheduler.PickNode(st, cluster.Process{}, "")
}

// roomForMove refuses a node on which the replicas of the volumes could not start.
func roomForMove(st *cluster.State, node cluster.NodeID, all ...*cluster.Volume) error {
	refused := cluster.Conflict("volume_node", "volume %s was not moved", all[0].Name).
		WithFixes(cluster.FlagFix("choose another node", "node=NODE"), cluster.Details("", "paas nodes"))
	if node == "" || node == all[0].Node {
		return refused.Because("it is already on %s, and no other node was given", control.NodeName(st, all[0].Node))
	}
	var running []scheduler.Need
	counted := map[cluster.ProcessRef]bool{}
	for _, v := range all {
		for _, a := range v.Attachments() {
			app := st.LookupApp(v.AppOf(a))
			if app == nil {
				continue
			}
			process := releaseplan.ProcessesOf(st, app.Name, app.Current)[a.Process]
			need := scheduler.Need{Process: &process, On: node}
			if _, short := scheduler.Admit(st, nil, need); short != nil {
				return short.Refuse(refused)
			}
			if ref := (cluster.ProcessRef{App: app.Identity(), Type: a.Process}); !counted[ref] && app.Quantity(a.Process) > 0 {
				counted[ref], running = true, append(running, need)
			}
		}
	}
	if _, short := scheduler.Admit(st, nil, running...); short != nil {
		return refused.Because("its %d replicas do not fit together: %s", len(running), short.Reason)
	}
	return nil
}
