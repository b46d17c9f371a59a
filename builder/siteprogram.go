package builder

import (
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"paas/internal/atomicfile"
)

//go:embed siteprogram
var siteProgram embed.FS

const siteProgramFile = "siteprogram/server-" + runtime.GOARCH + ".gz"

// HasSiteServer reports whether this build embeds the small file server for static sites. A plain "go build" does not.
func HasSiteServer() bool {
	_, err := fs.Stat(siteProgram, siteProgramFile)
	return err == nil
}

// sitePath returns the path of the file server for static sites. That is the embedded small program, or the paas binary
// if it was built without that program.
func (b *Builder) sitePath() (string, error) {
	zipped, err := siteProgram.ReadFile(siteProgramFile)
	if errors.Is(err, fs.ErrNotExist) {
		if b.config.Binary != "" {
			return b.config.Binary, nil
		}
		return os.Executable()
	}
	if err != nil {
		return "", err
	}
	r, err := gzip.NewReader(bytes.NewReader(zipped))
	if err != nil {
		return "", err
	}
	program, err := io.ReadAll(r)
	if err != nil {
		return "", err
	}
	path := filepath.Join(b.config.Dir, "site-server")
	if was, err := os.ReadFile(path); err == nil && bytes.Equal(was, program) {
		return path, nil
	}
	return path, atomicfile.Write(path, program, 0o755) // two builds may get here concurrently
}
