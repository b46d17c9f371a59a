package cache

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

func entryOf(t testing.TB, body string, fields ...string) *Entry {
	e := NewEntry(responseHead(t, "200 OK", fields...), request(), Freshness{Born: time.Now(), Fresh: time.Hour}, "now")
	e.Complete([]byte(body))
	return e
}

// TestStoreKeepsItsLimit: whatever is done, and in which order.
func TestStoreKeepsItsLimit(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := NewStore(64<<10, nil)
		reserved := []int64{}
		for i := range rapid.IntRange(1, 200).Draw(rt, "steps") {
			scope := Scope{cluster.AppName(rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "app")),
				int64(rapid.IntRange(1, 2).Draw(rt, "edition")), Shared}
			key := fmt.Sprintf("https://x/%d", rapid.IntRange(0, 9).Draw(rt, "key"))
			switch rapid.IntRange(0, 9).Draw(rt, "step") {
			default:
				s.Put(scope, key, entryOf(t, string(make([]byte, rapid.IntRange(0, 9000).Draw(rt, "size")))))
			case 1:
				if e := s.Find(scope, []byte(key), request()); e != nil {
					s.Grow(e, 500)
				}
			case 2:
				s.Forget(scope, []byte(key))
			case 3:
				s.Purge(scope.App, []string{"/" + fmt.Sprint(i%10)})
			case 4:
				s.Retain(func(x Scope) bool { return x != scope })
			case 5:
				if n := int64(rapid.IntRange(0, 40000).Draw(rt, "reserve")); s.Reserve(n) {
					reserved = append(reserved, n)
				}
			case 6:
				if len(reserved) > 0 {
					s.Unreserve(reserved[0])
					reserved = reserved[1:]
				}
			}
			check(rt, s, reserved)
		}
	})
}

func check(t *rapid.T, s *Store, reserved []int64) {
	sum, n := int64(0), 0
	for _, r := range reserved {
		sum += r
	}
	for _, entries := range s.scopes {
		if len(entries) == 0 {
			t.Fatal("an empty scope stays")
		}
		for _, all := range entries {
			for _, e := range all {
				sum, n = sum+e.node.bytes, n+1
			}
		}
	}
	for e := s.lru.node.after; e != &s.lru; e = e.node.after {
		n--
	}
	if s.used != sum || s.used > s.limit || n != 0 {
		t.Fatalf("%d bytes counted, %d there, limit %d; %d entries are in one place only", s.used, sum, s.limit, n)
	}
}

func TestPurgeNamesPaths(t *testing.T) {
	for _, tt := range []struct {
		path, address string
		want          bool
	}{
		{"/", "https://a/", true}, {"/", "https://a/x", false}, {"/x", "https://a/x?y=1", true}, {"/x", "https://a/x/y", false},
		{"/x/*", "https://a/x/y", true}, {"/x/*", "https://a/x", false}, {"/*", "https://a:8443|b/x", true}, {"/a", "https://b/?/a", false},
	} {
		if got := matchesPath([]string{tt.path}, tt.address); got != tt.want {
			t.Errorf("%s names %s: %v", tt.path, tt.address, got)
		}
	}
}

// startDisk runs one until the test ends, or stop.
func startDisk(t *testing.T, dir string, limit int64, serves func(Scope) bool) (d *Disk, stop func()) {
	d = NewDisk(dir, limit, 1<<20, slog.New(slog.DiscardHandler))
	d.setLive(serves)
	ctx, cancel := context.WithCancel(t.Context())
	ready, done := make(chan struct{}), make(chan struct{})
	go func() { _ = d.Run(ctx, func([]cluster.AppName) { close(ready) }); close(done) }()
	<-ready
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return d, stop
}

// TestDiskServesNothingDamaged: every changed byte and every cut is noticed, and the file goes.
func TestDiskServesNothingDamaged(t *testing.T) {
	dir, scope, key := t.TempDir(), Scope{"a", 1, Shared}, "https://a/"
	d, _ := startDisk(t, dir, 1<<20, func(Scope) bool { return true })
	path := filepath.Join(dir, scopeDir(scope), fileName(key, ""))
	rapid.Check(t, func(rt *rapid.T) {
		d.save(scope, key, entryOf(t, "the whole body", "ETag: \"x\""))
		await.True(t, "the file", func() bool { return d.Files() == 1 })
		if e := d.read(scope, []byte(key), request()); e == nil || string(e.Body) != "the whole body" ||
			string(e.tag) != `"x"` || e.Fresh != time.Hour {
			rt.Fatalf("the file is not whole: %+v", e)
		}
		b, err := os.ReadFile(path)
		if err != nil {
			rt.Fatal(err)
		}
		at := rapid.IntRange(0, len(b)-1).Draw(rt, "at")
		if rapid.Bool().Draw(rt, "cut") {
			b = b[:at]
		} else {
			b[at] ^= byte(rapid.IntRange(1, 255).Draw(rt, "bits"))
		}
		if err := os.WriteFile(path, b, 0o600); err != nil {
			rt.Fatal(err)
		}
		if e := d.read(scope, []byte(key), request()); e != nil {
			rt.Fatalf("a damaged file is served: %q", e.Body)
		}
		await.True(t, "the file to go", func() bool { _, err := os.Stat(path); return os.IsNotExist(err) })
	})
}

