package compose

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// writeTree returns a directory with the project "shop" and its neighbor "out". "-> PATH" is a link, and TOP the directory.
func writeTree(t *testing.T, project files) (top string) {
	t.Helper()
	top = realPath(t.TempDir())
	for _, all := range []files{project, {"../out/f": "K=MARK", "../out/c.yaml": withKeys("user: MARK"), "../out/Dockerfile": "FROM MARK",
		"link": "-> ../out/f", "dir": "-> ../out"}} {
		for name, text := range all {
			path := filepath.Join(top, "shop", name)
			err := os.MkdirAll(filepath.Dir(path), 0o755)
			if to, isLink := strings.CutPrefix(text, "-> "); isLink {
				err = errors.Join(err, os.Symlink(to, path))
			} else {
				err = errors.Join(err, os.WriteFile(path, []byte(strings.ReplaceAll(text, "TOP", top)), 0o600))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return top
}

// neededPaths loads a project, and returns the paths that its refusal tells the user to allow.
func neededPaths(t *testing.T, o Options) (*Result, []string) {
	t.Helper()
	o.Lookup, o.CommandLine = func(string) (string, bool) { return "", false }, "paas apply --dry-run"
	r, err := Load(t.Context(), o)
	var hint, shown string
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		hint, shown = e.Hint, e.Error()
	} else if err != nil {
		t.Fatal(err)
	} else if len(r.Refusals) == 0 {
		return r, nil
	} else {
		hint, shown = r.Refusals[0].Hint, render(r)
	}
	paths, ok := strings.CutPrefix(hint, allowHint+"paas apply --dry-run --allow-read ")
	if !ok || strings.Contains(shown, "MARK") {
		t.Fatalf("hint %q for:\n%s", hint, shown)
	}
	return r, strings.Split(strings.ReplaceAll(paths, "'", ""), " --allow-read ")
}

func TestFilesOutsideTheProjectNeedAFlag(t *testing.T) {
	const main = "compose.yaml"
	for name, project := range map[string]files{
		"config":            {main: withKeys("configs: [c]") + "configs: {c: {file: TOP/out/f}}"},
		"secret":            {main: withKeys("secrets: [s]") + "secrets: {s: {file: link}}"},
		"env_file":          {main: withKeys("env_file: [{path: ../out/f, required: false}]")},
		"label_file":        {main: withKeys("label_file: [dir/f]")},
		"dotenv":            {main: withKeys("user: $K"), ".env": "-> ../out/f"},
		"mounts":            {main: withKeys("volumes: [./link:/a:ro, ../out/c.yaml:/b:ro]")},
		"directory":         {main: withKeys("volumes: [../out:/a]")},
		"context":           {main: withKeys("build: dir")},
		"Dockerfile":        {main: withKeys("build: {dockerfile: ../out/Dockerfile}")},
		"linked Dockerfile": {main: withKeys("build: ."), "Dockerfile": "-> ../out/Dockerfile"},
		"extends":           {main: withKeys("extends: {file: dir/c.yaml, service: a}")},
		"nested extends":    {main: withKeys("extends: {file: s/b.yaml, service: b}"), "s/b.yaml": "services: {b: {extends: {file: ../../out/c.yaml, service: a}}}"},
		"include":           {main: "include: [../out/c.yaml]"},
		"dots after a link": {main: "include: [TOP/shop/dir/../out/c.yaml]"},
		"project name":      {main: "name: out\ninclude: [../$COMPOSE_PROJECT_NAME/c.yaml]"},
		"alias as key":      {main: "x-k: &k include\n*k : [{PATH: ../out/c.yaml}]"},
		"reset":             {main: "<<: {include: [../out/c.yaml]}\ninclude: !reset []"},
		"included env_file": {main: "include: [{path: b.yaml, env_file: link}]", "b.yaml": withKeys("user: $K")},
		"nested env_file":   {main: "include: [s/b.yaml]", "s/b.yaml": "include: [{path: c.yaml, env_file: ../link}]", "s/c.yaml": withKeys("user: $K")},
		"deep env_file": {main: "include: [s/b.yaml]", "s/b.yaml": "include: [t/c.yaml]",
			"s/t/c.yaml": "include: [{path: d.yaml, env_file: ../../link}]", "s/t/d.yaml": withKeys("user: $K")},
		"project_directory": {main: "include: [{path: b.yaml, project_directory: ../out}]", "b.yaml": "include: [c.yaml]"},
		"included variable": {main: "include: [{path: b.yaml, env_file: e1}, {path: b.yaml, env_file: e2}]", "b.yaml": "include: [$D/c.yaml]",
			"e1": "D=../out", "e2": "D=.", "c.yaml": withKeys("")},
	} {
		t.Run(name, func(t *testing.T) {
			top := writeTree(t, project)
			o := Options{Dir: filepath.Join(top, "shop")}
			t.Chdir(o.Dir)
			if _, o.AllowRead = neededPaths(t, o); o.AllowRead == nil {
				t.Fatal("it was not refused")
			}
			r, more := neededPaths(t, o)
			if more != nil {
				t.Fatalf("the hint omitted %q", more)
			}
			for _, path := range o.AllowRead {
				if !contains(filepath.Join(top, "out"), path) || !slices.ContainsFunc(r.LocalFiles, func(f LocalFile) bool { return f.Path == path }) {
					t.Errorf("allowed %s, and the plan lists %v", path, r.LocalFiles)
				}
			}
		})
	}
}

func TestTheCurrentDirectoryIsReadableIfTheUserChoseIt(t *testing.T) {
	top := writeTree(t, files{"docker/compose.yaml": withKeys("build: ..\nvolumes: [./conf:/conf:ro, ../../missing:/data]"),
		"Dockerfile": "FROM scratch", "docker/conf": "-> ../app.conf", "app.conf": "text", "../alias": "-> shop"})
	shop, file := filepath.Join(top, "shop"), []string{filepath.Join(top, "shop/docker/compose.yaml")}
	r, needed := neededPaths(t, Options{Dir: filepath.Join(top, "alias"), Home: top, Files: []string{"docker/compose.yaml"}, EnvFiles: []string{"../out/f"}})
	want := []LocalFile{{"", filepath.Join(top, "out/f"), "variables"}, {"a", ".", "build context"}, {"a", "app.conf", "/conf"}}
	if needed != nil || !slices.Equal(r.LocalFiles, want) {
		t.Errorf("needs %q, and lists %v", needed, r.LocalFiles)
	}
	for _, o := range []Options{{Dir: filepath.Join(shop, "docker")}, {Dir: top, Home: top, Files: file, AllowRead: []string{""}},
		{Dir: "/", Files: file}, {Dir: filepath.Join(top, "out"), Files: file}} {
		if _, needed := neededPaths(t, o); !slices.Equal(needed, []string{shop}) {
			t.Errorf("in %s it needs %q", o.Dir, needed)
		}
	}
}
