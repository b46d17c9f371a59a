package recipe

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestLibrariesAreOptional(t *testing.T) {
	if runtime.GOOS == "windows" {
		fixture.Missing(t, "needs a shell")
	}
	checkPlans(t, map[string]planned{
		"Prisma": {nodeTree(`"start": "node a.js"`, `"dependencies": {"@prisma/client": "7"}`),
			[]string{"for p in ca-certificates openssl;", "!RUN apt-get"}},
		"Go": {tree{"go.mod": "module a", "a.go": "package main", ".profile": ""}, []string{"!RUN apt-get"}},
	})
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "apt-get"), []byte("#!/bin/sh\nexit 100\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	var d dockerfile
	d.installMissing("libpq5 openssl")
	cmd := exec.Command("/bin/sh", "-c", strings.TrimPrefix(d.text.String(), "RUN "))
	cmd.Env = []string{"PATH=" + dir}
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "warning: cannot install libpq5 openssl") {
		t.Errorf("%v: %s", err, out)
	}
	if !LacksPackages(string(out)) || LacksPackages(d.text.String()) {
		t.Errorf("LacksPackages must match only the output, not the step:\n%s%s", out, d.text.String())
	}
	again := dockerfile{Options: Options{Retry: "a1"}}
	again.installMissing("libpq5")
	if !strings.HasPrefix(again.text.String(), "ARG PACKAGE_RETRY=a1\nRUN ") {
		t.Errorf("the step does not depend on the retry token:\n%s", again.text.String())
	}
}

func TestGoHasAllTimeZones(t *testing.T) {
	const zip, variable = "cp /usr/local/go/lib/time/zoneinfo.zip /result/out/etc/", "ZONEINFO=/etc/zoneinfo.zip"
	checkPlans(t, map[string]planned{
		"scratch": {trees["go"], []string{zip, "COPY --from=build /result/out/ /", variable}},
		"Debian":  {trees["go-sqlite"], []string{zip, "COPY --from=build /result/out/etc/ /etc/", variable}},
	})
}

func TestExcludedFilesAreNotCopied(t *testing.T) {
	app := func(patterns string) tree {
		return tree{".dockerignore": patterns, "composer.json": "{}", "Procfile": "web: heroku-php-apache2 -i php.ini -C a.conf",
			"index.php": "", "php.ini": "", "a.conf": "", ".user.ini": "", ".profile": "", ".profile.d/a.sh": ""}
	}
	const why = " is ignored because .dockerignore excludes it"
	checkPlans(t, map[string]planned{
		"hidden": {app(".*"), []string{"!COPY .profile", "!COPY .user.ini", "!is loaded", "COPY php.ini",
			".profile" + why, ".profile.d/a.sh" + why, ".user.ini" + why}},
		"flags":      {app("*.ini\n*.conf"), []string{"!COPY php.ini", "!Include", "php.ini" + why, "a.conf" + why}},
		"exceptions": {app(".*\n!.profile*\n!.user.ini"), []string{"COPY .profile ", "COPY .profile.d ", "COPY .user.ini", "!" + why}},
	})
}