func TestDiskDropsEntriesOfEarlierRules(t *testing.T) {
	old := filepath.Join(t.TempDir(), "a.1")
	if err := errors.Join(os.Mkdir(old, 0o700), os.WriteFile(filepath.Join(old, fileName("https://a/", "")),
		[]byte("entry"), 0o600)); err != nil {
		t.Fatal(err)
	}
	d, _ := startDisk(t, filepath.Dir(old), 1<<20, func(Scope) bool { return true })
	await.True(t, "the directory to go", func() bool { _, err := os.Stat(old); return os.IsNotExist(err) })
	if d.Files() != 0 {
		t.Errorf("it has %d files", d.Files())
	}
}

func TestDiskKeepsItsLimitAndReleases(t *testing.T) {
	dir := t.TempDir()
	d, stop := startDisk(t, dir, 100<<10, func(Scope) bool { return true })
	for i := range 100 {
		d.save(Scope{"a", int64(1 + i%2), Shared}, fmt.Sprint("https://a/", i), entryOf(t, string(make([]byte, 5000))))
	}
	await.True(t, "all to be written", func() bool { d.mu.Lock(); defer d.mu.Unlock(); return len(d.queue) == 0 && d.used > 80<<10 })
	if n := d.Files(); n > 20 || n < 10 {
		t.Errorf("%d files of 5 kB, the limit is 100 kB", n)
	}
	stop()
	fixture.WriteFile(t, filepath.Join(dir, "stray"), "")
	next, _ := startDisk(t, dir, 100<<10, func(s Scope) bool { return s.Edition == 2 })
	await.True(t, "what does not serve to go", func() bool { all, _ := os.ReadDir(dir); return len(all) == 1 })
	if next.Files() == 0 {
		t.Error("the files of the release that serves are gone")
	}
	next.purge("a")
	await.True(t, "all to go", func() bool { all, _ := os.ReadDir(dir); return len(all) == 0 })
}

// A response that is loaded from disk during a purge does not stay in memory.
func TestPurgeCoversEntriesBeingLoaded(t *testing.T) {
	d, _ := startDisk(t, t.TempDir(), 1<<20, func(Scope) bool { return true })
	s, scope, key := NewStore(1<<20, d), Scope{"a", 1, Shared}, "https://a/"
	for round := range 100 {
		d.save(scope, key, entryOf(t, string(make([]byte, 50000))))
		await.True(t, "the file", func() bool { return d.Files() == 1 })
		read := make(chan struct{})
		go func() { s.Find(scope, []byte(key), request()); close(read) }()
		if round%2 == 0 {
			runtime.Gosched()
		}
		s.Purge("a", nil)
		<-read
		if s.Find(scope, []byte(key), request()) != nil {
			t.Fatalf("round %d: a purged answer is back", round)
		}
	}
}

// A response that is too short-lived for the disk still replaces an older file.
func TestReplacedEntryDoesNotReturnFromDisk(t *testing.T) {
	d, _ := startDisk(t, t.TempDir(), 1<<20, func(Scope) bool { return true })
	s, scope, key := NewStore(1<<20, d), Scope{"a", 1, Shared}, "https://a/"
	s.Put(scope, key, entryOf(t, "old"))
	await.True(t, "the file", func() bool { return d.Files() == 1 })
	brief := entryOf(t, "new")
	brief.Fresh = time.Second
	s.Put(scope, key, brief)
	s.mu.Lock()
	s.remove(brief) // for others that were used later
	s.mu.Unlock()
	if e := s.Find(scope, []byte(key), request()); e != nil {
		t.Errorf("%q came back after a newer answer", e.Body)
	}
}

// Nothing is queued for a broken disk, not even entries without a body.
func TestNothingWaitsForABrokenDisk(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "file")
	fixture.WriteFile(t, dir, "")
	d := NewDisk(dir, 1<<20, 100<<10, slog.New(slog.DiscardHandler))
	for i := range 1000 {
		d.save(Scope{"a", 1, Shared}, fmt.Sprint("https://a/", i), entryOf(t, ""))
	}
	if n := len(d.queue); n > 100 {
		t.Errorf("%d redirects wait, which take about 1 kB each; the limit is 100 kB", n)
	}
	if err := d.Run(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	d.save(Scope{"a", 1, Shared}, "https://a/", entryOf(t, "x"))
	if n := len(d.queue); n > 0 {
		t.Errorf("%d answers wait for a directory that cannot be opened", n)
	}
}
