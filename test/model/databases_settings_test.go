//go:build slow

package model

import (
	"cmp"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// tune changes a setting of a database. For an odd n, that needs a restart.
func (m *model) tune(db cluster.AppName, n int) error {
	names := map[string][]string{"postgres": {"default_statistics_target", "pg_stat_statements.max"}, "valkey": {"hz", "maxclients"}}
	name, value := servertest.Pick(names[m.state().LookupApp(db).Service.Kind], n), fmt.Sprint(100+n%100)
	m.ask(db, "tuning")
	_, err := m.client().ScaleService(m.ctx(), db, api.ScaleService{Settings: map[string]string{name: value}})
	unsettled := m.settle()
	if err := cmp.Or(err, unsettled); err != nil {
		return err
	}
	if got := m.state().LookupApp(db).Service.AllSettings()[name]; got != value {
		return fmt.Errorf("%s of %s is %q instead of %s", name, db, got, value)
	}
	return nil
}

func (m *model) reserveDatabaseCPU(db cluster.AppName, n int) error {
	m.ask(db, "cpu", "size")
	in := api.AdjustProcess{CPUMilli: int64(10 + n%10)}
	if n%4 == 3 {
		in.CPUMilli = cluster.Off
	}
	return servertest.ErrorOf(m.client().AdjustProcess(m.ctx(), db, m.state().LookupApp(db).Service.Process(), in))
}

// resizeDatabase gives a database a memory size that is no plan.
func (m *model) resizeDatabase(db cluster.AppName, n int) error {
	m.ask(db, "size")
	return servertest.ErrorOf(m.client().ScaleService(m.ctx(), db, api.ScaleService{Plan: fmt.Sprint(130+n%30, "M")}))
}

func (m *model) observeTuning(app *cluster.App) {
	if r, err := m.state().Release(app.Name, app.Current); err == nil && app.Service != nil {
		m.recordOptional(m.label(app.Name)+" tuning", fmt.Sprint(app.Service.InRelease(r).AllSettings()))
		m.recordOptional(m.label(app.Name)+" cpu", fmt.Sprint(r.Processes[app.Service.Process()].CPUMilli))
	}
}

// wantSameTuning requires that the copy of a database has the settings of its original.
func (m *model) wantSameTuning(original, copied cluster.AppName) error {
	if changes := m.state().LookupApp(original).Service.SettingChanges(*m.state().LookupApp(copied).Service); changes != nil {
		return fmt.Errorf("%s differs from %s: %v", copied, original, changes)
	}
	return nil
}
