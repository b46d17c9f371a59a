package observe

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// A new server copies all history, and a server that was down copies the period it missed.
func TestOnlyMissingHistoryIsCopied(t *testing.T) {
	const oldest = 1_000_000
	for name, c := range map[string]struct {
		kept   bool // it has stores
		newest int64
		want   string // "" means no file
	}{
		"new":                 {false, 0, `{"since":0,"metrics":1000000,"lines":1000000}`},
		"restarted":           {true, oldest + 1, ""},
		"away for days":       {true, 500, `{"since":500,"metrics":1000000,"lines":1000000}`},
		"its stores are lost": {true, 0, ""},
	} {
		dir := t.TempDir()
		if c.kept {
			if err := os.Mkdir(filepath.Join(dir, "metrics"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		m := &collector{dir: dir, oldest: oldest}
		if err := errors.Join(beginHistory(dir, oldest), m.recordDowntime(c.newest)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		got, err := os.ReadFile(historyFile(dir))
		if string(got) != c.want || err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %s, %v; want %s", name, got, err, c.want)
		}
	}
}
