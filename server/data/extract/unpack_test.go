package extract

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// tars returns one padded tar for each NAME=CONTENT.
func tars(entries ...string) []byte {
	var all bytes.Buffer
	for _, entry := range entries {
		name, content, _ := strings.Cut(entry, "=")
		w := tar.NewWriter(&all)
		_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))})
		_, _ = w.Write([]byte(content))
		_ = w.Close()
		all.Write(make([]byte, 3*512))
	}
	return all.Bytes()
}

func TestPartsAreJoinedWhereTheDatabaseExpectsThem(t *testing.T) {
	postgres := tars("PG_VERSION=17", "pg_wal/", "paas-log/", "paas-log/01@0=ab", "paas-log/01@2=c", "paas-log/02.history@0=1")
	mysql := tars("paas-dump/dump.sql@0=sel", "paas-dump/dump.sql@3=ect", "paas-log/binlog.1@0=a", "paas-log/binlog.1@1=b")
	for _, c := range []struct {
		backup     []byte
		file, want string
	}{
		{postgres, "pg_wal/01", "abc" + strings.Repeat("\x00", walSegmentBytes-3)}, {postgres, "pg_wal/02.history", "1"},
		{mysql, "dump.sql", "select"}, {mysql, "binlog.1", "ab"},
	} {
		dir := t.TempDir()
		err := Unpack(dir, bytes.NewReader(c.backup))
		if got, _ := os.ReadFile(filepath.Join(dir, c.file)); err != nil || string(got) != c.want {
			t.Errorf("%s has %d bytes, %.10q: %v", c.file, len(got), got, err)
		}
	}
}

func FuzzUnpackStaysInItsDirectory(f *testing.F) {
	for _, entry := range []string{"../out=a", "paas-log/../../out@0=a", "paas-log/..@-1=a"} {
		f.Add(tars(entry))
	}
	f.Fuzz(func(t *testing.T, backup []byte) {
		parent := t.TempDir()
		dir, _ := os.MkdirTemp(parent, "")
		_ = Unpack(dir, bytes.NewReader(backup))
		if all, _ := os.ReadDir(parent); len(all) != 1 {
			t.Errorf("the parent has %v", all)
		}
	})
}
