//go:build slow

package model

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// groupHosts has the variable with the host for each group of DATABASE_VARIABLES that suits Postgres.
func groupHosts() map[string]string { return map[string]string{"pg": "PGHOST", "laravel": "DB_HOST"} }

func (m *model) setDatabaseVariables(app cluster.AppName, n int) error {
	m.ask(app, "group")
	return m.set(app, "DATABASE_VARIABLES", servertest.Pick([]string{"laravel", "pg", "pg,laravel", "off"}, n))
}

// deployLaravel asks for no group, because only an app without a database may get one from a push.
func (m *model) deployLaravel(app cluster.AppName, _ int) error {
	files := servertest.LaravelFiles()
	files["Procfile"] = fmt.Sprintln("web: ok", m.next())
	return m.deployWith(app, files, api.DeploySettings{})
}

// askMissingGroups lets an app gain groups, but lose none.
func (m *model) askMissingGroups(app cluster.AppName) {
	for group := range groupHosts() {
		if m.facts[m.label(app)+" group "+group] != "true" {
			m.ask(app, "group "+group)
		}
	}
}

// observeGroups requires that a replica has exactly the groups that it names, and records them while it has a database.
// observeConnections tries their logins.
func (m *model) observeGroups(app *cluster.App, replica mesh.Assignment) error {
	u, err := url.Parse(replica.Env["DATABASE_URL"].Reveal())
	if err != nil {
		return err
	}
	for group, key := range groupHosts() {
		if _, own := m.current(app.Name).Config[key]; own {
			continue
		}
		named, want := strings.Contains(replica.Env["DATABASE_VARIABLES"].Reveal(), group), ""
		if named {
			want = u.Hostname()
		}
		if got := replica.Env[key].Reveal(); got != want {
			return fmt.Errorf("%s of %s is %q, want %q", key, app.Name, got, want)
		}
		if u.Host != "" && !m.state().Temporary(app) {
			m.recordOptional(m.label(app.Name)+" group "+group, fmt.Sprint(named))
		}
	}
	return nil
}

// derived names the variables of groups that may be derived for one of two configs. A preview lists only their sources.
func derived(was, now map[string]cluster.Secret) (keys []string) {
	for key := range strings.FieldsSeq(`PGHOST PGPORT PGUSER PGPASSWORD PGDATABASE PGSSLMODE
		DB_CONNECTION DB_URL DB_HOST DB_PORT DB_USERNAME DB_PASSWORD DB_DATABASE`) {
		_, had := was[key]
		_, has := now[key]
		if named := was["DATABASE_VARIABLES"].Box != nil || now["DATABASE_VARIABLES"].Box != nil; named && !(had && has) {
			keys = append(keys, key)
		}
	}
	return keys
}

func (m *model) detectionOf(app cluster.AppName) int {
	return max(1, cmp.Or(m.current(app).Origin, &cluster.Origin{}).Detection)
}

// chooseDetection deploys a paas.toml with a version of the detection. It prefers 1, which no new app has.
func (m *model) chooseDetection(app cluster.AppName, n int) error {
	want, files := servertest.Pick([]int{1, 1, 2}, n), servertest.Procfile(fmt.Sprintln("web: ok", m.next()))
	files["paas.toml"] = fmt.Sprintln("build.detection =", want)
	m.ask(app, "detection")
	err := m.deployWith(app, files, api.DeploySettings{})
	if got := m.detectionOf(app); err == nil && got != want {
		return fmt.Errorf("%s has version %d of the detection, want %d", app, got, want)
	}
	return err
}

// observeDetection records an app's version of the detection. Unless the app chooses another, it changes only if a rollback
// or a promotion brings an image that was built with that version.
func (m *model) observeDetection(app *cluster.App) {
	r, version := m.current(app.Name), fmt.Sprint(m.detectionOf(app.Name))
	if r.Version == 0 {
		return
	}
	build := r.Image.Digest + " " + version
	if m.detected[build] && (r.RollbackOf != 0 || r.PromotedFrom != "") {
		m.ask(app.Name, "detection")
	}
	m.facts[m.label(app.Name)+" detection"], m.detected[build] = version, true
}
