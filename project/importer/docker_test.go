package importer

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/project/compose"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// marker is in each secret of the test data.
const marker = "s3cr3t"

// readHost reads a file of testdata. Its first text is the Host in YAML, and each of its files is a report: KEY or KEY NAME.
func readHost(t testing.TB, file string) *Host {
	archive := txtar.Parse(fixture.ReadFile(t, file))
	var tree any
	if err := yaml.Unmarshal(archive.Comment, &tree); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(tree) // it has only strings as keys
	h := &Host{Reports: map[string][]File{}}
	if err := json.Unmarshal(text, h); err != nil {
		t.Fatal(err)
	}
	for _, f := range archive.Files {
		key, name, _ := strings.Cut(f.Name, " ")
		if !slices.ContainsFunc(h.NeededReports(), func(r Report) bool { return r.Key == key }) {
			t.Fatalf("nothing asks for the report %s", key)
		}
		h.Reports[key] = append(h.Reports[key], File{name, 0o644, f.Data})
	}
	return h
}

// load writes the files of a project, and loads them as paas apply does.
func load(t testing.TB, p Project) *compose.Result {
	dir := t.TempDir()
	for _, f := range p.Files {
		fixture.AddFile(t, dir, f.Name, string(f.Content))
	}
	file, err := compose.Load(t.Context(), compose.Options{Dir: dir, Lookup: func(string) (string, bool) { return "", false }})
	if err != nil {
		t.Fatalf("%v\n%s", err, describe(p))
	}
	return file
}

func describe(p Project) (text string) {
	for _, f := range p.Files {
		if f.Name != ".gitignore" {
			text += fmt.Sprintf("-- %s/%s %o --\n%s", p.Name, f.Name, f.Mode, f.Content)
		}
	}
	return text
}

// checkProject requires that paas accepts a project, and that only its private files have secrets.
func checkProject(t *testing.T, p Project) {
	t.Helper()
	if file := load(t, p); len(file.Refusals) > 0 {
		t.Errorf("%s is refused: %+v", p.Name, file.Refusals)
	}
	printed, _ := json.Marshal(p) // plain data
	for _, f := range append(p.Files, File{"the output", 0o644, printed}) {
		if f.Mode != 0o600 && !strings.HasPrefix(f.Name, filesDir+"/") && strings.Contains(string(f.Content), marker) {
			t.Errorf("%s of %s has a secret:\n%s", f.Name, p.Name, f.Content)
		}
		if f.Name == SourcesFile {
			if _, err := ParseManifest(f.Content); err != nil {
				t.Error(err)
			}
		}
	}
}

func compareGolden(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		fixture.WriteFile(t, file, got)
	}
	if want, _ := os.ReadFile(file); got != string(want) {
		t.Errorf("%s differs; review the result of -update:\n%s", file, got)
	}
}

func TestEachPlatformBecomesProjectsThatPaasAccepts(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txtar") // the pattern is valid
	if len(files) < 6 {
		t.Fatalf("found only %v", files)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			projects, omitted, err := FromDocker(readHost(t, file), Options{})
			if err != nil {
				t.Fatal(err)
			}
			got := FormatNotes(omitted)
			for _, p := range projects {
				checkProject(t, p)
				got += describe(p)
			}
			compareGolden(t, strings.TrimSuffix(file, ".txtar")+".golden", got)
		})
	}
}

func running(name string, config Config) Container {
	c := Container{ID: name, Name: "/" + name, Config: config}
	c.State.Running = true
	return c
}

