package registry

import (
	"archive/tar"
	"bytes"
	"slices"
	"testing"
	"time"
)

func TestLayersAreComparedByTheirFiles(t *testing.T) {
	type file struct {
		name, text string
		mode       int64
		at         time.Time
	}
	sums := func(files ...file) []string {
		t.Helper()
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, f := range files {
			h := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.text)), ModTime: f.at, AccessTime: f.at, Format: tar.FormatPAX}
			if err := w.WriteHeader(h); err != nil {
				t.Fatal(err)
			}
			if _, err := w.Write([]byte(f.text)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		all, err := fileSums(t.Context(), &b)
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	monday, friday := time.Unix(1_700_000_000, 5), time.Unix(1_700_400_000, 7)
	etc, bin := file{"etc/x", "x", 0o644, monday}, file{"bin/y", "y", 0o755, monday}
	one := sums(etc, bin)
	for what, c := range map[string]struct {
		files []file
		same  bool
	}{
		"later":           {[]file{{"etc/x", "x", 0o644, friday}, bin}, true},
		"another order":   {[]file{bin, etc}, true},
		"a log":           {[]file{etc, bin, {"var/log/apt/history.log", "friday", 0o644, friday}}, true},
		"another text":    {[]file{{"etc/x", "z", 0o644, monday}, bin}, false},
		"another mode":    {[]file{{"etc/x", "x", 0o600, monday}, bin}, false},
		"another name":    {[]file{{"etc/z", "x", 0o644, monday}, bin}, false},
		"one more":        {[]file{etc, bin, {"var/logs", "", 0o644, monday}}, false},
		"one fewer":       {[]file{etc}, false},
		"a text moved on": {[]file{{"etc/x", "", 0o644, monday}, {"bin/y", "xy", 0o755, monday}}, false},
	} {
		if got := slices.Equal(one, sums(c.files...)); got != c.same {
			t.Errorf("%s: same %t, want %t", what, got, c.same)
		}
	}
}
