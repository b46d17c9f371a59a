package server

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
)

// recoverFrom replaces a stopped host by one that is restored from a bucket, and returns the content of its volume.
func (h *host) recoverFrom(from BucketSource) (string, *BucketBackup) {
	h.t.Helper()
	return h.recoverWith(&stubDisk{}, from)
}

// recoverWith is recoverFrom for a host that has the volumes of disk.
func (h *host) recoverWith(disk *stubDisk, from BucketSource) (string, *BucketBackup) {
	h.t.Helper()
	h.dir, h.listen, h.agent = filepath.Join(h.t.TempDir(), "data"), heldport.Address(h.t), newStubAgent(h.t)
	h.agent.disk = disk
	began := time.Now()
	b, err := RestoreBucket(h.t.Context(), h.dir, from)
	h.must(err)
	h.start()
	h.await("the volume is restored", func() bool {
		st := h.server.Store.State()
		x := st.ArchiveOf("blog", "data")
		return x != nil && x.CreatedAt.After(began)
	})
	return h.agent.disk.read(h.awaitVolume("data", "is used", inUse).ID), b
}

// saveState waits for a backup of the present state, and returns its ID.
func (h *host) saveState(marker cluster.AppName) string {
	h.t.Helper()
	h.createApp(marker)
	var id string
	h.await("the state is backed up", func() bool {
		st := h.server.Store.State()
		done := st.Settings().BackedUpAt.After(st.LookupApp(marker).CreatedAt)
		id = cmp.Or(h.server.Components().Backups.StateBackup(), &api.StateBackup{}).ID
		return done && id == st.Settings().BackedUpAt.UTC().Format("20060102-150405.000")
	})
	return id
}

func (h *host) restoreInPlace(wish api.CopyVolume) *api.VolumeInfo {
	h.t.Helper()
	wish.Action, wish.InPlace = api.CopyRestore, true
	h.must(errorOf(h.client.CopyVolume(h.t.Context(), "blog", "data", wish, nil)))
	return h.awaitVolume("data", "is used", inUse)
}

func hostWithVolume(t *testing.T, procfileText string) (*host, *api.VolumeInfo) {
	h := newHostWith(t, realRegistry)
	h.createApp("blog")
	h.mustDeploy("blog", procfile(procfileText))
	return h, h.giveVolume("data")
}

func TestAnOlderStateGetsTheDataAfterARestoreInPlace(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	h.backUpFiles(data, "abandoned")
	from := h.useBucket(&fakes3.Server{})
	from.Backup = h.saveState("first")
	want := h.backUpFiles(h.restoreInPlace(api.CopyVolume{}), "later")
	h.saveState("second")
	h.stop()
	if got, b := h.recoverFrom(from); got != want || b.Warnings != nil {
		t.Errorf("restored %.10q with the warnings %q", got, b.Warnings)
	}
}

func TestAnOlderStateUsesTheLatestVolumeOfASurvivingNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		h.backUpFiles(data, "abandoned")
		from.Backup = h.saveState("first")
		h.agent.disk.write(h.restoreInPlace(api.CopyVolume{}).ID, "in no backup")
		h.agent.disk.with(func() { h.agent.disk.unreadable = true })
		h.saveState("second")
		h.stop()
		if got, b := h.recoverWith(h.agent.disk, from); got != "in no backup" || b.Warnings != nil {
			t.Errorf("the app has %.12q, with the warnings %q", got, b.Warnings)
		}
		h.awaitOrphans(data.ID)
	})
}

func TestARecoveryRightAfterAnImportReturnsTheLastBackup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		want := h.backUpFiles(data, "before")
		h.agent.disk.with(func() { h.agent.disk.breaks = true })
		h.must(h.client.ImportVolume(t.Context(), "blog", "data", strings.NewReader(filesNamed("imported")), nil))
		h.saveState("marker")
		h.stop()
		if got, _ := h.recoverFrom(from); got != want {
			t.Errorf("restored %.10q", got)
		}
	})
}

func TestANewVolumeWithTheNameOfARecoveredOneIsBackedUp(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, data, from := hostWithBucket(t)
		h.backUpFiles(data, "destroyed")
		h.saveState("marker")
		h.stop()
		h.recoverFrom(from)
		h.must(h.client.DetachVolume(t.Context(), "blog", "data", ""))
		passTime(bucketDelay)
		h.must(h.client.DestroyVolume(t.Context(), "blog", "data", "data"))
		data = h.giveVolume("data")
		passTime(bucketDelay)
		h.must(awaitsSchedule(h.server.Store.State()))
		h.backUpFiles(data, "new")
	})
}

