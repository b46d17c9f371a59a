package servertest

import (
	"net/url"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// Assignments parses words such as A=1, B:=${A} and -C.
func Assignments(words ...string) (in api.ChangeConfig) {
	in.Set = map[string]cluster.Redacted{}
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		key, template := strings.CutSuffix(key, ":")
		if name, unset := strings.CutPrefix(key, "-"); unset {
			in.Unset = append(in.Unset, name)
		} else {
			in.Set[key] = cluster.Redacted(value)
			if template {
				in.Templates = append(in.Templates, key)
			}
		}
	}
	return in
}

// Share changes shared variables, and waits for the releases.
func (h *Host) Share(project cluster.ProjectName, words ...string) error {
	if err := h.Client.ChangeProjectConfig(h.T.Context(), project, Assignments(words...)); err != nil {
		return err
	}
	return ErrorOf(h.Client.WatchProjectConfig(h.T.Context(), project, nil))
}

// Change makes a change that may start a deployment, and waits for that.
func (h *Host) Change(res *api.DeployResult, err error) {
	h.T.Helper()
	h.Must(err)
	if res.Deployment != "" {
		h.Must(h.Client.WatchDeployment(h.T.Context(), res.App, res.Deployment, nil))
	}
}

// Configure changes the variables of an app; see Assignments.
func (h *Host) Configure(app cluster.AppName, words ...string) {
	h.T.Helper()
	h.Change(h.Client.ChangeConfig(h.T.Context(), app, Assignments(words...)))
}

// WantConfig checks the variables of an app; see Assignments.
func (h *Host) WantConfig(app cluster.AppName, words ...string) {
	h.T.Helper()
	got, want := h.ConfigOf(app), Assignments(words...)
	for key, value := range want.Set {
		if have, set := got[key]; !set || have != value.Reveal() {
			h.T.Errorf("%s has %s=%q, want %q", app, key, have, value.Reveal())
		}
	}
	for _, key := range want.Unset {
		if have, set := got[key]; set {
			h.T.Errorf("%s has %s=%q", app, key, have)
		}
	}
}

// ConfigOf returns the variables of an app in plain text.
func (h *Host) ConfigOf(app cluster.AppName) map[string]string {
	h.T.Helper()
	values, err := h.Client.ConfigValues(h.T.Context(), app)
	if err != nil {
		h.T.Fatal(err)
	}
	return values
}

// Set changes settings, given as NAME=VALUE.
func (h *Host) Set(pairs ...string) error {
	in := api.ChangeSettings{Set: map[string]cluster.Redacted{}}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		in.Set[name] = cluster.Redacted(value)
	}
	_, err := h.Client.ChangeSettings(h.T.Context(), in)
	return err
}

// NewLinkedBlog returns a host with the Postgres databases db and copy, and the app blog, which is linked to db.
func NewLinkedBlog(t *testing.T) *Host {
	h := NewHostWithDatabases(t)
	h.CreateApp("blog")
	h.MustDeploy("blog", Procfile("web: ok\n"))
	for _, name := range []cluster.AppName{"db", "copy"} {
		h.Must(ErrorOf(h.Client.CreateService(t.Context(), api.CreateService{Name: name, Kind: "postgres", Plan: "tiny"}, nil)))
	}
	h.Change(h.Client.Link(t.Context(), "blog", api.CreateLink{To: "db", Databases: []string{"queue"}}))
	return h
}

// SeparateLoginFile is a Compose file whose service gets host, user and password in separate variables.
const SeparateLoginFile = `services:
  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  other: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  web:
    image: web
    command: ok
    depends_on: [db]
    environment: {PGHOST: $SERVICE_DATABASE_HOST_DB, PGUSER: $SERVICE_DATABASE_USER_DB, PGPASSWORD: $SERVICE_DATABASE_PASSWORD_DB}
    configs: [{source: settings, target: /etc/settings}, {source: host, target: /etc/host}]
configs:
  settings: {content: "define( 'DB_PASSWORD', 'external' );"}
  host: {content: $SERVICE_DATABASE_HOST_DB}
`

// PrintedLogin returns the URL of a database, and its parts as the variables of libpq.
func (h *Host) PrintedLogin(db cluster.AppName) (whole string, parts []string) {
	h.T.Helper()
	printed, err := h.Client.ServiceURL(h.T.Context(), db)
	h.Must(err)
	u, err := url.Parse(printed.URL)
	h.Must(err)
	password, _ := u.User.Password()
	return printed.URL, []string{"PGHOST=" + u.Hostname(), "PGUSER=" + u.User.Username(), "PGPASSWORD=" + password}
}

// WantLoginOf checks that all database variables of an app lead to db.
func (h *Host) WantLoginOf(app, db cluster.AppName) {
	h.T.Helper()
	whole, parts := h.PrintedLogin(db)
	h.WantConfig(app, append(parts, "DATABASE_URL="+whole, "DIRECT_URL="+whole)...)
}

// NewSharingBlog is NewLinkedBlog with blog in the project shop.
func NewSharingBlog(t *testing.T) *Host {
	h := NewLinkedBlog(t)
	h.Must(ErrorOf(h.Client.CreateProject(t.Context(), api.CreateProject{Name: "shop", Adopt: []cluster.AppName{"blog"}})))
	return h
}
