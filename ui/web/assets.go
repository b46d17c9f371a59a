package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
)

//go:embed assets
var assetFiles embed.FS

// asset is a static file. Its URL holds the hash of all assets, so browsers can cache it forever and scripts can import
// each other by relative URL.
type asset struct {
	address, media string
	plain          []byte
	gzipped        func() []byte // compresses at its first call
}

// assets indexes the files by URL, and their URLs by name.
type assets struct {
	files     map[string]*asset
	addresses map[string]string
}

func loadAssets() (*assets, error) {
	all := &assets{files: map[string]*asset{}, addresses: map[string]string{}}
	sum, err := hashOf(assetFiles)
	if err != nil {
		return nil, err
	}
	return all, fs.WalkDir(assetFiles, "assets", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := assetFiles.ReadFile(file)
		if err != nil {
			return err
		}
		name := path.Base(file)
		a := &asset{address: "/assets/" + sum + "/" + name, media: mediaOf(name), plain: text,
			gzipped: sync.OnceValue(func() []byte { return compress(text) })}
		all.files[a.address], all.addresses[name] = a, a.address
		return nil
	})
}

func compress(text []byte) []byte {
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // the level is valid
	_, _ = z.Write(text)                                       // a Buffer never fails
	_ = z.Close()
	return packed.Bytes()
}

// hashOf returns a short hash of all files.
func hashOf(files fs.FS) (string, error) {
	h := sha256.New()
	err := fs.WalkDir(files, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, file)
		if err == nil {
			_, err = h.Write(text)
		}
		return err
	})
	return hex.EncodeToString(h.Sum(nil)[:6]), err
}

func (a *assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f := a.files[r.URL.Path]
	if f == nil {
		http.NotFound(w, r)
		return
	}
	h, body := w.Header(), f.plain
	h.Set("Content-Type", f.media)
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	h.Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		body = f.gzipped()
	}
	_, _ = w.Write(body) // fails only if the browser has left
}

// mediaOf returns the media type of a file. It avoids the host's MIME table, whose entry for .js varies.
func mediaOf(name string) string {
	return map[string]string{".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
		".svg": "image/svg+xml"}[path.Ext(name)]
}
