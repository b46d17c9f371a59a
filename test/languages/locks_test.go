//go:build docker && languages

package languages

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// outdated is an app whose author changes a file after the lock was written.
type outdated struct {
	app                app
	file, old, changed string
	line, name, fix    string // of the refusal
}

func outdatedApps(t *testing.T) map[string]outdated {
	unsummed, vendored := privateModule(t), privateModule(t)
	unsummed.prepare += " && : >go.sum"
	vendored.prepare += " && go mod vendor"
	return map[string]outdated{
		"go.sum": {unsummed, "go.mod", "", "", "5", "example.com/lib", "go mod tidy"},
		"vendor": {vendored, "go.mod", "v1.0.0", "v1.1.0", "5", "example.com/lib", "go mod vendor"},
		"bundler": {app{image: "ruby:3.4", prepare: lockGems,
			files: map[string]string{"Gemfile": "gem \"rack\"\n#", "config.ru": ""}},
			"Gemfile", "#", `gem "puma"`, "2", "puma", "bundle install"},
		"composer": {app{image: "composer:2", prepare: "composer update --no-install --no-audit",
			files: map[string]string{"composer.json": composerWith("me/old", "index.php", ""), "index.php": ""}},
			"composer.json", `"me/old"`, "\n\"me/new\"", "2", "me/new", "composer update"},
	}
}

func TestDockerOutdatedLocksNameFileLineAndFix(t *testing.T) {
	b, _ := newBuilder(t)
	for name, c := range outdatedApps(t) {
		t.Run(name, func(t *testing.T) {
			dir := c.app.tree(t)
			fixture.WriteFile(t, filepath.Join(dir, c.file), strings.Replace(c.app.files[c.file], c.old, c.changed, 1))
			_, err := b.Build(t.Context(), builder.Request{App: "shop", Dir: dir, Config: c.app.redacted(), Log: t.Output()})
			e, ok := errors.AsType[*cluster.Error](err)
			if !ok || !strings.HasPrefix(e.Message, c.file+" line "+c.line+":") ||
				!strings.Contains(e.Message, " "+c.name+" ") || !strings.Contains(e.Hint, c.fix) {
				t.Errorf("got %#v, want line %s, %s and %s", err, c.line, c.name, c.fix)
			}
		})
	}
}

func TestDockerOutdatedCargoLockIsUpdatedWithAWarning(t *testing.T) {
	b, _ := newBuilder(t)
	a := app{image: "rust:1-trixie", prepare: "cargo generate-lockfile", files: map[string]string{
		"Cargo.toml": cargo, "src/main.rs": "fn main() { words::greet() }",
		"words/Cargo.toml": strings.Replace(cargo, "hello", "words", 1), "words/src/lib.rs": "pub fn greet() {}"}}
	dir := a.tree(t)
	fixture.WriteFile(t, filepath.Join(dir, "Cargo.toml"), cargo+"[dependencies]\nwords = { path = \"words\" }\n")
	var log fixture.Log
	_, err := b.Build(t.Context(), builder.Request{App: "shop", Dir: dir, Config: a.redacted(), Log: &log})
	const warning = "Cargo.lock does not match Cargo.toml, so versions may differ between builds: run cargo update --workspace"
	if err != nil || !strings.Contains(log.String(), warning) {
		t.Errorf("got %v, want an image and the warning %q:\n%s", err, warning, &log)
	}
}
