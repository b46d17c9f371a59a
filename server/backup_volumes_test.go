package server

import (
	"archive/tar"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/internal/testutil/heldport"
)

// backUpFiles backs up the volume data of blog with one file, and returns that content.
func (h *host) backUpFiles(v *api.VolumeInfo, name string) string {
	h.t.Helper()
	var files strings.Builder
	w := tar.NewWriter(&files)
	written := errors.Join(w.WriteHeader(&tar.Header{Name: name}), w.Close())
	h.agent.disk.write(v.ID, files.String())
	if _, err := h.client.BackUp(h.t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil || written != nil {
		h.t.Fatal(err, written)
	}
	return files.String()
}

func (h *host) recorded(action string) bool {
	for e := range h.server.Store.State().EventsSince(0) {
		if e.Action == action {
			return true
		}
	}
	return false
}

func TestBackupsDatedInTheFutureGetANewSeries(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		data := h.giveVolume("data")
		h.backUpFiles(data, "ahead")
		if _, err := h.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOn}, nil); err != nil {
			t.Fatal(err)
		}
		h.stop()
		files, _ := filepath.Glob(h.dir + "/backups/*/*_full_*")
		_, rest, _ := strings.Cut(filepath.Base(files[0]), "_")
		future := strconv.FormatInt(time.Now().AddDate(0, 0, 5).UnixMilli(), 10)
		if err := os.Rename(files[0], filepath.Join(filepath.Dir(files[0]), future+"_"+rest)); err != nil {
			t.Fatal(err)
		}
		h.start()
		<-time.After(time.Minute)
		want := h.backUpFiles(data, "wanted")
		<-time.After(time.Second)
		wish := api.CopyVolume{Action: api.CopyRestore, Name: "restored", To: time.Now()}
		<-time.After(time.Second)
		h.backUpFiles(data, "later")
		if _, err := h.client.CopyVolume(t.Context(), "blog", "data", wish, nil); err != nil {
			t.Fatal(err)
		}
		if v, _ := h.client.Volume(t.Context(), "blog", "restored"); h.agent.disk.read(v.ID) != want {
			t.Errorf("restored %.10q", h.agent.disk.read(v.ID))
		}
		all, err := h.client.Archives(t.Context(), "blog")
		if err != nil || len(all) < 2 || len(all[0].Spans) == 0 || all[0].Successor != all[1].ID || !all[1].Scheduled {
			t.Errorf("the archives are %+v, %v", all, err)
		}
	})
}

func TestARecoveryFallsBackToAnIntactBackupAndSaysSo(t *testing.T) {
	t.Parallel()
	h, s3 := newHostWith(t, realRegistry), &fakes3.Server{}
	h.createApp("blog")
	h.mustDeploy("blog", procfile("web: ok\n"))
	data := h.giveVolume("data")
	want := h.backUpFiles(data, "intact")
	from, id := h.useBucket(s3), h.server.Store.State().ArchiveOf("blog", "data").ID
	h.backUpFiles(data, "damaged")
	h.await("the state is backed up", func() bool { return h.recorded("backup.created") })
	h.stop()
	var newest string
	s3.Lock()
	for key := range s3.Objects {
		if folder, _, _ := strings.Cut(key, "/"); cluster.ArchiveID(folder) == id && strings.Contains(key, "_full_") {
			newest = max(newest, key)
		}
	}
	s3.Objects[newest] = []byte("garbage")
	s3.Unlock()

	h.dir, h.listen, h.agent = filepath.Join(t.TempDir(), "data"), heldport.Address(t), newStubAgent(t)
	if _, err := RestoreBucket(t.Context(), h.dir, from); err != nil {
		t.Fatal(err)
	}
	h.start()
	h.await("the fallback is announced", func() bool { return h.recorded("restore.fallback") })
	h.await("the volume is restored", func() bool { return h.recorded("restore.refilled") })
	if v, _ := h.server.Store.State().Volume("blog", "data"); h.agent.disk.read(v.ID) != want {
		t.Errorf("restored %.10q", h.agent.disk.read(v.ID))
	}
}

func TestARecoveryRightAfterARestoreInPlaceReturnsTheRestoredData(t *testing.T) {
	t.Parallel()
	h, s3 := newHostWith(t, realRegistry), &fakes3.Server{}
	h.createApp("blog")
	h.mustDeploy("blog", procfile("web: ok\n"))
	data := h.giveVolume("data")
	want := h.backUpFiles(data, "good")
	wish := api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: time.Now()}
	from := h.useBucket(s3)
	h.backUpFiles(data, "damaged")
	s3.Lock()
	s3.Refuses = "_full_0__" // backups of volumes
	s3.Unlock()
	if _, err := h.client.CopyVolume(t.Context(), "blog", "data", wish, nil); err != nil {
		t.Fatal(err)
	}
	restored, st := time.Now(), h.server.Store.State()
	if !st.ArchiveNeeded(st.ArchiveBefore(st.ArchiveOf("blog", "data"))) {
		t.Error("the only backups may expire")
	}
	h.createApp("marker")
	h.await("the state is backed up", func() bool { return h.server.Store.State().Settings().BackedUpAt.After(restored) })
	h.stop()

	h.dir, h.listen, h.agent = filepath.Join(t.TempDir(), "data"), heldport.Address(t), newStubAgent(t)
	if _, err := RestoreBucket(t.Context(), h.dir, from); err != nil {
		t.Fatal(err)
	}
	h.start()
	h.await("the volume is restored", func() bool { return h.recorded("restore.refilled") })
	if v, _ := h.server.Store.State().Volume("blog", "data"); h.agent.disk.read(v.ID) != want {
		t.Errorf("restored %.10q", h.agent.disk.read(v.ID))
	}
	h.await("the default schedule applies", func() bool {
		x := h.server.Store.State().ArchiveOf("blog", "data")
		return x != nil && x.Scheduled
	})
}
