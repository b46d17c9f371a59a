package control

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// NodeName returns a node's name, or its ID if the name is unknown.
func NodeName(st *cluster.State, id cluster.NodeID) string {
	if n, err := st.Node(id); err == nil && n.Name != "" {
		return n.Name
	}
	return string(id)
}

// NodeNamed finds a node by its ID or by a unique name.
func NodeNamed(st *cluster.State, name string) (cluster.NodeID, error) {
	var found []cluster.NodeID
	var names []string
	for n := range st.Nodes() {
		names = append(names, n.Name)
		if string(n.ID) == name {
			return n.ID, nil
		}
		if n.Name == name {
			found = append(found, n.ID)
		}
	}
	if len(found) == 1 {
		return found[0], nil
	}
	e := cluster.NotFound("node", "no node %.60q", name)
	if len(found) > 1 {
		e = cluster.Conflict("node", "%d nodes are named %.60q", len(found), name).Because("their IDs are %v", found)
	} else if near := cluster.Nearest(name, names); len(near) > 0 {
		e = e.Because("nearest: %s", strings.Join(near, ", "))
	}
	return "", e.WithFix("list them", "paas nodes")
}

// CheckProcessType returns an error unless t is a process type of app that can be scaled.
func CheckProcessType(st *cluster.State, app *cluster.App, t cluster.ProcessType) error {
	if err := t.Validate(); err != nil {
		return err
	}
	if t == cluster.ProcessRelease {
		return cluster.Invalid("process_type", "the release process cannot be scaled").Because("it runs once per release")
	}
	rel, err := st.Release(app.Name, app.Current)
	if err != nil {
		return nil // the process types are unknown before the first release
	}
	if _, ok := rel.Processes[t]; ok {
		return nil
	}
	var known []string
	for k := range rel.Processes {
		if k != cluster.ProcessRelease {
			known = append(known, string(k))
		}
	}
	slices.Sort(known)
	e := cluster.NotFound("process_type", "app %s has no process type %.60q", app.Name, t).
		Because("%s has: %s", rel.Version, strings.Join(known, ", "))
	if near := cluster.Nearest(string(t), known); len(near) > 0 {
		return e.WithHint("did you mean: " + near[0])
	}
	if app.Service != nil {
		return e.Because("it is a %s database", app.Service.Kind).WithFix("see the available settings", "paas databases --help")
	}
	return e.WithHint("add it to the Procfile and deploy").Wrap(ErrNewProcessType)
}

// ReplicaStatus returns the status of an allocation for progress reports.
func ReplicaStatus(st *cluster.State, a *cluster.Allocation) api.InstanceNews {
	n := api.InstanceNews{Name: a.Instance(), Node: NodeName(st, a.Node), Release: a.Release, Completed: a.Completed(),
		State: a.Observed.State, Desired: a.Desired, Reason: PlainLine(a.Observed.Reason), ExitCode: a.Observed.ExitCode}
	if node, err := st.Node(a.Node); err == nil {
		n.Zone = node.Zone
	}
	return n
}

// ReplicaText formats the status of a replica as one line.
func ReplicaText(n api.InstanceNews) string {
	return fmt.Sprintf("%s %s %s on %s", n.Name, n.Release, n.Word(), n.Node)
}

// NodeState returns the state of n. Only the leader receives heartbeats, so other nodes are unknown while the cluster
// has no leader.
func (p *Plane) NodeState(n *cluster.Node) cluster.NodeState {
	if _, led := p.Store.Leader(); !led && n.ID != p.Self {
		return cluster.NodeUnknown
	}
	return n.State
}

// CurrentName returns the current name of an app that may have been renamed.
func (p *Plane) CurrentName(name cluster.AppName) cluster.AppName {
	return p.Store.State().CurrentName(name)
}

// ErrNewProcessType is wrapped by the error for a process type that resembles none of the app's.
var ErrNewProcessType = errors.New("new process type")
