package git

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
)

// A collection sets the modification time of everything that is in use to the present. It deletes what is unused and
// older than the previous collection, and so was not in use then either. The first collection deletes nothing.
const (
	// CollectInterval is the time between two collections, and so the least time for which unused objects stay.
	CollectInterval = 30 * 24 * time.Hour
	// collectedFile has the start of the last collection as its modification time.
	collectedFile = "paas-collected"
	// clockSlack covers coarse file times and small corrections of the clock.
	clockSlack = time.Hour
	// keepAll is an expiry date at which git deletes nothing. With "never", it would still forget that unreachable
	// commits are shallow, which makes them look corrupt.
	keepAll = "1990-01-01 00:00:00 +0000"
)

// lastCollection returns the zero time if there was none.
func lastCollection(repo string) (time.Time, error) {
	info, err := os.Stat(filepath.Join(repo, collectedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("read the time of the last collection: %w", err)
	}
	return info.ModTime(), nil
}

// CollectionDue reports whether CollectInterval has passed since the last collection.
func CollectionDue(repo string) (bool, error) {
	last, err := lastCollection(repo)
	return err == nil && time.Since(last) >= CollectInterval, err
}

// Collect deletes the objects that neither a ref nor a commit in keep has needed since the previous collection, and the
// LFS objects to which no object has pointed since then. It returns the number of deleted LFS objects. Nothing else may
// write to the repository meanwhile.
func (r *Repositories) Collect(ctx context.Context, repo string, keep []string) (deletedLFS int, err error) {
	began := time.Now()
	last, err := lastCollection(repo)
	if err != nil {
		return 0, err
	}
	cutoff, expiry := time.Time{}, keepAll
	if !last.IsZero() {
		cutoff = last.Add(-clockSlack)
		expiry = cutoff.UTC().Format("2006-01-02 15:04:05 +0000")
	}
	if err := r.gc(ctx, repo, keep, expiry); err != nil {
		return 0, err
	}
	if err := touchPacks(repo); err != nil {
		return 0, fmt.Errorf("mark packs as used: %w", err)
	}
	if UsesLFS(repo) {
		if deletedLFS, err = r.collectLFS(ctx, repo, cutoff); err != nil {
			return deletedLFS, fmt.Errorf("collect LFS files: %w", err)
		}
	}
	marker := filepath.Join(repo, collectedFile)
	if err := atomicfile.Write(marker, nil, 0o600); err != nil {
		return deletedLFS, fmt.Errorf("record collection: %w", err)
	}
	return deletedLFS, os.Chtimes(marker, began, began)
}

// gc runs git gc with a temporary ref for each commit in keep. Commits that the repository lacks are skipped: they may
// come from a Git source or from another app. After a crash the refs are removed like any that the state lacks.
func (r *Repositories) gc(ctx context.Context, repo string, keep []string, expiry string) error {
	r.gcMu.Lock()
	defer r.gcMu.Unlock()
	var create, remove []cluster.RefMove
	for _, commit := range keep {
		if r.Complete(ctx, repo, []string{commit}) {
			name := "refs/paas/keep/" + commit
			create = append(create, cluster.RefMove{Name: name, New: commit})
			remove = append(remove, cluster.RefMove{Name: name, Old: commit})
		}
	}
	if err := r.MoveRefs(ctx, repo, create); err != nil {
		return err
	}
	err := r.write(ctx, repo, nil, "gc", "--quiet", "--prune="+expiry)
	return errors.Join(err, r.MoveRefs(ctx, repo, remove))
}

// touchPacks marks the packs of reachable objects as used, because git may leave an unchanged pack alone. A cruft pack
// has a time for each of its objects.
func touchPacks(repo string) error {
	packs, err := filepath.Glob(filepath.Join(repo, "objects", "pack", "pack-*.pack"))
	for _, pack := range packs {
		if _, noCruft := os.Stat(strings.TrimSuffix(pack, ".pack") + ".mtimes"); noCruft != nil {
			err = errors.Join(err, touch(pack))
		}
	}
	return err
}

func touch(path string) error {
	now := time.Now()
	return os.Chtimes(path, now, now)
}

// UseLFS reports whether a repository has an LFS object, and protects it from the next collection. id must be valid.
func (r *Repositories) UseLFS(repo, id string) bool {
	r.lfsMu.Lock()
	defer r.lfsMu.Unlock()
	return touch(lfsPath(repo, id)) == nil
}

// ListUsedLFS is ListLFS without the objects that the last collection found unused. Servers collect at different times,
// and would otherwise copy those back from each other for ever.
func ListUsedLFS(repo string) ([]Pointer, error) {
	last, err := lastCollection(repo)
	if err != nil {
		return nil, err
	}
	return listLFS(repo, last.Add(-clockSlack))
}

func (r *Repositories) collectLFS(ctx context.Context, repo string, cutoff time.Time) (deleted int, err error) {
	used, err := r.pointers(ctx, repo)
	if err != nil {
		return 0, err
	}
	all, err := ListLFS(repo)
	if err != nil {
		return 0, err
	}
	r.lfsMu.Lock()
	defer r.lfsMu.Unlock()
	for _, file := range all {
		path := lfsPath(repo, file.ID)
		info, err := os.Stat(path)
		switch {
		case err != nil:
		case used[file.ID] || cutoff.IsZero(): // the first collection starts the grace period
			err = touch(path)
		case info.ModTime().Before(cutoff):
			err = os.Remove(path)
			deleted++
		}
		if err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// pointerIDRE finds the ID in a pointer of any version of git-lfs. A false match only keeps a file.
var pointerIDRE = cluster.Pattern(`sha256:([0-9a-f]{64})`)

// pointers returns the IDs of the LFS objects that any blob points to, whether the blob is reachable or not.
func (r *Repositories) pointers(ctx context.Context, repo string) (map[string]bool, error) {
	var small []string
	err := r.scan(ctx, repo, nil, func(line string) {
		if f := strings.Fields(line); len(f) == 3 && f[1] == "blob" {
			if size, err := strconv.Atoi(f[2]); err != nil || size <= maxPointerBytes {
				small = append(small, f[0])
			}
		}
	}, "cat-file", "--batch-check", "--batch-all-objects")
	if err != nil {
		return nil, err
	}
	ids := map[string]bool{}
	return ids, r.scan(ctx, repo, strings.NewReader(strings.Join(small, "\n")+"\n"), func(line string) {
		for _, match := range pointerIDRE().FindAllStringSubmatch(line, -1) {
			ids[match[1]] = true
		}
	}, "cat-file", "--batch")
}

// scan runs a git command, and calls each for every line of its output. It fails if git reports any problem, because
// the output may then be incomplete.
func (r *Repositories) scan(ctx context.Context, repo string, in io.Reader, each func(string), args ...string) error {
	cmd := r.Command(ctx, []string{"GIT_DIR=" + repo}, args...)
	out, w := io.Pipe()
	var stderr strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, w, &stderr
	done := make(chan error, 1)
	go func() {
		done <- Run(ctx, cmd)
		_ = w.Close() // it cannot fail
	}()
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		each(lines.Text())
	}
	_ = out.Close() // ends git if the scanner has failed
	if err := errors.Join(lines.Err(), <-done); err != nil || stderr.Len() > 0 {
		return errors.Join(fmt.Errorf("git %s: %.300s", args[0], format.PlainText(stderr.String())), err)
	}
	return nil
}
