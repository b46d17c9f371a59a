//go:build slow

package integration

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server/git"
	"paas/server/servertest"
	"paas/store/command"
)

// collectLater collects the repository of blog as if a month had passed.
func collectLater(h *servertest.Host) {
	h.T.Helper()
	ageRepository(h)
	if err := h.Server.Components().Git.Collect(h.T.Context()); err != nil {
		h.T.Fatal(err)
	}
}

// ageRepository makes the repository of blog a month older. The restart ends the quiet time after a push.
func ageRepository(h *servertest.Host) {
	h.T.Helper()
	h.Stop()
	repo := filepath.Join(h.Dir, "git", "blog.git")
	// Times in cruft packs cannot be changed from outside, so unreachable objects become loose files. That
	// resets their times, which a second interval makes up for.
	fixture.Run(h.T, exec.Command("git", "-C", repo, "repack", "-Adq"))
	err := filepath.Walk(repo, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		age := git.CollectInterval
		if loose, _ := filepath.Match(filepath.Join(repo, "objects", "??", "*"), path); loose {
			age *= 2
		}
		return os.Chtimes(path, time.Time{}, info.ModTime().Add(-age))
	})
	if err != nil {
		h.T.Fatal(err)
	}
	h.Start()
}

// expireBranches runs the retention of branches at times that are some days ahead.
func expireBranches(h *servertest.Host, days ...int) {
	h.T.Helper()
	for _, n := range days {
		by := command.By{Actor: "paas", At: time.Now().AddDate(0, 0, n).UTC()}
		h.Propose(command.ExpireBranches{By: by, App: "blog"})
	}
}

