package engine

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/volume"

	"paas/agent/offers"
	"paas/cluster"
)

// stubEngine returns a client of an engine that responds to the paths with the given endings, and has no containers otherwise.
func stubEngine(t *testing.T, responses map[string]any) *Docker {
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.45")
		var body any
		for ending, response := range responses {
			if strings.HasSuffix(r.URL.Path, ending) {
				body = response
			}
		}
		_ = json.NewEncoder(w).Encode(body)
	}))
	t.Cleanup(engine.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+engine.Listener.Addr().String())
	d, err := NewDocker("c0ffee")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// offerWith offers a directory with the given directories in it.
func offerWith(t *testing.T, d *Docker, dirs ...string) string {
	if cluster.ValidateHostDirectory(os.TempDir()) != nil { // such as /dev/shm
		t.Setenv("TMPDIR", "/tmp")
	}
	d.offers.DataDir, d.offers.PinDir = t.TempDir(), t.TempDir()
	o, err := offers.Add(d.offers.DataDir, t.TempDir())
	for _, dir := range dirs {
		err = errors.Join(err, os.MkdirAll(filepath.Join(o.Path, dir), 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	return o.Path
}

func TestDataWithoutARecordIsListedAndDestroyedUnlessItWasAdopted(t *testing.T) {
	adopted := &volume.Volume{Name: "a", Labels: map[string]string{labelCluster: "other", labelData: "c0ffee-vol-2-ff"}}
	d := stubEngine(t, map[string]any{"/volumes": volume.ListResponse{Volumes: []*volume.Volume{adopted}}})
	at := cluster.VolumeLocation{Disk: offerWith(t, d, "paas-volumes/c0ffee-vol-1-ff/a", "paas-volumes/c0ffee-vol-2-ff/a",
		"paas-volumes/c0ffee-vol-3-ff", "paas-volumes/other-vol-1-ff/a", "paas-volumes/notes/a")}
	held, err := d.ListVolumes(t.Context())
	if err != nil || len(held) != 1 || held[0] != (cluster.HeldVolume{ID: "vol-1", Born: 255, Content: cluster.ContentData, Location: at}) {
		t.Errorf("listed %+v: %v", held, err)
	}
	for id, stays := range map[cluster.VolumeID]bool{"vol-1": false, "vol-2": true} {
		m := cluster.Mount{Volume: id, Born: 255, Location: at}
		err := d.DestroyVolume(t.Context(), cluster.VolumeRef{Mount: m})
		if _, gone := os.Stat(filepath.Join(at.Disk, cluster.VolumesDirectory, d.dataName(m))); err != nil || stays != (gone == nil) {
			t.Errorf("%s: %v; its files: %v", id, err, gone)
		}
	}
}

func TestAnExistingDirectoryMayBeEmptiedButNotReplaced(t *testing.T) {
	d := stubEngine(t, nil)
	dir := offerWith(t, d, "outbox/letter") + "/outbox"
	v := &storedVolume{Volume: volume.Volume{Mountpoint: t.TempDir() + "/_data"},
		offered: offers.Volume{Name: "a", VolumeLocation: cluster.VolumeLocation{Directory: dir}}}
	want := func(content cluster.VolumeContent, errs ...error) {
		t.Helper()
		if got, err := d.offeredContent(t.Context(), v); got != content || errors.Join(append(errs, err)...) != nil {
			t.Errorf("got %s, want %s: %v, %v", got, content, err, errs)
		}
	}
	want(cluster.ContentData)
	want(cluster.ContentEmptied, os.Remove(dir+"/letter"))
	want(cluster.ContentLost, os.Rename(dir, dir+"2"), os.Mkdir(dir, 0o700))
}

func TestAnUnusableDirectoryNamesTheDetachCommand(t *testing.T) {
	d := stubEngine(t, nil)
	offer := offerWith(t, d, "photos")
	if err := os.Symlink("photos", offer+"/link"); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{offer + "/missing", offer + "/link"} {
		m := cluster.Mount{Volume: "vol-1", Name: "typo", Fresh: true, Location: cluster.VolumeLocation{Directory: dir}}
		_, err := d.VolumeDir(t.Context(), "blog", m)
		if !errors.Is(err, ErrNoVolume) || !strings.HasSuffix(err.Error(), "paas volumes detach typo -a blog") {
			t.Errorf("%s: %v", dir, err)
		}
	}
}

func TestOnlyTheClustersOfferedVolumesAreMeasured(t *testing.T) {
	responses := map[string]any{}
	d := stubEngine(t, responses)
	disk := offerWith(t, d, "paas-volumes/a")
	if err := os.WriteFile(filepath.Join(disk, "paas-volumes/a/file"), []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	record := func(id, owner, disk, data string) *volume.Volume {
		return &volume.Volume{Name: id, Labels: map[string]string{labelCluster: owner, labelVolume: id, labelDisk: disk, labelData: data}}
	}
	responses["/volumes"] = volume.ListResponse{Volumes: []*volume.Volume{record("vol-1", "c0ffee", disk, "a"),
		record("vol-2", "c0ffee", disk, "missing"), record("vol-3", "other", disk, "a"), record("vol-4", "c0ffee", "", "")}}
	sizes, err := d.Runtime().OfferedSizes(t.Context())
	if err != nil || len(sizes) != 2 || sizes["vol-1"].Bytes != 5 || sizes["vol-1"].Problem != "" || sizes["vol-2"].Problem == "" {
		t.Errorf("got %+v, %v", sizes, err)
	}
}
