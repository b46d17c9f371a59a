//go:build slow

package integration

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

// recoverFrom replaces a stopped host by one that is restored from a bucket, and returns the content of its volume.
func recoverFrom(h *servertest.Host, from recovery.BucketSource) (string, *recovery.BucketBackup) {
	h.T.Helper()
	return recoverWith(h, &servertest.StubDisk{}, from)
}

// recoverWith is recoverFrom for a host that has the volumes of disk.
func recoverWith(h *servertest.Host, disk *servertest.StubDisk, from recovery.BucketSource) (string, *recovery.BucketBackup) {
	h.T.Helper()
	h.Dir, h.Listen, h.Agent = filepath.Join(h.T.TempDir(), "data"), heldport.Address(h.T), servertest.NewStubAgent(h.T)
	h.Agent.Disk = disk
	began := time.Now()
	b, err := server.RestoreBucket(h.T.Context(), h.Dir, from)
	h.Must(err)
	h.Start()
	h.Await("the volume is restored", func() bool {
		st := h.Server.Store.State()
		x := st.ArchiveOf("blog", "data")
		return x != nil && x.CreatedAt.After(began)
	})
	return h.Agent.Disk.Read(h.AwaitVolume("data", "is used", servertest.InUse).ID), b
}

// saveState waits for a backup of the present state, and returns its ID.
func saveState(h *servertest.Host, marker cluster.AppName) string {
	h.T.Helper()
	h.CreateApp(marker)
	var id string
	h.Await("the state is backed up", func() bool {
		st := h.Server.Store.State()
		done := st.Settings().BackedUpAt.After(st.LookupApp(marker).CreatedAt)
		id = cmp.Or(h.Server.Components().Backups.StateBackup(), &api.StateBackup{}).ID
		return done && id == st.Settings().BackedUpAt.UTC().Format("20060102-150405.000")
	})
	return id
}

func restoreInPlace(h *servertest.Host, wish api.CopyVolume) *api.VolumeInfo {
	h.T.Helper()
	wish.Action, wish.InPlace = api.CopyRestore, true
	h.Must(servertest.ErrorOf(h.Client.CopyVolume(h.T.Context(), "blog", "data", wish, nil)))
	return h.AwaitVolume("data", "is used", servertest.InUse)
}

func hostWithVolume(t *testing.T, procfileText string) (*servertest.Host, *api.VolumeInfo) {
	h := servertest.NewHostWith(t, servertest.RealRegistry)
	h.CreateApp("blog")
	h.MustDeploy("blog", servertest.Procfile(procfileText))
	return h, h.GiveVolume("data")
}

func TestAnOlderStateGetsTheDataAfterARestoreInPlace(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	h.BackUpFiles(data, "abandoned")
	from := h.UseBucket(&fakes3.Server{})
	from.Backup = saveState(h, "first")
	want := h.BackUpFiles(restoreInPlace(h, api.CopyVolume{}), "later")
	saveState(h, "second")
	h.Stop()
	if got, b := recoverFrom(h, from); got != want || b.Warnings != nil {
		t.Errorf("restored %.10q with the warnings %q", got, b.Warnings)
	}
}

func TestAnOlderStateUsesTheLatestVolumeOfASurvivingNode(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		h.BackUpFiles(data, "abandoned")
		from.Backup = saveState(h, "first")
		h.Agent.Disk.Write(restoreInPlace(h, api.CopyVolume{}).ID, "in no backup")
		h.Agent.Disk.With(func() { h.Agent.Disk.Unreadable = true })
		saveState(h, "second")
		h.Stop()
		if got, b := recoverWith(h, h.Agent.Disk, from); got != "in no backup" || b.Warnings != nil {
			t.Errorf("the app has %.12q, with the warnings %q", got, b.Warnings)
		}
		awaitOrphans(h, data.ID)
	})
}

func TestARecoveryRightAfterAnImportReturnsTheLastBackup(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		want := h.BackUpFiles(data, "before")
		h.Agent.Disk.With(func() { h.Agent.Disk.Breaks = true })
		h.Must(h.Client.ImportVolume(t.Context(), "blog", "data", strings.NewReader(servertest.FilesNamed("imported")), nil))
		saveState(h, "marker")
		h.Stop()
		if got, _ := recoverFrom(h, from); got != want {
			t.Errorf("restored %.10q", got)
		}
	})
}

