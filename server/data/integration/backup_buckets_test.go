//go:build slow

package integration

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server"
	"paas/server/data/extract"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

func wantBackup(v servertest.OffsiteVolume, at time.Time, want string) {
	v.T.Helper()
	var got strings.Builder
	if err := v.Client.DownloadBackup(v.T.Context(), "blog", "data", api.DownloadBackup{To: at}, &got); err != nil || got.String() != want {
		v.T.Errorf("the backup holds %.20q, want %.20q: %v", &got, want, err)
	}
}

func TestAReplacedBucketIsReadUntilItsBackupsAreCopied(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v, next := servertest.NewOffsiteVolume(t), &fakes3.Server{Refuses: ".pack"}
		want, at := v.BackUp("first"), time.Now()
		v.Must(servertest.ErrorOf(v.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOff}, nil)))
		v.UseBucketInMemory(next)
		if storage, err := v.Client.BackupStorage(t.Context()); err != nil || !strings.Contains(strings.Join(storage.Warnings, ""), v.From.Bucket.URL) {
			t.Errorf("the user is not told to keep the bucket: %+v, %v", storage, err)
		}
		v.Stop()
		v.Start()
		wantBackup(v, at, want)
		v.Must(v.Client.SetBackupStorage(t.Context(), api.BackupStorage{}))
		<-time.After(time.Minute)
		if former := v.Server.Store.State().BackupSettings().Former; len(former) > 0 || !recorded(v.Host, "bucket.released") {
			t.Errorf("%d buckets are still needed", len(former))
		}
		wantBackup(v, at, want)
	})
}

func TestPacksThatVanishFromTheBucketAreStoredAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		want := v.BackUp("first")
		changePacks(v, func([]byte) []byte { return nil })
		verify := func() error {
			return servertest.ErrorOf(v.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpVerify}, nil))
		}
		failure := verify()
		if all, err := v.Client.Archives(t.Context(), "blog"); failure == nil || err != nil || len(all[0].Damaged) == 0 || !all[0].VerifiedAt.IsZero() {
			t.Errorf("the loss is not reported: %v, %+v, %v", failure, all, err)
		}
		<-time.After(6 * time.Minute)
		v.Must(verify())
		wantBackup(v, time.Time{}, want)
	})
}

func TestAVolumeIsExtractedWithoutItsCluster(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		good, goodAt := v.BackUp("good"), time.Now()
		<-time.After(time.Second)
		bad, badAt := v.BackUp("bad"), time.Now()
		<-time.After(time.Second)
		v.S3.Lock()
		v.S3.Refuses = ".pack" // the restored volume gets no backup of its own
		v.S3.Unlock()
		v.Must(servertest.ErrorOf(v.Client.CopyVolume(t.Context(), "blog", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: goodAt}, nil)))
		<-time.After(2 * time.Minute)
		v.Stop()

		q := v.ExtractRequest(v.From)
		for to, want := range map[time.Time]string{{}: good, badAt: bad, goodAt: good} {
			var got bytes.Buffer
			q.To = to
			b, err := extract.Find(t.Context(), q)
			v.Must(err)
			if err := b.Read(t.Context(), &got); err != nil || got.String() != want {
				t.Errorf("until %v: got %.10q, want %.10q: %v", to, &got, want, err)
			}
		}
		q.To = goodAt.Add(-time.Hour)
		servertest.WantKind(t, servertest.ErrorOf(extract.Find(t.Context(), q)), cluster.KindNotFound, "data_backup")
		q.To, q.Volume = time.Time{}, "other"
		servertest.WantKind(t, servertest.ErrorOf(extract.Find(t.Context(), q)), cluster.KindNotFound, "data_backup")
	})
}

func TestAFormerBucketIsReadWithoutItsCluster(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		want := v.BackUp("first")
		next := v.UseBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		<-time.After(time.Minute)
		v.Stop()
		var got bytes.Buffer
		b, err := extract.Find(t.Context(), v.ExtractRequest(next))
		v.Must(err)
		if err := b.Read(t.Context(), &got); err != nil || got.String() != want {
			t.Errorf("extracted %.10q, want %.10q: %v", &got, want, err)
		}
		next.ReadData = true
		if found, err := recovery.VerifyBucket(t.Context(), next); err != nil || found.Volumes[0].Until.IsZero() || len(found.Warnings) != 1 {
			t.Errorf("verified %+v: %v", found, err)
		}
	})
}

// changePacks replaces the content of all packs in the bucket, or deletes them for nil.
func changePacks(v servertest.OffsiteVolume, change func([]byte) []byte) {
	v.S3.Lock()
	defer v.S3.Unlock()
	for key, content := range v.S3.Objects {
		if strings.HasSuffix(key, ".pack") {
			if v.S3.Objects[key] = change(content); v.S3.Objects[key] == nil {
				delete(v.S3.Objects, key)
			}
		}
	}
}

func flipFirstBit(content []byte) []byte { return append([]byte{content[0] ^ 1}, content[1:]...) }

func TestVerifyFindsDamagedPacksWithoutACluster(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		v.BackUp("first")
		v.Stop()
		reading := v.From
		reading.ReadData = true
		v.Must(servertest.ErrorOf(recovery.VerifyBucket(t.Context(), reading)))
		changePacks(v, flipFirstBit)
		v.Must(servertest.ErrorOf(recovery.VerifyBucket(t.Context(), v.From)))
		servertest.WantKind(t, servertest.ErrorOf(recovery.VerifyBucket(t.Context(), reading)), cluster.KindConflict, "data_backup")
		changePacks(v, func(content []byte) []byte { return content[1:] })
		servertest.WantKind(t, servertest.ErrorOf(recovery.VerifyBucket(t.Context(), v.From)), cluster.KindConflict, "data_backup")
		changePacks(v, func([]byte) []byte { return nil })
		servertest.WantKind(t, servertest.ErrorOf(recovery.VerifyBucket(t.Context(), v.From)), cluster.KindConflict, "data_backup")
	})
}

