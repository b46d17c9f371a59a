package catalog

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/project/compose"
)

const (
	minimal = "services: {app: {image: app}}\n"
	link    = "a symbolic link"
)

func read(t testing.TB, files map[string]string) *Catalog {
	t.Helper()
	sizes := map[string]int64{}
	for name, text := range files {
		sizes[name] = int64(len(text))
		if text == link {
			sizes[name] = -1
		}
	}
	index, err := Scan(sizes)
	if err != nil {
		t.Fatal(err)
	}
	content := map[string][]byte{}
	for _, name := range index.Paths() {
		content[name] = []byte(files[name])
		if sizes[name] < 0 || sizes[name] > MaxTemplateBytes {
			t.Errorf("%s must not be read", name)
		}
	}
	c, err := index.Read(t.Context(), "acme", content)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLayoutsAreDetected(t *testing.T) {
	for layout, files := range map[string]map[string]string{
		"dokploy": {"blueprints/notes/docker-compose.yml": minimal, "blueprints/notes/logo.svg": link, "compose.yaml": minimal,
			"blueprints/notes/meta.json": `{"description": "Takes\u001b[31m\nnotes", "tags": ["text"]}`},
		"coolify": {"templates/compose/notes.yaml": "# slogan: Takes notes\n# tags: text\n" + minimal, "docker-compose.yml": minimal},
		"plain":   {"notes.yaml": "x-paas: {description: Takes notes}\n" + minimal, ".gitlab-ci.yml": "", "docs/other.yaml": minimal},
	} {
		c := read(t, files)
		if got := c.Templates[0]; c.Layout != layout || len(c.Templates) != 1 || got.Name != "acme/notes" ||
			got.Description != "Takes notes" || got.Status != api.TemplateAccepted || layout != "plain" && !slices.Equal(got.Tags, []string{"text"}) {
			t.Errorf("%s: %+v", layout, c)
		}
	}
}

func TestEachTemplateHasItsOwnVerdict(t *testing.T) {
	cases := map[string]struct{ text, want string }{
		"tested":   {"x-paas: {tested: App 1.2}\n" + minimal, "tested"},
		"input":    {`services: {app: {image: "app:${TAG:?choose one}"}}`, "accepted"},
		"random":   {`services: {app: {image: app, volumes: ["/dev/urandom:/dev/random:ro"]}}`, "accepted"},
		"nested":   {`services: {app: {image: app, environment: ["KEY=${KEY:?${SERVICE_PASSWORD_KEY}}"]}}`, "accepted"},
		"merged":   {"x-env: &env [A=1]\nservices: {app: {image: app, environment: {<<: *env, B: 2}}}", "accepted"},
		"broken":   {"services: [", "refused: broken.yaml"},
		"empty":    {"", "refused: "},
		"host":     {"x-paas: {tested: App 1.2}\nservices: {app: {image: app, privileged: true}}", "refused: app: privileged"},
		"huge":     {minimal + strings.Repeat("#\n", MaxTemplateBytes), "refused: its files exceed the limit of 256 KiB"},
		"includes": {"include: [/etc/compose.yaml]", "refused: the Compose file includes"},
		"keys":     {strings.Repeat("a: 1\n", 10_000), "refused: keys.yaml is too complex: a mapping has more than 2000 keys"},
		"link":     {link, "refused: link.yaml is a symbolic link"},
		"a b":      {minimal, "refused: its name must be"},
	}
	files := map[string]string{}
	for name, c := range cases {
		files[name+".yaml"] = c.text
	}
	all := read(t, files).Templates
	for _, got := range all {
		want := cases[strings.Trim(got.BaseName(), `"`)].want
		if verdict := fmt.Sprintf("%s: %s", got.Status, got.Reason); want == "" || !strings.HasPrefix(verdict, want) {
			t.Errorf("%s is %s, want %s", got.Name, verdict, want)
		}
	}
	if len(all) != len(cases) {
		t.Errorf("%d of %d templates are listed", len(all), len(cases))
	}
}

func TestCatalogsHaveLimits(t *testing.T) {
	sizes := map[string]int64{"README.md": 1}
	if _, err := Scan(sizes); err == nil || !strings.Contains(err.Error(), "no templates") {
		t.Errorf("without templates: %v", err)
	}
	for i := range MaxTemplates - 1 {
		sizes[fmt.Sprintf("large%d.yaml", i)] = MaxTemplateBytes
	}
	sizes["small.yaml"] = 100
	index, err := Scan(sizes)
	if err != nil || !slices.Contains(index.Paths(), "small.yaml") || len(index.Paths()) != maxCatalogBytes/MaxTemplateBytes {
		t.Fatalf("with large templates: %v", err)
	}
	sizes["more.yaml"] = 1
	if _, err := Scan(sizes); err == nil || !strings.Contains(err.Error(), "too many templates") {
		t.Errorf("with too many: %v", err)
	}
}

func TestDokploySettingsApply(t *testing.T) {
	c := read(t, map[string]string{
		"blueprints/notes/docker-compose.yml": `services:
  notes: {image: notes, env_file: [.env], volumes: ["../files/notes.ini:/etc/notes.ini:ro"], environment: {LICENSE: "${LICENSE:?}"}}`,
		"blueprints/notes/template.toml": `variables = {host = "${domain}", key = "${password:20}"}
[config]
env = ["HOST=${host}", "KEY=${key}", "THEME=light", "LICENSE="]
domains = [{serviceName = "notes", port = 8080, host = "${host}"}]
mounts = [{filePath = "notes.ini", content = "key=${key}"}]`})
	if got := c.Templates[0]; got.Status != api.TemplateAccepted {
		t.Fatalf("%s: %s", got.Status, got.Reason)
	}
	o := compose.Options{WebDomains: []cluster.Hostname{"notes.example.com"}}
	file, err := Load(t.Context(), &c.Templates[0], o, []byte("THEME=dark\nLICENSE=1"))
	if err != nil || file.Refusals != nil {
		t.Fatal(err, file)
	}
	s := file.Project.Services[0]
	if s.Env["THEME"] != "dark" || s.Variables["TEMPLATE_KEY"].Length != 20 || s.Variables["TEMPLATE_HOST"].Host != "notes.example.com" ||
		len(s.Files) != 1 || string(s.Files[0].Content) != "key="+s.Env["KEY"].Reveal() || s.Declaration.Processes["web"].Port != 8080 {
		t.Errorf("%+v", s)
	}
}

func TestSearchRanksNamesFirst(t *testing.T) {
	c := read(t, map[string]string{"agenda.yaml": "x-paas: {description: A calendar with Notes}\n" + minimal,
		"notes.yaml": minimal, "broken-notes.yaml": "[", "other.yaml": minimal})
	page, err := api.TemplateQuery{Query: paging.Query{Search: "NOTES"}}.Select(c.Templates)
	names := paging.Map(page, func(t api.Template) string { return t.Name + t.Compose }).Items
	if want := []string{"acme/notes", "acme/broken-notes", "acme/agenda"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("got %q, %v; want %q", names, err, want)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(minimal, "[variables]\na = \"${a}\"", `{"description": "x"}`)
	f.Fuzz(func(t *testing.T, file, settings, meta string) {
		c := read(t, map[string]string{"blueprints/a/docker-compose.yml": file, "blueprints/a/template.toml": settings,
			"blueprints/a/meta.json": meta, "blueprints/b/docker-compose.yml": minimal})
		if a := c.Templates[0]; strings.HasPrefix(a.Reason, "the translation failed") || strings.ContainsAny(a.Description+a.Reason, "\n\x1b") ||
			c.Templates[1].Status != api.TemplateAccepted {
			t.Errorf("%+v", c.Templates)
		}
	})
}

// BenchmarkSearch selects a page among the most templates that a cluster can have.
func BenchmarkSearch(b *testing.B) {
	all := make([]api.Template, cluster.MaxCatalogs*MaxTemplates)
	for i := range all {
		all[i] = api.Template{Name: fmt.Sprint("acme/program-", i), Catalog: "acme", Tags: []string{"tools", "web", "teams", "self-hosted"},
			Description: fmt.Sprintf("Program %d is a Self-Hosted Tool for Teams, which keeps their Notes, Calendars and Files in one place.", i)}
	}
	for words, want := range map[string]int{"analytics": 0, "notes teams": len(all)} {
		b.Run(words, func(b *testing.B) {
			for b.Loop() {
				if page, err := (api.TemplateQuery{Query: paging.Query{Search: words, Limit: 25}}).Select(all); err != nil || page.Total != want {
					b.Fatal(page.Total, err)
				}
			}
		})
	}
}

func TestDokploySettingsHaveLimits(t *testing.T) {
	c := read(t, map[string]string{"blueprints/notes/docker-compose.yml": minimal,
		"blueprints/notes/template.toml": strings.Repeat("a.", 100_000) + "a = 1"})
	if got := c.Templates[0].Reason; !strings.Contains(got, "levels deep") {
		t.Errorf("got %q", got)
	}
}
