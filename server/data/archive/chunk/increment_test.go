package chunk

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"paas/agent/snapshot"
	"paas/api/increment"
	"paas/internal/testutil/await"
)

type tally struct{ expected, got int64 }

func (m *tally) Expect(n int64) { m.expected = n }
func (m *tally) Add(n int64)    { m.got += n }

// backUpFiles makes a backup with the node's real code. It calls meanwhile just before the freeze.
func (s *shelf) backUpFiles(dir string, meanwhile func()) (m *Manifest, sent tally) {
	m = s.write(func(w *Writer) error {
		var output bytes.Buffer
		x, out := w.Increment(context.Background()), bufio.NewWriter(&output)
		err := snapshot.WriteIncrement(out, x.Keys(), dir, func(rest func() error) error {
			meanwhile()
			return rest()
		})
		return errors.Join(err, out.Flush(), x.Receive(&output, &sent))
	})
	return m, sent
}

// memoryDir avoids a sync of the whole disk for each backup.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "paas-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func describe(t rapid.TB, dir string) map[string]string {
	all := map[string]string{}
	if err := filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		var content []byte
		if info.Mode().IsRegular() {
			content, err = os.ReadFile(name)
		}
		target, _ := os.Readlink(name)
		all[name[len(dir):]] = fmt.Sprintf("%v %d %d %q %.8x", info.Mode(), info.ModTime().UnixNano(),
			info.Sys().(*syscall.Stat_t).Nlink, target, sha256.Sum256(content))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func (s *shelf) wantFiles(m *Manifest, temp string, want map[string]string) {
	s.t.Helper()
	dir, _ := os.MkdirTemp(temp, "")
	defer os.RemoveAll(dir)
	tar, err := s.read(m)
	if err := errors.Join(err, snapshot.Extract(dir, bytes.NewReader(tar))); err != nil {
		s.t.Fatal(err)
	}
	if got := describe(s.t, dir); !maps.Equal(got, want) {
		s.t.Fatalf("restored\n%q, want\n%q", got, want)
	}
}

// aCentury takes a bubble's clock past the change times of real files.
const aCentury = 100 * 365 * 24 * time.Hour

// changeFiles makes random changes, some of which fail. Each gets its own time, which the kernel's clock does not promise.
func changeFiles(t *rapid.T, dir string, clock *int64) {
	name := rapid.Custom(func(t *rapid.T) string {
		return filepath.Join(dir, filepath.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "é\n"}), 1, 2).Draw(t, "path")...))
	})
	for range rapid.IntRange(0, 8).Draw(t, "changes") {
		*clock++
		switch at := name.Draw(t, "name"); rapid.IntRange(0, 7).Draw(t, "change") {
		case 0, 1:
			size := rapid.SampledFrom([]int{700, 0, 512, 3000, increment.LargeBytes}).Draw(t, "size")
			_, _ = os.WriteFile(at, noise(byte(*clock), size), 0o644), os.Chtimes(at, time.Time{}, time.Unix(*clock, 5))
		case 2:
			_ = os.Mkdir(at, 0o750)
		case 3:
			_ = os.Rename(at, name.Draw(t, "to"))
		case 4:
			if info, err := os.Lstat(at); err == nil && info.Mode().IsRegular() {
				_ = os.Link(at, name.Draw(t, "to"))
			}
		case 5:
			_ = os.RemoveAll(at)
		case 6:
			_ = os.Symlink("nowhere/at all", at)
		default:
			_ = os.Chmod(at, 0o711|fs.ModeSticky)
		}
	}
}

