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
	"paas/identity"
	"paas/server/data/backupfile"
	"paas/store"
)

func TestServerWithoutAPartOfItsStateChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.stop()
		l, aside := layout{h.dir}, filepath.Join(t.TempDir(), "aside")
		refused := func() {
			t.Helper()
			_, err := New(Config{Dir: h.dir, Listen: h.listen, images: h.images.open}.inMemory())
			wantKind(t, err, cluster.KindConflict, "state_missing")
		}
		for _, part := range []string{l.raft(), store.LogPath(l.raft()), l.sealKey(), l.settings(), l.node()} {
			if err := os.Rename(part, aside); err != nil {
				t.Fatal(err)
			}
			if refused(); !missing(part) || IsNew(h.dir) {
				t.Errorf("%s was created again, or the directory counts as new", part)
			}
			if part == l.raft() { // a log without entries is no better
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
		begun, err := openTrust(layout{h.dir}, "localhost", sans{}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if h.start(); h.server.ClusterID() != begun.settings.ID {
			t.Error("the second start made another cluster")
		}
	})
}

func TestNoChangeIsAcknowledgedIntoADeletedLog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		if err := os.RemoveAll(layout{h.dir}.raft()); err != nil {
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
		key := layout{h.dir}.sealKey()
		var good, bad bytes.Buffer
		if err := errors.Join(os.Remove(key), h.client.Backup(t.Context(), api.MakeBackup{Passphrase: passphrase}, &good)); err != nil {
			t.Fatal(err)
		}
		if _, err := Restore(t.Context(), t.TempDir(), passphrase, &good); err != nil || !missing(key) {
			t.Errorf("restore: %v; seal.key is still missing: %v", err, missing(key))
		}
		if err := (&trust{sealKey: identity.NewSealKey()}).writeStateBackup(&bad, h.server.Store.State(), passphrase); err != nil {
			t.Fatal(err)
		}
		if _, err := backupfile.Verify(passphrase, &bad); err == nil || !strings.Contains(err.Error(), "does not decrypt") {
			t.Errorf("a backup with another key: %v", err)
		}
	})
}
