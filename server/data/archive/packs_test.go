package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server/control/outgoing"
	"paas/server/data/archive/chunk"
)

func TestALargeBackupBypassesTheDiskAndIsVerifiedBySamples(t *testing.T) {
	w, data := newWorld(t, t.TempDir(), 10<<20), noise(1, sampleFromBytes)
	p, err := w.add(data, func() error { return nil })
	if _, own := w.Bytes(); own > w.cache || err != nil {
		t.Fatalf("the backup took %d bytes of the server's disk: %v", own, err)
	}
	w.must(w.Distribute(t.Context(), p, noMeter{}), w.Evict(t.Context()))
	if w.bucket.readBytes > 0 || w.Cached(t.Context(), p) {
		t.Errorf("%d bytes were downloaded, and the copies are %+v", w.bucket.readBytes, w.Copies())
	}
	for range sampleRounds {
		w.must(w.Verify(t.Context(), nil))
	}
	if want := w.packs.bytes(allPlaces); int64(w.bucket.readBytes) != want {
		t.Errorf("all samples together read %d of %d bytes", w.bucket.readBytes, want)
	}
	if left := w.Without(func(place string) bool { return place == "bucket" }); !left.Until.IsZero() {
		t.Errorf("the manifest alone counts as a backup: %+v", left)
	}
	w.wantRestore(w.recovered(), p, data)
}

func TestADamagedPackIsRepairedFromAnotherCopy(t *testing.T) {
	w, data := newWorld(t, t.TempDir(), 1<<30), noise(2, 1000)
	p := w.backUp(data)
	pack := w.packs.all()[0]
	w.bucket.objects[pack.Name()].content[500] ^= 1
	w.must(os.Truncate(w.servers[0].path("a", pack), 10))
	if err := w.Verify(t.Context(), Pieces{p}); !errors.Is(err, chunk.ErrDamaged) || w.Damaged(p) {
		t.Errorf("verify: %v", err)
	}
	w.must(replicate(t.Context(), w.Replicator), w.Verify(t.Context(), Pieces{p}))
	w.wantRestore(w.recovered(), p, data)
}

func TestAPackWithoutAnIntactCopyIsStoredAgainByTheNextBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, data := newWorld(t, t.TempDir(), 0), noise(3, 1000)
		first := w.backUp(data)
		w.bucket.objects[w.packs.all()[0].Name()].content[500] ^= 1
		if err := w.Verify(t.Context(), Pieces{first}); !errors.Is(err, chunk.ErrDamaged) {
			t.Errorf("verify: %v", err)
		}
		time.Sleep(2 * listAgain)
		w.must(w.Refresh(t.Context()))
		if !w.Damaged(first) || w.Verify(t.Context(), Pieces{first}) == nil {
			t.Error("a listing hid the damage")
		}
		if err := w.Read(t.Context(), Pieces{first}, io.Discard); !errors.Is(err, ErrNoIntactCopy) {
			t.Errorf("read: %v", err)
		}
		second := w.backUp(data)
		w.must(w.Verify(t.Context(), Pieces{second}), replicate(t.Context(), w.Replicator))
		w.wantRestore(w.recovered(), first, data)
		w.wantRestore(w.recovered(), second, data)
		w.must(w.RemoveAll(t.Context()))
		if w.recovered().bytesAt(allPlaces) != 0 {
			t.Error("the damaged pack outlives its archive")
		}
	})
}

func TestAnUnavailableBucketIsNoReasonForAnOlderBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, t.TempDir(), 0)
		p := w.backUp(noise(4, 1000))
		w.bucket.failAfter = 0
		w.elect(1)
		if err := w.Read(t.Context(), Pieces{p}, io.Discard); !errors.Is(err, errBucket) || errors.Is(err, ErrNoIntactCopy) || w.Damaged(p) {
			t.Errorf("read: %v", err)
		}
	})
}

func TestAFailedBackupLeavesNoPacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, t.TempDir(), 9<<20)
		var during int64
		_, err := w.add(noise(5, 18<<20), func() error {
			synctest.Wait()
			during, _ = w.Bytes()
			return io.ErrUnexpectedEOF
		})
		w.elect(0)
		if after, _ := w.Bytes(); err == nil || during < 14<<20 || after != 0 {
			t.Errorf("of %d bytes, %d are left: %v", during, after, err)
		}
	})
}

// faultyPacks is a Location whose uploads hang, and whose packs are on a bad sector.
type faultyPacks struct{ Location }

func (faultyPacks) Put(ctx context.Context, _ cluster.ArchiveID, _ Piece, _ io.Reader, _ int64) error {
	<-ctx.Done()
	return ctx.Err()
}

func (f faultyPacks) Open(ctx context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error) {
	if p.Kind == Pack {
		return nil, syscall.EIO
	}
	return f.Location.Open(ctx, id, p)
}

func TestAnUnreadablePackIsStoredAgainWithoutWaitingForASlowBucket(t *testing.T) {
	dir := memoryDir(t)
	synctest.Test(t, func(t *testing.T) {
		w, data := newWorld(t, dir, 0), noise(6, 1000)
		first := w.backUp(data)
		w.config.Others = func() map[string]Location { return map[string]Location{"bucket": Offsite{faultyPacks{w.bucket}}} }
		if err := w.Verify(t.Context(), nil); !errors.Is(err, syscall.EIO) || !w.Damaged(first) {
			t.Errorf("verify: %v", err)
		}
		began := time.Now()
		second, err := w.add(data, func() error { return nil })
		if err != nil || time.Since(began) != maxUploadWait || !w.Cached(t.Context(), second) {
			t.Errorf("the backup took %v: %v", time.Since(began), err)
		}
	})
}

func TestServersDoNotDownloadAFormerBucketOnItsWayToTheNext(t *testing.T) {
	w, next := newWorld(t, t.TempDir(), 0), &flakyBucket{objects: map[string]*object{}}
	p := w.backUp(noise(7, 1000))
	w.config.Others = func() map[string]Location {
		return map[string]Location{"bucket": Former{w.bucket}, "next": Offsite{next}}
	}
	for _, next.failAfter = range []int{0, -1} {
		err := replicate(t.Context(), w.Replicator)
		if needed, _ := w.Needs(t.Context(), "bucket"); needed != (next.failAfter == 0) || w.Cached(t.Context(), p) {
			t.Errorf("the copies are %+v: %v", w.Copies(), err)
		}
	}
}

func TestSmallArchivesAreCachedCompletely(t *testing.T) {
	for want, sizes := range map[int64][]int64{100: nil, 70: {10, 20, 30}, 45: {500, 10, 60}, 25: {30, 30, 30, 30}} {
		if got := CacheShare(100, sizes); got != want {
			t.Errorf("%v get %d of 100, want %d", sizes, got, want)
		}
	}
}

