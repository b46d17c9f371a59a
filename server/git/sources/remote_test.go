package sources

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control/outgoing"
	"paas/server/git"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantCode(t *testing.T, err error, code, text string) {
	t.Helper()
	if !hasCode(err, code) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want code %s and %q", err, code, text)
	}
}

// newRemote returns a Remote with the fake's token, as an owner would set it.
func newRemote(t *testing.T, text string) *Remote {
	u, err := cluster.ParseSourceURL(text)
	check(t, err)
	dir := t.TempDir()
	m := &Manager{config: Config{TempDir: dir}, repos: git.New(dir, os.DevNull, slog.New(slog.DiscardHandler))}
	return &Remote{forge: cluster.ForgeNone, cache: m.newCache("test"), endpoint: &endpoint{url: u, quota: &m.quota, guard: outgoing.Guard{Inside: true},
		token: func(context.Context) (cluster.Redacted, error) { return forgetest.Token, nil }}}
}

func TestFetchGetsExactlyTheCommit(t *testing.T) {
	t.Parallel()
	server := forgetest.New(t, cluster.ForgeNone)
	p := server.Project("team/shop")
	first, second := p.Commit("main", forgetest.Files{"a": "1"}), p.Commit("main", forgetest.Files{"a": "2"})
	p.Git("tag", "-m", "annotated", "v1", first)
	r := newRemote(t, p.URL)
	if refs, err := r.Refs(t.Context()); err != nil || len(refs) != 2 || refs["refs/heads/main"] != second || refs["refs/tags/v1"] != first {
		t.Fatalf("got %v, %v", refs, err)
	}
	wantCode(t, r.Fetch(t.Context(), "refs/heads/main", strings.Repeat("1", 40)), codeRef, "does not have commit 1111111")
	wantCode(t, r.Fetch(t.Context(), "", "--upload-pack=x"), "commit", "not a full hash")
	check(t, r.Fetch(t.Context(), "refs/heads/main", first))
	if _, err := r.PullRequests(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("pull requests of a plain server: %v", err)
	}
	check(t, r.PostStatus(t.Context(), first, forge.Status{}))

	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { // a server with protocol version 0
		r.Header.Del("Git-Protocol")
		return false
	})
	check(t, newRemote(t, p.URL).Fetch(t.Context(), "refs/heads/main", second))
}

func TestFailuresOfTheServerAreExplained(t *testing.T) {
	t.Parallel()
	server, other := forgetest.New(t, cluster.ForgeNone), forgetest.New(t, cluster.ForgeNone)
	other.Intercept(func(http.ResponseWriter, *http.Request) bool {
		t.Error("the other host got a request")
		return true
	})
	commit := server.Project("team/shop").Commit("main", forgetest.Files{"a": "1"})
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch name, rest, _ := strings.Cut(r.URL.RequestURI()[1:], "/"); name {
		case "renamed":
			http.Redirect(w, r, "/team/shop.git/"+rest, http.StatusMovedPermanently)
		case "moved":
			http.Redirect(w, r, other.URL+"/"+rest, http.StatusFound)
		case "page":
			_, _ = io.WriteString(w, "<html>")
		case "down":
			w.WriteHeader(http.StatusBadGateway)
		default:
			return false
		}
		return true
	})
	check(t, newRemote(t, server.URL+"/renamed").Fetch(t.Context(), "", commit))
	for path, want := range map[string][2]string{
		"/moved": {codeUnreachable, "redirects to another server"}, "/page": {codeAccess, "not a Git repository"},
		"/down": {codeUnreachable, "502"}, "/team/none.git": {codeAccess, "does not exist"},
	} {
		_, err := newRemote(t, server.URL+path).Refs(t.Context())
		wantCode(t, err, want[0], want[1])
	}
	r := newRemote(t, server.URL+"/team/shop.git")
	r.endpoint.guard.Inside = false
	_, err := r.Refs(t.Context())
	wantCode(t, err, codeUnreachable, "not an allowed destination")
}

func modules(urls ...string) (text string) {
	for i, u := range urls {
		text += fmt.Sprintf("[submodule \"m%d\"]\npath = lib/m%d\nurl = %s\n", i, i, u)
	}
	return text
}

func TestOnlyTrustedCommitsReadPrivateSubmodules(t *testing.T) {
	t.Parallel()
	server := forgetest.New(t, cluster.ForgeNone)
	inner, lib, shop := server.Project("team/inner"), server.Project("team/lib"), server.Project("team/shop")
	long := strings.Repeat("long/", 60) + "b"
	libCommit := lib.Commit("main", forgetest.Files{".gitmodules": modules("../inner.git"),
		"lib/m0": forgetest.Submodule(inner.Commit("main", forgetest.Files{long: "private"}))})
	commit := shop.Commit("main", forgetest.Files{"lib/m0": forgetest.Submodule(libCommit), "lib/m1": forgetest.Submodule(libCommit),
		".gitmodules": modules("git@127.0.0.1:team/lib.git", "../absent.git") + "update = none\n"})
	r, dir := newRemote(t, shop.URL), t.TempDir()
	check(t, r.Unpack(t.Context(), commit, dir))
	if data, err := os.ReadFile(filepath.Join(dir, "lib/m0/lib/m0", long)); string(data) != "private" {
		t.Fatalf("got %q, %v", data, err)
	}
	wantCode(t, r.UnpackUntrusted(t.Context(), commit, t.TempDir()), codeSubmodule, "lib/m0: cannot fetch from "+lib.URL)
}

