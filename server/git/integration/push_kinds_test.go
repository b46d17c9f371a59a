//go:build slow

package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server/servertest"
)

// index fills a commit with what no work tree here need hold: one line of
// "MODE HASH\tPATH" each, NUL at the end.
func index(c *servertest.Clone, lines ...string) string {
	c.Host.T.Helper()
	cmd := c.Command(c.Host.T.Context(), &fixture.Log{}, "update-index", "-z", "--add", "--index-info")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\x00") + "\x00")
	if err := cmd.Run(); err != nil {
		c.Host.T.Fatal(err)
	}
	c.Must("commit", "-q", "-m", "index")
	return strings.TrimSpace(c.Must("rev-parse", "HEAD"))
}

// A pipeline clones with depth 1 and pushes that to an app that has nothing yet.
func TestGitShallowClonesDeploy(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	h.CreateApp("shop")
	c := servertest.NewClone(h, "blog")
	for i := range 3 {
		c.Commit(servertest.Procfile(fmt.Sprintf("web: ok\n# %d\n", i)))
	}
	c.Must("push", "paas", "main")
	shallow := servertest.NewClone(h, "shop")
	shallow.Must("fetch", "-q", "--depth", "1", c.Remote, "main")
	shallow.Must("reset", "-q", "--hard", "FETCH_HEAD")
	servertest.WantText(t, shallow.Must("push", "paas", "main"), "v1 is live")
	shallow.Commit(servertest.Procfile("web: ok\nworker: ok\n"))
	servertest.WantText(t, shallow.Must("push", "paas", "main"), "v2 is live")
	// What was pushed shallow can be cloned, and pushed to by who has all of it.
	again := filepath.Join(t.TempDir(), "again")
	shallow.Must("clone", "-q", shallow.Remote, again)
	shallow.Must("fetch", "-q", "--unshallow", c.Remote, "main")
	shallow.Commit(servertest.Procfile("web: ok\n"))
	servertest.WantText(t, shallow.Must("push", "paas", "main"), "v3 is live")
}

func TestGitForcePushAndTags(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	c.Must("commit", "-q", "--amend", "-m", "rewritten")
	if out, err := c.Git("push", "paas", "main"); err == nil {
		t.Fatalf("another history was taken without force:\n%s", out)
	}
	servertest.WantText(t, c.Must("push", "--force", "paas", "main"), "v2 is live")
	c.Must("tag", "light")
	c.Must("tag", "-a", "-m", "x", "heavy")
	out := c.Must("push", "paas", "light", "heavy")
	servertest.WantText(t, out, "light -> light", "heavy -> heavy", "Tag light is stored, not deployed", "Tag heavy is stored")
	servertest.WantText(t, c.Refs(), "refs/tags/light", "refs/tags/heavy^{}")
	c.Must("push", "paas", "--delete", "heavy", "light")
	if strings.Contains(c.Refs(), "refs/tags") {
		t.Errorf("tags stayed: %s", c.Refs())
	}
	if builds, _ := h.Client.Builds(t.Context(), "blog"); len(builds) != 2 {
		t.Errorf("%d builds, want 2", len(builds))
	}
}

// TestGitTagsDeployWithTheCommandThatTheServerSays, be it the first push or a later one: git
// itself makes a tag of v1.0:main, or refuses it in words of its own.
func TestGitTagsDeployWithTheCommandThatTheServerSays(t *testing.T) {
	t.Parallel()
	_, c := servertest.NewHostAndClone(t)
	said := func(out string) []string {
		t.Helper()
		command := regexp.MustCompile(`git push paas "([^" ]+)"`).FindStringSubmatch(out)
		if command == nil {
			t.Fatalf("there is no command in\n%s", out)
		}
		return []string{"push", "paas", command[1]}
	}
	for i, source := range []string{"v1", "light", "v3"} {
		c.Commit(servertest.Procfile(fmt.Sprintf("web: ok\n# %d\n", i)))
		c.Must("tag", "light"+strings.Repeat("x", i))
		c.Must("tag", "-a", "-m", "x", fmt.Sprintf("v%d", i+1))
		if source == "light" {
			c.Must("push", "paas", "light:refs/heads/main", "--force") // a tag without an object of its own is a commit
			c.Must("push", "paas", fmt.Sprintf("v%d^{}:main", i+1))
			continue
		}
		out, err := c.Git("push", "paas", source+":main")
		if err == nil || strings.Contains(c.Refs(), "refs/tags/main") {
			t.Fatalf("the server took a tag for a branch:\n%s%s", out, c.Refs())
		}
		servertest.WantText(t, c.Must(said(out)...), "is live")
	}
	c.Commit(servertest.Procfile("web: ok\nworker: ok\n"))
	c.Must("tag", "-a", "-m", "x", "v4")
	servertest.WantText(t, c.Must(said(c.Must("push", "paas", "v4"))...), "is live")
	copied := filepath.Join(t.TempDir(), "copy")
	c.Must("clone", "-q", c.Remote, copied)
	servertest.WantText(t, c.Must("-C", copied, "tag"), "v4")
}

