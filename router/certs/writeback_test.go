package certs

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"paas/router/certs/certstest"
	"paas/router/statedir"
)

func TestFailedWritesAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		disk := unwritableDir(t)
		d := newWriteBackDir(disk, discardLog)
		go d.retryWrites(t.Context())
		for _, name := range []string{"c/kept", "c/replaced", "c/removed/key", "c/removed-not"} {
			check(d.Write(name, []byte("old")))
		}
		check(d.Write("c/challenge", nil))
		check(d.Remove("c/challenge"))
		<-time.After(2*writeRetryInterval + time.Second)

		check(disk.Create())
		check(d.Write("c/replaced", []byte("new")))
		check(d.Remove("c/removed"))
		<-time.After(writeRetryInterval)

		names, err := disk.List("c")
		check(err)
		got := map[string]string{}
		for _, name := range names {
			data, err := disk.Read(name)
			check(err)
			got[name] = string(data)
		}
		if diff := cmp.Diff(map[string]string{"c/kept": "old", "c/replaced": "new", "c/removed-not": "old"}, got); diff != "" {
			t.Errorf("files on disk (-want +got):\n%s", diff)
		}
		if left := d.pendingNames(""); len(left) > 0 {
			t.Errorf("still pending: %v", left)
		}
	})
}

func TestStorageWorksWhileWritesFail(t *testing.T) {
	ctx, servers := t.Context(), certstest.NewStore(t)
	s := newStorage(newLocalStorage(unwritableDir(t), discardLog), servers, "n1", discardLog)
	if err := s.Store(ctx, "ca/host/key", []byte("secret")); err != nil {
		t.Fatal(err)
	}
	servers.SetDown(true)
	if got, err := s.Load(ctx, "ca/host/key"); err != nil || string(got) != "secret" {
		t.Errorf("Load = %q, %v", got, err)
	}
	if got, err := s.List(ctx, "ca", false); err != nil || !slices.Equal(got, []string{"ca/host"}) {
		t.Errorf("List = %q, %v", got, err)
	}
	for key, want := range map[string]bool{"ca/host/key": true, "ca/host": true, "ca/ho": false} {
		if got := s.local.Exists(ctx, key); got != want {
			t.Errorf("Exists(%q) = %t, want %t", key, got, want)
		}
	}
}

func TestNameOutsideTheDirectoryIsRejected(t *testing.T) {
	if err := newWriteBackDir(statedir.New(t.TempDir()), discardLog).Write("../key", nil); err == nil {
		t.Error("Write succeeded")
	}
}
