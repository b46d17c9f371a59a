//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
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
	files := servertest.Procfile(fmt.Sprintf("web: ok %d\nrelease: %s\n", m.next(), command))
	err = m.build(app, api.DeploySource{Archive: servertest.SourceArchive(m.t, files)})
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
	servertest.PassTime(time.Second)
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
	return p.Data.Undo, m.checkSwappedVolumes(app, before, p.Data.Volumes)
}

// checkSwappedVolumes requires that each volume of a preview has stayed, or is kept under the name that was shown.
func (m *model) checkSwappedVolumes(app cluster.AppName, before *cluster.State, shown []api.VolumeRollback) error {
	for was := range before.Volumes() {
		for _, v := range shown {
			if was.Destroyed || v.Name != api.VolumeLabel(app, was.App, was.Name) {
				continue
			}
			if now, err := m.state().Volume(was.App, cmp.Or(v.Kept, was.Name)); err != nil || now.ID != was.ID {
				return fmt.Errorf("the data of volume %s is not where the preview has said: %+v", v.Name, v)
			}
			if v.Stays == "" {
				m.ask(was.App, "volume")
			}
		}
	}
	return nil
}

// rollBackUpdate takes back a new update, which may have failed, with its volume. If n is odd, it then undoes that.
func (m *model) rollBackUpdate(app cluster.AppName, n int) error {
	var good, bad string
	if err := m.prepare(func() error {
		if err := m.followPatches(app); err != nil {
			return err
		}
		m.checkpoint()
		v, err := m.mounted(app)
		if err == nil {
			good, err = m.write(v), m.openWindow(app, servertest.Pick([]int{goodPatch, crashingPatch}, n/2))
			bad = m.write(v)
		}
		return err
	}); err != nil {
		return err
	}
	return m.swapAndUndo(app, api.DataRollback{}, n, app, good, bad)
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
		// The first release after a run of a migration service shares that run's older restore point, so another must precede.
		if st := m.state(); err == nil && slices.ContainsFunc(st.Dependencies(st.LookupApp(app)), st.RunsOnce) {
			_, _, err = m.migrate(app, db, "migrate")
			m.checkpoint()
		}
		if err == nil {
			good, bad, err = m.migrate(app, db, "migrate")
		}
		return err
	}); err != nil {
		return err
	}
	return m.swapAndUndo(app, api.DataRollback{Before: m.state().LookupApp(app).Latest, Databases: []cluster.AppName{db}}, n, db, good, bad)
}

// swapAndUndo requires that a rollback gives owner the content good. If n is odd, its undo must then bring back bad.
func (m *model) swapAndUndo(app cluster.AppName, in api.DataRollback, n int, owner cluster.AppName, good, bad string) error {
	undo, err := m.swapData(app, in, n%24)
	if err == nil {
		err = m.wantContent(owner, good)
	}
	if err != nil || n%2 == 0 {
		return err
	}
	m.checkpoint()
	if _, err = m.swapData(app, undo, n%12); err != nil {
		return errors.New("the undo has failed: " + err.Error())
	}
	return m.wantContent(owner, bad)
}

// rollBackWithData takes back whatever earlier steps have left, or else a new migration. For a third of all n, an app
// with a volume takes back a new update instead.
func (m *model) rollBackWithData(app cluster.AppName, n int) error {
	if n%3 == 2 && servertest.ErrorOf(m.mounted(app)) == nil {
		return m.rollBackUpdate(app, n)
	}
	var in api.DataRollback
	for x := range m.state().Deployments(app) {
		if x.SwapsData && n%2 == 1 { // an undo needs its version
			in.To = x.From
		}
	}
	if _, _, err := m.confirmData(app, in); err != nil {
		return m.rollBackMigration(app, n)
	}
	return servertest.ErrorOf(m.swapData(app, in, n%12))
}

func TestModelRollsBackUpdatesAndMigrationServices(t *testing.T) {
	story, err := runModel(t, modelCluster{servers: 1, memoryBytes: roomyNode}, parseSteps(`
		apply @shop/web 1 migrate; apply @ 3; roll back with data @ 0; apply @ 5;
		roll back with data @ 2; roll back with data @shop/store 5; roll back with data @ 8; apply`))
	for _, step := range story {
		err = errors.Join(err, step.refusal)
	}
	if err != nil {
		t.Errorf("%v\nafter:%s", err, story)
	}
}
