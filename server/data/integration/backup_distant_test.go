//go:build slow

package integration

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server"
	"paas/server/data/archive"
	"paas/server/data/archive/chunk"
	"paas/server/data/extract"
	"paas/server/data/recovery"
	"paas/server/servertest"
)

const (
	day            = 24 * time.Hour
	distantLatency = 150 * time.Millisecond
	// busyEvery is the interval between the log pieces of a database that keeps changing.
	busyEvery = 10 * time.Second
)

// distantDatabase is the Postgres db, on a server that caches nothing of its bucket.
type distantDatabase struct {
	*servertest.Host
	s3      *fakes3.Server
	from    recovery.BucketSource
	volume  cluster.VolumeID
	archive cluster.ArchiveID
}

func playPostgres(h *servertest.Host) {
	h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}, Log: map[cluster.VolumeID][]string{}}
	h.Agent.Disk.Dump = "empty"
}

func newDistantDatabase(t *testing.T) *distantDatabase {
	d := &distantDatabase{Host: servertest.MakeHost(t, nil), s3: &fakes3.Server{Requests: map[string]int{}}}
	playPostgres(d.Host)
	d.Start()
	d.Login()
	d.from = d.UseBucketInMemory(d.s3)
	d.Must(d.Set("backup-cache=0", "backup-days=90"))
	d.Must(servertest.ErrorOf(d.Client.CreateService(t.Context(), api.CreateService{Kind: "postgres", Name: "db", Plan: "tiny"}, nil)))
	servertest.PassTime(time.Minute)
	st := d.Server.Store.State()
	v, err := st.Volume("db", st.LookupApp("db").Service.Volume())
	d.Must(err)
	d.volume, d.archive = v.ID, st.ArchiveOf("db", v.Name).ID
	d.s3.Latency.Store(int64(distantLatency))
	return d
}

// sampleFiles returns a log piece without changes, a full backup and its pack, with the content of their files by their names.
func (d *distantDatabase) sampleFiles() (log, full archive.Piece, files map[string][]byte) {
	folder := archive.Folder{Dir: d.T.TempDir(), Temp: d.T.TempDir()}
	s, err := archive.NewReplicator(archive.Config{ID: d.archive, Key: d.from.Passphrase, Folder: folder, Name: "own",
		Others: func() map[string]archive.Location { return nil }})
	d.Must(err)
	d.Must(s.Add(func(w io.Writer) (archive.Piece, error) {
		return archive.Piece{Kind: archive.Log, Until: 1, Cursor: "0"}, servertest.ErrorOf(io.WriteString(w, "\n"))
	}))
	d.Must(servertest.ErrorOf(s.AddChunks(d.T.Context(), func(w *chunk.Writer) (archive.Piece, error) {
		return archive.Piece{Kind: archive.Full, Until: 2}, servertest.ErrorOf(io.WriteString(w, "0 backlog\n"))
	})))
	names, err := filepath.Glob(folder.Dir + "/*/*")
	d.Must(err)
	files = map[string][]byte{}
	for _, name := range names {
		files[filepath.Base(name)], err = os.ReadFile(name)
		d.Must(err)
	}
	return s.Summary().Log, s.Summary().Full, files
}

// restartWithBacklog replaces the archive by the unmerged log of a period that ends now, as version 0.5.0 leaves it. Its last full
// backup is 21 hours old. It returns the number of log pieces.
func (d *distantDatabase) restartWithBacklog(period, every time.Duration) (count int) {
	d.Stop()
	log, full, files := d.sampleFiles()
	dir, logFile, manifest := filepath.Join(d.Dir, "backups", string(d.archive)), files[log.Name()], files[full.Name()]
	d.Must(os.RemoveAll(dir))
	d.Must(os.Mkdir(dir, 0o700))
	d.s3.Lock()
	for key := range d.s3.Objects {
		if strings.HasPrefix(key, string(d.archive)) && !strings.Contains(key, "description") {
			delete(d.s3.Objects, key)
		}
	}
	for name, content := range files {
		if strings.HasSuffix(name, ".pack") {
			d.s3.Objects[string(d.archive)+"/"+name] = content
		}
	}
	log.Until = 0
	nextFull := time.Now().Add(3*time.Hour - period)
	for at := time.Now().Add(-period); at.Before(time.Now()); at, count = at.Add(every), count+1 {
		log.After, log.Until = log.Until, at.UnixMilli()
		d.s3.Objects[string(d.archive)+"/"+log.Name()] = logFile
		if !at.Before(nextFull) {
			full.After, full.Until, nextFull = log.Until, log.Until+1, nextFull.Add(day)
			d.s3.Objects[string(d.archive)+"/"+full.Name()] = manifest
			d.Must(os.WriteFile(filepath.Join(dir, full.Name()), manifest, 0o600))
		}
	}
	d.s3.Index()
	d.s3.Unlock()
	d.Must(os.WriteFile(filepath.Join(dir, log.Name()), logFile, 0o600))
	d.Start()
	return count
}

