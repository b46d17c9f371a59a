package server

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// index fills a commit with what no work tree here need hold: one line of
// "MODE HASH\tPATH" each, NUL at the end.
func (c *clone) index(lines ...string) string {
	c.h.t.Helper()
	cmd := c.command(c.h.t.Context(), &fixture.Log{}, "update-index", "-z", "--add", "--index-info")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\x00") + "\x00")
	if err := cmd.Run(); err != nil {
		c.h.t.Fatal(err)
	}
	c.must("commit", "-q", "-m", "index")
	return strings.TrimSpace(c.must("rev-parse", "HEAD"))
}

// A pipeline clones with depth 1 and pushes that to an app that has nothing yet.
func TestGitShallowClonesDeploy(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	h.createApp("shop")
	c := newClone(h, "blog")
	for i := range 3 {
		c.commit(procfile(fmt.Sprintf("web: ok\n# %d\n", i)))
	}
	c.must("push", "paas", "main")
	shallow := newClone(h, "shop")
	shallow.must("fetch", "-q", "--depth", "1", c.remote, "main")
	shallow.must("reset", "-q", "--hard", "FETCH_HEAD")
	contains(t, shallow.must("push", "paas", "main"), "v1 is live")
	shallow.commit(procfile("web: ok\nworker: ok\n"))
	contains(t, shallow.must("push", "paas", "main"), "v2 is live")
	// What was pushed shallow can be cloned, and pushed to by who has all of it.
	again := filepath.Join(t.TempDir(), "again")
	shallow.must("clone", "-q", shallow.remote, again)
	shallow.must("fetch", "-q", "--unshallow", c.remote, "main")
	shallow.commit(procfile("web: ok\n"))
	contains(t, shallow.must("push", "paas", "main"), "v3 is live")
}

func TestGitForcePushAndTags(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	c.must("commit", "-q", "--amend", "-m", "rewritten")
	if out, err := c.git("push", "paas", "main"); err == nil {
		t.Fatalf("another history was taken without force:\n%s", out)
	}
	contains(t, c.must("push", "--force", "paas", "main"), "v2 is live")
	c.must("tag", "light")
	c.must("tag", "-a", "-m", "x", "heavy")
	out := c.must("push", "paas", "light", "heavy")
	contains(t, out, "light -> light", "heavy -> heavy", "Tag light is stored, not deployed", "Tag heavy is stored")
	contains(t, c.refs(), "refs/tags/light", "refs/tags/heavy^{}")
	c.must("push", "paas", "--delete", "heavy", "light")
	if strings.Contains(c.refs(), "refs/tags") {
		t.Errorf("tags stayed: %s", c.refs())
	}
	if builds, _ := h.client.Builds(t.Context(), "blog"); len(builds) != 2 {
		t.Errorf("%d builds, want 2", len(builds))
	}
}

// TestGitTagsDeployWithTheCommandThatTheServerSays, be it the first push or a later one: git
// itself makes a tag of v1.0:main, or refuses it in words of its own.
func TestGitTagsDeployWithTheCommandThatTheServerSays(t *testing.T) {
	t.Parallel()
	_, c := newHostAndClone(t)
	said := func(out string) []string {
		t.Helper()
		command := regexp.MustCompile(`git push paas "([^" ]+)"`).FindStringSubmatch(out)
		if command == nil {
			t.Fatalf("there is no command in\n%s", out)
		}
		return []string{"push", "paas", command[1]}
	}
	for i, source := range []string{"v1", "light", "v3"} {
		c.commit(procfile(fmt.Sprintf("web: ok\n# %d\n", i)))
		c.must("tag", "light"+strings.Repeat("x", i))
		c.must("tag", "-a", "-m", "x", fmt.Sprintf("v%d", i+1))
		if source == "light" {
			c.must("push", "paas", "light:refs/heads/main", "--force") // a tag without an object of its own is a commit
			c.must("push", "paas", fmt.Sprintf("v%d^{}:main", i+1))
			continue
		}
		out, err := c.git("push", "paas", source+":main")
		if err == nil || strings.Contains(c.refs(), "refs/tags/main") {
			t.Fatalf("the server took a tag for a branch:\n%s%s", out, c.refs())
		}
		contains(t, c.must(said(out)...), "is live")
	}
	c.commit(procfile("web: ok\nworker: ok\n"))
	c.must("tag", "-a", "-m", "x", "v4")
	contains(t, c.must(said(c.must("push", "paas", "v4"))...), "is live")
	copied := filepath.Join(t.TempDir(), "copy")
	c.must("clone", "-q", c.remote, copied)
	contains(t, c.must("-C", copied, "tag"), "v4")
}

// TestGitSubmodulesAreNotLeftEmpty, unless .gitmodules says that they are not needed.
func TestGitSubmodulesAreNotLeftEmpty(t *testing.T) {
	t.Parallel()
	_, c := newHostAndClone(t)
	head := c.commit(procfile("web: ok\n"))
	modules := "[submodule \"lib\"]\n\tpath = vendor/lib\n\turl = https://me:secret@git.example.com/lib.git\n"
	c.commit(map[string]string{".gitmodules": modules})
	c.index("160000 "+head+"\tvendor/lib", "160000 "+head+"\tstray")
	out, err := c.git("push", "paas", "main")
	if err == nil || c.refs() != "" || strings.Contains(out, "secret") {
		t.Fatalf("a push without the files of its submodules: %v\n%s", err, out)
	}
	contains(t, strings.ReplaceAll(out, "        \nremote:  !       ", " "), "vendor/lib (commit "+head[:7]+" of https://git.example.com/lib.git)", "stray (commit", "git submodule update --init --recursive && paas deploy -a blog")
	c.must("rm", "-q", "--cached", "stray")
	c.must("add", "-u", ".gitmodules")
	c.must("config", "-f", ".gitmodules", "submodule.lib.update", "none")
	c.must("add", ".gitmodules")
	c.must("commit", "-q", "-m", "not needed")
	contains(t, c.must("push", "paas", "main"), "v1 is live")
}

