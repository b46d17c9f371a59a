//go:build docker

package languages

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"

	"paas/internal/testutil/fixture"
)

// imageRow is a row of scripts/images.toml.
type imageRow struct {
	Tags, Facts []string
	Deviations  map[string]string
	Unchecked   string
}

// inspected holds the fields of "docker image inspect" that facts refer to.
type inspected struct {
	ID          string
	RepoDigests []string
	Config      struct {
		Env, Entrypoint, Cmd   []string
		Volumes, ExposedPorts  map[string]any
		StopSignal, WorkingDir string
	}
}

// probes are shell commands that succeed if a fact about the file system holds. $1 and $2 are the fact's values.
var probes = map[string]string{
	"os": `grep -qx "VERSION_CODENAME=$1" /etc/os-release`, "program": `command -v "$1"`, "file": `test -e "$1"`,
	"library": `ldconfig -p | grep -F "$1 ("`, "user": `getent passwd "$1"`, "mode": `test "$(stat -c %a "$1")" = "$2"`,
	"module": `php -m | grep -w "$1"`,
}

func readImageTable(t *testing.T) []imageRow {
	t.Helper()
	var table struct{ Image []imageRow }
	if _, err := toml.DecodeFile("../../scripts/images.toml", &table); err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(table.Image, func(r imageRow) bool { return len(r.Facts) == 0 })
}

// inspect returns false if the engine lacks the image.
func inspect(t *testing.T, tag string) (image inspected, ok bool) {
	t.Helper()
	out, err := exec.Command("docker", "image", "inspect", "-f", "{{json .}}", tag).CombinedOutput()
	if err != nil && strings.Contains(strings.ToLower(string(out)), "no such image") {
		return image, false
	}
	if err != nil || json.Unmarshal(out, &image) != nil {
		t.Fatalf("inspect %s: %v\n%s", tag, err, out)
	}
	return image, true
}

// configured reports whether a fact about the image's config holds.
func (i inspected) configured(t *testing.T, kind, value string) bool {
	t.Helper()
	c := i.Config
	holds, known := map[string]bool{
		"env": slices.Contains(c.Env, value), "volume": c.Volumes[value] != nil, "port": c.ExposedPorts[value] != nil,
		"signal": c.StopSignal == value, "workdir": c.WorkingDir == value,
		"entrypoint": slices.Index(c.Entrypoint, value) == 0, "command": slices.Index(c.Cmd, value) == 0,
	}[kind]
	if !known {
		t.Fatalf("unknown kind of fact %q", kind)
	}
	return holds
}

// holding returns the facts that hold for an image.
func (i inspected) holding(t *testing.T, facts []string) (holding []string) {
	t.Helper()
	script := ""
	for _, fact := range facts {
		statement, absent := strings.CutPrefix(fact, "no ")
		kind, value, _ := strings.Cut(statement, " ")
		if probe, ok := probes[kind]; ok {
			script += "set -- " + value + "; { " + probe + "; } >/dev/null 2>&1 " +
				map[bool]string{false: "&&", true: "||"}[absent] + " echo '" + fact + "'\n"
		} else if i.configured(t, kind, value) != absent {
			holding = append(holding, fact)
		}
	}
	out := fixture.Docker(t, "run", "--rm", "--network", "none", "--entrypoint", "/bin/sh", i.ID, "-c", script+"true")
	return append(holding, strings.Split(out, "\n")...)
}

func TestDockerImagesMatchTheOfficialOnes(t *testing.T) {
	for _, row := range readImageTable(t) {
		for fact, reason := range row.Deviations {
			if !slices.Contains(row.Facts, fact) || reason == "" {
				t.Errorf("%s: the deviation %q needs a fact and a reason", row.Tags[0], fact)
			}
		}
		for _, tag := range row.Tags {
			t.Run(tag, func(t *testing.T) { checkImage(t, tag, row) })
		}
		// "make languages" has made a stand-in for every row that can have one.
		present := func(tag string) bool { _, ok := inspect(t, tag); return ok }
		if os.Getenv("PAAS_LANGUAGES_TABLE") != "" && row.Unchecked == "" && !slices.ContainsFunc(row.Tags, present) {
			t.Errorf("the engine has none of %s: make one in scripts/images.d, or set unchecked in the table", row.Tags)
		}
	}
}

func checkImage(t *testing.T, tag string, row imageRow) {
	image, ok := inspect(t, tag)
	if !ok {
		t.Skipf("the engine has no %s", tag)
	}
	name, _, _ := strings.Cut(tag, ":")
	official := slices.ContainsFunc(image.RepoDigests, func(d string) bool { return strings.HasPrefix(d, name+"@") })
	holding := image.holding(t, row.Facts)
	for _, fact := range row.Facts {
		holds, deviates := slices.Contains(holding, fact), row.Deviations[fact] != "" && !official
		switch {
		case !holds && !deviates:
			t.Errorf("%q does not hold: fix the image in scripts/images.d, or the table", fact)
		case holds && deviates:
			t.Errorf("%q holds: remove the deviation", fact)
		}
	}
	if full, slim := strings.CutSuffix(tag, "-slim"); slim {
		if other, ok := inspect(t, full); ok && other.ID == image.ID {
			t.Errorf("%s is the same image", full)
		}
	}
}