func TestSubmodulesOfOtherServersGetNoCredentials(t *testing.T) {
	const https, ssh = "https://git.example.com/team/shop.git", "ssh://git@git.example.com:2222/team/shop.git"
	for _, c := range []struct {
		source, module string
		trusted        bool
		want           string
	}{
		{https, "../lib.git", true, "https://git.example.com/team/lib.git token inside"},
		{https, "../../../../lib.git", true, "https://git.example.com/lib.git token inside"},
		{https, "https://ann:pw@git.example.com/a", true, "https://git.example.com/a token inside"},
		{https, "git@git.example.com:a", true, "https://git.example.com/a token inside"},
		{https, "../lib.git", false, "https://git.example.com/team/lib.git inside"},
		{https, "http://git.example.com/a", true, "http://git.example.com/a"},
		{https, "https://git.example.com:8443/a", true, "https://git.example.com:8443/a"},
		{https, "git@example.org:a", true, "https://example.org/a"},
		{ssh, "../lib.git", true, "ssh://git@git.example.com:2222/team/lib.git token key inside"},
		{ssh, "../lib.git", false, "https://git.example.com/team/lib.git inside"},
		{ssh, "ssh://example.org/a", true, "https://example.org/a"},
		{https, "/srv/lib.git", true, "invalid"},
		{https, "", true, "invalid"},
	} {
		r := newRemote(t, c.source)
		if c.source == ssh {
			r.endpoint.key = &sshKey{}
		}
		got := "invalid"
		if e, err := (&treeWalk{Remote: r, trusted: c.trusted}).moduleEndpoint(r.endpoint, c.module); err == nil {
			got = e.url.String() + map[bool]string{true: " token"}[e.token != nil] + map[bool]string{true: " key"}[e.key != nil] +
				map[bool]string{true: " inside"}[e.guard.Inside]
		}
		if got != c.want {
			t.Errorf("%s in %s: got %s, want %s", c.module, c.source, got, c.want)
		}
	}
}

func FuzzModuleURL(f *testing.F) {
	f.Add("../lib.git")
	f.Add("https://ann:pw@example.org/a")
	parent := &url.URL{Scheme: "https", Host: "git.example.com", Path: "/team/shop.git"}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := moduleURL(parent, text)
		if err == nil && (u.Scheme != "ssh" && u.User != nil || strings.HasPrefix(text, "../") && !sameOrigin(u, parent)) {
			t.Fatalf("%q became %s", text, u)
		}
	})
}

func TestWatchListMatches(t *testing.T) {
	workspace := watchList{patterns: []string{"apps/api", "vendor/lib/src", "!**/*.md"}}
	for _, c := range []struct {
		list    watchList
		yes, no string
	}{
		{watchList{folder: "apps/api"}, "apps/api/a apps/api apps", "apps/api2/a apps/web/a paas.toml"},
		{watchList{folder: "site", indirect: true}, "paas.toml site/a", "a"},
		{watchList{folder: "site", patterns: []string{"src"}}, "site/src/a site/paas.toml", "src/a site/a"},
		{watchList{patterns: []string{"!docs"}}, "a b/c", "docs/a"},
		{watchList{patterns: []string{"/www/**", "./lib/", "! /www/tmp"}}, "www/a lib/a", "a/www/b www/tmp/a"},
		{workspace, "apps/api/a paas.toml vendor/lib", "apps/api/README.md apps/web/a a"},
	} {
		for want, names := range map[bool]string{true: c.yes, false: c.no} {
			for name := range strings.FieldsSeq(names) {
				if c.list.matches([]string{name}) != want {
					t.Errorf("%+v, %s: want %t", c.list, name, want)
				}
			}
		}
	}
}

func TestPullRequestsAreComparedWithTheirMergeBase(t *testing.T) {
	t.Parallel()
	p := forgetest.New(t, cluster.ForgeNone).Project("team/shop")
	p.Commit("main", forgetest.Files{"api/a": "1", "web/a": "1"})
	p.Commit("api", forgetest.Files{"api/a": "2"})
	commits := map[string]string{"api": p.Commit("api", forgetest.Files{"b": "1"}), "web": p.Commit("web", forgetest.Files{"web/a": "2"})}
	p.Commit("main", forgetest.Files{"api/a": "3"})
	r := newRemote(t, p.URL)
	r.folder = "api"
	for branch, commit := range commits {
		got, err := r.Touches(t.Context(), forge.PullRequest{Commit: commit, Ref: "refs/heads/" + branch, BaseBranch: "main"})
		if err != nil || got != (branch == "api") {
			t.Errorf("%s: got %t, %v", branch, got, err)
		}
	}
	if got, err := r.changes(t.Context(), strings.Repeat("1", 40), "", commits["web"]); err != nil || !got {
		t.Errorf("against a commit that the server lacks: got %t, %v", got, err)
	}
}

func TestAMemberOfAWorkspaceWatchesItsSharedPackages(t *testing.T) {
	t.Parallel()
	p := forgetest.New(t, cluster.ForgeNone).Project("team/shop")
	before := p.Commit("main", forgetest.Files{"package.json": `{"workspaces": ["apps/*"]}`, "apps/own/Dockerfile": "FROM x"})
	after, r := p.Commit("main", forgetest.Files{"lib/a": "1"}), newRemote(t, p.URL)
	for _, r.folder = range []string{"apps/web", "apps/own", "other"} {
		for _, r.detection = range []int{0, 2} {
			got, err := r.changes(t.Context(), before, "refs/heads/main", after)
			if err != nil || got != (r.folder == "apps/web" && r.detection == 2) {
				t.Errorf("%s with version %d: got %t, %v", r.folder, r.detection, got, err)
			}
		}
	}
}