// TestGitSubmodulesAreNotLeftEmpty, unless .gitmodules says that they are not needed.
func TestGitSubmodulesAreNotLeftEmpty(t *testing.T) {
	t.Parallel()
	_, c := servertest.NewHostAndClone(t)
	head := c.Commit(servertest.Procfile("web: ok\n"))
	modules := "[submodule \"lib\"]\n\tpath = vendor/lib\n\turl = https://me:secret@git.example.com/lib.git\n"
	c.Commit(map[string]string{".gitmodules": modules})
	index(c, "160000 "+head+"\tvendor/lib", "160000 "+head+"\tstray")
	out, err := c.Git("push", "paas", "main")
	if err == nil || c.Refs() != "" || strings.Contains(out, "secret") {
		t.Fatalf("a push without the files of its submodules: %v\n%s", err, out)
	}
	servertest.WantText(t, strings.ReplaceAll(out, "        \nremote:  !       ", " "), "vendor/lib (commit "+head[:7]+" of https://git.example.com/lib.git)", "stray (commit", "git submodule update --init --recursive && paas deploy -a blog")
	c.Must("rm", "-q", "--cached", "stray")
	c.Must("add", "-u", ".gitmodules")
	c.Must("config", "-f", ".gitmodules", "submodule.lib.update", "none")
	c.Must("add", ".gitmodules")
	c.Must("commit", "-q", "-m", "not needed")
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")
}

// Names that are no UTF-8, paths near 4 KiB and what looks like an option are data.
func TestGitOddTreesDeploy(t *testing.T) {
	t.Parallel()
	_, c := servertest.NewHostAndClone(t)
	c.Commit(servertest.Procfile("web: ok\n"))
	blob := writeBlob(c, "Procfile")
	deep := strings.Repeat(strings.Repeat("d", 200)+"/", 19) + "file" // 3,823 bytes
	index(c, "100644 "+blob+"\tcaf\xe9\xff", "100644 "+blob+"\t-rf", "100644 "+blob+"\ta\nb", "100644 "+blob+"\t--upload-pack=touch x",
		"100644 "+blob+"\t"+deep)
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")

	for name, path := range map[string]string{"too deep": strings.Repeat("d/", 150) + "f", "too long": strings.Repeat("n", 300)} {
		before := c.Refs()
		index(c, "100644 "+blob+"\t"+path)
		out, err := c.Git("push", "paas", "main")
		if err == nil || strings.Contains(out, "internal error") || !strings.Contains(out, " !  ") {
			t.Errorf("%s: %v\n%.600s", name, err, out)
		}
		if after := c.Refs(); after != before {
			t.Errorf("%s: refs moved", name)
		}
		c.Must("reset", "-q", "--soft", "HEAD~1")
		c.Must("rm", "-q", "--cached", "--", path)
	}
}

func TestGitSpeaksEveryProtocol(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	for v := range 3 {
		app := cluster.AppName(fmt.Sprintf("blog%d", v))
		h.CreateApp(app)
		c := servertest.NewClone(h, app)
		version := fmt.Sprintf("protocol.version=%d", v)
		empty := filepath.Join(t.TempDir(), "empty")
		servertest.WantText(t, c.Must("-c", version, "clone", c.Remote, empty), "empty repository")
		hash := c.Commit(servertest.Procfile("web: ok\n"))
		servertest.WantText(t, c.Must("-c", version, "push", "paas", "main"), "v1 is live")
		servertest.WantText(t, c.Must("-c", version, "ls-remote", "paas"), hash)
		copied := filepath.Join(t.TempDir(), "copy")
		c.Must("-c", version, "clone", "-q", c.Remote, copied)
		if _, err := os.Stat(filepath.Join(copied, "Procfile")); err != nil {
			t.Error(err)
		}
		c.Commit(servertest.Procfile("web: ok\nworker: ok\n"))
		c.Must("-c", version, "push", "paas", "main")
		c.Must("-c", version, "-C", copied, "fetch", "-q")
	}
}

func TestGitPushOptionsWorkOrAreRefusedClearly(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	out, err := c.Git("push", "paas", "main")
	if err == nil || !strings.Contains(out, "src refspec main does not match any") {
		t.Errorf("nothing to push: %v\n%s", err, out)
	}
	c.Commit(servertest.Procfile("web: ok\n"))
	before := c.Refs()
	out, err = c.Git("push", "-o", "ci.skip=$(id)", "paas", "main")
	if err == nil || !strings.Contains(out, `unknown push option "ci.skip"`) || c.Refs() != before {
		t.Errorf("push option: %v\n%s", err, out)
	}
	servertest.WantText(t, c.Must("push", "-o", "message=The first one", "paas", "main"), "v1 is live")
	if rel, err := h.Client.Release(t.Context(), "blog", 1); err != nil || rel.Description != "The first one" {
		t.Errorf("release: %+v %v", rel, err)
	}
	c.Must("rm", "-q", "Procfile")
	c.Must("commit", "-q", "-m", "nothing left")
	if out, err = c.Git("push", "paas", "main"); err == nil || !strings.Contains(out, "there is no Procfile") {
		t.Errorf("a tree of nothing: %v\n%s", err, out)
	}
}

// Names of refs that git takes and that mean something to shells or to git.
func TestGitRefNamesAreData(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	c.Commit(servertest.Procfile("web: ok\n"))
	names := []string{"-x", "--upload-pack=x", "$(id)", "`id`", "a;b", "a|b", "a&b", "caf\u00e9", "\u202eevil", "%2e%2e", "'q'", "\"q\"", "a,b", "@", "main.x", "MAIN"}
	push, unpush := []string{"push", "paas"}, []string{"push", "paas"}
	for _, name := range names {
		push, unpush = append(push, "HEAD:refs/heads/"+name), append(unpush, ":refs/heads/"+name)
	}
	if out := c.Must(push...); strings.Count(out, "is stored, not deployed") != len(names) {
		t.Errorf("not all are stored:\n%s", out)
	}
	if got := strings.Count(c.Refs(), "refs/heads/"); got < len(names) {
		t.Errorf("%d of %d refs are there:\n%s", got, len(names), c.Refs())
	}
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")
	c.Must(unpush...)
	if builds, _ := h.Client.Builds(t.Context(), "blog"); len(builds) != 1 {
		t.Errorf("%d builds, want 1", len(builds))
	}
}