// hostWithBucket is hostWithVolume for a bubble.
func hostWithBucket(t *testing.T) (*host, *api.VolumeInfo, BucketSource) {
	h := newHost(t)
	h.createApp("blog")
	h.mustDeploy("blog", procfile("web: ok\n"))
	return h, h.giveVolume("data"), h.useBucketInMemory(&fakes3.Server{})
}

func TestARecoveryRightAfterAnUndoReturnsTheKeptData(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	h.backUpFiles(data, "earlier")
	earlier, s3 := time.Now(), &fakes3.Server{}
	from := h.useBucket(s3)
	want := h.backUpFiles(data, "kept")
	s3.Lock()
	s3.Refuses = "_full_0__" // scheduled backups of volumes
	s3.Unlock()
	h.restoreInPlace(api.CopyVolume{To: earlier})
	h.restoreInPlace(api.CopyVolume{From: "data-old"})
	h.saveState("marker")
	h.stop()
	if got, _ := h.recoverFrom(from); got != want {
		t.Errorf("restored %.10q", got)
	}
}

func TestARestoreTestWritesNothingAndStartsNoWorker(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\nworker: ok\n")
	s3 := &fakes3.Server{}
	from := h.useBucket(s3)
	want := h.backUpFiles(data, "production")
	h.saveState("marker")
	h.stop()
	objects := func() []string {
		s3.Lock()
		defer s3.Unlock()
		return slices.Sorted(maps.Keys(s3.Objects))
	}
	before := objects()
	from.Test = true
	if got, _ := h.recoverFrom(from); got != want {
		t.Errorf("restored %.10q", got)
	}
	h.backUpFiles(h.awaitVolume("data", "is used", inUse), "test")
	wantKind(t, h.client.SetBackupStorage(t.Context(), api.BackupStorage{Bucket: from.Bucket, Secret: from.Secret}), cluster.KindConflict, "bucket")
	if info, err := h.client.BackupStorage(t.Context()); err != nil || !info.RestoreTest {
		t.Errorf("the storage is %+v, %v", info, err)
	}
	if stopped := h.server.Store.State().LookupApp("blog").Stopped; !slices.Equal(stopped, []cluster.ProcessType{"worker"}) {
		t.Errorf("stopped: %v", stopped)
	}
	if h.stop(); !slices.Equal(objects(), before) {
		t.Errorf("the bucket has %v, and had %v", objects(), before)
	}
}

func TestARecoveryAsksIfTheOriginalOutlivedItsCopy(t *testing.T) {
	t.Parallel()
	h, data := hostWithVolume(t, "web: ok\n")
	s3 := &fakes3.Server{}
	from := h.useBucket(s3)
	h.backUpFiles(data, "first")
	original := h.saveState("marker")
	dir, listen, agent := h.dir, h.listen, h.agent
	h.stop()
	h.recoverFrom(from)
	h.backUpFiles(h.awaitVolume("data", "is used", inUse), "copy")
	h.saveState("copy")
	h.stop()
	if _, err := VerifyBucket(t.Context(), from); err != nil {
		t.Fatalf("after an ordinary recovery: %v", err)
	}

	s3.Lock()
	s3.Refuses = "cluster-" // the original has not noticed its copy yet
	s3.Unlock()
	h.dir, h.listen, h.agent = dir, listen, agent
	h.start()
	h.await("the node is connected", func() bool {
		return errorOf(h.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil)) == nil
	})
	want := h.backUpFiles(data, "order")
	h.stop()
	if _, err := VerifyBucket(t.Context(), from); err == nil || !strings.Contains(err.Error(), "of the original cluster, which wrote data") {
		t.Fatalf("at a fork: %v", err)
	}
	from.Backup = original
	if got, b := h.recoverFrom(from); got != want || len(b.Warnings) != 1 || !strings.Contains(b.Warnings[0], "--backup") {
		t.Errorf("restored %.10q with the warnings %q", got, b.Warnings)
	}
}

func TestTheBucketHasTheRepositoriesOfProjects(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	newProjectClone(h, "services: {web: {build: web, ports: ['3000']}}").must("push", "paas", "main")
	from := h.useBucket(&fakes3.Server{})
	h.await("the bucket has a backup", func() bool { return errorOf(ListBucket(t.Context(), from)) == nil })
	if b, err := VerifyBucket(t.Context(), from); err != nil || b.Repositories != 1 || b.LostRepositories != nil {
		t.Errorf("got %+v, %v", b, err)
	}
}