func TestEachIncrementRestoresTheFilesAtItsFreeze(t *testing.T) {
	temp := memoryDir(t)
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			dir, _ := os.MkdirTemp(temp, "")
			defer os.RemoveAll(dir)
			s, clock, settled := newShelf(t), new(int64), rapid.IntRange(0, 2).Draw(t, "first backup with settled files")
			for i := range 4 {
				if i == settled {
					time.Sleep(aCentury)
				}
				changeFiles(t, dir, clock)
				m, _ := s.backUpFiles(dir, func() { changeFiles(t, dir, clock) })
				s.wantFiles(m, temp, describe(t, dir))
				if rapid.IntRange(0, 3).Draw(t, "lose a pack") == 3 {
					s.packs[m.Packs[rapid.IntRange(0, 3).Draw(t, "pack")%len(m.Packs)].Name] = nil
				}
			}
		})
	})
}

func TestUnchangedFilesAreNotReadAndRenamedOnesAreNotStoredAgain(t *testing.T) {
	dir, temp := memoryDir(t), memoryDir(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(aCentury)
		s, err := newShelf(t), os.WriteFile(dir+"/large", noise(0, 2<<20), 0o600)
		for i := range 200 {
			err = errors.Join(err, os.WriteFile(dir+"/"+strconv.Itoa(i), noise(byte(i+1), 1024), 0o600))
		}
		s.backUpFiles(dir, func() {})
		for day := range 2 * maxSmallPacks {
			err = errors.Join(err, os.WriteFile(dir+"/"+strconv.Itoa(day*3), noise(byte(day), 512), 0o600))
			if _, sent := s.backUpFiles(dir, func() {}); day < maxSmallPacks && (sent != tally{512, 512} || s.added > 1500) {
				t.Fatalf("for 512 bytes, the node sent %+v and the leader stored %d", sent, s.added)
			}
		}
		err = errors.Join(err, os.Rename(dir+"/large", dir+"/renamed"))
		m, _ := s.backUpFiles(dir, func() {})
		if err != nil || s.added > 100<<10 || len(m.Packs) > maxSmallPacks+2 {
			t.Errorf("a rename stored %d bytes, and needs %d packs: %v", s.added, len(m.Packs), err)
		}
		s.wantFiles(m, temp, describe(t, dir))
		files := m.Data[1 : len(m.Data)-1] // the end of the tar shares a chunk with the directories
		if !slices.IsSortedFunc(files, func(a, b Extent) int { return int(a.Chunk) - int(b.Chunk) }) {
			t.Error("a restore returns to a chunk that it has left")
		}
	})
}

func TestAChangeThatKeepsSizeAndTimeIsBackedUp(t *testing.T) {
	s, dir := newShelf(t), memoryDir(t)
	for _, content := range []string{"old", "new"} {
		if err := errors.Join(os.WriteFile(dir+"/f", []byte(content), 0o600), os.Chtimes(dir+"/f", time.Time{}, time.Unix(1, 0))); err != nil {
			t.Fatal(err)
		}
		await.True(t, "the file is no longer read", func() bool {
			m, sent := s.backUpFiles(dir, func() {})
			s.wantFiles(m, memoryDir(t), describe(t, dir))
			return sent.got == 0
		})
	}
}

func FuzzTheOutputOfANodeIsStoredOrRefused(f *testing.F) {
	var output bytes.Buffer
	out := bufio.NewWriter(&output)
	_ = increment.Write(out, increment.Record{Kind: increment.Entry, M: 1, N: 2})
	_, _ = out.WriteString("abc")
	_ = errors.Join(increment.Write(out, increment.Record{Kind: increment.Use, N: 1}),
		increment.Write(out, increment.Record{Kind: increment.End}), out.Flush())
	f.Add(output.Bytes())
	f.Add(output.Bytes()[:output.Len()-1])
	f.Fuzz(func(t *testing.T, output []byte) {
		s := newShelf(t)
		m, err := Write(t.Context(), s.config(), func(w *Writer) error {
			return w.Increment(t.Context()).Receive(bytes.NewReader(output), &tally{})
		})
		if err == nil {
			if _, err := s.read(m); err != nil {
				t.Error(err)
			}
		}
	})
}