// Names that are no UTF-8, paths near 4 KiB and what looks like an option are data.
func TestGitOddTreesDeploy(t *testing.T) {
	t.Parallel()
	_, c := newHostAndClone(t)
	c.commit(procfile("web: ok\n"))
	blob := c.blob("Procfile")
	deep := strings.Repeat(strings.Repeat("d", 200)+"/", 19) + "file" // 3,823 bytes
	c.index("100644 "+blob+"\tcaf\xe9\xff", "100644 "+blob+"\t-rf", "100644 "+blob+"\ta\nb", "100644 "+blob+"\t--upload-pack=touch x",
		"100644 "+blob+"\t"+deep)
	contains(t, c.must("push", "paas", "main"), "v1 is live")

	for name, path := range map[string]string{"too deep": strings.Repeat("d/", 150) + "f", "too long": strings.Repeat("n", 300)} {
		before := c.refs()
		c.index("100644 " + blob + "\t" + path)
		out, err := c.git("push", "paas", "main")
		if err == nil || strings.Contains(out, "internal error") || !strings.Contains(out, " !  ") {
			t.Errorf("%s: %v\n%.600s", name, err, out)
		}
		if after := c.refs(); after != before {
			t.Errorf("%s: refs moved", name)
		}
		c.must("reset", "-q", "--soft", "HEAD~1")
		c.must("rm", "-q", "--cached", "--", path)
	}
}

func TestGitSpeaksEveryProtocol(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	for v := range 3 {
		app := cluster.AppName(fmt.Sprintf("blog%d", v))
		h.createApp(app)
		c := newClone(h, app)
		version := fmt.Sprintf("protocol.version=%d", v)
		empty := filepath.Join(t.TempDir(), "empty")
		contains(t, c.must("-c", version, "clone", c.remote, empty), "empty repository")
		hash := c.commit(procfile("web: ok\n"))
		contains(t, c.must("-c", version, "push", "paas", "main"), "v1 is live")
		contains(t, c.must("-c", version, "ls-remote", "paas"), hash)
		copied := filepath.Join(t.TempDir(), "copy")
		c.must("-c", version, "clone", "-q", c.remote, copied)
		if _, err := os.Stat(filepath.Join(copied, "Procfile")); err != nil {
			t.Error(err)
		}
		c.commit(procfile("web: ok\nworker: ok\n"))
		c.must("-c", version, "push", "paas", "main")
		c.must("-c", version, "-C", copied, "fetch", "-q")
	}
}

func TestGitPushOptionsWorkOrAreRefusedClearly(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	out, err := c.git("push", "paas", "main")
	if err == nil || !strings.Contains(out, "src refspec main does not match any") {
		t.Errorf("nothing to push: %v\n%s", err, out)
	}
	c.commit(procfile("web: ok\n"))
	before := c.refs()
	out, err = c.git("push", "-o", "ci.skip=$(id)", "paas", "main")
	if err == nil || !strings.Contains(out, `unknown push option "ci.skip"`) || c.refs() != before {
		t.Errorf("push option: %v\n%s", err, out)
	}
	contains(t, c.must("push", "-o", "message=The first one", "paas", "main"), "v1 is live")
	if rel, err := h.client.Release(t.Context(), "blog", 1); err != nil || rel.Description != "The first one" {
		t.Errorf("release: %+v %v", rel, err)
	}
	c.must("rm", "-q", "Procfile")
	c.must("commit", "-q", "-m", "nothing left")
	if out, err = c.git("push", "paas", "main"); err == nil || !strings.Contains(out, "there is no Procfile") {
		t.Errorf("a tree of nothing: %v\n%s", err, out)
	}
}

// Names of refs that git takes and that mean something to shells or to git.
func TestGitRefNamesAreData(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	c.commit(procfile("web: ok\n"))
	names := []string{"-x", "--upload-pack=x", "$(id)", "`id`", "a;b", "a|b", "a&b", "caf\u00e9", "\u202eevil", "%2e%2e", "'q'", "\"q\"", "a,b", "@", "main.x", "MAIN"}
	push, unpush := []string{"push", "paas"}, []string{"push", "paas"}
	for _, name := range names {
		push, unpush = append(push, "HEAD:refs/heads/"+name), append(unpush, ":refs/heads/"+name)
	}
	if out := c.must(push...); strings.Count(out, "is stored, not deployed") != len(names) {
		t.Errorf("not all are stored:\n%s", out)
	}
	if got := strings.Count(c.refs(), "refs/heads/"); got < len(names) {
		t.Errorf("%d of %d refs are there:\n%s", got, len(names), c.refs())
	}
	contains(t, c.must("push", "paas", "main"), "v1 is live")
	c.must(unpush...)
	if builds, _ := h.client.Builds(t.Context(), "blog"); len(builds) != 1 {
		t.Errorf("%d builds, want 1", len(builds))
	}
}
