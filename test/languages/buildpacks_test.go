//go:build docker && languages

package languages

import (
	"bytes"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

const withBuildpacks = "[build]\nbuilder = \"paas-test/builder\"\nargs = { BP_GREETING = \"good day\" }\n"

func TestDockerBuildpacks(t *testing.T) {
	testApps(t, map[string]app{
		"default process": {want: "hello, build 1 by user 1000 for busybox, good day",
			files: map[string]string{"paas.toml": withBuildpacks, "page.txt": "hello"}},
		"procfile": {want: "another page", files: map[string]string{"paas.toml": withBuildpacks, "page.txt": "hello",
			"Procfile": "web: pages other\n", "other/index.html": "another page"}},
	})
}

func TestDockerBuildpacksKeepLayersAndHideSecrets(t *testing.T) {
	const token = "secret-of-23-characters"
	b, id := newBuilder(t)
	build := func(files map[string]string) (*builder.Result, string, error) {
		var log bytes.Buffer
		files["paas.toml"] = withBuildpacks
		result, err := b.Build(t.Context(),
			builder.Request{App: "pages", Dir: app{files: files}.tree(t),
				Config: map[string]cluster.Redacted{"TOKEN": token, "EMPTY": ""}, Log: &log})
		t.Log(log.String())
		return result, log.String(), err
	}
	if _, _, err := build(map[string]string{"page.txt": "first", "old.txt": ""}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := build(map[string]string{}); err == nil || !strings.Contains(err.Error(), "no buildpack") {
		t.Errorf("a tree that no buildpack knows: %v", err)
	}
	result, log, err := build(map[string]string{"page.txt": "second"})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log, "the runtime is reused") || strings.Contains(log, token) {
		t.Error("the log has the token, or the runtime was made again")
	}
	app{want: "second, build 2 by user 1000 for busybox, good day, token of 23"}.checkResponse(t, b, id, result)
	image := b.Endpoint().Address + "/" + result.Image.Repository + "@" + result.Image.Digest
	if files := fixture.Docker(t, "run", "--rm", image, "find", "/layers", "/workspace"); strings.Contains(files, "counter") ||
		strings.Contains(files, "old.txt") {
		t.Errorf("the image has the cache, or a file of the first build:\n%s", files)
	}
	if strings.Contains(fixture.Docker(t, "save", image), token) {
		t.Error("the image has the token")
	}
}
