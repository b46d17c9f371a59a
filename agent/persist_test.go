package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"paas/agent/engine/enginetest"
	"paas/agent/images"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// mustOpenMemory opens the agent's database in dir. The caller closes it.
func mustOpenMemory(t *testing.T, dir string) *memory {
	t.Helper()
	m, err := openMemory(dir)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestMemory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "agent")
	open := func() *memory {
		t.Helper()
		m := mustOpenMemory(t, dir)
		return m
	}
	m := open()
	if set, err := m.assignments(); set != nil || err != nil {
		t.Fatalf("a new memory: %v, %v", set, err)
	}
	a := enginetest.Assignment("a-1", "true")
	a.Env["PASSWORD"] = "correct-horse-battery-staple"
	want := enginetest.SetOf(a)
	seen := mesh.Observed{ID: "a-1", Log: []string{"the-secret-log-line"}, Observation: cluster.Observation{State: cluster.AllocationHealthy,
		ContainerID: "c1", StartedAt: time.Date(2026, 1, 2, 3, 4, 5, 678901234, time.UTC), Restarts: 2}}
	for _, err := range []error{m.saveAssignments(want), m.saveObserved(seen), m.saveObserved(mesh.Observed{ID: "a-2"}), m.saveRegistry(cluster.RegistryEndpoint{Address: "127.0.0.1:5000", Password: "pull-password"}), m.forget("a-2"), m.close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	m = open()
	got, err := m.assignments()
	if err != nil || cmp.Diff(want, got) != "" {
		t.Errorf("assignments: %v %s", err, cmp.Diff(want, got))
	}
	if e, err := m.registry(); err != nil || e == nil || e.Address != "127.0.0.1:5000" || e.Password.Reveal() != "pull-password" {
		t.Errorf("registry: %v, %v", e, err)
	}
	all, err := m.observed()
	if err != nil || cmp.Diff([]mesh.Observed{seen}, all) != "" || all[0].Observation != seen.Observation {
		t.Errorf("observed: %v %s", err, cmp.Diff([]mesh.Observed{seen}, all))
	}
	if err := m.close(); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		info, err := f.Info()
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %s", f.Name(), info.Mode())
		}
		data := fixture.ReadFile(t, filepath.Join(dir, f.Name()))
		for _, secret := range []string{"correct-horse", "PASSWORD", "secret-log", "pull-password"} {
			if bytes.Contains(data, []byte(secret)) {
				t.Errorf("%s holds %q in plain", f.Name(), secret)
			}
		}
	}
}

func TestFailedWritesAreRetried(t *testing.T) {
	for name, restart := range map[string]bool{"after a delay": false, "at shutdown": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				m := mustOpenMemory(t, dir)
				defer m.close()
				running := mesh.Observed{ID: "a-job", Observation: cluster.Observation{State: cluster.AllocationHealthy}}
				finished := mesh.Observed{ID: "a-job", Observation: cluster.Observation{Result: cluster.RunSucceeded}}
				if err := errors.Join(m.saveObserved(running), m.saveObserved(mesh.Observed{ID: "a-gone"})); err != nil {
					t.Fatal(err)
				}
				working := m.db
				m.db = new(bbolt.DB) // not open, so every write fails
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go m.retryWrites(ctx, slog.New(slog.DiscardHandler))

				older := enginetest.SetOf(enginetest.Assignment("a-1", "true"))
				newer := enginetest.SetOf(enginetest.Assignment("a-2", "true"))
				if m.saveAssignments(older) == nil || m.saveAssignments(newer) == nil || m.saveRoster(&cluster.Roster{}) == nil ||
					m.saveObserved(finished) == nil || m.forget("a-gone") == nil {
					t.Fatal("a write to a closed database succeeded")
				}
				time.Sleep(time.Hour + time.Second)
				m.mu.Lock()
				m.db = working
				m.mu.Unlock()
				if restart {
					stop()
					if err := m.close(); err != nil {
						t.Fatal(err)
					}
					m = mustOpenMemory(t, dir)
					defer m.close()
				}
				time.Sleep(saveRetryDelay)

				if got, err := m.assignments(); err != nil || !cmp.Equal(newer, got) {
					t.Errorf("assignments: %v %s", err, cmp.Diff(newer, got))
				}
				if got, err := m.roster(); got == nil {
					t.Errorf("the roster is not saved: %v", err)
				}
				if got, err := m.observed(); err != nil || !cmp.Equal([]mesh.Observed{finished}, got) {
					t.Errorf("observations: %v %s", err, cmp.Diff([]mesh.Observed{finished}, got))
				}
			})
		})
	}
}

