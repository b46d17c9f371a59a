package builder

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"testing"
)

func TestDynamicBinariesBringTheirLoader(t *testing.T) {
	const program = "/bin/ls"
	loader := dynamicLoader(program)
	if loader == "" {
		t.Skip(program + " is statically linked")
	}
	archive, err := sharedLibraries(program)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := os.ReadFile(loader)
	for files := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := files.Next()
		if err != nil {
			t.Fatalf("no %s in the archive: %v", loader, err)
		}
		if got, _ := io.ReadAll(files); "/"+h.Name == loader && h.Mode == 0o755 && bytes.Equal(got, want) {
			break
		}
	}
	if archive, err := sharedLibraries("site.go"); archive != nil || err != nil {
		t.Errorf("a file without a loader needs %d bytes, %v", len(archive), err)
	}
}
