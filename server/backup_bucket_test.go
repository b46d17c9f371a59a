//go:build slow

package server_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/fakes3"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

// wantLogin requires that a restored server offers a login until it is used.
func wantLogin(h *servertest.Host) {
	h.T.Helper()
	var token string
	for range 2 { // as on two starts
		h.Await("the server offers a login", func() bool {
			token, _ = h.Server.OneTimeToken(h.T.Context())
			return token != ""
		})
	}
	if _, err := h.As(token).Login(h.T.Context(), api.Login{Name: "again"}); err != nil {
		h.T.Fatal(err)
	}
	if again, err := h.Server.OneTimeToken(h.T.Context()); again != "" || err != nil {
		h.T.Errorf("another login is offered: %v", err)
	}
}

func TestTheBucketAloneRestoresApps(t *testing.T) {
	t.Parallel()
	h, s3 := servertest.NewHostWith(t, servertest.RealRegistry), &fakes3.Server{}
	h.CreateApp("blog")
	c := servertest.NewClone(h, "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	image, refs, from := h.ImageOf("blog"), c.Refs(), h.UseBucket(s3)
	h.Await("the backup is noted", func() bool { return !h.Server.Store.State().Settings().BackedUpAt.IsZero() })
	h.Await("the API shows it", func() bool {
		storage, err := h.Client.BackupStorage(t.Context())
		return err == nil && storage.State != nil && storage.State.ID != "" && storage.State.Failure == ""
	})

	dir, wrong := filepath.Join(t.TempDir(), "data"), from
	wrong.Passphrase = "correct horse"
	_, err := server.RestoreBucket(t.Context(), dir, wrong)
	servertest.WantKind(t, err, cluster.KindInvalid, "passphrase")
	_, err = server.RestoreBucket(t.Context(), dir, from) // the original runs
	servertest.WantKind(t, err, cluster.KindConflict, "backup")
	if _, err := os.Stat(dir); err == nil {
		t.Error("a restore that was refused made its directory")
	}

	h.Stop()
	h.Dir, h.Listen, h.Agent = dir, heldport.Address(t), servertest.NewStubAgent(t)
	if b, err := server.RestoreBucket(t.Context(), dir, from); err != nil || b.Images != 1 || b.Repositories != 1 {
		t.Fatalf("restored %+v, %v", b, err)
	}
	h.Start()
	wantLogin(h)
	h.Await("the app runs", func() bool { return h.Agent.Running("blog") == 1 })
	if got := c.Retarget(h, "blog").Refs(); !h.HasImage(image) || got != refs {
		t.Errorf("the image is missing, or the repository has\n%s, and had\n%s", got, refs)
	}
	h.Await("the restored cluster has backups of its own", func() bool {
		all, _ := recovery.ListBucket(t.Context(), from)
		return len(all) > 1 && all[0].RestoredAt.IsZero() && !all[len(all)-1].RestoredAt.IsZero()
	})
}

func TestABucketThatRefusesTheStateIsReported(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	from := h.UseBucket(&fakes3.Server{Refuses: "cluster-"})
	h.Await("an event and the metric report it", func() bool {
		events := slices.Collect(h.Server.Store.State().EventsSince(0))
		return slices.ContainsFunc(events, func(e *cluster.Event) bool { return e.Action == "backup.failed" }) &&
			strings.Contains(fmt.Sprint(h.Server.Components().Backups.Part().Metrics(h.Server.Store.State())), "["+metric.BackupFailed+"] [1]")
	})
	_, err := server.RestoreBucket(t.Context(), t.TempDir(), from)
	servertest.WantKind(t, err, cluster.KindNotFound, "backup")
}

func TestARestoredFileOffersALogin(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		backup, _ := h.Backup(false)
		h.Stop()
		h.Dir, h.Listen = h.Dir+"-restored", heldport.Address(t)
		if _, err := server.Restore(t.Context(), h.Dir, servertest.Passphrase, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		h.Start()
		wantLogin(h)
	})
}

func TestANewBucketLacksTheStatusOfTheFormerOne(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		v.BackUp("first")
		v.UseBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		if storage, err := v.Client.BackupStorage(t.Context()); err != nil || storage.State != nil {
			t.Errorf("the new bucket has the status of the former one: %+v, %v", storage.State, err)
		}
		if former := v.Server.Store.State().BackupSettings().Former; len(former) != 1 {
			t.Errorf("the former buckets are %+v, want one", former)
		}
	})
}
