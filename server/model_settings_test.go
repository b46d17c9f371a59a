package server

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
)

func (m *model) buildSettings(app cluster.AppName) cluster.BuildSettings {
	return cmp.Or(m.leader().server.Store.State().LookupApp(app), &cluster.App{}).OwnBuildSettings()
}

func (m *model) wantBuildSettings(app cluster.AppName, want cluster.BuildSettings) error {
	if got := m.buildSettings(app); got != want {
		return fmt.Errorf("%s has the build settings %+v, want %+v", app, got, want)
	}
	return nil
}

// setBuildSettings removes the settings if n is a multiple of 4.
func (m *model) setBuildSettings(app cluster.AppName, n int) error {
	var b cluster.BuildSettings
	if n%4 != 0 {
		b = cluster.BuildSettings{StartCommand: fmt.Sprint("ok ", n), BuildCommand: fmt.Sprint("make ", n), Dockerfile: fmt.Sprint("ops/", n)}
	}
	m.ask(app, "build settings")
	change := api.BuildChange{StartCommand: &b.StartCommand, BuildCommand: &b.BuildCommand, Dockerfile: &b.Dockerfile}
	return cmp.Or(errorOf(m.client().UpdateApp(m.ctx(), app, api.UpdateApp{Build: &change})), m.wantBuildSettings(app, b))
}

func (m *model) deployWithBuildCommand(app cluster.AppName, n int) error {
	want := m.buildSettings(app)
	want.BuildCommand = fmt.Sprint("make ", n)
	m.ask(app, "build settings")
	return cmp.Or(m.deployWith(app, api.DeploySettings{BuildChange: api.BuildChange{BuildCommand: &want.BuildCommand}}),
		m.wantBuildSettings(app, want))
}

// build deploys source code, and requires that the builder gets the build command that the app shows afterwards.
func (m *model) build(app cluster.AppName, in api.DeploySource) error {
	var ran string
	_, err := m.client().DeploySource(m.ctx(), app, in, func(p api.Progress) {
		if command, found := strings.CutPrefix(p.Text, "build command: "); found {
			ran = command
		}
	})
	if want := m.buildSettings(app).BuildCommand; err == nil && ran != want {
		return fmt.Errorf("%s was built with %q, but its build command is %q", app, ran, want)
	}
	return err
}

func (m *model) setBackupDays(a, _ int) error {
	return m.setSetting(setting.BackupDays, fmt.Sprint(1+a))
}

// setBackupTime moves the daily backups to the next minute, and requires that blog gets one if it has a schedule.
func (m *model) setBackupTime(int, int) error {
	app, due := m.names[0], time.Now().UTC().Add(time.Minute).Truncate(time.Minute)
	v, err := m.mounted(app)
	if err := cmp.Or(err, m.setSetting(setting.BackupTime, due.Format("15:04"))); err != nil {
		return err
	}
	passTime(time.Until(due) + 15*time.Second) // the schedule is checked every 10 s
	archives, err := m.client().Archives(m.ctx(), app)
	for _, x := range archives {
		if x.Volume == v.Name && x.Scheduled && !slices.ContainsFunc(x.Full, func(at time.Time) bool { return !at.Before(due) }) {
			return fmt.Errorf("a backup of %s was due at %s, but it has only %v", app, due, x.Full)
		}
	}
	return err
}

// observeBackups records all full backups, including those of destroyed apps. A sequence lasts less than a day, so no
// retention may delete one.
func (m *model) observeBackups() error {
	owners := map[cluster.AppName]bool{}
	for x := range m.leader().server.Store.State().Archives() {
		owners[x.App] = true
	}
	for app := range owners {
		archives, err := m.client().Archives(m.ctx(), app)
		if err != nil {
			return err
		}
		for _, x := range archives {
			for _, at := range x.Full {
				m.facts[fmt.Sprintf("backup of %s in archive %s", at.UTC(), x.ID)] = keptBackup
			}
		}
	}
	return nil
}

// keptBackup is the value of a backup's fact. A schedule can add one during any step.
const keptBackup = "can be restored"
