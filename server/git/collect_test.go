package git

import (
	"crypto/sha1"
	"encoding/binary"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/atomicfile"
)

// history is a real repository whose files can be made older.
type history struct {
	*testing.T
	*Repositories
	repo string
}

func newHistory(t *testing.T) *history {
	t.Parallel()
	h := &history{T: t, Repositories: New(t.TempDir(), t.TempDir(), slog.New(slog.DiscardHandler))}
	var err error
	h.repo, err = h.Open(t.Context(), &cluster.App{Name: "blog"})
	h.check(err)
	return h
}

func (h *history) check(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *history) git(input []string, args ...string) string {
	h.Helper()
	out, err := h.Output(h.Context(), h.repo, input, args...)
	h.check(err)
	return strings.TrimSpace(out)
}

// branch adds a pack with a root commit that has one LFS file, as a push does.
func (h *history) branch(name string) (commit, lfs string) {
	lfs, pointer := pointerOf(name)
	h.check(StoreLFS(h.repo, h.TempDir(), lfs, strings.NewReader(name)))
	h.git([]string{"commit refs/heads/" + name, "committer T <t@example.com> 1 +0000", "data 0", "M 644 inline file",
		fmt.Sprint("data ", len(pointer)), pointer}, "-c", "fastimport.unpackLimit=0", "fast-import", "--quiet")
	return h.git(nil, "rev-parse", name), lfs
}

// age moves the times of all files into the past.
func (h *history) age(d time.Duration) {
	h.check(filepath.Walk(h.repo, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		if strings.HasSuffix(path, ".mtimes") {
			h.ageCruft(path, d)
		}
		return os.Chtimes(path, time.Time{}, info.ModTime().Add(-d))
	}))
}

// ageCruft changes the times of the objects in a cruft pack; see gitformat-pack(5).
func (h *history) ageCruft(path string, d time.Duration) {
	data, err := os.ReadFile(path)
	h.check(err)
	for at := range slices.Chunk(data[12:len(data)-2*sha1.Size], 4) {
		binary.BigEndian.PutUint32(at, binary.BigEndian.Uint32(at)-uint32(d.Seconds()))
	}
	sum := sha1.Sum(data[:len(data)-sha1.Size])
	copy(data[len(data)-sha1.Size:], sum[:])
	h.check(atomicfile.Write(path, data, 0o600))
}

func (h *history) nextMonth(keep ...string) {
	h.Helper()
	h.age(CollectInterval)
	if due, err := CollectionDue(h.repo); !due {
		h.Fatalf("no collection is due: %v", err)
	}
	_, err := h.Collect(h.Context(), h.repo, keep)
	h.check(err)
	h.git(nil, "fsck", "--full", "--no-dangling")
}

func (h *history) want(when, commit, lfs string, hasCommit, hasLFS bool) {
	h.Helper()
	if c, l := h.Complete(h.Context(), h.repo, []string{commit}), HasLFS(h.repo, lfs); c != hasCommit || l != hasLFS {
		h.Errorf("%s: has the commit: %t, has the LFS file: %t", when, c, l)
	}
}

func TestUnusedObjectsAreDeletedAfterAGracePeriod(t *testing.T) {
	h := newHistory(t)
	main, mainLFS := h.branch("main")
	commit, lfs := h.branch("old")
	h.nextMonth()
	h.git(nil, "branch", "-D", "old")
	h.nextMonth()
	h.want("just after the deletion", commit, lfs, true, true)
	h.nextMonth()
	h.want("a month later", commit, lfs, false, true)
	if used, err := ListUsedLFS(h.repo); err != nil || len(used) != 1 || used[0].ID != mainLFS {
		t.Errorf("offered to other servers: %v, %v", used, err)
	}
	h.nextMonth()
	h.want("two months later", commit, lfs, false, false)
	h.want("main", main, mainLFS, true, true)
	if due, err := CollectionDue(h.repo); due || err != nil {
		t.Errorf("due just after a collection: %t, %v", due, err)
	}
}

func TestFirstCollectionAndAutomaticGCDeleteNothing(t *testing.T) {
	h := newHistory(t)
	h.branch("main")
	commit, lfs := h.branch("old")
	h.git(nil, "branch", "-D", "old")
	h.age(12 * CollectInterval)
	h.git(nil, "gc", "--quiet")
	h.nextMonth()
	h.want("after an upgrade", commit, lfs, true, true)
}

func TestCommitsInUseOutliveTheirBranch(t *testing.T) {
	h := newHistory(t)
	main, _ := h.branch("main")
	commit, lfs := h.branch("released")
	h.check(SetShallow(h.repo, []string{commit}))
	h.git(nil, "branch", "-D", "released")
	h.git(nil, "gc", "--quiet") // as after a push; it must not forget that the commit is shallow
	for range 3 {
		h.nextMonth(main, commit, strings.Repeat("1", 40))
	}
	h.want("while it is in use", commit, lfs, true, true)
	if refs := h.git(nil, "for-each-ref", "--format=%(refname)"); refs != "refs/heads/main" {
		t.Errorf("refs: %s", refs)
	}
	if ends, err := Shallow(h.repo); err != nil || !slices.Equal(ends, []string{commit}) {
		t.Errorf("shallow commits: %v, %v", ends, err)
	}
	h.nextMonth()
	h.want("just after its last use", commit, lfs, true, true)
	h.nextMonth()
	h.want("a month later", commit, lfs, false, true)
}

// git-lfs uploads its files, or learns that they are there, before git pushes the commits.
func TestLFSFilesOfAnUnfinishedPushStay(t *testing.T) {
	h := newHistory(t)
	store := func(text string) string {
		id, _ := pointerOf(text)
		h.check(StoreLFS(h.repo, t.TempDir(), id, strings.NewReader(text)))
		return id
	}
	found, forgotten := store("found"), store("forgotten")
	h.nextMonth()
	h.nextMonth()
	uploaded := store("uploaded")
	h.UseLFS(h.repo, found)
	h.nextMonth()
	if !HasLFS(h.repo, found) || !HasLFS(h.repo, uploaded) || HasLFS(h.repo, forgotten) {
		left, err := ListLFS(h.repo)
		t.Errorf("left: %v, %v; want %s and %s", left, err, found, uploaded)
	}
}

// The files are those that git 2.39 leaves when gc or maintenance is killed before a call of rename or unlink.
func TestRepositoryRecoversFromAKilledGC(t *testing.T) {
	for _, file := range []string{"packed-refs.lock", "packed-refs.new", "objects/info/commit-graph.lock",
		"objects/maintenance.lock", "objects/pack/tmp_pack_a1B2c3",
		"objects/pack/.tmp-1-pack-" + strings.Repeat("1", 40) + ".pack"} {
		t.Run(file, func(t *testing.T) {
			h := newHistory(t)
			main, lfs := h.branch("main")
			h.branch("old")
			path := filepath.Join(h.repo, file)
			h.check(os.WriteFile(path, nil, 0o600))
			h.check(Tidy(h.repo)) // as when the server starts
			h.git(nil, "branch", "-D", "old")
			h.nextMonth(main)

			h.check(os.WriteFile(path, nil, 0o600)) // only git was killed
			if _, err := h.Collect(h.Context(), h.repo, nil); err != nil {
				h.nextMonth(main)
			}
			h.want("main", main, lfs, true, true)
			if _, err := os.Stat(path); err == nil {
				t.Error("the file is still there")
			}
		})
	}
}
