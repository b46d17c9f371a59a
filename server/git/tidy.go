package git

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// BeginWrite registers a git process that may create lock files or temporary files in repo. Call end once the process
// has exited. The last writer to end calls Tidy, so leftovers of a killed process do not stay, and the files of a running
// one are not removed.
func (r *Repositories) BeginWrite(repo string) (end func()) {
	r.writersMu.Lock()
	defer r.writersMu.Unlock()
	r.writers[repo]++
	return func() {
		r.writersMu.Lock()
		defer r.writersMu.Unlock()
		r.writers[repo]--
		if r.writers[repo] > 0 {
			return
		}
		delete(r.writers, repo)
		if err := Tidy(repo); err != nil {
			r.log.Warn("failed to clean up a repository; the next write will retry", "repository", repo, "err", err)
		}
	}
}

// write is Output for a command that may create lock files or temporary files.
func (r *Repositories) write(ctx context.Context, repo string, input []string, args ...string) error {
	defer r.BeginWrite(repo)()
	_, err := r.Output(ctx, repo, input, args...)
	return err
}

// Tidy removes the lock files and temporary files of a git process that was killed. They would make every later push,
// ref update or gc fail. Nothing may write to repo meanwhile.
func Tidy(repo string) error {
	var left []string
	for _, pattern := range []string{
		"objects/tmp_objdir-incoming-*", "objects/incoming-*", // the quarantine; git before 2.35 uses the second
		"*.lock", "packed-refs.new", "objects/*.lock", "objects/info/*.lock",
		"objects/pack/tmp_*",  // partial packs and indexes
		"objects/pack/.tmp-*", // gc deletes the old packs only after it has renamed all of these
	} {
		found, err := filepath.Glob(filepath.Join(repo, pattern))
		if err != nil {
			return err
		}
		left = append(left, found...)
	}
	err := filepath.WalkDir(filepath.Join(repo, "refs"), func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".lock") { // not a valid ref name
			left = append(left, path)
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a partly created repository
		return fmt.Errorf("find temporary files of git: %w", err)
	}
	for _, path := range left {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("remove temporary files of git: %w", err)
		}
	}
	return nil
}
