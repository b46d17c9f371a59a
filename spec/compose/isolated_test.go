package compose

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTextReadsNeitherFilesNorTheEnvironment(t *testing.T) {
	const secret = "hunter2-of-the-host"
	dir := t.TempDir()
	t.Setenv("HOST_SECRET", secret)
	for name, text := range map[string]string{"env": "A=" + secret, "Dockerfile": "FROM " + secret,
		"other.yaml": "services: {web: {image: " + secret + "}}"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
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
			r, err := LoadText(t.Context(), "p", []byte(strings.ReplaceAll(file, "DIR", path)), nil)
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
	r, err := LoadText(t.Context(), "", []byte("name: shop\nservices: {web: {image: 'nginx:${TAG}', env_file: .env}}"), []byte("TAG=1.27\r\n"))
	if err != nil || len(r.Refusals) > 0 {
		t.Fatal(err, r)
	}
	if s := r.Project.Services[0]; r.Project.Name != "shop" || s.Image != "nginx:1.27" || s.Env["TAG"].Reveal() != "1.27" {
		t.Errorf("got %+v", r.Project)
	}
}