func (d *distantDatabase) commit(content string) {
	d.Agent.Disk.Write(d.volume, content)
	d.Agent.Programs.With(func() {
		d.Agent.Programs.Log[d.volume] = append(d.Agent.Programs.Log[d.volume], fmt.Sprintln(time.Now().UnixMilli(), content))
	})
}

// objects counts those in the bucket whose keys contain text.
func (d *distantDatabase) objects(text string) (count int) {
	d.s3.Lock()
	defer d.s3.Unlock()
	for key := range d.s3.Objects {
		if strings.Contains(key, text) {
			count++
		}
	}
	return count
}

// wantCommitsWithin15s commits at different phases of the leader's loops, and waits for each commit to reach the bucket.
func (d *distantDatabase) wantCommitsWithin15s(count int) (slowest time.Duration) {
	d.T.Helper()
	for range count {
		began, cursor := time.Now(), 0
		d.commit("a commit")
		d.Agent.Programs.With(func() { cursor = len(d.Agent.Programs.Log[d.volume]) })
		for d.objects(fmt.Sprintf("_%d_", cursor)) == 0 {
			servertest.PassTime(time.Second)
			if time.Since(began) > 15*time.Second {
				d.T.Fatalf("commit %d has not reached the bucket within 15 s", cursor)
			}
		}
		slowest = max(slowest, time.Since(began))
	}
	return slowest
}

// restore returns the data of a copy of the database.
func (d *distantDatabase) restore(name cluster.AppName, to time.Time) string {
	d.T.Helper()
	d.Must(servertest.ErrorOf(d.Client.CreateService(d.T.Context(), api.CreateService{Name: name, From: "db", To: to}, nil)))
	return dataOf(d.Host, name)
}

func dataOf(h *servertest.Host, db cluster.AppName) string {
	st := h.Server.Store.State()
	v, err := st.Volume(db, st.LookupApp(db).Service.Volume())
	if err != nil {
		return ""
	}
	return h.Agent.Disk.Read(v.ID)
}

// recover restores the stopped cluster on a new host, and returns the time until the database has its data.
func (d *distantDatabase) recover(latency time.Duration, want string) time.Duration {
	d.T.Helper()
	d.s3.Latency.Store(int64(latency))
	h, from := servertest.MakeHost(d.T, d.Images.Real), d.from
	h.Token, from.Test = d.Token, true // which leaves the bucket as it is
	playPostgres(h)
	began := time.Now()
	h.Must(servertest.ErrorOf(server.RestoreBucket(d.T.Context(), h.Dir, from)))
	h.Start()
	defer h.Stop()
	for dataOf(h, "db") != want {
		servertest.PassTime(100 * time.Millisecond)
		if time.Since(began) > 10*time.Minute {
			d.T.Fatalf("the recovered database has %.50q", dataOf(h, "db"))
		}
	}
	return time.Since(began)
}

// catchUp lets the leader merge a backlog, while commits keep reaching the bucket.
func (d *distantDatabase) catchUp(pieces int, limit time.Duration) {
	d.T.Helper()
	began, slowest, goal := time.Now(), time.Duration(0), pieces/300+3*archive.UnmergedPieces
	for d.objects("_log_") > goal {
		slowest = max(slowest, d.wantCommitsWithin15s(2))
		servertest.PassTime(5 * time.Minute)
		if time.Since(began) > limit {
			d.T.Fatalf("of %d pieces, %d are left after %v", pieces, d.objects("_log_"), limit)
		}
	}
	d.T.Logf("%d pieces became %d in %v, and a commit took up to %v; requests: %v", pieces, d.objects("_log_"), time.Since(began),
		slowest, d.requests())
}

// requests returns the number of requests of each kind since its last call.
func (d *distantDatabase) requests() map[string]int {
	d.s3.Lock()
	defer d.s3.Unlock()
	counted := d.s3.Requests
	d.s3.Requests = map[string]int{}
	return counted
}

// wantFastRecovery compares the waits of two recoveries. Fake time has no replay of the log, which both would add.
func (d *distantDatabase) wantFastRecovery() {
	d.T.Helper()
	d.commit("the last commit")
	servertest.PassTime(15 * time.Second)
	d.Stop()
	d.from.Wait = time.Minute
	local := d.recover(0, "the last commit")
	d.requests()
	distant := d.recover(distantLatency, "the last commit")
	d.T.Logf("a recovery waits %v with a local bucket, and %v with a distant one; requests: %v", local, distant, d.requests())
	if distant-local > 10*time.Second {
		d.T.Error("the distance costs more than 10 s")
	}
}

