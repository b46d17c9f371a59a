package released

import (
	"archive/zip"
	"bytes"
	"embed"
	"fmt"
	"os"
	"testing"
)

// Passphrase opens the backups of the cluster state in each format.
const Passphrase = "a-long-passphrase-for-a-test"

//go:embed format*.zip
var archives embed.FS

// Each runs check as a subtest for each format, with a directory that holds its files.
func Each(t *testing.T, check func(t *testing.T, format int, dir string)) {
	all, _ := archives.ReadDir(".") // embedded, so it cannot fail
	for format := 1; format <= len(all); format++ {
		t.Run(fmt.Sprint("format", format), func(t *testing.T) { check(t, format, Unpack(t, format)) })
	}
}

// Unpack returns a temporary directory with the files of a format.
func Unpack(t *testing.T, format int) string {
	t.Helper()
	data, err := archives.ReadFile(fmt.Sprintf("format%d.zip", format))
	if err != nil {
		t.Fatal(err)
	}
	files, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}
