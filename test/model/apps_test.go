//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// create makes an app with the volume data, which an earlier app may have left.
func (m *model) create(app cluster.AppName) error {
	c := m.client()
	if _, err := c.CreateApp(m.ctx(), api.CreateApp{Name: app}); err != nil {
		return err
	}
	_, err := c.Volume(m.ctx(), app, "data")
	if err != nil {
		_, err = c.CreateVolume(m.ctx(), app, api.CreateVolume{Name: "data"})
	}
	if err != nil {
		return err
	}
	if err := servertest.ErrorOf(c.AttachVolume(m.ctx(), app, "data", api.AttachVolume{Path: "/data"})); err != nil {
		return err
	}
	if err := m.set(app, "MARKER", fmt.Sprintf("marker-%d-x", m.next())); err != nil {
		return err
	}
	return m.deploy(app, 0)
}

// deploy builds new code, which may have a release command or an allowlist.
func (m *model) deploy(app cluster.AppName, n int) error {
	files := servertest.Procfile(fmt.Sprintln("web: ok", m.next()) + servertest.Pick([]string{"", "release: migrate\n"}, n))
	if n%3 == 2 {
		files["allow"] = fileClient + "/32"
	}
	return m.deployWith(app, files, api.DeploySettings{})
}

func (m *model) deployWith(app cluster.AppName, files map[string]string, s api.DeploySettings) error {
	before := m.state()
	dry, refusal := m.client().DeploySource(m.ctx(), app, api.DeploySource{Archive: servertest.SourceArchive(m.t, files), Settings: s, DryRun: true}, nil)
	if m.state() != before {
		return errors.New("the dry run has changed the state")
	}
	return m.compareWith(app, cmp.Or(dry, &api.DeployResult{}).Preview, refusal, func() error {
		return m.build(app, api.DeploySource{Archive: servertest.SourceArchive(m.t, files), Settings: s})
	})
}

func (m *model) set(app cluster.AppName, key, value string) error {
	m.ask(app, "variable "+key)
	return m.changeConfig(app, servertest.Assignments(key+"="+value))
}

func (m *model) resize(app cluster.AppName, n int) error {
	m.ask(app, "size")
	return servertest.ErrorOf(m.client().AdjustProcess(m.ctx(), app, m.processOf(app), api.AdjustProcess{MemoryBytes: int64(40+n) << 20}))
}

// limit sets the sizes besides the memory limit, or turns them off.
func (m *model) limit(app cluster.AppName, n int) error {
	m.ask(app, "size")
	in := api.AdjustProcess{ReservedBytes: int64(8+n%16) << 20, CPULimitMilli: int64(500 + n), SwapBytes: 64 << 20, RestartBytes: 32 << 20}
	if n%3 == 0 {
		in.CPULimitMilli, in.SwapBytes, in.RestartBytes = cluster.Off, cluster.Off, cluster.Off
	}
	return servertest.ErrorOf(m.client().AdjustProcess(m.ctx(), app, m.processOf(app), in))
}

func (m *model) setCheck(app cluster.AppName, n int) error {
	m.ask(app, "check")
	return servertest.ErrorOf(m.client().AdjustProcess(m.ctx(), app, m.processOf(app), api.AdjustProcess{Check: &api.AdjustCheck{Path: fmt.Sprint("/up", n)}}))
}

func (m *model) setJob(app cluster.AppName, n int) error {
	m.ask(app, "jobs")
	in := api.JobChange{Name: "report", Set: &api.SetJob{Command: "ok", Cron: fmt.Sprintf("%d 0 1 6 *", n%60)}}
	return m.previewed(app, api.PreviewRequest{Job: &in}, func() error { return servertest.ErrorOf(m.client().SetJob(m.ctx(), app, in.Name, *in.Set)) })
}

func (m *model) removeJob(app cluster.AppName, n int) error {
	if m.facts[m.label(app)+" jobs"] == "" {
		if err := m.prepare(func() error { return m.setJob(app, n) }); err != nil {
			return err
		}
	}
	m.ask(app, "jobs")
	return servertest.ErrorOf(m.client().RemoveJob(m.ctx(), app, "report"))
}

func (m *model) restartApp(app cluster.AppName, _ int) error {
	in := api.Restart{}
	return m.previewed(app, api.PreviewRequest{Restart: &in}, func() error { return m.client().Restart(m.ctx(), app, in) })
}

func (m *model) rename(app cluster.AppName, _ int) error {
	m.ask(app, "URL")
	to := cluster.AppName(fmt.Sprintf("%.12sx-%d", app, m.next()))
	_, err := m.client().RenameApp(m.ctx(), app, api.RenameApp{Name: to})
	if i := slices.Index(m.names[:], app); i >= 0 && err == nil {
		m.names[i] = to
	}
	return err
}

// recreate destroys an app, and creates another in its place. Nobody gets a role in that one.
func (m *model) recreate(app cluster.AppName, _ int) error {
	if err := m.destroy(app, 0); err != nil {
		return err
	}
	m.checkpoint()
	return m.prepare(func() error { return m.createIn(m.step.place) })
}

