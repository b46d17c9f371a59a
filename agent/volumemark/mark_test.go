package volumemark

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paas/cluster"
)

// TestLook plays steps on a new volume. After each one the node looks at it.
func TestLook(t *testing.T) {
	for _, c := range []struct {
		steps []string
		want  cluster.VolumeContent
	}{
		{[]string{"stop"}, cluster.ContentUnused},
		{[]string{"write"}, cluster.ContentData},
		{[]string{"write", "empty", "stop"}, cluster.ContentEmptied},
		{[]string{"write", "stop", "empty"}, cluster.ContentLost},
		{[]string{"write", "empty", "write", "stop", "empty"}, cluster.ContentLost},
		{[]string{"write", "unmount"}, cluster.ContentLost}, // also under a running container
		{[]string{"unmount"}, cluster.ContentLost},          // it may have been written since the last look
		{[]string{"write", "unmount", "format"}, cluster.ContentLost},
		{[]string{"write", "unmount", "remove"}, cluster.ContentLost},
		{[]string{"write", "unmount", "remove", "mount"}, cluster.ContentData},
		{[]string{"write", "unmount", "write", "empty"}, cluster.ContentEmptied}, // the data was copied to a new disk
		{[]string{"unmark"}, cluster.ContentEmptied},
		{[]string{"write", "unmark", "stop", "empty"}, cluster.ContentLost},
		{[]string{"write", "order", "stop", "empty"}, cluster.ContentLost},
		{[]string{"damage"}, cluster.ContentLost},
	} {
		dir := filepath.Join(t.TempDir(), "_data")
		file, marker, usedUntil := filepath.Join(dir, "file"), filepath.Join(dir, "..", markFile), time.Now
		steps := map[string]func() error{
			"write":   func() error { return os.WriteFile(file, nil, 0o600) },
			"empty":   func() error { return os.Remove(file) },
			"stop":    func() error { usedUntil = func() time.Time { return time.Now().Add(-time.Minute) }; return nil },
			"unmount": func() error { return errors.Join(os.Rename(dir, dir+".disk"), os.Mkdir(dir, 0o700)) },
			"format":  func() error { return os.Mkdir(filepath.Join(dir, "lost+found"), 0o700) },
			"order":   func() error { return os.WriteFile(filepath.Join(dir, ".paas-0123.role"), nil, 0o600) },
			"remove":  func() error { return os.Remove(dir) },
			"mount":   func() error { return os.Rename(dir+".disk", dir) },
			"unmark":  func() error { return os.Remove(marker) },
			"damage":  func() error { return os.WriteFile(marker, []byte("{"), 0o600) },
		}
		err := errors.Join(os.Mkdir(dir, 0o700), Begin(dir))
		var got cluster.VolumeContent
		for _, step := range c.steps {
			if err = errors.Join(err, steps[step]()); err == nil {
				got, err = Inspect(dir, usedUntil)
			}
		}
		if got != c.want || err != nil {
			t.Errorf("%v: got %q, %v; want %q", c.steps, got, err, c.want)
		}
	}
}

func TestAVolumeOutOfSightIsUnknown(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "of-another-machine", "_data")
	if got, err := Inspect(dir, time.Now); got != cluster.ContentUnknown || errors.Join(err, Begin(dir)) != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
