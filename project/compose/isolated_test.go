package compose

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestTextReadsNeitherFilesNorTheEnvironment(t *testing.T) {
	const secret = "hunter2-of-the-host"
	dir := t.TempDir()
	t.Setenv("HOST_SECRET", secret)
	for name, text := range map[string]string{"env": "A=" + secret, "Dockerfile": "FROM " + secret,
		"other.yaml": "services: {web: {image: " + secret + "}}"} {
		fixture.WriteFile(t, filepath.Join(dir, name), text)
	}
	const web = "services: {web: {image: nginx, "
	for name, file := range map[string]string{
		"include":      "include: [DIR/other.yaml]\nservices: {a: {image: nginx}}",
		"long include": "include: [{path: DIR/other.yaml, env_file: DIR/env}]\nservices: {a: {image: nginx}}",
		"extends":      "services: {web: {extends: {file: DIR/other.yaml, service: web}}}",
		"by variable":  "services: {web: {extends: {file: '${X:-DIR/other.yaml}', service: web}}}",
		"env_file":     web + "env_file: DIR/env}}",
		"raw env_file": web + "env_file: [{path: DIR/env, format: raw}]}}",
		"bind":         web + "volumes: ['DIR/env:/a.conf:ro']}}",
		"secret":       web + "secrets: [s]}}\nsecrets: {s: {file: DIR/env}}",
		"config":       web + "configs: [s]}}\nconfigs: {s: {file: DIR/env}}",
		"build":        "services: {web: {build: DIR}}",
		"variable":     "services: {web: {image: '${HOST_SECRET}'}}",
	} {
		for _, path := range []string{dir, ".." + dir} {
			r, err := LoadText(t.Context(), Options{Name: "p"}, []byte(strings.ReplaceAll(file, "DIR", path)), nil)
			if err == nil && len(r.Refusals) == 0 {
				t.Errorf("%s of %s is accepted: %+v", name, path, r.Project)
			}
			shown := fmt.Sprint(err)
			if r != nil {
				text, _ := json.Marshal(r) // it has only plain data
				shown += string(text)
				for _, s := range r.Project.Services {
					for _, f := range s.Files {
						shown += string(f.Content)
					}
				}
			}
			if strings.Contains(shown, secret) {
				t.Errorf("%s of %s was read: %s", name, path, shown)
			}
		}
	}
}

func TestTextHasItsOwnEnvFile(t *testing.T) {
	r, err := LoadText(t.Context(), Options{Name: ""}, []byte("name: shop\nservices: {web: {image: 'nginx:${TAG}', env_file: .env}}"), []byte("TAG=1.27\r\n"))
	if err != nil || len(r.Refusals) > 0 {
		t.Fatal(err, r)
	}
	if s := r.Project.Services[0]; r.Project.Name != "shop" || s.Image != "nginx:1.27" || s.Env["TAG"].Reveal() != "1.27" {
		t.Errorf("got %+v", r.Project)
	}
}

func TestTextNeedsBoundedMemory(t *testing.T) {
	const web = "services: {web: {image: nginx, "
	doubling := "A0=xxxxxxxxxx\n"
	for i := range 22 {
		doubling += fmt.Sprintf("A%d=${A%d}${A%[2]d}\n", i+1, i)
	}
	big := "A=" + strings.Repeat("x", 30<<10)
	for name, c := range map[string]struct {
		file, env string
		accepted  bool
	}{
		"doubling variables": {web + "}}", doubling, false},
		"a repeated value":   {web + "command: '" + strings.Repeat("$A", 2000) + "'}}", big, false},
		"a repeated file":    {web + "env_file: [" + strings.Repeat(".env, ./.env, ", 1000) + "]}}", big + "\nB=" + strings.Repeat("$A", 12) + "$A", false},
		"a range":            {web + "ports: ['1-20000']}}", "", false},
		"a variable range":   {web + "expose: ['${R}']}}", "R=1-20000", false},
		"shared content": {"x-a: &a '$'\n" + web + "volumes: [" +
			strings.Repeat("{type: bind, source: ./a, target: /a, content: *a}, ", 24) + "]}}", "", true},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r, err := LoadText(t.Context(), Options{Name: "p"}, []byte(c.file), []byte(c.env))
		runtime.ReadMemStats(&after)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; (err == nil) != c.accepted || used > 100 {
			t.Errorf("%s: allocated %d MiB, and got %v", name, used, err)
		} else if c.accepted && string(r.Project.Services[0].Files[0].Content) != "$" {
			t.Errorf("%s: got %.40q", name, r.Project.Services[0].Files[0].Content)
		}
	}
}
