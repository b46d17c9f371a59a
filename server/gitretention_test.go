package server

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
	"paas/store/command"
)

// collectLater collects the repository of blog as if a month had passed.
func (h *host) collectLater() {
	h.t.Helper()
	h.ageRepository()
	if err := h.server.Components().Git.Collect(h.t.Context()); err != nil {
		h.t.Fatal(err)
	}
}

// ageRepository makes the repository of blog a month older. The restart ends the quiet time after a push.
func (h *host) ageRepository() {
	h.t.Helper()
	h.stop()
	repo := filepath.Join(h.dir, "git", "blog.git")
	// Times in cruft packs cannot be changed from outside, so unreachable objects become loose files. That
	// resets their times, which a second interval makes up for.
	fixture.Run(h.t, exec.Command("git", "-C", repo, "repack", "-Adq"))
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
		h.t.Fatal(err)
	}
	h.start()
}

// expireBranches runs the retention of branches at times that are some days ahead.
func (h *host) expireBranches(days ...int) {
	h.t.Helper()
	for _, n := range days {
		by := command.By{Actor: "paas", At: time.Now().AddDate(0, 0, n).UTC()}
		h.propose(command.ExpireBranches{By: by, App: "blog"})
	}
}

func TestExpiredBranchLeavesAllServersAndCanBeRestored(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	first, _ := g.leader()
	g[first].createApp("blog")
	c := newClone(g[first], "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	idle := c.commit(map[string]string{"draft": "the only copy"})
	c.must("push", "paas", "main:idle")
	g.awaitCopies("blog", "refs/heads/idle", idle)
	first, _ = g.leader()
	if err := g[first].server.Components().Git.ExpireBranches(t.Context()); err != nil {
		t.Fatal(err)
	}
	g[first].expireBranches(181, 196)
	g.awaitCopies("blog", "refs/heads/idle", "")

	other := newClone(g[first], "blog")
	other.must("fetch", "paas", idle)
	other.must("push", "paas", "FETCH_HEAD:refs/heads/idle")
	g.awaitCopies("blog", "refs/heads/idle", idle)
}

func TestDeletedBranchCanBeRestoredFromTheAuditLog(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	draft := c.commit(map[string]string{"draft": "the only copy"})
	c.must("push", "paas", "main:draft")
	c.must("push", "paas", ":draft")

	var deletion cluster.Event
	for e := range h.server.Store.State().EventsSince(0) {
		if e.Action == "refs.deleted" {
			deletion = *e
		}
	}
	contains(t, deletion.Text, draft)
	other := newClone(h, "blog")
	other.must("fetch", "paas", deletion.Before)
	other.must("push", "paas", "FETCH_HEAD:"+deletion.Target)
	contains(t, other.must("ls-remote", "paas", "draft"), draft)
}

// Servers collect at different times, so one may still have a shallow commit that the leader has deleted.
func TestUnreachableShallowCommitIsNoCorruption(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	first, others := g.leader()
	g[first].createApp("blog")
	c := newClone(g[first], "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	old := c.commit(map[string]string{"draft": "on a deleted branch"})
	c.must("push", "paas", "main:old")
	c.must("reset", "--hard", "HEAD~")
	g.awaitCopies("blog", "refs/heads/old", old)
	c.must("push", "paas", ":old")
	g.awaitCopies("blog", "refs/heads/old", "")
	follower := g[others[0]]
	repo := filepath.Join(follower.dir, "git", "blog.git")
	if err := git.SetShallow(repo, []string{old}); err != nil {
		t.Fatal(err)
	}
	next := c.commit(nil)
	c.must("push", "paas", "main")
	g.awaitCopies("blog", "refs/heads/main", next)
	if !follower.server.Components().Git.Repositories().Complete(t.Context(), repo, []string{old}) {
		t.Error("the follower has discarded its repository")
	}
}

func TestCollectionKeepsReleasesAndTheirLFSFiles(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("git-lfs"); err != nil {
		t.Skip("git-lfs is not installed")
	}
	h, c := newHostAndClone(t)
	c.must("lfs", "install")
	c.must("lfs", "track", "*.png")
	c.commit(procfile("web: ok\n"))
	released := c.commit(map[string]string{"a.png": "released"})
	c.must("push", "paas", "main")
	dropped := c.commit(map[string]string{"a.png": "dropped"})
	c.must("push", "paas", "main:dropped")
	c.must("reset", "--hard", "HEAD~2")
	c.commit(map[string]string{"a.png": "current"})
	c.must("push", "-f", "paas", "main", ":dropped")
	repos, repo := h.server.Components().Git.Repositories(), filepath.Join(h.dir, "git", "blog.git")
	if err := h.server.Components().Git.Collect(t.Context()); err != nil {
		t.Fatal(err)
	}
	if due, _ := git.CollectionDue(repo); !due {
		t.Error("a repository was collected right after a push")
	}
	for range 3 {
		h.collectLater()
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
	other := newClone(h, "blog")
	other.must("lfs", "install")
	other.must("pull", "paas", "main")
	if text, err := os.ReadFile(filepath.Join(other.dir, "a.png")); string(text) != "current" {
		t.Errorf("a new clone has %q, %v", text, err)
	}
}

// The push needs the very objects that the collection deletes.
func TestPushAndBackupDuringACollectionLoseNothing(t *testing.T) {
	t.Parallel()
	h := newHostWith(t, realRegistry)
	h.createApp("blog")
	c := newClone(h, "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	old := c.commit(map[string]string{"draft": "on a deleted branch"})
	unused := c.commit(nil)
	c.must("push", "paas", "main:old")
	c.must("push", "paas", ":old")
	c.must("reset", "--hard", old)
	h.collectLater()
	h.ageRepository()
	repo := filepath.Join(h.dir, "git", "blog.git")
	if !h.server.Components().Git.Repositories().Complete(t.Context(), repo, []string{old}) {
		t.Fatal("the commit was deleted too early for this test")
	}

	// git runs this hook when the collection creates its first ref. It waits until the test has closed the pipe.
	pipe, hook := filepath.Join(t.TempDir(), "pipe"), filepath.Join(h.dir, "hooks", "reference-transaction")
	err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.WriteFile(hook, []byte("#!/bin/sh\nrm \"$0\"; cat '"+pipe+"'\n"), 0o700))
	if err != nil {
		t.Fatal(err)
	}
	var work errgroup.Group
	work.Go(func() error { return h.server.Components().Git.Collect(t.Context()) })
	var paused *os.File
	h.await("the collection runs", func() bool {
		paused, _ = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails until the hook reads
		return paused != nil
	})
	var during bytes.Buffer
	work.Go(func() error {
		return h.client.Backup(t.Context(), api.MakeBackup{Passphrase: testPassphrase, Images: true}, &during)
	})
	var said fixture.Log
	push := c.command(t.Context(), &said, "push", "paas", "main:again")
	push.Env = append(push.Env, "GIT_TRACE_CURL=1")
	work.Go(push.Run)
	h.await("the push has sent its request", func() bool {
		return strings.Contains(strings.ToLower(said.String()), "send header: authorization")
	})
	if err := errors.Join(paused.Close(), work.Wait()); err != nil {
		t.Fatalf("%v\n%s", err, said.String())
	}

	if h.server.Components().Git.Repositories().Complete(t.Context(), repo, []string{unused}) {
		t.Error("the collection deleted nothing")
	}
	after, _ := h.backup(true)
	for i, backup := range [][]byte{nil, during.Bytes(), after} {
		if backup != nil {
			h.replace(backup)
		}
		out, err := exec.Command("git", "-C", filepath.Join(h.dir, "git", "blog.git"), "fsck", "--strict").CombinedOutput()
		if err != nil {
			t.Errorf("repository %d: %v: %s", i, err, out)
		}
	}
	if refs := c.retarget(h, "blog").refs(); !strings.Contains(refs, old+"\trefs/heads/again") {
		t.Errorf("the pushed branch is missing:\n%s", refs)
	}
}

func TestPaasTomlTurnsGitRetentionOff(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	c.commit(map[string]string{"Procfile": "web: ok\n", "paas.toml": "git_retention_days = 0\n"})
	c.must("push", "paas", "main")
	c.commit(nil)
	c.must("push", "paas", "main:idle")
	h.expireBranches(0, 1000, 2000)
	h.collectLater()
	if due, _ := git.CollectionDue(h.server.Components().Git.Repositories().Path(cluster.AppKey("blog"))); !due {
		t.Error("the repository was collected")
	}
	if refs := c.refs(); !strings.Contains(refs, "refs/heads/idle") {
		t.Errorf("refs: %s", refs)
	}
}
