//go:build slow

package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
)

// appView is what the API shows of an app. Only archives is set for an app that was destroyed.
type appView struct {
	// records are those of the state from which the view was read.
	records  []any
	app      *api.AppInfo
	traffic  *api.TrafficInfo
	volumes  []api.VolumeInfo
	archives []api.ArchiveInfo
}

// refreshViews reads those apps again whose records or leader have changed. Reading all would be most of a step's cost.
func (m *model) refreshViews() error {
	st, records := m.state(), map[cluster.AppName][]any{}
	for app := range st.Apps() {
		records[app.Name] = []any{app}
	}
	for v := range st.Volumes() {
		records[v.App] = append(records[v.App], v)
	}
	for x := range st.Archives() {
		records[x.App] = append(records[x.App], x)
	}
	before, c := m.views, m.client()
	m.views = map[string]*appView{}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		key := cmp.Or(m.label(name), string(name))
		view := &appView{records: append(records[name], m.leader().Server, setting.BackupRetention(st.Settings()))}
		if old := before[key]; old != nil && slices.Equal(old.records, view.records) {
			m.views[key] = old
			continue
		}
		var errs [4]error
		if slices.ContainsFunc(view.records, func(r any) bool { _, is := r.(*cluster.Archive); return is }) {
			view.archives, errs[0] = c.Archives(m.ctx(), name)
		}
		if st.LookupApp(name) != nil {
			view.app, errs[1] = c.App(m.ctx(), name)
			view.volumes, errs[2] = c.Volumes(m.ctx(), name)
			view.traffic, errs[3] = c.Traffic(m.ctx(), name)
		}
		m.views[key] = view
		if cmp.Or(errs[:]...) != nil {
			return fmt.Errorf("read %s: %v", name, errs)
		}
	}
	return m.checkBackupsKept(before)
}