func TestValuesAndArgumentsArriveUnchanged(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"$", "$$", "${A}", "$(id)", `\`, `\n`, `\$`, `"`, "'", "\n", "\r", "\t",
		" ", "#", "=", "`", "é", "a", "0", ": ", "null", "{", "token"})
	texts := rapid.Map(rapid.SliceOfN(pieces, 0, 6), func(s []string) string { return strings.Join(s, "") })
	rapid.Check(t, func(rt *rapid.T) {
		a, b, word := texts.Draw(rt, "a"), texts.Draw(rt, "b"), texts.Draw(rt, "word")
		h := &Host{Containers: []Container{running("shop", Config{Image: "shop", Env: []string{"A.B=" + a, "A_B=" + b}, Cmd: []string{"run", word}})}}
		projects, _, err := FromDocker(h, Options{})
		if err != nil {
			rt.Fatal(err)
		}
		s := load(t, projects[0]).Project.Services[0]
		got := s.Declaration.Processes[cluster.ProcessMain].Command[1]
		for key, value := range s.Env {
			got = strings.ReplaceAll(got, cluster.Reference(key), value.Reveal())
		}
		if s.Env["A.B"].Reveal() != a || s.Env["A_B"].Reveal() != b || got != word {
			rt.Fatalf("got %q, %q and %q from\n%s", s.Env["A.B"].Reveal(), s.Env["A_B"].Reveal(), got, describe(projects[0]))
		}
	})
}

func TestHostileNamesStayInsideTheDirectoryAndDoNotCollide(t *testing.T) {
	h := &Host{}
	for _, name := range []string{"../../etc", "etc", "ETC!", "$(reboot)", "\x1b[2J", "123", strings.Repeat("a", 300), strings.Repeat("a", 301)} {
		h.Containers = append(h.Containers, running(name, Config{Image: name, Labels: map[string]string{composeProjectLabel: name, composeServiceLabel: name}}))
	}
	projects, _, err := FromDocker(h, Options{})
	if err != nil || len(projects) != len(h.Containers) {
		t.Fatalf("%d projects, %v", len(projects), err)
	}
	for i, p := range projects {
		checkProject(t, p)
		if cluster.AppName(p.Name+"-"+p.Services[0]).Validate() != nil || i > 0 && p.Name == projects[i-1].Name || strings.Contains(FormatNotes(p.Notes), "\x1b") {
			t.Errorf("project %q with %q and %q", p.Name, p.Services, p.Notes)
		}
	}
}

func TestAServiceIsFoundAgainAfterADeploymentOrAStop(t *testing.T) {
	labels := map[string]string{"service": "shop", "role": "web"}
	h := &Host{Containers: []Container{{ID: "old", Config: Config{Labels: labels}}, running("new", Config{Labels: labels})}}
	if c := h.Current("kamal/shop/web"); c == nil || c.ID != "new" || h.Current("kamal/shop/job") != nil {
		t.Errorf("got %+v", c)
	}
	h.Containers[1].State.Running, h.Containers[1].State.FinishedAt = false, time.Unix(1, 0)
	if c := h.Current("kamal/shop/web"); c == nil || c.ID != "new" {
		t.Errorf("the container that was stopped last is %+v", c)
	}
}

func TestAManifestCannotNameAFileOutsideItsDirectory(t *testing.T) {
	for _, text := range []string{`{"format": 2}`, `{"format": 1, "archives": [{"file": "images/../../x"}]}`, `{"format": 1, "archives": [{"file": ".env"}]}`,
		`{"format": 1, "volumes": [{"name": "data", "path": "-x"}]}`, `{"format": "` + marker + `"}`} {
		if _, err := ParseManifest([]byte(text)); err == nil || strings.Contains(err.Error(), marker) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzFromDocker(f *testing.F) {
	files, _ := filepath.Glob("testdata/*.txtar") // the pattern is valid
	for _, file := range files {
		seed, _ := json.Marshal(readHost(f, file)) // plain data
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var h Host
		if json.Unmarshal(data, &h) != nil {
			return
		}
		projects, _, _ := FromDocker(&h, Options{}) // an error is a correct result
		for _, p := range projects {
			if cluster.ProjectName(p.Name).Validate() != nil || slices.ContainsFunc(p.Manifest.Archives, func(a Archive) bool { return !filepath.IsLocal(a.File) }) {
				t.Errorf("%+v", p)
			}
		}
	})
}
