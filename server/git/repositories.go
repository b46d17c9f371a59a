package git

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
)

// Repositories are the bare repositories of one server, one for each app. It is safe for concurrent use.
type Repositories struct {
	dir   string
	hooks string
	log   *slog.Logger

	mu sync.Mutex // held while repositories are made or removed

	lfsMu sync.Mutex // held while an LFS object is marked as used, or deleted as unused

	gcMu sync.Mutex // held while Collect or Compact runs git gc

	writersMu sync.Mutex
	writers   map[string]int // running git processes by repository; see BeginWrite
}

// New returns the repositories in dir, which holds KEY.git for each app. hooks is git's core.hooksPath; see LinkHook.
func New(dir, hooks string, log *slog.Logger) *Repositories {
	return &Repositories{dir: dir, hooks: hooks, log: log, writers: map[string]int{}}
}

// bornFile holds the creation time of a repository's app, so that a new app with the same name inherits no objects.
const bornFile = "paas-app-created"

// Open returns the path of the app's repository, and creates it if necessary.
func (r *Repositories) Open(ctx context.Context, app *cluster.App) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	dir := r.Path(app.Key())
	text, err := os.ReadFile(filepath.Join(dir, bornFile))
	if err == nil && string(text) == bornText(app.CreatedAt) {
		return dir, r.repairHead(dir, headOf(app))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a read error is no reason to start from scratch
		return "", fmt.Errorf("open repository of %s: %w", app.Name, err)
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", fmt.Errorf("remove old repository: %w", err)
	}
	return dir, r.Initialize(ctx, dir, app)
}

// Initialize makes an empty repository of app at dir.
func (r *Repositories) Initialize(ctx context.Context, dir string, app *cluster.App) error {
	// An empty template leaves out sample hooks and the host's files.
	if out, err := r.Command(ctx, nil, "init", "--quiet", "--bare", "--template=", "--", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("create repository of %s: %w: %s", app.Name, err, format.PlainText(string(out)))
	}
	if err := r.repairHead(dir, headOf(app)); err != nil { // git init learned --initial-branch with 2.28
		return err
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return fmt.Errorf("protect repository of %s: %w", app.Name, err)
	}
	if err := syncTree(dir); err != nil { // git init does not sync, and a power loss can leave HEAD empty
		return fmt.Errorf("create repository of %s: %w", app.Name, err)
	}
	return atomicfile.Write(filepath.Join(dir, bornFile), []byte(bornText(app.CreatedAt)), 0o600)
}

// Path returns the path of an app's repository, which need not exist. The key must be valid.
func (r *Repositories) Path(app cluster.AppKey) string {
	return filepath.Join(r.dir, string(app)+".git")
}

// Belongs reports whether repo exists and belongs to the app that was created at born.
func Belongs(repo string, born time.Time) bool {
	text, err := os.ReadFile(filepath.Join(repo, bornFile))
	return err == nil && string(text) == bornText(born)
}

func bornText(at time.Time) string { return at.UTC().Format(time.RFC3339Nano) }

// headOf returns the branch that a clone checks out.
func headOf(app *cluster.App) string { return cmp.Or(app.DeployBranch, "main") }

// repairHead sets a repository's HEAD. git does not recognize a repository whose HEAD is missing or empty, although its
// content is intact.
func (r *Repositories) repairHead(dir, branch string) error {
	file, want := filepath.Join(dir, "HEAD"), "ref: refs/heads/"+branch+"\n"
	now, err := os.ReadFile(file)
	if err == nil && string(now) == want {
		return nil
	}
	if len(now) == 0 {
		r.log.Warn("repaired a repository's missing HEAD", "app", strings.TrimSuffix(filepath.Base(dir), ".git"))
	}
	if err := atomicfile.Write(file, []byte(want), 0o600); err != nil {
		return fmt.Errorf("repair repository: %w", err)
	}
	return nil
}

// syncTree makes all files below dir, and their names, durable.
func syncTree(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return atomicfile.SyncDir(path) // files are opened and synced the same way
	})
}

// Sweep removes the repositories of destroyed apps. It calls gone after it has listed them, so each app was created
// before the call.
func (r *Repositories) Sweep(gone func(cluster.AppKey) bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	entries, err := os.ReadDir(r.dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		if gone(cluster.AppKey(strings.TrimSuffix(e.Name(), ".git"))) {
			errs = append(errs, os.RemoveAll(filepath.Join(r.dir, e.Name())))
		}
	}
	return errors.Join(errs...)
}

// Replace moves repo to old, and fresh to repo.
func (r *Repositories) Replace(repo, fresh, old string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := os.Rename(repo, old); err != nil {
		return fmt.Errorf("move corrupt repository aside: %w", err)
	}
	if err := os.Rename(fresh, repo); err != nil {
		return fmt.Errorf("install repository copy: %w", err)
	}
	return atomicfile.SyncDir(r.dir)
}

// ManyPacks is git's own limit: gc --auto does nothing below.
const ManyPacks = 50

// Compact repacks a repository that has many packs. Each copy from another server adds a pack, often with duplicate
// objects. On the leader, pushes do this (receive.autogc).
func (r *Repositories) Compact(ctx context.Context, repo string) error {
	packs, err := filepath.Glob(filepath.Join(repo, "objects", "pack", "*.pack"))
	if err != nil || len(packs) <= ManyPacks {
		return err
	}
	if !r.gcMu.TryLock() {
		return nil // a collection may take long, and the next copy calls Compact again
	}
	defer r.gcMu.Unlock()
	return r.write(ctx, repo, nil, "gc", "--auto", "--quiet")
}

// LinkHook makes the pre-receive hook in the directory hooks a symbolic link to this program, which recognizes the hook
// by its name. No shell is involved.
func LinkHook(hooks, binary string) error {
	link := filepath.Join(hooks, "pre-receive")
	if now, err := os.Readlink(link); err == nil && now == binary {
		return nil
	}
	if err := os.Remove(link); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("link git hook: %w", err)
	}
	if err := os.Symlink(binary, link); err != nil {
		return fmt.Errorf("link git hook: %w", err)
	}
	return nil
}
