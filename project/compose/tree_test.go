package compose

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cluster"
)

// marker is the content of everything outside the tree. It is valid in names, and survives a change to lower case.
const marker = "zq7marker"

// neighbors are the files next to the tree.
var neighbors = files{"out/f": "K=" + marker, "out/.env": "K=" + marker, "out/Dockerfile": "FROM " + marker,
	"out/c.yaml": "services: {web: {image: " + marker + "}}", "out/ignore": marker, "out/dangling": "-> " + marker,
	"compose.yaml": "services: {web: {image: " + marker + "}}", ".env": "K=" + marker, ".gitignore": "*", ".git/HEAD": marker}

func putFiles(t *testing.T, top, dir string, all files) {
	for name, text := range all {
		path, text := filepath.Join(dir, name), strings.ReplaceAll(text, "TOP", top)
		err := os.MkdirAll(filepath.Dir(path), 0o700)
		if to, isLink := strings.CutPrefix(text, "-> "); !isLink {
			err = errors.Join(err, os.WriteFile(path, []byte(text), 0o600))
		} else if os.Symlink(to, path) != nil {
			t.Skipf("no commit can have a link to %q", to)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// describeTree returns all that LoadTree has found, with the content of files and variables.
func describeTree(t *testing.T, dir string) string {
	r, err := LoadTree(t.Context(), Options{Dir: dir, Name: "shop", Lookup: func(string) (string, bool) { return "", false }})
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		return fmt.Sprintf("error: %v; %s; %v", e, e.Hint, e.Err)
	} else if err != nil {
		return "error: " + err.Error()
	}
	project, err := json.Marshal(r.Project)
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("%s notes: %v files: %v", project, r.Notes, r.LocalFiles)
	for _, s := range r.Project.Services {
		for _, f := range s.Files {
			text += " " + string(f.Content)
		}
		if s.Build != nil {
			text += fmt.Sprintf(" %s", s.Build.Secrets)
		}
	}
	if len(r.Refusals) > 0 {
		text += fmt.Sprintf(" refused: %v", r.Refusals)
	}
	return text
}

// loadConfined loads a tree without and with neighbors. It demands equal results that show nothing from outside.
func loadConfined(t *testing.T, tree files) string {
	top := realPath(t.TempDir())
	dir := filepath.Join(top, "commit-4711")
	all := files{"link": "-> ../out/f", "dir": "-> ../out", "absolute": "-> TOP/out/f", "back": "-> ../out/../commit-4711/own.env",
		"own.env": "OWN=inside", "app/Dockerfile": "FROM base"}
	maps.Copy(all, tree)
	putFiles(t, top, dir, all)
	t.Setenv("HOME", filepath.Join(top, "out", marker))
	t.Setenv("K", marker)
	t.Setenv("COMPOSE_FILE", filepath.Join(top, "compose.yaml"))
	t.Chdir(top)
	alone := describeTree(t, dir)
	putFiles(t, top, top, neighbors)
	got := describeTree(t, dir)
	if got != alone {
		t.Errorf("the result depends on files outside:\n%s\n%s", alone, got)
	}
	input := fmt.Sprint(tree)
	if strings.Contains(got, marker) || strings.Contains(got, "commit-4711") || strings.Contains(got, top) && !strings.Contains(input, "TOP") {
		t.Errorf("the result shows the server's files: %s", got)
	}
	return got
}

// pathUses are the places where a tree can name a path, which replaces PATH.
var pathUses = map[string]files{
	"include":            {"compose.yaml": "include: ['PATH']"},
	"second include":     {"compose.yaml": "include: [{path: [b.yaml, 'PATH']}]", "b.yaml": "services: {web: {image: a}}"},
	"include env_file":   {"compose.yaml": "include: [{path: b.yaml, env_file: 'PATH'}]", "b.yaml": "services: {web: {image: 'a${K}'}}"},
	"project_directory":  {"compose.yaml": "include: [{path: b.yaml, project_directory: 'PATH'}]", "b.yaml": "services: {web: {image: 'a${K}'}}"},
	"nested include":     {"compose.yaml": "include: [s/b.yaml]", "s/b.yaml": "include: [{path: ../c.yaml, project_directory: ..}]", "c.yaml": "include: ['PATH']"},
	"extends":            {"compose.yaml": "services: {web: {extends: {file: 'PATH', service: web}}}"},
	"nested extends":     {"compose.yaml": "services: {web: {extends: {file: b.yaml, service: web}}}", "b.yaml": "services: {web: {extends: {file: 'PATH', service: web}}}"},
	"variable":           {"compose.yaml": "include: ['${P}']", ".env": "P='PATH'"},
	"COMPOSE_FILE":       {".env": "COMPOSE_FILE='PATH'"},
	"env_file":           {"compose.yaml": "services: {web: {image: a, env_file: 'PATH'}}"},
	"optional env_file":  {"compose.yaml": "services: {web: {image: a, env_file: [{path: 'PATH', required: false}]}}"},
	"label_file":         {"compose.yaml": "services: {web: {image: a, label_file: 'PATH'}}"},
	"secret":             {"compose.yaml": "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {file: 'PATH'}}"},
	"config":             {"compose.yaml": "services: {web: {image: a, configs: [c]}}\nconfigs: {c: {file: 'PATH'}}"},
	"build secret":       {"compose.yaml": "services: {web: {build: {context: app, secrets: [s]}}}\nsecrets: {s: {file: 'PATH'}}"},
	"mount":              {"compose.yaml": "services: {web: {image: a, volumes: [{type: bind, source: 'PATH', target: /m, read_only: true}]}}"},
	"writable mount":     {"compose.yaml": "services: {web: {image: a, volumes: [{type: bind, source: 'PATH', target: /m}]}}"},
	"included mount":     {"compose.yaml": "include: [b.yaml]", "b.yaml": "services: {web: {image: a, volumes: [{type: bind, source: 'PATH', target: /m}]}}"},
	"extended env_file":  {"compose.yaml": "services: {web: {extends: {file: b.yaml, service: web}}}", "b.yaml": "services: {web: {image: a, env_file: 'PATH'}}"},
	"included watch":     {"compose.yaml": "include: [b.yaml]", "b.yaml": "services: {web: {image: a, develop: {watch: [{action: rebuild, path: 'PATH'}]}}}"},
	"context":            {"compose.yaml": "services: {web: {build: 'PATH'}}"},
	"additional context": {"compose.yaml": "services: {web: {build: {context: app, additional_contexts: {x: 'PATH'}}}}"},
	"dockerfile":         {"compose.yaml": "services: {web: {build: {context: ., dockerfile: 'PATH'}}}"},
	"linked Compose":     {"compose.yaml": "-> PATH"},
	"linked override":    {"compose.yaml": "services: {web: {image: a}}", "compose.override.yaml": "-> PATH"},
	"linked .env":        {"compose.yaml": "services: {web: {image: 'a${K}'}}", ".env": "-> PATH"},
	"linked template":    {"compose.yaml": "services: {web: {image: a}}", dokployFile: "-> PATH"},
	"linked Dockerfile":  {"compose.yaml": "services: {web: {build: .}}", "Dockerfile": "-> PATH"},
}

// harmlessUses may accept a path that leaves the tree, because they do not need its file.
var harmlessUses = map[string]files{
	"linked .dockerignore": {"compose.yaml": "services: {web: {build: .}}", "Dockerfile": "FROM a\nCOPY . .", ".dockerignore": "-> PATH"},
	"linked own ignore":    {"compose.yaml": "services: {web: {build: {context: app, dockerfile: ../D}}}", "D": "FROM a", "D.dockerignore": "-> PATH"},
	"linked .gitignore":    {"compose.yaml": "services: {web: {build: .}}", "Dockerfile": "FROM a\nCOPY f .", "f": "-> PATH", ".gitignore": "-> PATH"},
	"copied path":          {"compose.yaml": "services: {web: {build: .}}", "Dockerfile": "FROM a\nCOPY PATH ."},
	"credential":           {"compose.yaml": "services: {web: {image: a, command: 'run ${API_TOKEN}'}}", ".env": "API_TOKEN='PATH'"},
	"watch":                {"compose.yaml": "services: {web: {image: a, develop: {watch: [{action: rebuild, path: 'PATH'}]}}}"},
}

var outsidePaths = []string{"..", "../out", "../out/f", "../out/c.yaml", "../out/dangling", "app/../../out/f", "TOP/out", "TOP/out/f",
	"link", "absolute", "back", "dir", "dir/c.yaml", "dir/Dockerfile"}

func withPath(tree files, path string) files {
	out := files{}
	for name, text := range tree {
		out[name] = strings.ReplaceAll(text, "PATH", path)
	}
	return out
}

func isRefused(result string) bool {
	return strings.HasPrefix(result, "error: ") || strings.Contains(result, " refused: ")
}

func TestATreeCannotReachOutside(t *testing.T) {
	for use, tree := range pathUses {
		t.Run(use, func(t *testing.T) {
			for _, path := range outsidePaths {
				if got := loadConfined(t, withPath(tree, path)); !isRefused(got) {
					t.Errorf("%s is accepted: %s", path, got)
				}
			}
			for _, path := range []string{"~", "~/f", "./~/f", ".", "app", "own.env/x", "https://example.invalid/c.yaml"} {
				loadConfined(t, withPath(tree, path))
			}
		})
	}
	for use, tree := range harmlessUses {
		t.Run(use, func(t *testing.T) {
			for _, path := range append(outsidePaths, "../out/ignore") {
				loadConfined(t, withPath(tree, path))
			}
		})
	}
}

func TestATreeIsTranslatedOrRefusedClearly(t *testing.T) {
	const web = "services: {web: {image: a}}"
	for name, c := range map[string]struct {
		tree files
		want string
	}{
		"no file":         {files{}, "error: no Compose file found"},
		"empty file":      {files{"compose.yaml": ""}, "error: compose.yaml"},
		"only a comment":  {files{"compose.yaml": "# soon"}, "error: compose.yaml"},
		"no services":     {files{"compose.yaml": "services: {}"}, "error: compose.yaml has no services"},
		"missing include": {files{"compose.yaml": "include: [b.yaml]\n" + web}, "error: compose.yaml is not valid"},
		"name":            {files{"compose.yaml": "name: bank\n" + web, ".env": "COMPOSE_PROJECT_NAME=bank"}, `{"name":"shop"`},
		"remote include":  {files{"compose.yaml": "include: ['oci://example.invalid/a']"}, "remote files are not supported"},
		"home":            {files{"compose.yaml": "include: [b.yaml]", "b.yaml": "services: {web: {image: a, volumes: ['${D:-~}/d:/d']}}"}, "~ stands for"},
		"nested env_file": {files{"compose.yaml": "include: [b.yaml]", "b.yaml": "include: [{path: c.yaml, env_file: ../out/f}]", "c.yaml": web}, "outside the repository"},
		"variable":        {files{"compose.yaml": "services: {web: {image: 'a:${K:-unset}', environment: [K, HOME]}}"}, `"a:unset"`},
		"secret variable": {files{"compose.yaml": "services: {web: {image: a, secrets: [s]}}\nsecrets: {s: {environment: K}}"}, `"web"`},
		"inner link":      {files{"compose.yaml": "services: {web: {image: a, env_file: s/l}}", "s/l": "-> ../own.env"}, "{web own.env variables}"},
		"inner include":   {files{"compose.yaml": "include: [s/b.yaml]", "s/b.yaml": "services: {web: {build: ../app}}"}, "{web app build context}"},
		"COMPOSE_FILE":    {files{".env": "COMPOSE_FILE=s/b.yaml", "s/b.yaml": "services: {web: {build: ../app}}"}, "{web app build context}"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := loadConfined(t, c.tree); !strings.Contains(got, c.want) {
				t.Errorf("want %q in: %s", c.want, got)
			}
		})
	}
}

func FuzzLoadTree(f *testing.F) {
	for _, uses := range []map[string]files{pathUses, harmlessUses} {
		for _, tree := range uses {
			for _, path := range []string{"../out/f", "l/c.yaml"} {
				tree := withPath(tree, path)
				f.Add(tree["compose.yaml"], tree["b.yaml"], tree[".env"], "../out")
			}
		}
	}
	f.Fuzz(func(t *testing.T, main, other, env, link string) {
		if all := strings.ToLower(main + other + env + link); strings.Contains(all, marker) || strings.Contains(all, "commit-") {
			t.Skip("the input itself has what the result must not show")
		}
		loadConfined(t, files{"compose.yaml": main, "b.yaml": other, ".env": env, "l": "-> " + link})
	})
}
