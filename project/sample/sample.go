package sample

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
)

//go:embed site
var files embed.FS

// Files returns the files of the site.
func Files() fs.FS {
	site, _ := fs.Sub(files, "site") // the name is valid
	return site
}

// Archive returns the files as a gzipped tar.
func Archive() (io.Reader, error) {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	if err := errors.Join(w.AddFS(Files()), w.Close(), z.Close()); err != nil {
		return nil, fmt.Errorf("pack the sample: %w", err)
	}
	return &b, nil
}
