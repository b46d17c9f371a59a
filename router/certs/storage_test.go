package certs

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/cluster"
	"paas/router/certs/certstest"
	"paas/router/statedir"
)

var discardLog = slog.New(slog.DiscardHandler)

func newTestStorage(t testing.TB, s *certstest.Store, node cluster.NodeID) *storage {
	t.Helper()
	d := statedir.New(certstest.TempDir(t))
	return newStorage(newLocalStorage(d, discardLog), s, node, discardLog)
}

func TestStorageReadsFromDiskWithoutServers(t *testing.T) {
	ctx := t.Context()
	s := certstest.NewStore(t)
	st := newTestStorage(t, s, "n1")
	for k, v := range map[string]string{"certificates/ca/a.b/a.b.key": "key", "certificates/ca/a.b/a.b.crt": "crt", "acme/x": "x"} {
		if err := st.Store(ctx, k, []byte(v)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		t.Helper()
		if v, err := st.Load(ctx, "certificates/ca/a.b/a.b.key"); err != nil || string(v) != "key" {
			t.Errorf("%s: Load = %q, %v", when, v, err)
		}
		deep, err := st.List(ctx, "certificates/ca", true)
		slices.Sort(deep)
		if diff := cmp.Diff([]string{"certificates/ca/a.b/a.b.crt", "certificates/ca/a.b/a.b.key"}, deep); diff != "" || err != nil {
			t.Errorf("%s: List = %v, %v", when, deep, err)
		}
		flat, err := st.List(ctx, "certificates/ca", false)
		if diff := cmp.Diff([]string{"certificates/ca/a.b"}, flat); diff != "" || err != nil {
			t.Errorf("%s: flat List = %v, %v", when, flat, err)
		}
		if !st.Exists(ctx, "certificates/ca/a.b") || !st.Exists(ctx, "acme/x") || st.Exists(ctx, "acm") {
			t.Errorf("%s: Exists is wrong", when)
		}
		if info, err := st.Stat(ctx, "acme/x"); err != nil || info.Size != 1 || !info.IsTerminal {
			t.Errorf("%s: Stat = %+v, %v", when, info, err)
		}
	}
	check("with servers")
	s.SetDown(true)
	check("without servers")
	if _, err := st.Load(ctx, "absent"); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("absent without servers: %v, want an error that is not 'absent'", err)
	}
	if err := st.Store(ctx, "new", nil); err == nil {
		t.Error("a write that reached no server succeeded")
	}
	s.SetDown(false)
	if _, err := st.Load(ctx, "absent"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("absent: %v, want fs.ErrNotExist", err)
	}
	if err := st.Delete(ctx, "certificates/ca"); err != nil || st.Exists(ctx, "certificates/ca/a.b/a.b.key") {
		t.Errorf("Delete = %v", err)
	}
}

func TestLeaseIsExclusiveRenewedAndExpires(t *testing.T) {
	s := certstest.NewStore(t)
	a, b := newTestStorage(t, s, "n1"), newTestStorage(t, s, "n2")
	synctest.Test(t, func(t *testing.T) {
		var holders atomic.Int32
		var wg sync.WaitGroup
		for _, st := range []*storage{a, b, a} {
			wg.Go(func() {
				if err := st.Lock(t.Context(), "x"); err != nil {
					t.Error(err)
					return
				}
				if holders.Add(1) != 1 {
					t.Error("two holders at once")
				}
				time.Sleep(5 * leaseTTL) // it is renewed all the while
				holders.Add(-1)
				if err := st.Unlock(t.Context(), "x"); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()

		// A dead router blocks others for no longer than the lease.
		if err := s.Lock(t.Context(), "x", "n3/dead", leaseTTL); err != nil {
			t.Fatal(err)
		}
		begin := time.Now()
		if err := a.Lock(t.Context(), "x"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begin); (took - leaseTTL).Abs() > time.Second {
			t.Errorf("the lock of a dead router was taken after %v, want %v", took, leaseTTL)
		}

		// Unlock works when the context has ended, and a waiter can give up.
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := b.Lock(ctx, "x"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("waiting for a held lock: %v", err)
		}
		if err := a.Unlock(ctx, "x"); err != nil {
			t.Error(err)
		}
		if err := b.Lock(t.Context(), "x"); err != nil {
			t.Error(err)
		}
		_ = b.Unlock(t.Context(), "x")
		s.SetDown(true)
		if err := a.Lock(t.Context(), "x"); !errors.Is(err, certstest.ErrDown) {
			t.Errorf("without servers: %v", err)
		}
	})
}

func TestLocalLocksExclude(t *testing.T) {
	s := newLocalStorage(statedir.New(t.TempDir()), discardLog)
	var holders atomic.Int32
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			_ = s.Lock(t.Context(), "x")
			if holders.Add(1) != 1 {
				t.Error("two holders at once")
			}
			holders.Add(-1)
			_ = s.Unlock(t.Context(), "x")
		})
	}
	wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	_ = s.Lock(ctx, "x")
	cancel()
	if err := s.Lock(ctx, "x"); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting with an ended context: %v", err)
	}
}
