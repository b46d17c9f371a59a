package statebackup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/data/archive"
	"paas/server/data/backupfile"
)

// folder is a Storage on disk.
type folder struct{ archive.Folder }

func (f folder) Folders(_ context.Context, prefix string) ([]string, error) {
	names, err := filepath.Glob(filepath.Join(f.Dir, prefix+"*"))
	for i := range names {
		names[i] = filepath.Base(names[i])
	}
	return names, err
}

func newRepository(t *testing.T) (Repository, string) {
	key, err := archive.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	return Repository{folder{archive.Folder{Dir: dir, Temp: t.TempDir()}}, key}, dir
}

// save makes a backup whose parts hold their names, and returns those that it uploaded.
func save(t *testing.T, r Repository, restoredAt time.Time, parts ...string) (uploaded []string) {
	t.Helper()
	w, err := r.Begin(t.Context(), restoredAt, t.TempDir())
	for _, name := range parts {
		err = errors.Join(err, w.Add(t.Context(), backupfile.PartHead{Kind: name}, name, func(to io.Writer) error {
			uploaded = append(uploaded, name)
			_, err := io.WriteString(to, "secret "+name)
			return err
		}))
	}
	_, failure := w.Commit(t.Context(), time.Now(), "f", func(to io.Writer) error {
		_, err := io.WriteString(to, "secret\nstate")
		return err
	})
	if err := errors.Join(err, failure); err != nil {
		t.Fatal(err)
	}
	return uploaded
}

// partsNamed returns the parts of save in the format of a backup file.
func partsNamed(t *testing.T, names ...string) []byte {
	var file bytes.Buffer
	out := backupfile.NewPartWriter(&file)
	for _, name := range names {
		err := out.WritePart(backupfile.PartHead{Kind: name}, func(to io.Writer) error {
			_, err := io.WriteString(to, "secret "+name)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := out.WritePart(backupfile.PartHead{Kind: backupfile.PartEnd}, nil); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestPartsAreUploadedOnceAndStayAsLongAsABackupNeedsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dir := newRepository(t)
		save(t, r, time.Time{}, "original")
		restoredAt, uploaded := time.Now().Add(time.Minute), []string{}
		for i := range 30 { // 10 days
			time.Sleep(8 * time.Hour)
			uploaded = append(uploaded, save(t, r, restoredAt, "base", []string{"old", "new"}[min(i/3, 1)])...)
			if err := r.Prune(t.Context(), restoredAt, time.Now()); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(uploaded, []string{"base", "old", "new"}) {
			t.Errorf("uploaded %v", uploaded)
		}
		all, _, err := r.List(t.Context())
		if err != nil || len(all) != 1+keptNewest+4 || !all[0].RestoredAt.IsZero() {
			t.Fatalf("%d backups: %v, %v", len(all), all, err)
		}
		for _, b := range all {
			c, err := r.Open(t.Context(), b)
			if err != nil || string(c.State) != "secret\nstate" {
				t.Fatalf("backup %s: %v", b.ID, err)
			}
			var got bytes.Buffer
			if err := c.WriteParts(t.Context(), &got); err != nil {
				t.Errorf("backup %s: %v", b.ID, err)
			}
			want := []string{"base", "new"}
			if b.RestoredAt.IsZero() {
				want = []string{"original"}
			}
			if !bytes.Equal(got.Bytes(), partsNamed(t, want...)) {
				t.Errorf("backup %s has the parts %q, want %v", b.ID, &got, want)
			}
		}
		files, _ := filepath.Glob(dir + "/*/*")
		if len(files) != len(all)+3 {
			t.Errorf("%d backups have %d files, want the parts original, base and new", len(all), len(files))
		}
		for _, name := range files {
			if data, _ := os.ReadFile(name); bytes.Contains(data, []byte("secret")) {
				t.Errorf("%s is not encrypted", name)
			}
		}
	})
}

func TestAnotherKeyFindsNoBackups(t *testing.T) {
	r, _ := newRepository(t)
	save(t, r, time.Time{})
	other, _ := newRepository(t)
	other.Storage = r.Storage
	if all, foreign, err := other.List(t.Context()); len(all) != 0 || !foreign || err != nil {
		t.Errorf("got %v, %v, %v", all, foreign, err)
	}
}

func TestChooseDoesNotGuessBetweenClustersThatBothRan(t *testing.T) {
	hour := func(n int) time.Time { return time.Unix(1e9, 0).Add(time.Duration(n) * time.Hour) }
	original := func(at int) Backup { return Backup{ID: "original", At: hour(at)} }
	restored := func(began, at int) Backup { return Backup{ID: "restored", At: hour(at), RestoredAt: hour(began)} }
	for name, c := range map[string]struct {
		all         []Backup
		asked, want string
		refusal     cluster.Kind
	}{
		"the original was lost":              {all: []Backup{original(1), restored(2, 3)}, want: "restored"},
		"the original outlived a test":       {all: []Backup{restored(2, 3), original(4)}, refusal: cluster.KindConflict},
		"a test outlived the original":       {all: []Backup{original(3), restored(2, 4)}, refusal: cluster.KindConflict},
		"a test ended days ago":              {all: []Backup{restored(2, 3), original(60)}, want: "original"},
		"the user chose":                     {all: []Backup{original(3), restored(2, 4)}, asked: "original", want: "original"},
		"the user chose one that is missing": {all: []Backup{original(3)}, asked: "x", refusal: cluster.KindNotFound},
	} {
		if got, err := Choose(c.all, c.asked); got.ID != c.want || c.want == "" && cluster.KindOf(err) != c.refusal {
			t.Errorf("%s: got %q, %v", name, got.ID, err)
		}
	}
}

func TestAClockThatWasAheadNeitherHidesNorExpiresBackups(t *testing.T) {
	r, _ := newRepository(t)
	commit := func(at time.Time, name string) {
		w, err := r.Begin(t.Context(), time.Time{}, t.TempDir())
		if err == nil {
			_, err = w.Commit(t.Context(), at, name, func(io.Writer) error { return nil })
		}
		if err := errors.Join(err, r.Prune(t.Context(), time.Time{}, at)); err != nil {
			t.Fatal(err)
		}
	}
	now := time.Now().Truncate(time.Second)
	commit(now.AddDate(0, 0, -3), "earlier")
	for i := range keptNewest {
		commit(now.AddDate(0, 0, 40).Add(time.Duration(i)*time.Second), "ahead")
	}
	commit(now, "corrected")
	all, _, err := r.List(t.Context())
	if err != nil || all[0].Fingerprint != "earlier" {
		t.Fatalf("the backup from 3 days ago is gone: %v, %v", all, err)
	}
	if b, err := Choose(all, ""); err != nil || b.Fingerprint != "corrected" || !b.At.Equal(now) {
		t.Errorf("a restore takes %+v, %v", b, err)
	}
}
