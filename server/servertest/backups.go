package servertest

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/internal/testutil/heldport"
	"paas/server"
	"paas/server/control/outgoing"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
	"paas/server/data/extract"
	"paas/server/data/offsite"
	"paas/server/data/recovery"
)

// Passphrase encrypts the backups of tests.
const Passphrase = "correct horse"

// Backup creates a backup and verifies it.
func (h *Host) Backup(images bool) ([]byte, *backupfile.Verified) {
	h.T.Helper()
	var out bytes.Buffer
	if err := h.Client.Backup(h.T.Context(), api.MakeBackup{Passphrase: Passphrase, Images: images}, &out); err != nil {
		h.T.Fatal(err)
	}
	v, err := backupfile.Verify(Passphrase, bytes.NewReader(out.Bytes()))
	if err != nil {
		h.T.Fatal(err)
	}
	return out.Bytes(), v
}

// Replace stops the server, and starts it again from a backup alone.
func (h *Host) Replace(backup []byte) *backupfile.Verified {
	h.T.Helper()
	h.Stop()
	h.Dir, h.Listen = h.Dir+"-restored", heldport.Address(h.T)
	v, err := server.Restore(h.T.Context(), h.Dir, Passphrase, bytes.NewReader(backup))
	if err != nil {
		h.T.Fatal(err)
	}
	h.Agent = NewStubAgent(h.T)
	h.Start()
	return v
}

// UseBucket gives the host a bucket.
func (h *Host) UseBucket(s3 *fakes3.Server) recovery.BucketSource {
	h.T.Helper()
	s3.Objects = map[string][]byte{}
	web := httptest.NewServer(s3)
	h.T.Cleanup(web.Close)
	return h.useBucketAt(web.URL)
}

// useBucketAt stores backups on the S3 server at a URL, and returns what a recovery from it needs.
func (h *Host) useBucketAt(url string) recovery.BucketSource {
	h.T.Helper()
	from := recovery.BucketSource{Bucket: &cluster.Bucket{URL: url + "/backups", KeyID: "id", Region: "here"}, Secret: "secret"}
	if err := h.Client.SetBackupStorage(h.T.Context(), api.BackupStorage{Bucket: from.Bucket, Secret: from.Secret}); err != nil {
		h.T.Fatal(err)
	}
	key, err := h.Client.BackupKey(h.T.Context())
	if err != nil {
		h.T.Fatal(err)
	}
	from.Passphrase = cluster.Redacted(key.Key)
	return from
}

// BucketDelay is how long a change may take to reach the bucket.
const BucketDelay = 25 * time.Second

// AwaitsSchedule returns an error while a volume lacks the backups that a bucket turns on.
func AwaitsSchedule(st *cluster.State) error {
	for v := range st.Volumes() {
		if app := offsite.DependentApp(st, v); app != nil && app.Service == nil && v.Location.Directory == "" && offsite.HasBucket(st) {
			if x := st.ArchiveOf(v.App, v.Name); x == nil || x.Undecided && !x.Scheduled {
				return fmt.Errorf("volume %s of %s gets no backups", v.Name, v.App)
			}
		}
	}
	return nil
}

// UseBucketInMemory is UseBucket for a bubble.
func (h *Host) UseBucketInMemory(s3 *fakes3.Server) recovery.BucketSource {
	h.T.Helper()
	address, web := heldport.Address(h.T), &http.Server{Handler: s3}
	l, err := ListenInMemory(address)
	h.Must(err)
	s3.Objects = map[string][]byte{}
	go func() { _ = web.Serve(l) }() // until Close
	h.T.Cleanup(func() { _ = web.Close() })
	from := h.useBucketAt("http://" + address)
	from.Dial = Dial
	return from
}

// OffsiteVolume is the volume data of blog, on a server that caches nothing of its bucket.
type OffsiteVolume struct {
	*Host
	volume *api.VolumeInfo
	S3     *fakes3.Server
	From   recovery.BucketSource
}

// NewOffsiteVolume starts a host without a backup cache. It needs a bubble.
func NewOffsiteVolume(t *testing.T) OffsiteVolume {
	v := OffsiteVolume{Host: NewHost(t), S3: &fakes3.Server{}}
	v.CreateApp("blog")
	v.MustDeploy("blog", Procfile("web: ok\n"))
	v.volume, v.From = v.GiveVolume("data"), v.UseBucketInMemory(v.S3)
	v.Must(v.Set("backup-cache=0"))
	<-time.After(time.Minute)
	return v
}

// BackUp returns the files of a new backup when only the bucket has them.
func (v OffsiteVolume) BackUp(name string) string {
	v.T.Helper()
	files := v.BackUpFiles(v.volume, name)
	<-time.After(time.Minute)
	if packs, _ := filepath.Glob(v.Dir + "/backups/*/*.pack"); len(packs) > 0 {
		v.T.Fatalf("the server keeps %v", packs)
	}
	return files
}

// ExtractRequest returns a request that reads the volumes of blog from a bucket.
func (h *Host) ExtractRequest(from recovery.BucketSource) extract.Request {
	bucket, err := archive.NewBucket(from.Bucket, from.Secret, outgoing.Guard{Inside: true, Dial: Dial})
	h.Must(err)
	h.T.Cleanup(bucket.Close)
	return extract.Request{Bucket: bucket, Key: from.Passphrase, App: "blog"}
}

// FullBackups returns the times of the full backups of an app that has one archive.
func (h *Host) FullBackups(app cluster.AppName) []time.Time {
	h.T.Helper()
	all, err := h.Client.Archives(h.T.Context(), app)
	h.Must(err)
	if len(all) != 1 {
		h.T.Fatalf("%s has the archives %+v", app, all)
	}
	return all[0].Full
}

// BackUpFiles backs up the volume data of blog with one file, and returns that content.
func (h *Host) BackUpFiles(v *api.VolumeInfo, name string) string {
	h.T.Helper()
	var files strings.Builder
	w := tar.NewWriter(&files)
	written := errors.Join(w.WriteHeader(&tar.Header{Name: name}), w.Close())
	h.Agent.Disk.Write(v.ID, files.String())
	if _, err := h.Client.BackUp(h.T.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil); err != nil || written != nil {
		h.T.Fatal(err, written)
	}
	return files.String()
}
