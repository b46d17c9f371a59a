package sources

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"

	"paas/cluster"
	"paas/server/control"
	"paas/server/git"
)

const (
	codeLFS     = "source.lfs"
	maxLFSFiles = 50_000
)

// lfsFile is a pointer with its path in the source tree.
type lfsFile struct {
	git.Pointer
	name string
}

func (f lfsFile) failure() *cluster.Error {
	return cluster.Errorf(cluster.KindBuildFailed, codeLFS, "cannot fetch Git LFS file %.200s", control.PlainLine(f.name)).
		WithHint("upload missing files with git lfs push --all; to build without a file, add it to lfs.fetchexclude in .lfsconfig")
}

// fetchLFS brings the LFS objects that the app needs of a commit into c, and returns them by their paths in the commit.
func (w *treeWalk) fetchLFS(ctx context.Context, c *clone, commit, prefix string) (map[string]git.Pointer, error) {
	if w.keepPointers {
		return nil, nil
	}
	pointers, err := c.repos.Pointers(ctx, c.path, commit)
	if err != nil || len(pointers) == 0 {
		return nil, err
	}
	include, exclude := c.lfsFilter(ctx, commit, "lfs.fetchinclude"), c.lfsFilter(ctx, commit, "lfs.fetchexclude")
	maps.DeleteFunc(pointers, func(name string, _ git.Pointer) bool {
		return !within(w.folder, prefix+name) || include != nil && !include(name) || exclude != nil && exclude(name)
	})
	var missing []lfsFile
	needed := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(pointers)) {
		f := lfsFile{pointers[name], prefix + name}
		w.lfsFiles++
		if w.lfsFiles > maxLFSFiles || f.Bytes > git.MaxLFSBytes-w.lfsBytes {
			return nil, f.failure().Because("the limits of a build are %d LFS files and %d GiB", maxLFSFiles, git.MaxLFSBytes>>30)
		}
		if !needed[f.ID] && !git.HasLFS(c.path, f.ID) {
			missing = append(missing, f)
		}
		needed[f.ID], w.lfsBytes = true, w.lfsBytes+f.Bytes
	}
	if len(missing) == 0 {
		return pointers, nil
	}
	if err := c.evictLFS(needed, git.MaxLFSBytes-w.lfsBytes); err != nil {
		return nil, fmt.Errorf("evict cached LFS files: %w", err)
	}
	return pointers, c.downloadLFS(ctx, missing)
}

// lfsFilter returns a matcher for the comma-separated patterns of a key in .lfsconfig, or nil if it has no valid ones.
func (c *clone) lfsFilter(ctx context.Context, commit, key string) func(name string) bool {
	list, _ := c.output(ctx, "config", "--no-includes", "--blob", commit+":.lfsconfig", "--get", key) // both are optional
	var patterns []string
	for p := range strings.SplitSeq(list, ",") {
		if p = strings.TrimSuffix(strings.TrimSpace(p), "/"); strings.Contains(p, "/") {
			patterns = append(patterns, strings.TrimPrefix(p, "/"))
		} else if p != "" { // as in .gitignore
			patterns = append(patterns, "**/"+p)
		}
	}
	m, err := patternmatcher.New(patterns)
	if err != nil || len(patterns) == 0 {
		return nil
	}
	return func(name string) bool {
		matched, _ := m.MatchesOrParentMatches(name) // a malformed pattern matches nothing
		return matched
	}
}

// evictLFS deletes the objects that are not needed, as far as they exceed spareBytes.
func (c *clone) evictLFS(needed map[string]bool, spareBytes int64) error {
	all, err := git.ListLFS(c.path)
	for _, p := range all {
		if needed[p.ID] {
			continue
		}
		if spareBytes -= p.Bytes; spareBytes < 0 && err == nil {
			err = git.RemoveLFS(c.path, p.ID)
		}
	}
	return err
}

// archiveLFS writes a fetched object in place of its pointer, whose header is h.
func (c *clone) archiveLFS(out *tar.Writer, h *tar.Header, p git.Pointer) error {
	object, err := git.OpenLFS(c.path, p.ID)
	if err != nil {
		return fmt.Errorf("open LFS file: %w", err)
	}
	defer object.Close()
	if info, err := object.Stat(); err == nil && info.Size() != p.Bytes {
		return lfsFile{p, h.Name}.failure().Because("it has %d bytes, but its pointer declares %d", info.Size(), p.Bytes)
	}
	h.Size = p.Bytes
	if err := out.WriteHeader(h); err != nil {
		return err
	}
	_, err = io.Copy(out, object)
	return err
}
