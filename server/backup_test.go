//go:build slow

package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/data/backupfile"
	"paas/server/servertest"
)

// An app with two releases serves after a restore with images, and accepts pushes.
func TestABackupWithImagesRestoresApps(t *testing.T) {
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	h.CreateApp("blog")
	h.CreateApp("empty")
	c := servertest.NewClone(h, "blog")
	first := c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	c.Commit(servertest.Procfile("web: ok\nworker: ok\n"))
	c.Must("push", "paas", "main")
	image, refs := h.ImageOf("blog"), c.Refs()

	backup, v := h.Backup(true)
	if v.Images != 1 || v.Repositories != 1 || v.Apps != 2 || v.ImageBytes == 0 || v.NeedPush != nil {
		t.Errorf("the backup holds %+v", v)
	}
	if again := h.Replace(backup); again.Images != 1 || again.NeedPush != nil {
		t.Errorf("restored: %+v", again)
	}
	h.Await("the app runs", func() bool { return h.Agent.Running("blog") == 1 })
	if h.ImageOf("blog") != image || !h.HasImage(image) {
		t.Errorf("the registry lacks %+v", image)
	}
	c = c.Retarget(h, "blog")
	if got := c.Refs(); got != refs {
		t.Errorf("the repository has\n%s, and had\n%s", got, refs)
	}

	_, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{})
	if e := servertest.WantKind(t, err, cluster.KindConflict, "image_lost"); !strings.Contains(e.Hint,
		fmt.Sprintf("git push --force paas %.12s:main", first)) {
		t.Errorf("the hint is %q", e.Hint)
	}
	c.Must("push", "--force", "paas", first+":main") // the command from the hint
	if h.ImageOf("blog") == image {
		t.Error("the old commit was not deployed")
	}
}

func TestABackupWithoutImagesNamesTheAppsThatNeedAPush(t *testing.T) {
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	h.CreateApp("blog")
	h.CreateApp("empty")
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	backup, v := h.Backup(false)
	if v.Images != 0 || !slices.Equal(v.NeedPush, []cluster.AppName{"blog"}) {
		t.Errorf("the backup holds %+v", v)
	}
	if v := h.Replace(backup); !slices.Equal(v.NeedPush, []cluster.AppName{"blog"}) {
		t.Errorf("restored: %+v", v)
	}
	if h.HasImage(h.ImageOf("blog")) {
		t.Error("the image came from nowhere")
	}
}

func TestADamagedBackupChangesNothing(t *testing.T) {
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	h.CreateApp("blog")
	c := servertest.NewClone(h, "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	backup, _ := h.Backup(true)
	flipped := func(at int) []byte {
		b := bytes.Clone(backup)
		b[at] ^= 1
		return b
	}
	for name, data := range map[string][]byte{"cut in the middle": backup[:len(backup)/2], "without its last byte": backup[:len(backup)-1],
		"changed at the end": flipped(len(backup) - 20), "with something behind it": append(bytes.Clone(backup), 0)} {
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := server.Restore(t.Context(), dir, servertest.Passphrase, bytes.NewReader(data)); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%s: the restore returns %v", name, err)
		}
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the data directory is there: %v", name, err)
		}
		if _, err := backupfile.Verify(servertest.Passphrase, bytes.NewReader(data)); err == nil {
			t.Errorf("%s: it counts as whole", name)
		}
	}
}

// Files left by an interrupted restore do not block the next one.
func TestRestoreIgnoresAnInterruptedOne(t *testing.T) {
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	backup, _ := h.Backup(true)
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, server.Restoring, "raft", "old"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := server.Restore(t.Context(), dir, servertest.Passphrase, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, server.Restoring)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the folder of the restore is left: %v", err)
	}
}

// The server that creates a backup may have lost images that other servers still have.
func TestABackupFetchesWhatItsServerLacks(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroupWith(t, 3, servertest.RealRegistry)
	at, others := g.Leader()
	g[at].CreateApp("blog")
	g[at].MustDeploy("blog", servertest.Procfile("web: ok\n"))
	image := g[at].ImageOf("blog")
	g.Await("others have the image", func() bool { return g[others[0]].HasImage(image) && g[others[1]].HasImage(image) })
	if err := os.RemoveAll(filepath.Join(g[at].Dir, "registry", "blobs", "docker", "registry", "v2", "blobs")); err != nil {
		t.Fatal(err)
	}
	if _, v := g[others[0]].Backup(true); v.Images != 1 || v.NeedPush != nil { // it forwards the request to the leader
		t.Errorf("the backup holds %+v", v)
	}
}

func TestBackupAndRestore(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("notebook") // random bytes may hold a shorter name
		h.MustDeploy("notebook", servertest.Procfile("web: ok\n"))
		if _, err := h.Client.ChangeConfig(ctx, "notebook", api.ChangeConfig{Set: map[string]cluster.Redacted{"KEY": "plaintext-canary"}}); err != nil {
			t.Fatal(err)
		}
		h.Await("settled", func() bool { return h.Server.Store.State().ActiveDeployment("notebook") == nil })
		var backup strings.Builder
		if err := h.Client.Backup(ctx, api.MakeBackup{Passphrase: "correct horse"}, &backup); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(backup.String(), "plaintext-canary") || strings.Contains(backup.String(), "notebook") {
			t.Error("the backup is readable")
		}
		if _, err := backupfile.Verify("wrong horse!", strings.NewReader(backup.String())); err == nil {
			t.Error("opened with a wrong passphrase")
		}
		head, err := backupfile.Verify("correct horse", strings.NewReader(backup.String()))
		if err != nil || head.Cluster != h.Server.ClusterID() || head.Apps != 1 || time.Since(head.NewestEvent) > time.Hour {
			t.Fatalf("verify: %+v %v", head, err)
		}
		_, err = server.Restore(ctx, h.Dir, "correct horse", strings.NewReader(backup.String()))
		servertest.WantKind(t, err, cluster.KindConflict, "data")
		id, ca := h.Server.ClusterID(), h.Server.CAPEM()
		h.Stop()
		h.Dir, h.Listen = h.Dir+"-restored", heldport.Address(t)
		if _, err := server.Restore(ctx, h.Dir, "correct horse", strings.NewReader(backup.String())); err != nil {
			t.Fatal(err)
		}
		h.Agent = servertest.NewStubAgent(t)
		h.Start()
		if h.Server.ClusterID() != id || h.Server.CAPEM() != ca {
			t.Error("another cluster came back")
		}
		if v, err := h.Client.ConfigValue(ctx, "notebook", "KEY"); err != nil || v.Value != "plaintext-canary" {
			t.Errorf("config: %+v %v", v, err)
		}
		h.Await("the app runs on the new host", func() bool { return h.Agent.Running("notebook") == 1 })
		h.Await("nothing of the old host is left", func() bool {
			st := h.Server.Store.State()
			return len(slices.Collect(st.Nodes())) == 1 && len(slices.Collect(st.Allocations())) == 1
		})
	})
}