func TestANewVolumeWithTheNameOfARecoveredOneIsBackedUp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		h.BackUpFiles(data, "destroyed")
		saveState(h, "marker")
		h.Stop()
		recoverFrom(h, from)
		h.Must(h.Client.DetachVolume(t.Context(), "blog", "data", ""))
		servertest.PassTime(servertest.BucketDelay)
		h.Must(h.Client.DestroyVolume(t.Context(), "blog", "data", "data"))
		data = h.GiveVolume("data")
		servertest.PassTime(servertest.BucketDelay)
		h.Must(servertest.AwaitsSchedule(h.Server.Store.State()))
		h.BackUpFiles(data, "new")
	})
}

// hostWithBucket is hostWithVolume for a bubble.
func hostWithBucket(t *testing.T) (*servertest.Host, *api.VolumeInfo, recovery.BucketSource) {
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	return h, h.GiveVolume("data"), h.UseBucketInMemory(&fakes3.Server{})
}

func TestARecoveryRightAfterAnUndoReturnsTheKeptData(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	h.BackUpFiles(data, "earlier")
	earlier, s3 := time.Now(), &fakes3.Server{}
	from := h.UseBucket(s3)
	want := h.BackUpFiles(data, "kept")
	s3.Lock()
	s3.Refuses = "_full_0__" // scheduled backups of volumes
	s3.Unlock()
	restoreInPlace(h, api.CopyVolume{To: earlier})
	restoreInPlace(h, api.CopyVolume{From: "data-old"})
	saveState(h, "marker")
	h.Stop()
	if got, _ := recoverFrom(h, from); got != want {
		t.Errorf("restored %.10q", got)
	}
}

func TestARestoreTestWritesNothingAndStartsNoWorker(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\nworker: ok\n")
	s3 := &fakes3.Server{}
	from := h.UseBucket(s3)
	want := h.BackUpFiles(data, "production")
	saveState(h, "marker")
	h.Stop()
	objects := func() []string {
		s3.Lock()
		defer s3.Unlock()
		return slices.Sorted(maps.Keys(s3.Objects))
	}
	before := objects()
	from.Test = true
	if got, _ := recoverFrom(h, from); got != want {
		t.Errorf("restored %.10q", got)
	}
	h.BackUpFiles(h.AwaitVolume("data", "is used", servertest.InUse), "test")
	servertest.WantKind(t, h.Client.SetBackupStorage(t.Context(), api.BackupStorage{Bucket: from.Bucket, Secret: from.Secret}), cluster.KindConflict, "bucket")
	if info, err := h.Client.BackupStorage(t.Context()); err != nil || !info.RestoreTest {
		t.Errorf("the storage is %+v, %v", info, err)
	}
	if stopped := h.Server.Store.State().LookupApp("blog").Stopped; !slices.Equal(stopped, []cluster.ProcessType{"worker"}) {
		t.Errorf("stopped: %v", stopped)
	}
	h.Stop()
	if !slices.Equal(objects(), before) {
		t.Errorf("the bucket has %v, and had %v", objects(), before)
	}
}

func TestARecoveryAsksIfTheOriginalOutlivedItsCopy(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	s3 := &fakes3.Server{}
	from := h.UseBucket(s3)
	h.BackUpFiles(data, "first")
	original := saveState(h, "marker")
	dir, listen, agent := h.Dir, h.Listen, h.Agent
	h.Stop()
	recoverFrom(h, from)
	h.BackUpFiles(h.AwaitVolume("data", "is used", servertest.InUse), "copy")
	saveState(h, "copy")
	h.Stop()
	if _, err := recovery.VerifyBucket(t.Context(), from); err != nil {
		t.Fatalf("after an ordinary recovery: %v", err)
	}

	s3.Lock()
	s3.Refuses = "cluster-" // the original has not noticed its copy yet
	s3.Unlock()
	h.Dir, h.Listen, h.Agent = dir, listen, agent
	h.Start()
	h.Await("the node is connected", func() bool {
		return servertest.ErrorOf(h.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil)) == nil
	})
	want := h.BackUpFiles(data, "order")
	h.Stop()
	if _, err := recovery.VerifyBucket(t.Context(), from); err == nil || !strings.Contains(err.Error(), "of the original cluster, which wrote data") {
		t.Fatalf("at a fork: %v", err)
	}
	from.Backup = original
	if got, b := recoverFrom(h, from); got != want || len(b.Warnings) != 1 || !strings.Contains(b.Warnings[0], "--backup") {
		t.Errorf("restored %.10q with the warnings %q", got, b.Warnings)
	}
}
