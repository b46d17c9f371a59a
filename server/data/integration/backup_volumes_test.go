//go:build slow

package integration

import (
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
	"paas/server"
	"paas/server/servertest"
)

func recorded(h *servertest.Host, action string) bool {
	for e := range h.Server.Store.State().EventsSince(0) {
		if e.Action == action {
			return true
		}
	}
	return false
}

func TestBackupsDatedInTheFutureGetANewSeries(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		data := h.GiveVolume("data")
		h.BackUpFiles(data, "ahead")
		if _, err := h.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOn}, nil); err != nil {
			t.Fatal(err)
		}
		h.Stop()
		files, _ := filepath.Glob(h.Dir + "/backups/*/*_full_*")
		_, rest, _ := strings.Cut(filepath.Base(files[0]), "_")
		future := strconv.FormatInt(time.Now().AddDate(0, 0, 5).UnixMilli(), 10)
		if err := os.Rename(files[0], filepath.Join(filepath.Dir(files[0]), future+"_"+rest)); err != nil {
			t.Fatal(err)
		}
		h.Start()
		<-time.After(time.Minute)
		want := h.BackUpFiles(data, "wanted")
		<-time.After(time.Second)
		wish := api.CopyVolume{Action: api.CopyRestore, Name: "restored", To: time.Now()}
		<-time.After(time.Second)
		h.BackUpFiles(data, "later")
		if _, err := h.Client.CopyVolume(t.Context(), "blog", "data", wish, nil); err != nil {
			t.Fatal(err)
		}
		if v, _ := h.Client.Volume(t.Context(), "blog", "restored"); h.Agent.Disk.Read(v.ID) != want {
			t.Errorf("restored %.10q", h.Agent.Disk.Read(v.ID))
		}
		all, err := h.Client.Archives(t.Context(), "blog")
		if err != nil || len(all) < 2 || len(all[0].Spans) == 0 || all[0].Successor != all[1].ID || !all[1].Scheduled {
			t.Errorf("the archives are %+v, %v", all, err)
		}
	})
}

func TestARecoveryFallsBackToAnIntactBackupAndSaysSo(t *testing.T) {
	t.Parallel()
	h, s3 := servertest.NewHostWith(t, servertest.RealRegistry), &fakes3.Server{}
	h.CreateApp("blog")
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	data := h.GiveVolume("data")
	want := h.BackUpFiles(data, "intact")
	from, id := h.UseBucket(s3), h.Server.Store.State().ArchiveOf("blog", "data").ID
	h.BackUpFiles(data, "damaged")
	h.Await("the state is backed up", func() bool { return recorded(h, "backup.created") })
	h.Stop()
	var newest string
	s3.Lock()
	for key := range s3.Objects {
		if folder, _, _ := strings.Cut(key, "/"); cluster.ArchiveID(folder) == id && strings.Contains(key, "_full_") {
			newest = max(newest, key)
		}
	}
	s3.Objects[newest] = []byte("garbage")
	s3.Unlock()

	h.Dir, h.Listen, h.Agent = filepath.Join(t.TempDir(), "data"), heldport.Address(t), servertest.NewStubAgent(t)
	if _, err := server.RestoreBucket(t.Context(), h.Dir, from); err != nil {
		t.Fatal(err)
	}
	h.Start()
	h.Await("the fallback is announced", func() bool { return recorded(h, "restore.fallback") })
	h.Await("the volume is restored", func() bool { return recorded(h, "restore.refilled") })
	if v, _ := h.Server.Store.State().Volume("blog", "data"); h.Agent.Disk.Read(v.ID) != want {
		t.Errorf("restored %.10q", h.Agent.Disk.Read(v.ID))
	}
}

func TestARecoveryRightAfterARestoreInPlaceReturnsTheRestoredData(t *testing.T) {
	t.Parallel()
	h, s3 := servertest.NewHostWith(t, servertest.RealRegistry), &fakes3.Server{}
	h.CreateApp("blog")
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	data := h.GiveVolume("data")
	want := h.BackUpFiles(data, "good")
	wish := api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: time.Now()}
	from := h.UseBucket(s3)
	h.BackUpFiles(data, "damaged")
	s3.Lock()
	s3.Refuses = "_full_0__" // backups of volumes
	s3.Unlock()
	if _, err := h.Client.CopyVolume(t.Context(), "blog", "data", wish, nil); err != nil {
		t.Fatal(err)
	}
	restored, st := time.Now(), h.Server.Store.State()
	if !st.ArchiveNeeded(st.ArchiveBefore(st.ArchiveOf("blog", "data"))) {
		t.Error("the only backups may expire")
	}
	h.CreateApp("marker")
	h.Await("the state is backed up", func() bool { return h.Server.Store.State().Settings().BackedUpAt.After(restored) })
	h.Stop()

	h.Dir, h.Listen, h.Agent = filepath.Join(t.TempDir(), "data"), heldport.Address(t), servertest.NewStubAgent(t)
	if _, err := server.RestoreBucket(t.Context(), h.Dir, from); err != nil {
		t.Fatal(err)
	}
	h.Start()
	h.Await("the volume is restored", func() bool { return recorded(h, "restore.refilled") })
	if v, _ := h.Server.Store.State().Volume("blog", "data"); h.Agent.Disk.Read(v.ID) != want {
		t.Errorf("restored %.10q", h.Agent.Disk.Read(v.ID))
	}
	h.Await("the default schedule applies", func() bool {
		x := h.Server.Store.State().ArchiveOf("blog", "data")
		return x != nil && x.Scheduled
	})
}
