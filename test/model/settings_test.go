//go:build slow

package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/server/servertest"
)

func (m *model) buildSettings(app cluster.AppName) cluster.BuildSettings {
	return cmp.Or(m.state().LookupApp(app), &cluster.App{}).OwnBuildSettings()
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
	return m.wantNewBuildSettings(app, b, servertest.ErrorOf(m.client().UpdateApp(m.ctx(), app, api.UpdateApp{Build: &change})))
}

func (m *model) deployWithBuildCommand(app cluster.AppName, n int) error {
	want, files := m.buildSettings(app), servertest.Procfile(fmt.Sprintln("web: ok", m.next()))
	want.BuildCommand = fmt.Sprint("make ", n)
	m.ask(app, "build settings")
	in := api.DeploySettings{BuildChange: api.BuildChange{BuildCommand: &want.BuildCommand}}
	return m.wantNewBuildSettings(app, want, m.deployWith(app, files, in))
}

// wantNewBuildSettings judges the result of a change. A Compose service has the settings of its file, so there the
// operation succeeds if the server refuses it for that reason.
func (m *model) wantNewBuildSettings(app cluster.AppName, want cluster.BuildSettings, result error) error {
	if m.state().LookupApp(app).Project != nil && isRefusal(result) && strings.Contains(result.Error(), "Compose service") &&
		m.user.has(cluster.RoleDeveloper, m.label(app)) {
		m.intent = intent{frozen: true}
		return nil
	}
	if result != nil {
		return result
	}
	return m.wantBuildSettings(app, want)
}

// build deploys source code, and requires that the builder gets the build command that the app shows afterwards.
func (m *model) build(app cluster.AppName, in api.DeploySource) error {
	m.askDeployment(app)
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

// setBackupTime moves the daily backups to the next minute, and requires that an app gets one if it has a schedule.
func (m *model) setBackupTime(app cluster.AppName, _ int) error {
	due := time.Now().UTC().Add(time.Minute).Truncate(time.Minute)
	v, err := m.mounted(app)
	if err == nil {
		err = m.setSetting(setting.BackupTime, due.Format("15:04"))
	}
	if err != nil {
		return err
	}
	servertest.PassTime(time.Until(due) + 15*time.Second) // the schedule is checked every 10 s
	archives, err := m.client().Archives(m.ctx(), app)
	for _, x := range archives {
		if x.Volume == v.Name && x.Scheduled && !slices.ContainsFunc(x.Full, func(at time.Time) bool { return !at.Before(due) }) {
			return fmt.Errorf("a backup of %s was due at %s, but it has only %v", app, due, x.Full)
		}
	}
	return err
}

func (m *model) changeSetting(_ cluster.AppName, n int) error {
	format := servertest.Pick([]string{"acme-email=ops%d@example.com", "trust-proxy=192.0.2.%d", "build-time=1%dm", setting.BackupDays + "=%d"}, n)
	name, value, _ := strings.Cut(fmt.Sprintf(format, 1+n%11), "=")
	return m.setSetting(name, value)
}

// setFloatingAddress removes it if n is 3.
func (m *model) setFloatingAddress(_ cluster.AppName, n int) error {
	return m.setSetting(setting.FloatingAddress, servertest.Pick([]string{"192.0.2.100", "192.0.2.101", "192.0.2.100,2001:db8::1", ""}, n))
}

// checkFloating requires that each router knows the floating address, and that each server has a certificate for it.
func (m *model) checkFloating() error {
	want := m.state().Settings().Values[setting.FloatingAddress].Text
	for _, h := range m.servers {
		if w := h.Agent.Welcome.Load(); w != nil && w.Floating != want {
			return fmt.Errorf("the router of %s has the floating address %q, want %q", h.Name, w.Floating, want)
		}
		for _, ip := range setting.IPs(want) {
			if err := h.Server.Node().ServerConfig().Certificates[0].Leaf.VerifyHostname(ip.String()); err != nil {
				return fmt.Errorf("server %s: %w", h.Name, err)
			}
		}
	}
	return nil
}

func (m *model) setSetting(name, value string) error {
	m.asked = append(m.asked, "setting "+name)
	return servertest.ErrorOf(m.client().ChangeSettings(m.ctx(), api.ChangeSettings{Set: map[string]cluster.Redacted{name: cluster.Redacted(value)}}))
}
