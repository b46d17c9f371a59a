package server

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server/control/outgoing"
	"paas/server/data/archive"
	"paas/server/data/extract"
)

// offsiteVolume is the volume data of blog, on a server that caches nothing of its bucket.
type offsiteVolume struct {
	*host
	volume *api.VolumeInfo
	s3     *fakes3.Server
	from   BucketSource
}

func newOffsiteVolume(t *testing.T) offsiteVolume {
	v := offsiteVolume{host: newHost(t), s3: &fakes3.Server{}}
	v.createApp("blog")
	v.mustDeploy("blog", procfile("web: ok\n"))
	v.volume, v.from = v.giveVolume("data"), v.useBucketInMemory(v.s3)
	v.must(v.set("backup-cache=0"))
	<-time.After(time.Minute)
	return v
}

// backUp returns the files of a new backup when only the bucket has them.
func (v offsiteVolume) backUp(name string) string {
	v.t.Helper()
	files := v.backUpFiles(v.volume, name)
	<-time.After(time.Minute)
	if packs, _ := filepath.Glob(v.dir + "/backups/*/*.pack"); len(packs) > 0 {
		v.t.Fatalf("the server keeps %v", packs)
	}
	return files
}

func (v offsiteVolume) wantBackup(at time.Time, want string) {
	v.t.Helper()
	var got strings.Builder
	if err := v.client.DownloadBackup(v.t.Context(), "blog", "data", api.DownloadBackup{To: at}, &got); err != nil || got.String() != want {
		v.t.Errorf("the backup holds %.20q, want %.20q: %v", &got, want, err)
	}
}

func TestAReplacedBucketIsReadUntilItsBackupsAreCopied(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v, next := newOffsiteVolume(t), &fakes3.Server{Refuses: ".pack"}
		want, at := v.backUp("first"), time.Now()
		v.must(errorOf(v.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOff}, nil)))
		v.useBucketInMemory(next)
		if storage, err := v.client.BackupStorage(t.Context()); err != nil || !strings.Contains(strings.Join(storage.Warnings, ""), v.from.Bucket.URL) {
			t.Errorf("the user is not told to keep the bucket: %+v, %v", storage, err)
		}
		v.stop()
		v.start()
		v.wantBackup(at, want)
		v.must(v.client.SetBackupStorage(t.Context(), api.BackupStorage{}))
		<-time.After(time.Minute)
		if former := v.server.Store.State().BackupSettings().Former; len(former) > 0 || !v.recorded("bucket.released") {
			t.Errorf("%d buckets are still needed", len(former))
		}
		v.wantBackup(at, want)
	})
}

func TestARecoveryStillKnowsTheFormerBucket(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		v.backUp("first")
		next := v.useBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		if storage, err := v.client.BackupStorage(t.Context()); err != nil || storage.State != nil {
			t.Errorf("the new bucket has the status of the former one: %+v, %v", storage.State, err)
		}
		was := v.server.Store.State()
		for bucket, want := range map[*cluster.Bucket]int{next.Bucket: 1, v.from.Bucket: 0} {
			if got := WithBucket(was, bucket, cluster.Secret{}).BackupSettings().Former; len(got) != want {
				t.Errorf("a recovery from %s knows %d former buckets, want %d", bucket.URL, len(got), want)
			}
		}
	})
}

func TestPacksThatVanishFromTheBucketAreStoredAgain(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		want := v.backUp("first")
		v.changePacks(func([]byte) []byte { return nil })
		verify := func() error {
			return errorOf(v.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpVerify}, nil))
		}
		failure := verify()
		if all, err := v.client.Archives(t.Context(), "blog"); failure == nil || err != nil || len(all[0].Damaged) == 0 || !all[0].VerifiedAt.IsZero() {
			t.Errorf("the loss is not reported: %v, %+v, %v", failure, all, err)
		}
		<-time.After(6 * time.Minute)
		v.must(verify())
		v.wantBackup(time.Time{}, want)
	})
}

func TestAVolumeIsExtractedWithoutItsCluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		good, goodAt := v.backUp("good"), time.Now()
		<-time.After(time.Second)
		bad, badAt := v.backUp("bad"), time.Now()
		<-time.After(time.Second)
		v.s3.Lock()
		v.s3.Refuses = ".pack" // the restored volume gets no backup of its own
		v.s3.Unlock()
		v.must(errorOf(v.client.CopyVolume(t.Context(), "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: goodAt}, nil)))
		<-time.After(2 * time.Minute)
		v.stop()

		q := v.extractRequest(v.from)
		for to, want := range map[time.Time]string{{}: good, badAt: bad, goodAt: good} {
			var got bytes.Buffer
			q.To = to
			b, err := extract.Find(t.Context(), q)
			v.must(err)
			if err := b.Read(t.Context(), &got); err != nil || got.String() != want {
				t.Errorf("until %v: got %.10q, want %.10q: %v", to, &got, want, err)
			}
		}
		q.To = goodAt.Add(-time.Hour)
		wantKind(t, errorOf(extract.Find(t.Context(), q)), cluster.KindNotFound, "data_backup")
		q.To, q.Volume = time.Time{}, "other"
		wantKind(t, errorOf(extract.Find(t.Context(), q)), cluster.KindNotFound, "data_backup")
	})
}

