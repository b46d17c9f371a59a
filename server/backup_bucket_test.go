package server

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/scripts/heldport"
	"paas/store/command"
)

// fakeS3 serves the bucket "backups" from memory. It checks no signatures.
type fakeS3 struct {
	mu      sync.Mutex
	objects map[string][]byte
	refuses string // to store keys that contain it
}

func (s *fakeS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := strings.TrimPrefix(r.URL.Path, "/backups/")
	switch data, found := s.objects[key]; {
	case key == "":
		s.list(w, r.URL.Query().Get("prefix"))
	case r.Method == http.MethodPut && s.refuses != "" && strings.Contains(key, s.refuses):
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodPut: // in signed chunks
		var whole bytes.Buffer
		for body, size := bufio.NewReader(r.Body), int64(1); size > 0; {
			line, _ := body.ReadString('\n')
			size = 0
			_, _ = fmt.Sscanf(line, "%x;", &size)
			_, _ = io.CopyN(&whole, body, size)
			_, _ = body.Discard(2)
		}
		s.objects[key] = whole.Bytes()
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
		w.WriteHeader(http.StatusNoContent)
	case found:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(data))
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

func (s *fakeS3) list(w io.Writer, prefix string) {
	entries := map[string]bool{}
	for key, data := range s.objects {
		rest, ok := strings.CutPrefix(key, prefix)
		if folder, _, deeper := strings.Cut(rest, "/"); ok && deeper {
			entries["<CommonPrefixes><Prefix>"+prefix+folder+"/</Prefix></CommonPrefixes>"] = true
		} else if ok {
			entries[fmt.Sprintf("<Contents><Key>%s</Key><Size>%d</Size></Contents>", key, len(data))] = true
		}
	}
	_, _ = fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", strings.Join(slices.Sorted(maps.Keys(entries)), ""))
}

// useBucket gives the host a bucket.
func (h *host) useBucket(s3 *fakeS3) BucketSource {
	h.t.Helper()
	s3.objects = map[string][]byte{}
	web := httptest.NewServer(s3)
	h.t.Cleanup(web.Close)
	from := BucketSource{Bucket: &cluster.Bucket{URL: web.URL + "/backups", KeyID: "id", Region: "here"}, Secret: "secret"}
	if err := h.client.SetBackupStorage(h.t.Context(), api.BackupStorage{Bucket: from.Bucket, Secret: from.Secret}); err != nil {
		h.t.Fatal(err)
	}
	key, err := h.client.BackupKey(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	from.Passphrase = cluster.Redacted(key.Key)
	return from
}

// wantLogin demands that a restored server offers a login until it is used.
func (h *host) wantLogin() {
	h.t.Helper()
	var token string
	for range 2 { // as on two starts
		h.await("the server offers a login", func() bool {
			token, _ = h.server.OneTimeToken(h.t.Context())
			return token != ""
		})
	}
	if _, err := h.as(token).Login(h.t.Context(), api.Login{Name: "again"}); err != nil {
		h.t.Fatal(err)
	}
	if again, err := h.server.OneTimeToken(h.t.Context()); again != "" || err != nil {
		h.t.Errorf("another login is offered: %v", err)
	}
}

func TestTheBucketAloneRestoresApps(t *testing.T) {
	t.Parallel()
	h, s3 := newHostWith(t, realRegistry), &fakeS3{}
	h.createApp("blog")
	c := newClone(h, "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	image, refs, from := h.imageOf("blog"), c.refs(), h.useBucket(s3)
	h.await("the backup is noted", func() bool { return !h.server.store.State().Settings().BackedUpAt.IsZero() })
	h.await("the API shows it", func() bool {
		storage, err := h.client.BackupStorage(t.Context())
		return err == nil && storage.State != nil && storage.State.ID != "" && storage.State.Failure == ""
	})

	dir, wrong := filepath.Join(t.TempDir(), "data"), from
	wrong.Passphrase = "correct horse"
	_, err := RestoreBucket(t.Context(), dir, wrong)
	wantKind(t, err, cluster.KindInvalid, "passphrase")
	_, err = RestoreBucket(t.Context(), dir, from) // the original runs
	wantKind(t, err, cluster.KindConflict, "backup")
	if _, err := os.Stat(dir); err == nil {
		t.Error("a restore that was refused made its directory")
	}

	h.stop()
	h.dir, h.listen, h.agent = dir, heldport.Address(t), newStubAgent(t)
	if b, err := RestoreBucket(t.Context(), dir, from); err != nil || b.Images != 1 || b.Repositories != 1 {
		t.Fatalf("restored %+v, %v", b, err)
	}
	h.start()
	h.wantLogin()
	h.await("the app runs", func() bool { return h.agent.running("blog") == 1 })
	if got := c.retarget(h, "blog").refs(); !h.has(image) || got != refs {
		t.Errorf("the image is missing, or the repository has\n%s, and had\n%s", got, refs)
	}
	h.await("the restored cluster has backups of its own", func() bool {
		all, _ := ListBucket(t.Context(), from)
		return len(all) > 1 && all[0].RestoredAt.IsZero() && !all[len(all)-1].RestoredAt.IsZero()
	})
}

func TestABucketThatRefusesTheStateIsReported(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	from := h.useBucket(&fakeS3{refuses: "cluster-"})
	h.await("an event and the metric report it", func() bool {
		events := slices.Collect(h.server.store.State().EventsSince(0))
		return slices.ContainsFunc(events, func(e *cluster.Event) bool { return e.Action == "backup.failed" }) &&
			strings.Contains(fmt.Sprint(h.server.measured.databases()), "["+cluster.MetricBackupFailed+"] [1]")
	})
	_, err := RestoreBucket(t.Context(), t.TempDir(), from)
	wantKind(t, err, cluster.KindNotFound, "backup")
}

func TestARestoredFileOffersALogin(t *testing.T) {
	h := newHost(t)
	backup, _ := h.backup(false)
	h.stop()
	h.dir, h.listen = h.dir+"-restored", heldport.Address(t)
	if _, err := RestoreFile(t.Context(), h.dir, testPassphrase, bytes.NewReader(backup)); err != nil {
		t.Fatal(err)
	}
	h.start()
	h.wantLogin()
}

func TestOnlyChangesThatARestoreNeedsMakeABackupDue(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	before := fingerprint(h.server.store.State())
	if _, err := h.server.store.Propose(t.Context(), command.NoteBackup{By: platform()}); err != nil || fingerprint(h.server.store.State()) != before {
		t.Errorf("a backup makes the next one due: %v", err)
	}
	if h.createApp("blog"); fingerprint(h.server.store.State()) == before {
		t.Error("a new app makes no backup due")
	}
}

func TestAVolumeIsPendingUntilItHasAnArchiveOfItsOwn(t *testing.T) {
	at := time.Unix(1e9, 0)
	d := (&cluster.Snapshot{}).State().Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Written: true})
	d.PutArchive(cluster.Archive{ID: "destroyed", App: "blog", Volume: "data", EndedAt: at})
	d.PutArchive(cluster.Archive{ID: "first", App: "blog", Volume: "data", CreatedAt: at, Scheduled: true})
	if len(pendingVolumes(d.State())) != 0 {
		t.Fatal("a volume is pending without a restore")
	}
	st := withInheritedArchives(withInheritedArchives(d.State(), at, 0), at, 0) // the first restore did not end
	late := at.Add(2 * cluster.BackupsKept)
	if len(pendingVolumes(st)) != 1 || !st.Archive("first").Inherited.Scheduled || inheritanceOver(st, st.Archive("first"), late) {
		t.Fatalf("after two restores: %+v", st.Archive("first").Inherited)
	}
	d = st.Draft(2)
	own := cluster.Archive{ID: "second", App: "blog", Volume: "data", CreatedAt: at.Add(time.Hour)}
	d.PutArchive(own)
	if st = d.State(); len(pendingVolumes(st)) != 0 || inheritanceOver(st, st.Archive("first"), late) {
		t.Error("the volume is still pending, or its only backup is given up")
	}
	again := withInheritedArchives(st, late, 0)
	if all := inheritedBy(again, pendingVolumes(again)[0]); len(all) != 2 || all[0].ID != "second" || all[1].ID != "first" {
		t.Errorf("a third restore would use %+v", all)
	}
	own.Proven = late
	if d.PutArchive(own); !inheritanceOver(d.State(), st.Archive("first"), late) {
		t.Error("the inherited archive stays after the new one was verified")
	}
}

func TestOnlyDataThatNoConnectedHostHasIsRefilled(t *testing.T) {
	service := &cluster.Service{Kind: "postgres", Version: "17"}
	primary := cluster.Volume{ID: "vol-1", App: "db", Name: service.Volume(), Node: "a", Written: true}
	d := (&cluster.Snapshot{}).State().Draft(1)
	d.PutApp(cluster.App{Name: "db", Service: service, Pair: &cluster.Pair{}})
	d.PutVolume(primary)
	d.PutVolume(cluster.Volume{ID: "vol-2", App: "db", Name: service.StandbyVolume(), Node: "b", Written: true})
	for _, id := range []cluster.NodeID{"a", "b", "c"} {
		d.PutNode(cluster.Node{ID: id, Apps: true, FeatureLevel: cluster.FeatureLevel})
	}
	d.PutNode(cluster.Node{ID: "o", Apps: true, FeatureLevel: cluster.LevelRecovery - 1})
	has := func(id cluster.VolumeID, content cluster.VolumeContent) []cluster.HeldVolume {
		return []cluster.HeldVolume{{ID: id, Content: content}}
	}
	for name, c := range map[string]struct {
		connected string
		held      scheduler.Holdings
		want      fate
	}{
		"no node is connected":          {"", nil, fateOpen},
		"the new host has not reported": {"c", nil, fateOpen},
		"the new host is empty":         {"co", scheduler.Holdings{"c": nil}, fateLost},
		"the new host has it":           {"c", scheduler.Holdings{"c": has("vol-1", cluster.ContentData)}, fateOpen},
		"its host has it":               {"ac", scheduler.Holdings{"a": has("vol-1", cluster.ContentData)}, fateSurvives},
		"its host has lost it":          {"a", scheduler.Holdings{"a": has("vol-1", cluster.ContentLost)}, fateLost},
		"the standby survives":          {"b", scheduler.Holdings{"b": has("vol-2", cluster.ContentData)}, fateSurvives},
	} {
		connected := func(id cluster.NodeID) bool { return strings.Contains(c.connected, string(id)) }
		if got := fateOf(d.State(), &primary, c.held, connected); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
