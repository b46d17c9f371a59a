package server

import (
	"bytes"
	"fmt"
	"net/http/httptest"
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
	"paas/server/control"
	"paas/store/command"
)

// useBucket gives the host a bucket.
func (h *host) useBucket(s3 *fakes3.Server) BucketSource {
	h.t.Helper()
	s3.Objects = map[string][]byte{}
	web := httptest.NewServer(s3)
	h.t.Cleanup(web.Close)
	return h.useBucketAt(web.URL)
}

func (h *host) useBucketAt(server string) BucketSource {
	h.t.Helper()
	from := BucketSource{Bucket: &cluster.Bucket{URL: server + "/backups", KeyID: "id", Region: "here"}, Secret: "secret"}
	if err := h.client.SetBackupStorage(h.t.Context(), api.BackupStorage{Bucket: from.Bucket, Secret: from.Secret}); err != nil {
		h.t.Fatal(err)
	}
	key, err := h.client.BackupKey(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	from.Passphrase = cluster.Redacted(key.Key)
	return from
}

// wantLogin requires that a restored server offers a login until it is used.
func (h *host) wantLogin() {
	h.t.Helper()
	var token string
	for range 2 { // as on two starts
		h.await("the server offers a login", func() bool {
			token, _ = h.server.OneTimeToken(h.t.Context())
			return token != ""
		})
	}
	if _, err := h.as(token).Login(h.t.Context(), api.Login{Name: "again"}); err != nil {
		h.t.Fatal(err)
	}
	if again, err := h.server.OneTimeToken(h.t.Context()); again != "" || err != nil {
		h.t.Errorf("another login is offered: %v", err)
	}
}

func TestTheBucketAloneRestoresApps(t *testing.T) {
	t.Parallel()
	h, s3 := newHostWith(t, realRegistry), &fakes3.Server{}
	h.createApp("blog")
	c := newClone(h, "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	image, refs, from := h.imageOf("blog"), c.refs(), h.useBucket(s3)
	h.await("the backup is noted", func() bool { return !h.server.Store.State().Settings().BackedUpAt.IsZero() })
	h.await("the API shows it", func() bool {
		storage, err := h.client.BackupStorage(t.Context())
		return err == nil && storage.State != nil && storage.State.ID != "" && storage.State.Failure == ""
	})

	dir, wrong := filepath.Join(t.TempDir(), "data"), from
	wrong.Passphrase = "correct horse"
	_, err := RestoreBucket(t.Context(), dir, wrong)
	wantKind(t, err, cluster.KindInvalid, "passphrase")
	_, err = RestoreBucket(t.Context(), dir, from) // the original runs
	wantKind(t, err, cluster.KindConflict, "backup")
	if _, err := os.Stat(dir); err == nil {
		t.Error("a restore that was refused made its directory")
	}

	h.stop()
	h.dir, h.listen, h.agent = dir, heldport.Address(t), newStubAgent(t)
	if b, err := RestoreBucket(t.Context(), dir, from); err != nil || b.Images != 1 || b.Repositories != 1 {
		t.Fatalf("restored %+v, %v", b, err)
	}
	h.start()
	h.wantLogin()
	h.await("the app runs", func() bool { return h.agent.running("blog") == 1 })
	if got := c.retarget(h, "blog").refs(); !h.has(image) || got != refs {
		t.Errorf("the image is missing, or the repository has\n%s, and had\n%s", got, refs)
	}
	h.await("the restored cluster has backups of its own", func() bool {
		all, _ := ListBucket(t.Context(), from)
		return len(all) > 1 && all[0].RestoredAt.IsZero() && !all[len(all)-1].RestoredAt.IsZero()
	})
}

func TestABucketThatRefusesTheStateIsReported(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	from := h.useBucket(&fakes3.Server{Refuses: "cluster-"})
	h.await("an event and the metric report it", func() bool {
		events := slices.Collect(h.server.Store.State().EventsSince(0))
		return slices.ContainsFunc(events, func(e *cluster.Event) bool { return e.Action == "backup.failed" }) &&
			strings.Contains(fmt.Sprint(h.server.Components().Backups.Part().Metrics(h.server.Store.State())), "["+metric.BackupFailed+"] [1]")
	})
	_, err := RestoreBucket(t.Context(), t.TempDir(), from)
	wantKind(t, err, cluster.KindNotFound, "backup")
}

func TestARestoredFileOffersALogin(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		backup, _ := h.backup(false)
		h.stop()
		h.dir, h.listen = h.dir+"-restored", heldport.Address(t)
		if _, err := RestoreFile(t.Context(), h.dir, testPassphrase, bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		h.start()
		h.wantLogin()
	})
}

func TestOnlyChangesThatARestoreNeedsMakeABackupDue(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		before := Fingerprint(h.server.Store.State())
		if _, err := h.server.Store.Propose(t.Context(), command.NoteBackup{By: control.Platform()}); err != nil ||
			Fingerprint(h.server.Store.State()) != before {
			t.Errorf("a backup makes the next one due: %v", err)
		}
		if h.createApp("blog"); Fingerprint(h.server.Store.State()) == before {
			t.Error("a new app makes no backup due")
		}
	})
}