func TestExpiredBranchLeavesAllServersAndCanBeRestored(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	first, _ := g.Leader()
	g[first].CreateApp("blog")
	c := servertest.NewClone(g[first], "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	idle := c.Commit(map[string]string{"draft": "the only copy"})
	c.Must("push", "paas", "main:idle")
	g.AwaitCopies("blog", "refs/heads/idle", idle)
	first, _ = g.Leader()
	if err := g[first].Server.Components().Git.ExpireBranches(t.Context()); err != nil {
		t.Fatal(err)
	}
	expireBranches(g[first], 181, 196)
	g.AwaitCopies("blog", "refs/heads/idle", "")

	other := servertest.NewClone(g[first], "blog")
	other.Must("fetch", "paas", idle)
	other.Must("push", "paas", "FETCH_HEAD:refs/heads/idle")
	g.AwaitCopies("blog", "refs/heads/idle", idle)
}

func TestDeletedBranchCanBeRestoredFromTheAuditLog(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	draft := c.Commit(map[string]string{"draft": "the only copy"})
	c.Must("push", "paas", "main:draft")
	c.Must("push", "paas", ":draft")

	var deletion cluster.Event
	for e := range h.Server.Store.State().EventsSince(0) {
		if e.Action == "refs.deleted" {
			deletion = *e
		}
	}
	servertest.WantText(t, deletion.Text, draft)
	other := servertest.NewClone(h, "blog")
	other.Must("fetch", "paas", deletion.Before)
	other.Must("push", "paas", "FETCH_HEAD:"+deletion.Target)
	servertest.WantText(t, other.Must("ls-remote", "paas", "draft"), draft)
}

// Servers collect at different times, so one may still have a shallow commit that the leader has deleted.
func TestUnreachableShallowCommitIsNoCorruption(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 2)
	first, others := g.Leader()
	g[first].CreateApp("blog")
	c := servertest.NewClone(g[first], "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	old := c.Commit(map[string]string{"draft": "on a deleted branch"})
	c.Must("push", "paas", "main:old")
	c.Must("reset", "--hard", "HEAD~")
	g.AwaitCopies("blog", "refs/heads/old", old)
	c.Must("push", "paas", ":old")
	g.AwaitCopies("blog", "refs/heads/old", "")
	follower := g[others[0]]
	repo := filepath.Join(follower.Dir, "git", "blog.git")
	if err := git.SetShallow(repo, []string{old}); err != nil {
		t.Fatal(err)
	}
	next := c.Commit(nil)
	c.Must("push", "paas", "main")
	g.AwaitCopies("blog", "refs/heads/main", next)
	if !follower.Server.Components().Git.Repositories().Complete(t.Context(), repo, []string{old}) {
		t.Error("the follower has discarded its repository")
	}
}

func TestCollectionKeepsReleasesAndTheirLFSFiles(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("git-lfs"); err != nil {
		fixture.Missing(t, "git-lfs is not installed")
	}
	h, c := servertest.NewHostAndClone(t)
	c.Must("lfs", "install")
	c.Must("lfs", "track", "*.png")
	c.Commit(servertest.Procfile("web: ok\n"))
	released := c.Commit(map[string]string{"a.png": "released"})
	c.Must("push", "paas", "main")
	dropped := c.Commit(map[string]string{"a.png": "dropped"})
	c.Must("push", "paas", "main:dropped")
	c.Must("reset", "--hard", "HEAD~2")
	c.Commit(map[string]string{"a.png": "current"})
	c.Must("push", "-f", "paas", "main", ":dropped")
	repos, repo := h.Server.Components().Git.Repositories(), filepath.Join(h.Dir, "git", "blog.git")
	if err := h.Server.Components().Git.Collect(t.Context()); err != nil {
		t.Fatal(err)
	}
	if due, _ := git.CollectionDue(repo); !due {
		t.Error("a repository was collected right after a push")
	}
	for range 3 {
		collectLater(h)
	}

	if !repos.Complete(t.Context(), repo, []string{released}) || repos.Complete(t.Context(), repo, []string{dropped}) {
		t.Error("want the commit of v1, and not that of the deleted branch")
	}
	var left []string
	for _, text := range []string{"released", "dropped", "current"} {
		if file, _ := lfsFile(text); git.HasLFS(repo, file.ID) {
			left = append(left, text)
		}
	}
	if !slices.Equal(left, []string{"released", "current"}) {
		t.Errorf("LFS files: %v", left)
	}
	other := servertest.NewClone(h, "blog")
	other.Must("lfs", "install")
	other.Must("pull", "paas", "main")
	if text, err := os.ReadFile(filepath.Join(other.Dir, "a.png")); string(text) != "current" {
		t.Errorf("a new clone has %q, %v", text, err)
	}
}

// The push needs the very objects that the collection deletes.
func TestPushAndBackupDuringACollectionLoseNothing(t *testing.T) {
	t.Parallel()
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	h.CreateApp("blog")
	c := servertest.NewClone(h, "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	old := c.Commit(map[string]string{"draft": "on a deleted branch"})
	unused := c.Commit(nil)
	c.Must("push", "paas", "main:old")
	c.Must("push", "paas", ":old")
	c.Must("reset", "--hard", old)
	collectLater(h)
	ageRepository(h)
	repo := filepath.Join(h.Dir, "git", "blog.git")
	if !h.Server.Components().Git.Repositories().Complete(t.Context(), repo, []string{old}) {
		t.Fatal("the commit was deleted too early for this test")
	}

	// git runs this hook when the collection creates its first ref. It waits until the test has closed the pipe.
	pipe, hook := filepath.Join(t.TempDir(), "pipe"), filepath.Join(h.Dir, "hooks", "reference-transaction")
	err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.WriteFile(hook, []byte("#!/bin/sh\nrm \"$0\"; cat '"+pipe+"'\n"), 0o700))
	if err != nil {
		t.Fatal(err)
	}
	var work errgroup.Group
	work.Go(func() error { return h.Server.Components().Git.Collect(t.Context()) })
	var paused *os.File
	h.Await("the collection runs", func() bool {
		paused, _ = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until the hook reads
		return paused != nil
	})
	var during bytes.Buffer
	work.Go(func() error {
		return h.Client.Backup(t.Context(), api.MakeBackup{Passphrase: servertest.Passphrase, Images: true}, &during)
	})
	var said fixture.Log
	push := c.Command(t.Context(), &said, "push", "paas", "main:again")
	push.Env = append(push.Env, "GIT_TRACE_CURL=1")
	work.Go(push.Run)
	h.Await("the push has sent its request", func() bool {
		return strings.Contains(strings.ToLower(said.String()), "send header: authorization")
	})
	if err := errors.Join(paused.Close(), work.Wait()); err != nil {
		t.Fatalf("%v\n%s", err, said.String())
	}

	if h.Server.Components().Git.Repositories().Complete(t.Context(), repo, []string{unused}) {
		t.Error("the collection deleted nothing")
	}
	after, _ := h.Backup(true)
	for i, backup := range [][]byte{nil, during.Bytes(), after} {
		if backup != nil {
			h.Replace(backup)
		}
		out, err := exec.Command("git", "-C", filepath.Join(h.Dir, "git", "blog.git"), "fsck", "--strict").CombinedOutput()
		if err != nil {
			t.Errorf("repository %d: %v: %s", i, err, out)
		}
	}
	if refs := c.Retarget(h, "blog").Refs(); !strings.Contains(refs, old+"\trefs/heads/again") {
		t.Errorf("the pushed branch is missing:\n%s", refs)
	}
}

func TestPaasTomlTurnsGitRetentionOff(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	c.Commit(map[string]string{"Procfile": "web: ok\n", "paas.toml": "git_retention_days = 0\n"})
	c.Must("push", "paas", "main")
	c.Commit(nil)
	c.Must("push", "paas", "main:idle")
	expireBranches(h, 0, 1000, 2000)
	collectLater(h)
	if due, _ := git.CollectionDue(h.Server.Components().Git.Repositories().Path(cluster.AppKey("blog"))); !due {
		t.Error("the repository was collected")
	}
	if refs := c.Refs(); !strings.Contains(refs, "refs/heads/idle") {
		t.Errorf("refs: %s", refs)
	}
}