func (h *host) extractRequest(from BucketSource) extract.Request {
	bucket, err := archive.NewBucket(from.Bucket, from.Secret, outgoing.Guard{Inside: true, Dial: dial})
	h.must(err)
	h.t.Cleanup(bucket.Close)
	return extract.Request{Bucket: bucket, Key: from.Passphrase, App: "blog"}
}

func TestAFormerBucketIsReadWithoutItsCluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		want := v.backUp("first")
		next := v.useBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		<-time.After(time.Minute)
		v.stop()
		var got bytes.Buffer
		b, err := extract.Find(t.Context(), v.extractRequest(next))
		v.must(err)
		if err := b.Read(t.Context(), &got); err != nil || got.String() != want {
			t.Errorf("extracted %.10q, want %.10q: %v", &got, want, err)
		}
		next.ReadData = true
		if found, err := VerifyBucket(t.Context(), next); err != nil || found.Volumes[0].Until.IsZero() || len(found.Warnings) != 1 {
			t.Errorf("verified %+v: %v", found, err)
		}
	})
}

// changePacks replaces the content of all packs in the bucket, or deletes them for nil.
func (v offsiteVolume) changePacks(change func([]byte) []byte) {
	v.s3.Lock()
	defer v.s3.Unlock()
	for key, content := range v.s3.Objects {
		if strings.HasSuffix(key, ".pack") {
			if v.s3.Objects[key] = change(content); v.s3.Objects[key] == nil {
				delete(v.s3.Objects, key)
			}
		}
	}
}

func flipFirstBit(content []byte) []byte { return append([]byte{content[0] ^ 1}, content[1:]...) }

func TestVerifyFindsDamagedPacksWithoutACluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		v.backUp("first")
		v.stop()
		reading := v.from
		reading.ReadData = true
		v.must(errorOf(VerifyBucket(t.Context(), reading)))
		v.changePacks(flipFirstBit)
		v.must(errorOf(VerifyBucket(t.Context(), v.from)))
		wantKind(t, errorOf(VerifyBucket(t.Context(), reading)), cluster.KindConflict, "data_backup")
		v.changePacks(func(content []byte) []byte { return content[1:] })
		wantKind(t, errorOf(VerifyBucket(t.Context(), v.from)), cluster.KindConflict, "data_backup")
		v.changePacks(func([]byte) []byte { return nil })
		wantKind(t, errorOf(VerifyBucket(t.Context(), v.from)), cluster.KindConflict, "data_backup")
	})
}

func TestANewLeaderDoesNotReuseADamagedPack(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		want := v.backUp("first")
		v.must(errorOf(v.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOff}, nil)))
		v.changePacks(flipFirstBit)
		if v.client.DownloadBackup(t.Context(), "blog", "data", api.DownloadBackup{}, io.Discard) == nil {
			t.Fatal("a damaged backup was downloaded")
		}
		<-time.After(2 * time.Minute)
		v.stop()
		v.start()
		<-time.After(time.Minute)
		if all, err := v.client.Archives(t.Context(), "blog"); err != nil || len(all[0].Damaged) == 0 {
			t.Errorf("the damage is forgotten: %+v, %v", all, err)
		}
		v.backUp("first")
		v.wantBackup(time.Time{}, want)
		if passTime(time.Minute); v.server.Store.State().ArchiveOf("blog", "data").Rehearsal.Failed {
			t.Error("the failed restore test is not repeated after the repair")
		}
		v.must(errorOf(v.client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpVerify}, nil)))
	})
}

func TestARecoveryWaitsForAFormerBucketThatMayHaveTheLatestData(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		want := v.backUp("first")
		next := v.useBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		<-time.After(time.Minute)
		v.stop()
		v.s3.Closed.Store(true)
		h := makeHost(t, v.images.real)
		h.token = v.token
		h.must(errorOf(RestoreBucket(t.Context(), h.dir, next)))
		h.start()
		<-time.After(3 * time.Minute)
		if events, err := h.client.Events(t.Context(), "blog", 50); !strings.Contains(fmt.Sprint(events), "may be in the former bucket") {
			t.Errorf("the events are %v, %v", events, err)
		}
		v.s3.Closed.Store(false)
		<-time.After(10 * time.Minute)
		if got, err := h.server.Store.State().Volume("blog", "data"); err != nil || h.agent.disk.read(got.ID) != want {
			t.Errorf("the volume is %+v, %v", got, err)
		}
	})
}
