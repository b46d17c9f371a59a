package source

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// names lists what a tar holds.
func names(t testing.TB, r io.Reader) []string {
	t.Helper()
	var out []string
	in := tar.NewReader(r)
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Uid != 0 || h.Uname != "" {
			t.Errorf("%s has an owner", h.Name)
		}
		out = append(out, h.Name)
	}
}

// packed lists and writes a tree.
func packed(t *testing.T, root *os.Root, spec Spec) []string {
	t.Helper()
	tr, err := List(t.Context(), root, spec, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := tr.WriteTar(t.Context(), &b); err != nil {
		t.Fatal(err)
	}
	all := names(t, &b)
	if len(all) == 0 || all[0] != "./" {
		t.Fatalf("the tar begins with %q, want the root folder", all)
	}
	return all[1:]
}

// TestASiteLeavesOutWhatDockerignoreNames, but for the folder that paas.toml asks for.
func TestASiteLeavesOutWhatDockerignoreNames(t *testing.T) {
	for ignore, want := range map[string][]string{
		"":                                    {"site/a.map", "site/index.html", "site/in/", "site/in/a.map"},
		"web/out/a.map\n":                     {"site/index.html", "site/in/", "site/in/a.map"},
		"**/*.map\n":                          {"site/index.html", "site/in/"},
		"*.map\n":                             {"site/a.map", "site/index.html", "site/in/", "site/in/a.map"},
		"web/out\nnode_modules\nweb/out/in\n": {"site/a.map", "site/index.html"},
		"web\n**/*.map\n!web/out/in/a.map\n":  {"site/index.html", "site/in/", "site/in/a.map"},
		"*\n!web\n":                           {"site/a.map", "site/index.html", "site/in/", "site/in/a.map"},
	} {
		root := fixture.Root(t, map[string]string{DockerIgnoreFile: ignore, "web/out/index.html": "", "web/out/a.map": "", "web/out/in/a.map": "", "secret.txt": ""})
		got := packed(t, root, Spec{Dir: "web/out", Under: "site"})
		slices.Sort(got)
		slices.Sort(want)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q: %s", ignore, diff)
		}
	}
}