func TestRetryDoesNotUndoANewerWrite(t *testing.T) {
	m := mustOpenMemory(t, t.TempDir())
	defer m.close()
	key := []byte("a-1")
	enqueue := func(value string) recordKey { return m.enqueue(bucketObserved, key, []byte(value)) }
	for name, commit := range map[string]func(func(*bbolt.Tx) error) error{
		"committed before the retry": func(retry func(*bbolt.Tx) error) error {
			return errors.Join(m.write(m.db.Update, enqueue("new")), m.db.Update(retry))
		},
		"enqueued during the retry": func(retry func(*bbolt.Tx) error) error {
			defer enqueue("new")
			return m.db.Update(retry)
		},
	} {
		var got string
		err := errors.Join(m.write(commit, enqueue("old")), m.flush(), m.db.View(func(tx *bbolt.Tx) error {
			got = string(tx.Bucket(bucketObserved).Get(key))
			return nil
		}))
		if err != nil || got != "new" || len(m.unsaved) > 0 {
			t.Errorf("%s: got %q, %v, with %d pending writes", name, got, err, len(m.unsaved))
		}
	}
}

func TestBrokenMemoryIsPutAside(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, memoryFile)
	fixture.WriteFile(t, path, bytes.Repeat([]byte("no database"), 2000))
	m := mustOpenMemory(t, dir)
	defer func() { _ = m.close() }()
	if set, err := m.assignments(); set != nil || err != nil {
		t.Errorf("got %v, %v", set, err)
	}
	if _, err := os.Stat(path + ".broken"); err != nil {
		t.Error(err)
	}
}

// TestDamagedMemoryIsPutAside damages one page after the other: bbolt panics at some.
func TestDamagedMemoryIsPutAside(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, memoryFile)
	m := mustOpenMemory(t, dir)
	for i := range 50 {
		if err := m.saveObserved(mesh.Observed{ID: cluster.AllocationID(fmt.Sprint("a-", i)), Log: []string{strings.Repeat("x", 500)}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.close(); err != nil {
		t.Fatal(err)
	}
	whole := fixture.ReadFile(t, path)
	aside := 0
	for at := 0; at < len(whole); at += 4096 {
		broken := bytes.Clone(whole)
		for i := range broken[at : at+64] {
			broken[at+i] = byte(0xa5 + i)
		}
		fixture.WriteFile(t, path, broken)
		m, err := openMemory(dir)
		if err != nil {
			t.Fatalf("page %d: %v", at/4096, err)
		}
		if _, err := m.observed(); err != nil {
			t.Errorf("page %d: %v", at/4096, err)
		}
		if err := m.close(); err != nil {
			t.Error(err)
		}
		if os.Remove(path+".broken") == nil {
			aside++
		}
	}
	if aside < 5 {
		t.Errorf("%d damaged files were put aside", aside)
	}
}

func TestUnusedImagesAreRemembered(t *testing.T) {
	since := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	want := images.Unused{Mirrors: []string{"127.0.0.1:1"}, Since: map[string]time.Time{"127.0.0.1:1/apps/a@sha256:1": since}}
	m := mustOpenMemory(t, t.TempDir())
	defer func() { _ = m.close() }()
	if s, err := m.spared(); err != nil || len(s.Since) != 0 {
		t.Errorf("nothing yet: %+v, %v", s, err)
	}
	if err := m.saveSpares(want); err != nil {
		t.Fatal(err)
	}
	if s, err := m.spared(); err != nil || !cmp.Equal(s, want) {
		t.Errorf("remembered %+v, %v", s, err)
	}
}
