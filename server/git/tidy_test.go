package git

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"paas/cluster"
)

// needCompaction adds enough packs for Compact to run gc, which then runs script as its pre-auto-gc hook.
func (h *history) needCompaction(script string) {
	for i := range ManyPacks + 1 {
		h.branch(fmt.Sprint("b", i))
	}
	h.check(os.WriteFile(filepath.Join(h.hooks, "pre-auto-gc"), []byte("#!/bin/sh\n"+script+"\n"), 0o700))
}

func (h *history) deleteBranch(name string) error {
	move := cluster.RefMove{Name: "refs/heads/" + name, Old: h.git(nil, "rev-parse", name)}
	return h.MoveRefs(h.Context(), h.repo, []cluster.RefMove{move})
}

func TestKilledCompactLeavesNoLock(t *testing.T) {
	h := newHistory(t)
	h.needCompaction(`: >"$GIT_DIR/packed-refs.lock"; kill -KILL $PPID`)
	if err := h.Compact(t.Context(), h.repo); err == nil {
		t.Fatal("gc was not killed")
	}
	h.check(h.deleteBranch("b0"))
}

func TestKilledGitLeavesNoChild(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	repos := New(t.TempDir(), t.TempDir(), slog.New(slog.DiscardHandler))
	cmd := repos.Command(t.Context(), nil, "-c", "alias.die=!kill -KILL $PPID; sleep 30; echo survived", "die")
	cmd.Stdout = w
	if err := errors.Join(Run(t.Context(), cmd), w.Close()); err == nil {
		t.Fatal("git was not killed")
	}
	if out, err := io.ReadAll(r); len(out) > 0 || err != nil {
		t.Errorf("the child wrote %q, %v", out, err)
	}
}

func TestRefUpdateRecoversFromAStaleLock(t *testing.T) {
	h := newHistory(t)
	h.branch("old")
	h.check(os.WriteFile(filepath.Join(h.repo, "refs", "heads", "old.lock"), nil, 0o600))
	if err := h.deleteBranch("old"); err == nil {
		t.Fatal("git ignored the lock")
	}
	h.check(h.deleteBranch("old"))
}

func TestCleanupWaitsForARunningCompact(t *testing.T) {
	h := newHistory(t)
	pipe := filepath.Join(h.hooks, "pipe")
	h.check(syscall.Mkfifo(pipe, 0o600))
	h.needCompaction("cat '" + pipe + "'")
	done, running := make(chan error, 1), make(chan *os.File, 1)
	go func() { done <- h.Compact(t.Context(), h.repo) }()
	go func() {
		w, _ := os.OpenFile(pipe, os.O_WRONLY, 0) // blocks until the hook runs; Close reports a failure
		running <- w
	}()
	var hook *os.File
	select {
	case hook = <-running:
	case err := <-done:
		t.Fatalf("gc ended without running its hook: %v", err)
	}

	ofGC := filepath.Join(h.repo, "objects", "pack", ".tmp-1-pack")
	ofPush := filepath.Join(h.repo, "refs", "heads", "new.lock")
	endPush := h.BeginWrite(h.repo)
	h.check(os.WriteFile(ofGC, nil, 0o600))
	h.check(os.WriteFile(ofPush, nil, 0o600))
	endPush()
	if _, err := os.Stat(ofGC); err != nil {
		t.Errorf("the push removed a file of gc: %v", err)
	}

	h.check(hook.Close())
	h.check(<-done)
	if _, err := os.Stat(ofPush); err == nil {
		t.Error("the lock of the killed push is still there after gc")
	}
}
