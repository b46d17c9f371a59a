package compose

import (
	"maps"
	"strings"
	"testing"

	"paas/api"
)

func TestBuildKeys(t *testing.T) {
	with := func(keys string) files {
		return files{"compose.yaml": withKeys(keys) + "secrets: {npm: {environment: NPM}, pip: {file: pip.conf}, none: {environment: NONE}}",
			"Dockerfile": "FROM base\nCOPY . /", "environment": "NPM=abc", "pip.conf": "xyz", "dist/a.js": "",
			".gitignore": "dist\npip.conf", ".dockerignore": ""}
	}
	check(t, with("build: ."), "files that Git ignores: dist", "may be private: pip.conf")
	check(t, with("build: {secrets: [npm, {source: pip, target: index}]}"), "secrets:{index:eHl6,npm:YWJj}")
	check(t, with("build: {secrets: [none]}"), "refused", "variable NONE is not set")
	check(t, with("build: {args: {URL: $SERVICE_URL_A/api}}"), "SERVICE_URL_A:{kind:url,service:a}")
	check(t, with("build: {args: [SERVICE_FQDN_A]}"), "SERVICE_FQDN_A:{kind:host,service:a}")
	check(t, with("build: {args: [SERVICE_PASSWORD_A]}"), "refused", "is generated")
	check(t, with("pull_policy: always"), "pull:true", "!pull_policy")
	check(t, with("pull_policy: missing"), "!pull")
	check(t, with("pull_policy: never"), "refused", "never is not supported")
	check(t, with("pull_policy: never\nbuild: ."), "!pull")
}

func TestDigestCoversOnlyWhatTheBuildGets(t *testing.T) {
	build := func(changed files) *api.ServiceBuild {
		all := files{"compose.yaml": "services: {a: {build: .}}", "Dockerfile": "FROM base\nCOPY . /", ".dockerignore": "notes", "notes": "1"}
		maps.Copy(all, changed)
		r, err := loadFiles(t, all, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return r.Project.Services[0].Build
	}
	first := build(nil)
	if build(files{"notes": "2"}).Digest != first.Digest || build(files{"app.js": ""}).Digest == first.Digest {
		t.Error("the digest does not follow .dockerignore")
	}
	if released := "4afb87688bab"; first.FormerDigest[:len(released)] != released {
		t.Errorf("released versions compute %s, not %s", released, first.FormerDigest)
	}
}

func TestOlderServersGetNoNewFieldsOrFiles(t *testing.T) {
	r, err := loadFiles(t, files{"compose.yaml": "services: {a: {build: .}, b: {image: app, pull_policy: always}}",
		"Dockerfile": "FROM base\nCOPY . /", ".dockerignore": "notes", "notes": "", ".gitignore": "dist", "dist/a.js": ""},
		Options{Deployed: Deployed{Level: 4}})
	if err != nil {
		t.Fatal(err)
	}
	if s := r.Project.Services; s[0].Build.FormerDigest != "" || s[1].Pull || !strings.Contains(render(r), "may be private: dist") {
		t.Error(render(r))
	}
}