func TestANewLeaderDoesNotReuseADamagedPack(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		want := v.BackUp("first")
		v.Must(servertest.ErrorOf(v.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpOff}, nil)))
		changePacks(v, flipFirstBit)
		if v.Client.DownloadBackup(t.Context(), "blog", "data", api.DownloadBackup{}, io.Discard) == nil {
			t.Fatal("a damaged backup was downloaded")
		}
		<-time.After(2 * time.Minute)
		v.Stop()
		v.Start()
		<-time.After(time.Minute)
		if all, err := v.Client.Archives(t.Context(), "blog"); err != nil || len(all[0].Damaged) == 0 {
			t.Errorf("the damage is forgotten: %+v, %v", all, err)
		}
		v.BackUp("first")
		wantBackup(v, time.Time{}, want)
		servertest.PassTime(time.Minute)
		if v.Server.Store.State().ArchiveOf("blog", "data").Rehearsal.Failed {
			t.Error("the failed restore test is not repeated after the repair")
		}
		v.Must(servertest.ErrorOf(v.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpVerify}, nil)))
	})
}

func TestARecoveryWaitsForAFormerBucketThatMayHaveTheLatestData(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		want := v.BackUp("first")
		next := v.UseBucketInMemory(&fakes3.Server{Refuses: ".pack"})
		<-time.After(time.Minute)
		v.Stop()
		v.S3.Closed.Store(true)
		h := servertest.MakeHost(t, v.Images.Real)
		h.Token = v.Token
		h.Must(servertest.ErrorOf(server.RestoreBucket(t.Context(), h.Dir, next)))
		h.Start()
		<-time.After(3 * time.Minute)
		if events, err := h.Client.Events(t.Context(), "blog", 50); !strings.Contains(fmt.Sprint(events), "may be in the former bucket") {
			t.Errorf("the events are %v, %v", events, err)
		}
		v.S3.Closed.Store(false)
		<-time.After(10 * time.Minute)
		if got, err := h.Server.Store.State().Volume("blog", "data"); err != nil || h.Agent.Disk.Read(got.ID) != want {
			t.Errorf("the volume is %+v, %v", got, err)
		}
	})
}

// wantExtracted reads the latest backup from the bucket alone.
func wantExtracted(h *servertest.Host, from recovery.BucketSource, want string) {
	h.T.Helper()
	var got bytes.Buffer
	b, err := extract.Find(h.T.Context(), h.ExtractRequest(from))
	h.Must(err)
	if err := b.Read(h.T.Context(), &got); err != nil || got.String() != want {
		h.T.Errorf("extracted %.10q, want %.10q: %v", &got, want, err)
	}
}

func TestAStoredBackupIsInTheBucketImmediately(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, s3 := servertest.NewHost(t), &fakes3.Server{}
		from := h.UseBucketInMemory(s3)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		v, began := h.GiveVolume("data"), time.Now()
		wantExtracted(h, from, h.BackUpFiles(v, "first"))
		if took := time.Since(began); took > time.Second {
			t.Errorf("the first backup took %v", took)
		}
		servertest.PassTime(time.Minute)
		s3.Lock()
		clear(s3.Objects)
		s3.Unlock()
		wantExtracted(h, from, h.BackUpFiles(v, "first"))

		s3.Lock()
		clear(s3.Objects)
		s3.Refuses = "cluster-"
		s3.Unlock()
		_, err := h.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil)
		servertest.WantKind(t, err, cluster.KindUnavailable, "data_backup")
	})
}

func TestAScheduledBackupIsCopiedToTheBucketImmediately(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, s3 := servertest.NewHost(t), &fakes3.Server{}
		h.UseBucketInMemory(s3)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		h.Agent.Disk.With(func() { h.Agent.Disk.Pace = time.Second }) // so the backup ends between two passes of the copy loop
		h.Agent.Disk.Write(h.GiveVolume("data").ID, "first")
		for began := time.Now(); time.Since(began) < time.Minute; servertest.PassTime(100 * time.Millisecond) {
			all, err := h.Client.Archives(t.Context(), "blog")
			h.Must(err)
			if len(all) == 0 || len(all[0].Full) == 0 {
				continue
			}
			servertest.PassTime(100 * time.Millisecond)
			s3.Lock()
			defer s3.Unlock()
			if keys := slices.Collect(maps.Keys(s3.Objects)); !strings.Contains(strings.Join(keys, " "), ".manifest.") {
				t.Errorf("the backup is listed, but the bucket has only %v", keys)
			}
			return
		}
		t.Error("the volume got no scheduled backup")
	})
}

func TestAnEmptiedBucketIsFilledAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		v.Must(v.Set("backup-cache=1G"))
		volume := v.AwaitVolume("data", "it is in use", servertest.InUse)
		want := v.BackUpFiles(volume, "first")
		for _, setAgain := range []bool{true, false} {
			servertest.PassTime(time.Minute)
			v.S3.Lock()
			clear(v.S3.Objects)
			v.S3.Unlock()
			if setAgain {
				v.Must(v.Client.SetBackupStorage(t.Context(), api.BackupStorage{Bucket: v.From.Bucket, Secret: v.From.Secret}))
			} else {
				servertest.PassTime(20 * time.Minute)
			}
			servertest.PassTime(servertest.BucketDelay)
			wantExtracted(v.Host, v.From, want)
		}
	})
}
