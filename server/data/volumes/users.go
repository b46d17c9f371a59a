package volumes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/server/control"
)

// AwaitUsers waits until the replicas that should run with a volume are healthy.
func (m *Manager) AwaitUsers(ctx context.Context, v *cluster.Volume) error {
	owner := m.track(v.App)
	return m.Until(ctx, func(st *cluster.State) (bool, error) { return UsersAreHealthy(st, owner.nameIn(st), v.Name) })
}

// reportStart announces the start of a volume's replicas, unless all of its process types stay stopped.
func (m *Manager) reportStart(r *control.Report, app cluster.AppName, name cluster.VolumeName, data string) {
	st := m.Store.State()
	if v, err := st.Volume(app, name); err == nil && len(st.ActiveAttachments(v)) > 0 {
		r.Step("Starting %s with the %s data", app, data)
	}
}

// trackedApp follows an app through renames, even if another app takes its name.
type trackedApp struct {
	id   cluster.AppID
	name cluster.AppName
}

func (m *Manager) track(name cluster.AppName) trackedApp {
	st := m.Store.State()
	name = st.CurrentName(name)
	return trackedApp{st.IdentityOf(name), name}
}

// nameIn returns the app's name in st, or its first one if it is gone.
func (a trackedApp) nameIn(st *cluster.State) cluster.AppName {
	if st.IdentityOf(a.name) != a.id {
		if app := st.AppWithID(a.id); app != nil {
			return app.Name
		}
	}
	return a.name
}

// UsersAreHealthy reports whether each process type that should run with a volume does. It fails if one keeps crashing.
func UsersAreHealthy(st *cluster.State, name cluster.AppName, volume cluster.VolumeName) (bool, error) {
	v, err := st.Volume(name, volume)
	if err != nil {
		return false, err
	}
	for _, a := range v.Attachments() {
		app, err := st.App(v.AppOf(a))
		if err != nil || app.Current == 0 || app.Quantity(a.Process) == 0 {
			continue
		}
		switch x := st.Member(app.Name, a.Process); {
		case x == nil && slices.ContainsFunc(slices.Collect(st.ReplicasOf(app.Name)), (*cluster.Allocation).Finished):
		case x == nil:
			return false, nil
		case x.Observed.State == cluster.AllocationHealthy:
		case x.Observed.Restarts >= cluster.ServiceFirstRestarts:
			return false, fmt.Errorf("%s %s", x.Instance(), x.Observed.Reason)
		default:
			return false, nil
		}
	}
	return true, nil
}

// awaitUnused waits until no replica has a volume that the copy into v replaces.
func (m *Manager) awaitUnused(ctx context.Context, r *control.Report, v *cluster.Volume) error {
	for reported := false; ; reported = true {
		st := m.Store.State()
		var source *cluster.Volume
		var users []string
		for _, target := range st.CopyTargets(v.Copy.ID) {
			if old := st.VolumeByID(target.App, target.Copy.Replaces()); old != nil && st.HolderOf(old) != nil {
				source = old
				for _, user := range old.Attachments() {
					if user.Guest = old.AppOf(user); user.Guest == v.App {
						user.Guest = ""
					}
					users = append(users, user.String())
				}
			}
		}
		if source == nil {
			return nil
		}
		slices.Sort(users)
		if !reported {
			r.Step("Stopping %s", strings.Join(slices.Compact(users), ", "))
		}
		if err := m.CheckConnected(st, v.Node, source); err != nil {
			return err
		}
		if err := m.AwaitChange(ctx, st, time.Second); err != nil {
			return err
		}
	}
}