func TestEveryLocationReadsAPartOfAPack(t *testing.T) {
	const id = "0123456789abcdef"
	s3, mux := &fakes3.Server{Objects: map[string][]byte{}}, http.NewServeMux()
	mux.Handle(Route, Folder{t.TempDir(), t.TempDir()})
	bucket := func(h http.HandlerFunc) Location {
		web := httptest.NewServer(h)
		t.Cleanup(web.Close)
		b, err := NewBucket(&cluster.Bucket{URL: web.URL + "/backups", KeyID: "id", Region: "here"}, "secret", outgoing.Guard{Inside: true})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	sum := newSum(Pack)
	sum.Write([]byte("0123456789"))
	p, buf := Piece{Kind: Pack, Until: 1, Sum: sumOf(sum)}, make([]byte, 3)
	for name, l := range map[string]Location{
		"folder": Folder{t.TempDir(), t.TempDir()},
		"bucket": bucket(s3.ServeHTTP),
		"bucket without ranges": bucket(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Del("Range")
			s3.ServeHTTP(w, r)
		}),
		"peer": Peer(func(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
			w := httptest.NewRecorder()
			mux.ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, path, body))
			if w.Code != http.StatusOK {
				return nil, errors.New(w.Body.String())
			}
			return w.Result(), nil
		}),
	} {
		err := errors.Join(l.Put(t.Context(), id, p, strings.NewReader("0123456789"), 10), l.ReadAt(t.Context(), id, p, buf, 7))
		if err != nil || string(buf) != "789" {
			t.Errorf("%s: read %q, %v", name, buf, err)
		}
		for _, offset := range []int64{8, 20} {
			if err := l.ReadAt(t.Context(), id, p, buf, offset); !errors.Is(err, chunk.ErrDamaged) {
				t.Errorf("%s: a read at %d: %v", name, offset, err)
			}
		}
		err = errors.Join(l.Remove(t.Context(), id, p), l.ReadAt(t.Context(), id, p, buf, 0))
		if err == nil || name != "peer" && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: a read after the removal: %v", name, err)
		}
	}
}

func TestAPackThatIsListedLateIsNotMissing(t *testing.T) {
	w := newWorld(t, t.TempDir(), 0)
	p := w.backUp(noise(4, 1000))
	w.bucket.objects[w.packs.all()[0].Name()].created = time.Now().Add(time.Hour)
	w.must(w.recovered().CheckPacks(t.Context(), p))
}

func TestASuspectPackIsClearedOnlyByReadingIt(t *testing.T) {
	w := newWorld(t, t.TempDir(), 0)
	p := w.backUp(noise(5, 1000))
	config := w.config
	config.DamagedPacks = []string{w.packs.all()[0].Name()}
	s := w.open(config)
	w.bucket.failAfter = 0
	if s.Verify(t.Context(), Pieces{p}) == nil || !s.Damaged(p) || len(s.DamagedPacks()) != 1 {
		t.Error("a pack that cannot be read counts as intact")
	}
	w.bucket.failAfter = -1
	w.must(s.Verify(t.Context(), Pieces{p}))
	if s.Damaged(p) || len(s.DamagedPacks()) != 0 {
		t.Error("an intact pack counts as damaged")
	}
}

func TestAnUnreadablePackKeepsItsBucketAndCanReturn(t *testing.T) {
	w := newWorld(t, t.TempDir(), 0)
	p, usual := w.backUp(noise(8, 1000)), w.config.Others
	w.config.Others = func() map[string]Location { return map[string]Location{"bucket": Former{faultyPacks{w.bucket}}} }
	failure := replicate(t.Context(), w.Replicator)
	if needed, _ := w.Needs(t.Context(), "bucket"); !needed || !w.Damaged(p) {
		t.Errorf("the bucket is released after %v", failure)
	}
	w.config.Others = usual
	w.must(w.VerifyAll(t.Context(), Pieces{p}))
}

func TestNoOldPackIsReusedAfterTooManyWereDamaged(t *testing.T) {
	w, data := newWorld(t, t.TempDir(), 0), noise(9, 1000)
	w.backUp(data)
	for i := range maxDamagedPacks {
		w.config.DamagedPacks = append(w.config.DamagedPacks, fmt.Sprintf("%d_%016x.pack", time.Now().UnixMilli(), i))
	}
	w.backUp(data)
	if len(w.packs.all()) != 2 {
		t.Errorf("the packs are %v", w.packs.all())
	}
}

func TestAPeerServesABadSectorAsDamage(t *testing.T) {
	w := httptest.NewRecorder()
	if err := servePack(w, "/proc/self/mem"); err != nil || w.Body.Len() > 0 { // its first page gives EIO
		t.Errorf("served %d bytes: %v", w.Body.Len(), err)
	}
}