func TestContext(t *testing.T) {
	root := fixture.Root(t, map[string]string{
		"Dockerfile": "", "a.txt": "", "log/x.log": "", "log/keep.log": "", "node_modules/m/x.js": "", "src/.env": "", "src/main.go": "",
		".dockerignore": "# nothing of\nnode_modules\n**/.env\nlog/*\n!log/keep.log\nDockerfile\n",
	})
	got := packed(t, root, Spec{Dir: ".", Keep: []string{"Dockerfile", DockerIgnoreFile}, Extra: map[string][]byte{".paas.Dockerfile": []byte("FROM x")}})
	want := []string{".dockerignore", "Dockerfile", "a.txt", "log/", "log/keep.log", "src/", "src/main.go", ".paas.Dockerfile"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestContextOfADockerfileWithItsOwnIgnoreFile: it goes before the tree's, as in BuildKit.
func TestContextOfADockerfileWithItsOwnIgnoreFile(t *testing.T) {
	root := fixture.Root(t, map[string]string{"deploy/web": "", "deploy/web.dockerignore": "docs\ndeploy\n", ".dockerignore": "*", "docs/a": "", "main.go": ""})
	got := packed(t, root, Spec{Dir: ".", Dockerfile: "deploy/web", Keep: []string{"deploy/web"}})
	if diff := cmp.Diff([]string{".dockerignore", "deploy/web", "main.go"}, got); diff != "" {
		t.Error(diff)
	}
	got = packed(t, root, Spec{Dir: ".", Dockerfile: "Dockerfile"})
	if len(got) != 0 {
		t.Errorf("without one of its own: %q", got)
	}
	if err := root.WriteFile("deploy/web.dockerignore", []byte("[a-"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := List(t.Context(), root, Spec{Dir: ".", Dockerfile: "deploy/web"}, Limits{}); err == nil || !strings.Contains(err.Error(), "deploy/web.dockerignore") {
		t.Errorf("a bad pattern: %v", err)
	}
}

// TestLinksStayAsTheyAre sends links that leave the tree, and nothing of what they point to.
func TestLinksStayAsTheyAre(t *testing.T) {
	links := map[string]string{"absolute": "/etc/passwd", "above": "../../../secret", "folder": "/etc", "dead": "nowhere", "inside": "a"}
	root := fixture.Root(t, map[string]string{"a": "text"})
	for name, to := range links {
		if err := os.Symlink(to, filepath.Join(root.Name(), name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range ignoreFiles { // git reads none through a link, either
		if err := os.Symlink("/etc/passwd", filepath.Join(root.Name(), name)); err != nil {
			t.Fatal(err)
		}
	}
	var sent bytes.Buffer
	if err := Archive(t.Context(), root.Name(), &sent); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := Unpack(t.Context(), &sent, dir, Limits{}); err != nil {
		t.Fatal(err)
	}
	unpacked, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer unpacked.Close()
	tr, err := List(t.Context(), unpacked, Spec{Dir: "."}, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := tr.WriteTar(t.Context(), &b); err != nil {
		t.Fatal(err)
	}
	for in := tar.NewReader(&b); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if to, ok := links[h.Name]; ok {
			if h.Typeflag != tar.TypeSymlink || h.Linkname != to || h.Size != 0 {
				t.Errorf("%s became %c to %q, want a link to %q", h.Name, h.Typeflag, h.Linkname, to)
			}
			delete(links, h.Name)
		}
	}
	if len(links) > 0 {
		t.Errorf("not sent: %v", links)
	}
}

func TestContextOfAFolder(t *testing.T) {
	root := fixture.Root(t, map[string]string{"public/index.html": "", "public/.git/x": "", "public/.well-known/a": "", "public/Procfile": "", "paas.toml": "", ".dockerignore": "*"})
	got := packed(t, root, Spec{Dir: "public", Under: "site", Skip: func(n string) bool { return !InSite("public", n) }})
	want := []string{"site/.well-known/", "site/.well-known/a", "site/Procfile", "site/index.html"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	root = fixture.Root(t, map[string]string{"index.html": "", "paas.toml": "", "Procfile": "", "app.json": "", "docs/Procfile": "", ".env": ""})
	got = packed(t, root, Spec{Dir: ".", Under: "site", Skip: func(n string) bool { return !InSite(".", n) }})
	if diff := cmp.Diff([]string{"site/docs/", "site/docs/Procfile", "site/index.html"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestContextIsReproducible(t *testing.T) {
	files := map[string]string{"b": "2", "a/c": "1", "a/d": "3"}
	var first []byte
	for range 2 {
		root := fixture.Root(t, files)
		for name := range files {
			if err := root.Chtimes(name, time.Unix(5, 0), time.Unix(5, 7)); err != nil {
				t.Fatal(err)
			}
		}
		if err := root.Chtimes("a", time.Unix(5, 0), time.Unix(5, 0)); err != nil {
			t.Fatal(err)
		}
		tr, err := List(t.Context(), root, Spec{Dir: "."}, Limits{})
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := tr.WriteTar(t.Context(), &b); err != nil {
			t.Fatal(err)
		}
		if first != nil && !bytes.Equal(first, b.Bytes()) {
			t.Error("equal trees gave different bytes")
		}
		first = b.Bytes()
	}
}

// Engines decide by the first kilobyte what they were sent.
func TestContextBeginsLikeATar(t *testing.T) {
	for _, name := range []string{"\u00c4pfel.txt", "\xff\xfe.txt", strings.Repeat("n", 200)} {
		tr, err := List(t.Context(), fixture.Root(t, map[string]string{name: "x", "\u00f6.txt": "y"}), Spec{Dir: "."}, Limits{})
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := tr.WriteTar(t.Context(), &b); err != nil {
			t.Fatal(err)
		}
		if _, err := tar.NewReader(bytes.NewReader(b.Bytes()[:1024])).Next(); err != nil {
			t.Errorf("%q: the first kilobyte is no tar: %v", name, err)
		}
	}
}

func TestContextRefuses(t *testing.T) {
	spec := Spec{Dir: "."}
	for name, c := range map[string]struct {
		limits Limits
		ignore string
		want   string
	}{
		"too many":    {limits: Limits{Files: 2}, want: "more than 2 files"},
		"too large":   {limits: Limits{ContextBytes: 3}, want: "larger than"},
		"bad pattern": {ignore: "[a-", want: ".dockerignore"},
	} {
		t.Run(name, func(t *testing.T) {
			root := fixture.Root(t, map[string]string{"a": "11", "b": "22", "c": "33"})
			if c.ignore != "" {
				if err := root.WriteFile(DockerIgnoreFile, []byte(c.ignore), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			_, err := List(t.Context(), root, spec, c.limits)
			if cluster.KindOf(err) != cluster.KindBuildFailed || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want one of KindBuildFailed with %q", err, c.want)
			}
		})
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := List(ctx, fixture.Root(t, nil), spec, Limits{}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// TestContextFileReplacedByALink swaps a file for a link that leaves the tree
// after it was listed.
func TestContextFileReplacedByALink(t *testing.T) {
	root := fixture.Root(t, map[string]string{"a": "12345678"})
	tr, err := List(t.Context(), root, Spec{Dir: "."}, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	if err := root.Remove("a"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/etc/passwd", filepath.Join(root.Name(), "a")); err != nil {
		t.Fatal(err)
	}
	if err := tr.WriteTar(t.Context(), io.Discard); err == nil {
		t.Error("a file outside the tree was sent")
	}
}

func FuzzDockerIgnore(f *testing.F) {
	for _, s := range []string{"*", "!a", "**/x\n!y/**", "[a-", "a/../b", "\\", "/a/", "# c\n \n"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, patterns string) {
		root := fixture.Root(t, map[string]string{"Dockerfile": "", "a/b/c": "", "x": "", ".dockerignore": patterns})
		tr, err := List(t.Context(), root, Spec{Dir: ".", Keep: []string{"Dockerfile"}}, Limits{})
		if err != nil {
			if cluster.KindOf(err) != cluster.KindBuildFailed {
				t.Fatalf("error %v, want one of KindBuildFailed", err)
			}
			return
		}
		for _, file := range tr.files {
			if file.name == "Dockerfile" {
				return
			}
		}
		t.Fatalf("%q takes the Dockerfile away", patterns)
	})
}

func TestArchive(t *testing.T) {
	root := fixture.Root(t, map[string]string{
		"a.go": "", "b.log": "", "keep.log": "", "build/out": "", "src/build/x": "", "src/tmp/y": "", "src/sub/tmp/z": "", ".git/HEAD": "",
		"secret/k": "", "logs/d/debug.txt": "", "docs/a.txt": "", "docs/sub/b.txt": "", "space ": "", "x#y": "",
		".gitignore":     "# comment\n*.log\n!keep.log\n/build/\nlogs/**/debug.txt\ndocs/*.txt\r\n",
		"src/.gitignore": "/tmp\n", ".paasignore": "secret\n",
	})
	var b bytes.Buffer
	if err := Archive(t.Context(), root.Name(), &b); err != nil {
		t.Fatal(err)
	}
	out := t.TempDir()
	if err := Unpack(t.Context(), &b, out, Limits{}); err != nil {
		t.Fatal(err)
	}
	var got []string
	err := filepath.WalkDir(out, func(path string, d os.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			rel, _ := filepath.Rel(out, path)
			got = append(got, rel)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{".gitignore", ".paasignore", "a.go", "docs/sub/b.txt", "keep.log", "space ", "src/.gitignore", "src/build/x", "src/sub/tmp/z", "x#y"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestArchiveAgreesWithGit asks git what it would take.
func TestArchiveAgreesWithGit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		fixture.Missing(t, "no git")
	}
	files := map[string]string{}
	for _, name := range []string{"a", "b", "a.txt", "d/a", "d/b.txt", "d/e/a", "d/e/c.txt", "e/a", "e/f/g", "foo/bar", "x/foo/bar", "!a", "#b", "q1", "q22"} {
		files[name] = ""
	}
	for _, rules := range []string{"a\n", "/a\n", "a/\n", "d/e\n", "**/a\n", "d/**\n", "*\n!*.txt\n", "*.txt\n!d/b.txt\n", "foo/*\n", "/d/*\n!/d/e\n",
		"\\!a\n", "\\#b\n", "q?\n", "[qd]*\n", "[!q]*\n", "d/**/a\n", "e/f\n!e/f/g\n", "**\n", "foo/bar\n", "*/a\n"} {
		files[".gitignore"] = rules
		root := fixture.Root(t, files)
		git := func(args ...string) string {
			cmd := exec.Command("git", args...)
			cmd.Dir = root.Name()
			out, err := cmd.Output()
			if err != nil {
				t.Fatal(err)
			}
			return string(out)
		}
		git("init", "-q")
		want := strings.TrimSpace(git("-c", "core.quotePath=false", "-c", "core.excludesFile=", "ls-files", "-o", "--exclude-standard"))
		var out bytes.Buffer
		if _, err := (Upload{Dir: root.Name()}).WriteTar(t.Context(), &out); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, name := range names(t, &out) {
			if !strings.HasSuffix(name, "/") {
				got = append(got, name)
			}
		}
		if diff := cmp.Diff(strings.Split(want, "\n"), got); diff != "" && strings.Join(got, "\n") != want {
			t.Errorf("%q: %s", rules, diff)
		}
	}
}
