package server

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/data/backupfile"
	"paas/store"
)

func TestServerWithoutAPartOfItsStateChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.stop()
		l, aside := PathsOf(h.dir), filepath.Join(t.TempDir(), "aside")
		refused := func() {
			t.Helper()
			_, err := New(inMemory(Config{Dir: h.dir, Listen: h.listen, Overrides: Overrides{Images: h.images.open}}))
			wantKind(t, err, cluster.KindConflict, "state_missing")
		}
		for _, part := range []string{l.Raft, store.LogPath(l.Raft), l.SealKey, l.Settings, l.Node} {
			if err := os.Rename(part, aside); err != nil {
				t.Fatal(err)
			}
			if refused(); !Missing(part) || IsNew(h.dir) {
				t.Errorf("%s was created again, or the directory counts as new", part)
			}
			if part == l.Raft { // a log without entries is no better
				empty, err := store.Open(store.Config{Dir: part, Node: h.server.Self})
				if err != nil || empty.Close() != nil {
					t.Fatal(err)
				}
				refused()
			}
			if err := errors.Join(os.RemoveAll(part), os.Rename(aside, part)); err != nil {
				t.Fatal(err)
			}
		}
		h.start()
		if _, err := h.client.App(t.Context(), "blog"); err != nil {
			t.Errorf("with all files back: %v", err)
		}
	})
}

func TestInterruptedFirstStartContinues(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := makeHost(t, nil)
		begun, err := OpenTrust(h.dir, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if h.start(); h.server.ClusterID() != begun.ClusterID() {
			t.Error("the second start made another cluster")
		}
	})
}

func TestNoChangeIsAcknowledgedIntoADeletedLog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		if err := os.RemoveAll(PathsOf(h.dir).Raft); err != nil {
			t.Fatal(err)
		}
		if err := h.set("build-time=1m"); cluster.KindOf(err) != cluster.KindUnavailable {
			t.Errorf("a change returned %v", err)
		}
	})
}

func TestBackupsHaveTheKeyInUseAndVerificationChecksIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const passphrase = "correct horse"
		h := newHost(t)
		key := PathsOf(h.dir).SealKey
		var good, bad bytes.Buffer
		if err := errors.Join(os.Remove(key), h.client.Backup(t.Context(), api.MakeBackup{Passphrase: passphrase}, &good)); err != nil {
			t.Fatal(err)
		}
		if _, err := Restore(t.Context(), t.TempDir(), passphrase, &good); err != nil || !Missing(key) {
			t.Errorf("restore: %v; seal.key is still missing: %v", err, Missing(key))
		}
		if err := WriteBackupWithAnotherKey(&bad, h.server.Store.State(), passphrase); err != nil {
			t.Fatal(err)
		}
		if _, err := backupfile.Verify(passphrase, &bad); err == nil || !strings.Contains(err.Error(), "does not decrypt") {
			t.Errorf("a backup with another key: %v", err)
		}
	})
}