// With pages of 10 keys, a hundredth of the pieces needs as many requests as 90 days of a busy database.
func TestCommitsAndRestoresDoNotWaitForALongListing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		d := newDistantDatabase(t)
		d.s3.Lock()
		d.s3.PageKeys = 10
		d.s3.Unlock()
		d.restartWithBacklog(90*day, 100*busyEvery)
		d.wantCommitsWithin15s(3)

		d.Stop()
		d.s3.ListLatency.Store(int64(4 * time.Second)) // a listing now takes more than 3 minutes
		d.Start()
		began := time.Now()
		d.wantCommitsWithin15s(2)
		if got := d.restore("latest", time.Time{}); got != "a commit" {
			t.Errorf("the latest data is %q", got)
		}
		if got := d.restore("old", began.Add(-80*day-20*time.Hour)); got != "backlog" || time.Since(began) > 2*time.Minute {
			t.Errorf("after %v, the old data is %q", time.Since(began), got)
		}
		servertest.PassTime(5 * time.Minute)
		all, err := d.Client.Archives(t.Context(), "db")
		if err != nil || len(all[0].Spans) != 1 || time.Since(all[0].Spans[0].From) < 89*day || len(all[0].Full) != 90 {
			t.Errorf("the backups are %+v: %v", all, err)
		}
	})
}

func TestFullBackupsDoNotWaitForALongListing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		d := newDistantDatabase(t)
		d.s3.Lock()
		d.s3.PageKeys = 10
		d.s3.Unlock()
		d.restartWithBacklog(90*day, 100*busyEvery)
		d.commit(strings.Repeat("a commit ", 100))
		servertest.PassTime(5 * time.Minute)
		d.backUp()
		servertest.PassTime(time.Minute) // the server evicts its pack

		d.Stop()
		d.s3.ListLatency.Store(int64(4 * time.Second)) // a listing now takes more than 3 minutes
		d.Start()
		began, manifests := time.Now(), d.objects(".manifest.")
		d.backUp()
		if took, added := time.Since(began), d.objects(".manifest.")-manifests; took > 30*time.Second || added != 1 {
			t.Errorf("after %v, the bucket has %d new backups", took, added)
		}
	})
}

func (d *distantDatabase) backUp() {
	d.T.Helper()
	volume := d.Server.Store.State().LookupApp("db").Service.Volume()
	d.Must(servertest.ErrorOf(d.Client.BackUp(d.T.Context(), "db", volume, api.BackUp{Action: api.BackUpNow}, nil)))
}

func TestABacklogIsMergedAndRecoveredQuickly(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		d := newDistantDatabase(t)
		pieces := d.restartWithBacklog(day, busyEvery)
		d.catchUp(pieces, 3*time.Hour)
		d.wantFastRecovery()
	})
}

func TestEachSecondOfAMergedLogIsRestored(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		d := newDistantDatabase(t)
		var moments []time.Time
		for i := range 2*archive.UnmergedPieces + 10 {
			d.commit(fmt.Sprint("commit ", i))
			moments = append(moments, time.Now().Add(time.Second))
			servertest.PassTime(busyEvery)
		}
		servertest.PassTime(2 * time.Hour)
		if d.objects("--merged") == 0 || d.objects("_100_") > 0 {
			t.Fatalf("%d pieces are merged ones, and the first hour is not replaced", d.objects("--merged"))
		}
		if got := d.restore("copy", moments[100]); got != "commit 100" {
			t.Errorf("the copy has %q", got)
		}
		d.Stop()
		q := d.ExtractRequest(d.from)
		q.App, q.To = "db", moments[101].Add(-time.Second)
		b, err := extract.Find(t.Context(), q)
		d.Must(err)
		var got bytes.Buffer
		if err := b.Read(t.Context(), &got); err != nil || !strings.HasSuffix(got.String(), " commit 100\n\n") {
			t.Errorf("the extracted log ends with %q: %v", got.String()[max(0, got.Len()-50):], err)
		}
	})
}

func TestEachKindOfUploadThatFailsIsReported(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		d := newDistantDatabase(t)
		d.CreateApp("blog")
		d.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		files := d.GiveVolume("data")
		volume := d.Server.Store.State().Archive(d.archive).Volume
		for _, c := range []struct{ refused, want string }{
			{"_log_", "transaction log of database db failed"},
			{".pack", "a backup of database db failed"},
			{".pack", "a backup of volume data of blog failed"},
			{"nothing", ""},
		} {
			d.s3.Lock()
			d.s3.Refuses = c.refused
			d.s3.Unlock()
			d.commit(c.want)
			d.Agent.Disk.Write(files.ID, servertest.FilesNamed(c.want+"."))
			_, ofDatabase := d.Client.BackUp(t.Context(), "db", volume, api.BackUp{Action: api.BackUpNow}, nil)
			_, _ = d.Client.BackUp(t.Context(), "blog", "data", api.BackUp{Action: api.BackUpNow}, nil) // it has no log
			servertest.PassTime(time.Minute)
			info, err := d.Client.BackupStorage(t.Context())
			d.Must(err)
			var got string
			for _, f := range info.Failures {
				got += strings.Join(f.Sentences(), "\n")
			}
			if works := c.want == ""; !strings.Contains(got, c.want) || works != (got == "") || works != (ofDatabase == nil) {
				t.Errorf("the bucket refuses %s, and the report is %q after %v", c.refused, got, ofDatabase)
			}
		}
	})
}