func (m *model) destroy(app cluster.AppName, _ int) error {
	m.ask(app, "")
	return m.client().DestroyApp(m.ctx(), app, app)
}

// promote releases the image of another app near the step's place.
func (m *model) promote(app cluster.AppName, n int) error {
	others := slices.DeleteFunc(placesAround(m.step.place.root()), func(p modelPlace) bool { return p == m.step.place })
	from, err := m.populate(servertest.Pick(others, n))
	if err != nil {
		return err
	}
	m.title += " from " + string(from)
	m.ask(app, "image")
	in := api.Promote{From: from}
	return m.previewed(app, api.PreviewRequest{Promote: &in}, func() error { return servertest.ErrorOf(m.client().Promote(m.ctx(), app, in, nil)) })
}

func (m *model) setVariable(app cluster.AppName, n int) error {
	return m.set(app, "COLOR", fmt.Sprint(n%12))
}

func (m *model) unsetVariable(app cluster.AppName, n int) error {
	if m.facts[m.label(app)+" variable COLOR"] == "" {
		if err := m.prepare(func() error { return m.setVariable(app, n) }); err != nil {
			return err
		}
	}
	m.ask(app, "variable COLOR")
	return m.changeConfig(app, api.ChangeConfig{Unset: []string{"COLOR"}})
}

func (m *model) changeConfig(app cluster.AppName, in api.ChangeConfig) error {
	return m.previewed(app, api.PreviewRequest{Config: &in}, func() error { return servertest.ErrorOf(m.client().ChangeConfig(m.ctx(), app, in)) })
}

func (m *model) processOf(app cluster.AppName) cluster.ProcessType {
	return cmp.Or(servertest.Pick(m.replicas(app), 0).Type, cluster.ProcessWeb)
}

// retryWithAVariable deploys code that crashes without a new variable, and retries it with that variable. If n is odd, a
// release of the live code sets the variable first.
func (m *model) retryWithAVariable(app cluster.AppName, n int) error {
	if m.step.place.service() == "store" { // its file has a command
		return m.deploy(app, 0)
	}
	m.askDeployment(app)
	key := fmt.Sprint("NEEDED_", m.next())
	_, err := m.client().DeploySource(m.ctx(), app, api.DeploySource{Archive: servertest.SourceArchive(m.t, servertest.Procfile("web: needs "+key+"\n"))}, nil)
	if cluster.KindOf(err) != cluster.KindRolloutFailed {
		return err
	}
	retry := api.Rollback{To: m.state().LookupApp(app).Latest, Again: true,
		Config: &api.ChangeConfig{Set: map[string]cluster.Redacted{key: "1"}}}
	m.checkpoint()
	if n%2 == 1 {
		m.ask(app, "variable "+key)
		if err := m.changeConfig(app, *retry.Config); err != nil {
			return err
		}
		retry.Config, retry.KeepChanged = nil, true
		m.checkpoint()
	}
	err = m.rollBackWith(app, retry, m.confirm)
	m.checkpoint()
	deployErr := m.prepare(func() error { return m.deploy(app, 0) }) // no other app may be promoted to this code
	return cmp.Or(err, deployErr)
}

// deployInTask changes the leader during a task, which must still make exactly one release.
func (m *model) deployInTask(app cluster.AppName, n int) error {
	m.askDeployment(app)
	before := m.state().LookupApp(app)
	if err := m.runTask(1+n%12, api.TaskStep{App: app, Image: &api.DeployImage{Image: fmt.Sprint("app:c", m.next())}}); err != nil {
		return err
	}
	if now := m.state().LookupApp(app); now.Current != before.Latest+1 {
		return fmt.Errorf("the task led from %s to %s", before.Latest, now.Current)
	}
	return nil
}

// cancelTask cancels a deployment after a time that n selects. The task's state must tell which release is live.
func (m *model) cancelTask(app cluster.AppName, n int) error {
	before := m.state().LookupApp(app)
	step := api.TaskStep{App: app, Image: &api.DeployImage{Image: fmt.Sprint("app:c", m.next())}}
	m.askDeployment(app)
	task, err := m.client().StartTask(m.ctx(), api.StartTask{Steps: []api.TaskStep{step}})
	if err != nil {
		return err
	}
	servertest.PassTime(time.Duration(n%12) * 5 * time.Millisecond)
	if err := m.client().CancelTask(m.ctx(), task.ID); err != nil && !cluster.HasCode(err, "ended") {
		return err
	}
	if task = m.leader().AwaitTask(task.ID); task.State == cluster.TaskFailed {
		return task.Error
	}
	if now := m.state().LookupApp(app); (now.Current == before.Current) != (task.State == cluster.TaskCancelled) {
		return fmt.Errorf("the task has %s, and led from %s to %s", task.State, before.Current, now.Current)
	}
	return nil
}

// askDeployment allows new code. Unless a Compose file defines the app, that code also brings its own allowlist or none.
func (m *model) askDeployment(app cluster.AppName) {
	m.ask(app, "image")
	if m.current(app).Declaration == nil {
		m.ask(app, toOpen)
	}
}
