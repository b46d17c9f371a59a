package command

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cli/display"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// inferIn runs the inference in dir with the given flags and environment.
func inferIn(t *testing.T, dir string, flags []string, env map[string]string) (inferred, error) {
	t.Helper()
	t.Chdir(dir)
	p := &Program{Root: testVerbs(), Env: func(k string) string { return env[k] },
		Out: display.NewOutput(io.Discard, io.Discard, func(string) string { return "" })}
	in, err := psInvocation(p, flags)
	if err != nil {
		t.Fatal(err)
	}
	in.Target = &Target{Name: "dev", Server: "https://127.0.0.1:7443"}
	return in.InferApp(context.Background())
}

func TestAppIsFoundInOrder(t *testing.T) {
	top := t.TempDir()
	repo := filepath.Join(top, "repo")
	sub := filepath.Join(repo, "a", "b")
	if err := os.MkdirAll(sub, 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.RunIn(t, repo, "git", "init", "-q")
	fixture.RunIn(t, repo, "git", "remote", "add", "paas", "https://127.0.0.1:7443/git/from-remote.git")
	fixture.RunIn(t, repo, "git", "remote", "add", "origin", "git@github.com:x/y.git")
	fixture.RunIn(t, repo, "git", "remote", "add", "staging", "https://192.0.2.1:7443/git/elsewhere.git")
	none := map[string]string{}
	steps := []struct {
		name   string
		do     func()
		flags  []string
		env    map[string]string
		want   cluster.AppName
		source string
	}{
		{name: "git remote", env: none, want: "from-remote", source: `git remote "paas"`},
		{name: "paas.toml of the root", do: func() { fixture.AddFile(t, repo, "paas.toml", "app = \"from-toml\"\n") },
			env: none, want: "from-toml", source: "paas.toml"},
		{name: "paas.toml nearer by without a name", do: func() { fixture.AddFile(t, sub, "paas.toml", "") },
			env: none, want: "from-toml", source: "paas.toml"},
		{name: "PAAS_APP", env: map[string]string{"PAAS_APP": "from-env"}, want: "from-env", source: "PAAS_APP"},
		{name: "--remote", flags: []string{"-r", "paas"}, env: map[string]string{"PAAS_APP": "from-env"},
			want: "from-remote", source: `git remote "paas"`},
		{name: "--app", flags: []string{"-a", "from-flag", "-r", "paas"}, env: map[string]string{"PAAS_APP": "from-env"},
			want: "from-flag", source: "--app"},
	}
	for _, s := range steps {
		t.Run(s.name, func(t *testing.T) {
			if s.do != nil {
				s.do()
			}
			got, err := inferIn(t, sub, s.flags, s.env)
			if err != nil || got.App != s.want || got.Source != s.source {
				t.Fatalf("got %+v, %v", got, err)
			}
		})
	}
}

func TestTwoAppsAreNamedBoth(t *testing.T) {
	repo := t.TempDir()
	fixture.RunIn(t, repo, "git", "init", "-q")
	fixture.RunIn(t, repo, "git", "remote", "add", "paas", "https://127.0.0.1:7443/git/blog.git")
	fixture.RunIn(t, repo, "git", "remote", "add", "copy", "https://127.0.0.1:7443/git/blog.git")
	if got, err := inferIn(t, repo, nil, nil); err != nil || got.App != "blog" {
		t.Fatalf("two remotes of one app: %+v, %v", got, err)
	}
	fixture.RunIn(t, repo, "git", "remote", "add", "staging", "https://127.0.0.1:7443/git/blog-staging.git")
	_, err := inferIn(t, repo, nil, nil)
	if display.ExitCode(err) != display.ExitUsage || !strings.Contains(display.AsError(err).Hint, "-a blog\n") ||
		!strings.Contains(display.AsError(err).Hint, "-a blog-staging") {
		t.Fatalf("got %v (%s)", err, display.AsError(err).Hint)
	}
}

func TestAppInferenceErrors(t *testing.T) {
	repo := t.TempDir()
	fixture.RunIn(t, repo, "git", "init", "-q")
	if got, err := inferIn(t, repo, nil, nil); err != nil || got.App != "" {
		t.Fatalf("nothing to find: %+v, %v", got, err)
	}
	fixture.RunIn(t, repo, "git", "remote", "add", "origin", "https://user:secret@example.com/x.git")
	if _, err := inferIn(t, repo, []string{"-r", "nosuch"}, nil); display.ExitCode(err) != display.ExitNotFound {
		t.Fatalf("unknown remote: %v", err)
	}
	if _, err := inferIn(t, repo, []string{"-r", "origin"}, nil); display.ExitCode(err) != display.ExitUsage ||
		strings.Contains(err.Error(), "secret") {
		t.Fatalf("foreign remote: %v", err)
	}
	// What only a build needs does not stop other commands.
	fixture.AddFile(t, repo, "paas.toml", "app = \"blog\"\n[buid]\nx = 1\n")
	if got, err := inferIn(t, repo, nil, nil); err != nil || got.App != "blog" {
		t.Fatalf("paas.toml that does not build: %+v, %v", got, err)
	}
	fixture.AddFile(t, repo, "paas.toml", "app = \"blog\n")
	if _, err := inferIn(t, repo, nil, nil); display.ExitCode(err) != display.ExitUsage ||
		!strings.Contains(display.AsError(err).Message, "paas.toml") {
		t.Fatalf("broken paas.toml: %v", err)
	}
	// A paas.toml above a folder that is in no repository belongs to somebody else.
	outside := t.TempDir()
	inner := filepath.Join(outside, "inner")
	if err := os.Mkdir(inner, 0o755); err != nil {
		t.Fatal(err)
	}
	fixture.AddFile(t, outside, "paas.toml", "app = \"above\"\n")
	if got, err := inferIn(t, inner, nil, nil); err != nil || got.App != "" {
		t.Fatalf("outside a repository: %+v, %v", got, err)
	}
}

// TestManifestIsFoundAsTheBuilderFindsIt: editors of Windows add .txt, and letter cases mean nothing there.
func TestManifestIsFoundAsTheBuilderFindsIt(t *testing.T) {
	for _, name := range []string{"PAAS.toml", "Paas.TOML", "paas.toml.txt"} {
		dir := t.TempDir()
		fixture.AddFile(t, dir, name, "app = \"blog\"\n")
		if got, err := inferIn(t, dir, nil, nil); err != nil || got.App != "blog" {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// A paas.toml that cannot be read keeps nobody from looking at an app that the work
// tree's remote names.
func TestBrokenManifestIsIgnoredIfARemoteNamesTheApp(t *testing.T) {
	repo := t.TempDir()
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	fixture.RunIn(t, repo, "git", "init", "-q", "--template=")
	fixture.AddFile(t, repo, "paas.toml", "app = \"blog\n")
	_, err := inferIn(t, repo, nil, nil)
	if e := display.AsError(err); e.Message != "cannot read the app name from paas.toml" ||
		!strings.Contains(e.Reason, "line 1") || !strings.Contains(e.Hint, "-a NAME") {
		t.Fatalf("without a remote: %+v", e)
	}
	fixture.RunIn(t, repo, "git", "remote", "add", "paas", "https://127.0.0.1:7443/git/shop.git")
	if got, err := inferIn(t, repo, nil, nil); err != nil || got.App != "shop" {
		t.Fatalf("with one: %+v, %v", got, err)
	}
}

func TestSanitised(t *testing.T) {
	for in, want := range map[string]cluster.AppName{"blog": "blog", "My Blog_2": "my-blog-2", "42-things": "things",
		"---": "", "ünï": "n",
		strings.Repeat("x", 60): cluster.AppName(strings.Repeat("x", 40)), "a--b.": "a-b"} {
		if got := Sanitised(in); got != want {
			t.Errorf("%q became %q, want %q", in, got, want)
		}
	}
}

func TestRemoteApp(t *testing.T) {
	const server = "https://127.0.0.1:7443"
	for at, want := range map[string]cluster.AppName{
		"https://127.0.0.1:7443/git/blog.git": "blog", "https://127.0.0.1:7443/git/blog.git/": "blog",
		"https://u:p@127.0.0.1:7443/git/blog.git": "blog",
		"https://127.0.0.1:7444/git/blog.git":     "", "http://127.0.0.1:7443/git/blog.git": "",
		"https://127.0.0.1:7443/blog.git":     "",
		"https://127.0.0.1:7443/git/Blog.git": "", "https://127.0.0.1:7443/git/a/b.git": "", "git@github.com:x/y.git": "",
		"": "", "https://127.0.0.1:7443/git/blog": "",
	} {
		if got := remoteRepository(at, server); got != want {
			t.Errorf("%q is %q, want %q", at, got, want)
		}
	}
}
