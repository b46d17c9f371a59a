package server

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
)

// migrate deploys a release with a command, and then changes the data. It returns the content before and after.
func (m *model) migrate(app, db cluster.AppName, command string) (good, bad string, err error) {
	v, good, _, err := m.backUpAndDamage(db)
	if err != nil {
		return "", "", err
	}
	if m.hasLog(db) {
		good = m.write(v)
	}
	files := procfile(fmt.Sprintf("web: ok %d\nrelease: %s\n", m.next(), command))
	err = m.build(app, api.DeploySource{Archive: sourceArchive(m.t, files)})
	return good, m.write(v), err
}

// confirmData returns the preview of a rollback with data, and the step that confirms it.
func (m *model) confirmData(app cluster.AppName, in api.DataRollback) (*api.Preview, api.TaskStep, error) {
	p, err := m.client().Preview(m.ctx(), app, api.PreviewRequest{DataRollback: &in})
	if err == nil {
		in.IfPlan = p.Data.ID
	}
	return p, api.TaskStep{App: app, DataRollback: &in}, err
}

// swapData runs a rollback with data, and requires the result that its preview has announced. It returns the undo.
func (m *model) swapData(app cluster.AppName, in api.DataRollback, entries int) (api.DataRollback, error) {
	p, step, err := m.confirmData(app, in)
	if err != nil {
		return in, err
	}
	before := m.state()
	m.askRollback(app, api.Rollback{To: p.Data.To, KeepConfig: in.KeepConfig})
	m.askShown(p.Effects)
	if err := m.runTask(entries, step); err != nil {
		return in, err
	}
	passTime(time.Second)
	st := m.state()
	if r, _ := st.Release(app, st.LookupApp(app).Current); r.Version != p.Release || r.RollbackOf != p.Data.To {
		return in, fmt.Errorf("%s is live: %s", r.Version, r.Description)
	}
	for _, db := range p.Data.Databases {
		if db.Stays != "" {
			continue
		}
		m.ask(db.Name, "volume")
		was, _ := before.Volume(db.Name, before.LookupApp(db.Name).Service.Volume())
		if kept, err := st.Volume(db.Name, db.Kept); err != nil || kept.ID != was.ID {
			return in, fmt.Errorf("the data of %s is not kept in %s", db.Name, db.Kept)
		}
	}
	return p.Data.Undo, nil
}

// rollBackMigration takes a new migration back, with a leader change. If n is odd, it then undoes that.
func (m *model) rollBackMigration(app cluster.AppName, n int) error {
	db, err := m.databaseOf(app)
	if err != nil {
		return err
	}
	var good, bad string
	if err := m.prepare(func() (err error) {
		if name := m.step.place.project(); m.current(app).Declaration != nil && m.current(app).Processes[cluster.ProcessRelease].Command == nil {
			err = m.applyFile(name, m.project(name).file.with("release"), decline)
			m.checkpoint()
		}
		if err == nil {
			good, bad, err = m.migrate(app, db, "migrate")
		}
		return err
	}); err != nil {
		return err
	}
	undo, err := m.swapData(app, api.DataRollback{Before: m.state().LookupApp(app).Latest, Databases: []cluster.AppName{db}}, n%24)
	if err = cmp.Or(err, m.wantContent(db, good)); err != nil || n%2 == 0 {
		return err
	}
	m.checkpoint()
	if _, err = m.swapData(app, undo, n%12); err != nil {
		return errors.New("the undo has failed: " + err.Error())
	}
	return m.wantContent(db, bad)
}

// rollBackWithData takes back whatever earlier steps have left, or else a new migration.
func (m *model) rollBackWithData(app cluster.AppName, n int) error {
	var in api.DataRollback
	for x := range m.state().Deployments(app) {
		if x.SwapsData && n%2 == 1 { // an undo needs its version
			in.To = x.From
		}
	}
	if _, _, err := m.confirmData(app, in); err != nil {
		return m.rollBackMigration(app, n)
	}
	return errorOf(m.swapData(app, in, n%12))
}
