package server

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

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/heldport"
	"paas/server/data/backupfile"
)

const testPassphrase = "correct horse"

// backup creates a backup and verifies it.
func (h *host) backup(images bool) ([]byte, *backupfile.Verified) {
	h.t.Helper()
	var out bytes.Buffer
	if err := h.client.Backup(h.t.Context(), api.MakeBackup{Passphrase: testPassphrase, Images: images}, &out); err != nil {
		h.t.Fatal(err)
	}
	v, err := backupfile.Verify(testPassphrase, bytes.NewReader(out.Bytes()))
	if err != nil {
		h.t.Fatal(err)
	}
	return out.Bytes(), v
}

// replace stops the server, and starts it again from a backup alone.
func (h *host) replace(backup []byte) *backupfile.Verified {
	h.t.Helper()
	h.stop()
	h.dir, h.listen = h.dir+"-restored", heldport.Address(h.t)
	v, err := Restore(h.t.Context(), h.dir, testPassphrase, bytes.NewReader(backup))
	if err != nil {
		h.t.Fatal(err)
	}
	h.agent = newStubAgent(h.t)
	h.start()
	return v
}

// An app with two releases serves after a restore with images, and accepts pushes.
func TestABackupWithImagesRestoresApps(t *testing.T) {
	h := newHostWith(t, realRegistry)
	h.createApp("blog")
	h.createApp("empty")
	c := newClone(h, "blog")
	first := c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	c.commit(procfile("web: ok\nworker: ok\n"))
	c.must("push", "paas", "main")
	image, refs := h.imageOf("blog"), c.refs()

	backup, v := h.backup(true)
	if v.Images != 1 || v.Repositories != 1 || v.Apps != 2 || v.ImageBytes == 0 || v.NeedPush != nil {
		t.Errorf("the backup holds %+v", v)
	}
	if again := h.replace(backup); again.Images != 1 || again.NeedPush != nil {
		t.Errorf("restored: %+v", again)
	}
	h.await("the app runs", func() bool { return h.agent.running("blog") == 1 })
	if h.imageOf("blog") != image || !h.has(image) {
		t.Errorf("the registry lacks %+v", image)
	}
	c = c.retarget(h, "blog")
	if got := c.refs(); got != refs {
		t.Errorf("the repository has\n%s, and had\n%s", got, refs)
	}

	_, err := h.client.Rollback(t.Context(), "blog", api.Rollback{})
	if e := wantKind(t, err, cluster.KindConflict, "image_lost"); !strings.Contains(e.Hint,
		fmt.Sprintf("git push --force paas %.12s:main", first)) {
		t.Errorf("the hint is %q", e.Hint)
	}
	c.must("push", "--force", "paas", first+":main") // the command from the hint
	if h.imageOf("blog") == image {
		t.Error("the old commit was not deployed")
	}
}

func TestABackupWithoutImagesNamesTheAppsThatNeedAPush(t *testing.T) {
	h := newHostWith(t, realRegistry)
	h.createApp("blog")
	h.createApp("empty")
	h.mustDeploy("blog", procfile("web: ok\n"))
	backup, v := h.backup(false)
	if v.Images != 0 || !slices.Equal(v.NeedPush, []cluster.AppName{"blog"}) {
		t.Errorf("the backup holds %+v", v)
	}
	if v := h.replace(backup); !slices.Equal(v.NeedPush, []cluster.AppName{"blog"}) {
		t.Errorf("restored: %+v", v)
	}
	if h.has(h.imageOf("blog")) {
		t.Error("the image came from nowhere")
	}
}

func TestADamagedBackupChangesNothing(t *testing.T) {
	h := newHostWith(t, realRegistry)
	h.createApp("blog")
	c := newClone(h, "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	backup, _ := h.backup(true)
	flipped := func(at int) []byte {
		b := bytes.Clone(backup)
		b[at] ^= 1
		return b
	}
	for name, data := range map[string][]byte{"cut in the middle": backup[:len(backup)/2], "without its last byte": backup[:len(backup)-1],
		"changed at the end": flipped(len(backup) - 20), "with something behind it": append(bytes.Clone(backup), 0)} {
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := Restore(t.Context(), dir, testPassphrase, bytes.NewReader(data)); err == nil {
			t.Errorf("%s: it was restored", name)
		}
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the data directory is there: %v", name, err)
		}
		if _, err := backupfile.Verify(testPassphrase, bytes.NewReader(data)); err == nil {
			t.Errorf("%s: it counts as whole", name)
		}
	}
}

// Files left by an interrupted restore do not block the next one.
func TestRestoreIgnoresAnInterruptedOne(t *testing.T) {
	h := newHostWith(t, realRegistry)
	backup, _ := h.backup(true)
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, Restoring, "raft", "old"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), dir, testPassphrase, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, Restoring)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the folder of the restore is left: %v", err)
	}
}

// The server that creates a backup may have lost images that other servers still have.
func TestABackupFetchesWhatItsServerLacks(t *testing.T) {
	t.Parallel()
	g := newGroupWith(t, 3, realRegistry)
	at, others := g.leader()
	g[at].createApp("blog")
	g[at].mustDeploy("blog", procfile("web: ok\n"))
	image := g[at].imageOf("blog")
	g.await("others have the image", func() bool { return g[others[0]].has(image) && g[others[1]].has(image) })
	if err := os.RemoveAll(filepath.Join(g[at].dir, "registry", "blobs", "docker", "registry", "v2", "blobs")); err != nil {
		t.Fatal(err)
	}
	if _, v := g[others[0]].backup(true); v.Images != 1 || v.NeedPush != nil { // it forwards the request to the leader
		t.Errorf("the backup holds %+v", v)
	}
}
