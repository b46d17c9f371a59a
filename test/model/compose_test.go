//go:build slow

package model

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"paas/cluster"
	"paas/project/compose"
)

// modelFile is a Compose file: a version of the project's own code, and the traits in which it differs from the plain file.
type modelFile struct {
	code   int
	traits []string
}

// modelTraits returns the traits that random edits add and remove. Operations set the others: no-web, no-store, setup, seed,
// renamed, updates-web and updates-store.
func modelTraits() []string {
	return []string{"private", "second-port", "allow", "rate", "limits", "sign-in", "except", "other-volume", "no-database",
		"login-parts", "outside-link", "migrate", "release", "variable", "shared", "secret-file", "assets"}
}

const (
	// renamedWeb is the name of the service web in a file with the trait renamed.
	renamedWeb = "www"
	// fileDatabase is the target of the trait outside-link.
	fileDatabase cluster.AppName = "warehouse"
)

func (f modelFile) has(trait string) bool { return slices.Contains(f.traits, trait) }

func (f modelFile) without(trait string) modelFile {
	f.traits = slices.DeleteFunc(slices.Clone(f.traits), func(t string) bool { return t == trait })
	return f
}

func (f modelFile) with(trait string) modelFile {
	f.traits = append(f.without(trait).traits, trait)
	return f
}

// edited returns the file with the edits of a step. An odd number also becomes the version of its code.
func (f modelFile) edited(s modelStep) modelFile {
	for _, trait := range s.edits {
		if f.has(trait) {
			f = f.without(trait)
		} else {
			f = f.with(trait)
		}
	}
	if s.n%2 == 1 {
		f.code = s.n
	}
	return f
}

// modelTemplateText is the Compose file of all projects. store is a third-party program.
const modelTemplateText = `
services:
{{- if not (has "no-web")}}
  {{.Web}}:
    {{if has "updates-web"}}image: "web:1.0.0"{{else if .Built}}build: web{{else}}image: "web:c{{.Code}}"{{end}}
    {{if has "updates-web"}}pull_policy: always{{end}}
    ports: ["3000"]
    volumes: ["{{if has "other-volume"}}other{{else}}data{{end}}:/data"]
    depends_on:
      {{if not (has "no-database")}}db: {condition: service_started}{{else if not (has "migrate")}}{}{{end}}
      {{if has "migrate"}}migrate: {condition: service_completed_successfully}{{end}}
    {{if has "secret-file"}}configs: [{source: settings, target: /app/settings.php}]{{end}}
    environment:
      GENERATED_KEY: $SERVICE_PASSWORD_KEY
      {{if has "variable"}}FROM_FILE: "yes"{{end}}
      {{- if and (has "login-parts") (not (has "no-database"))}}
      DB_HOST: $SERVICE_DATABASE_HOST_DB
      DB_USER: $SERVICE_DATABASE_USER_DB
      DB_PASSWORD: $SERVICE_DATABASE_PASSWORD_DB
      {{- end}}
    x-paas:
      public: {{not (has "private")}}
      {{if has "release"}}release: [migrate]{{end}}
      {{if has "updates-web"}}updates: patch{{end}}
      {{if and (has "assets") .Built (not (has "updates-web"))}}assets: ` + assetsDir + `{{end}}
      {{if has "outside-link"}}links: {warehouse: OUTSIDE_URL}{{end}}
      {{- if not (has "private")}}
      {{if has "setup"}}setup: setup{{end}}
      {{if has "second-port"}}domains: [{host: admin.{{.Name}}.test, port: 3001}]{{end}}
      {{if or (has "allow") (has "rate") (has "limits") (has "sign-in") (has "except")}}traffic:{{end}}
        {{if has "allow"}}allow: [` + fileClient + `/32]{{end}}
        {{if has "rate"}}rate: 100/s{{end}}
        {{if or (has "sign-in") (has "except")}}sign_in: true{{end}}
        {{if has "except"}}except: [` + filePath + `]{{end}}
        {{- if has "limits"}}
        timeout: 20m
        max_body: 20M
        headers: ["X-Edition: file"]
        {{- end}}
      {{- end}}
  {{if has "setup"}}setup: {image: "setup:c{{.Code}}", command: migrate, restart: "no", depends_on: [{{.Web}}], x-paas: {schedule: once}}{{end}}
{{- end}}
{{- if not (has "no-store")}}
  store:
    image: "web:1.0.0"
    command: ok $SERVICE_PASSWORD_STORE {{if has "shared"}}${SHARED:-none}{{end}}
    {{if .Built}}ports: ["3000"]{{end}}
    volumes: ["rows:/data"]
    environment: {GENERATED_PASSWORD: $SERVICE_PASSWORD_STORE}
    {{if has "updates-store"}}x-paas: {updates: patch}{{end}}
{{- end}}
  {{if has "migrate"}}migrate: {image: "migrate:c{{.Code}}", command: migrate, restart: "no", depends_on: [db], x-paas: {schedule: once}}{{end}}
  {{if has "seed"}}seed: {image: "seed:c{{.Code}}", command: crash 0}{{end}}
  db: {x-paas: {managed: {kind: {{.Kind}}, plan: tiny, reuse: {{.Reuse}}}}}
{{if has "secret-file"}}configs: {settings: {content: "define( 'DB_PASSWORD', 'password-of-{{.Name}}' );"}}{{end}}
`

// render returns the source tree of a project with a file. It creates the database that the file needs outside the project.
func (m *model) render(name cluster.ProjectName, f modelFile) map[string]string {
	place, db := modelPlace(name+"/web"), cluster.AppName(name+"-db")
	values := map[string]any{"Name": name, "Code": f.code, "Web": "web", "Built": place.root() == "site", "Kind": place.databaseKind(),
		"Reuse": m.state().Members(name)["db"] == nil && m.state().HasData(db)}
	if f.has("renamed") {
		values["Web"] = renamedWeb
	}
	var text strings.Builder
	err := template.Must(template.New("").Funcs(template.FuncMap{"has": f.has}).Parse(modelTemplateText)).Execute(&text, values)
	if err == nil && f.has("outside-link") {
		_, err = m.outsideDatabase(fileDatabase)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	return map[string]string{"compose.yaml": text.String(), "web/Dockerfile": "FROM base", "web/Procfile": fmt.Sprint("web: ok c", f.code)}
}

// load translates a file as "paas apply -p NAME" does.
func (m *model) load(name cluster.ProjectName, f modelFile) *compose.Result {
	dir, files := m.t.TempDir(), m.render(name, f)
	err := os.Mkdir(filepath.Join(dir, "web"), 0o700)
	for path, content := range files {
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, path), []byte(content), 0o700)
		}
	}
	r, unread := compose.Load(m.ctx(), compose.Options{Dir: dir, Name: string(name), Lookup: func(string) (string, bool) { return "", false }})
	if err = cmp.Or(err, unread); err != nil || len(r.Refusals) > 0 {
		m.t.Fatalf("%v, %+v\n%s", err, r, files["compose.yaml"])
	}
	return r
}
