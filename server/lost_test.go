//go:build slow

package server_test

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
	"paas/server"
	"paas/server/data/backupfile"
	"paas/server/data/recovery"
	"paas/server/servertest"
	"paas/store"
)

func TestServerWithoutAPartOfItsStateChangesNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.Stop()
		l, aside := server.PathsOf(h.Dir), filepath.Join(t.TempDir(), "aside")
		refused := func() {
			t.Helper()
			_, err := server.New(servertest.InMemory(server.Config{Dir: h.Dir, Listen: h.Listen, Overrides: server.Overrides{Images: h.Images.Open}}))
			servertest.WantKind(t, err, cluster.KindConflict, "state_missing")
		}
		for _, part := range []string{l.Raft, store.LogPath(l.Raft), l.SealKey, l.Settings, l.Node} {
			if err := os.Rename(part, aside); err != nil {
				t.Fatal(err)
			}
			refused()
			if !server.Missing(part) || server.IsNew(h.Dir) {
				t.Errorf("%s was created again, or the directory counts as new", part)
			}
			if part == l.Raft { // a log without entries is no better
				empty, err := store.Open(store.Config{Dir: part, Node: h.Server.Self})
				if err != nil || empty.Close() != nil {
					t.Fatal(err)
				}
				refused()
			}
			if err := errors.Join(os.RemoveAll(part), os.Rename(aside, part)); err != nil {
				t.Fatal(err)
			}
		}
		h.Start()
		if _, err := h.Client.App(t.Context(), "blog"); err != nil {
			t.Errorf("with all files back: %v", err)
		}
	})
}

func TestInterruptedFirstStartContinues(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.MakeHost(t, nil)
		begun, err := server.OpenTrust(h.Dir, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		h.Start()
		if h.Server.ClusterID() != begun.ClusterID() {
			t.Error("the second start made another cluster")
		}
	})
}

func TestNoChangeIsAcknowledgedIntoADeletedLog(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		if err := os.RemoveAll(server.PathsOf(h.Dir).Raft); err != nil {
			t.Fatal(err)
		}
		if err := h.Set("build-time=1m"); cluster.KindOf(err) != cluster.KindUnavailable {
			t.Errorf("a change returned %v", err)
		}
	})
}

func TestBackupsHaveTheKeyInUseAndVerificationChecksIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const passphrase = "correct horse"
		h := servertest.NewHost(t)
		key := server.PathsOf(h.Dir).SealKey
		var good, bad bytes.Buffer
		if err := errors.Join(os.Remove(key), h.Client.Backup(t.Context(), api.MakeBackup{Passphrase: passphrase}, &good)); err != nil {
			t.Fatal(err)
		}
		if _, err := server.Restore(t.Context(), t.TempDir(), passphrase, &good); err != nil || !server.Missing(key) {
			t.Errorf("restore: %v; seal.key is still missing: %v", err, server.Missing(key))
		}
		other := recovery.New(h.Server.Plane, recovery.Config{SealKey: identity.NewSealKey()})
		if err := other.WriteState(&bad, h.Server.Store.State(), passphrase); err != nil {
			t.Fatal(err)
		}
		if _, err := backupfile.Verify(passphrase, &bad); err == nil || !strings.Contains(err.Error(), "does not decrypt") {
			t.Errorf("a backup with another key: %v", err)
		}
	})
}
