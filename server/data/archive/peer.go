package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"syscall"
	"time"

	"paas/cluster"
)

// Route is the pattern at which a server offers its Folder to the others.
const Route = "/backups/{archive}/{piece...}"

// ServeHTTP serves the requests of a Peer.
func (f Folder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := cluster.ArchiveID(r.PathValue("archive"))
	p, named := parseName(r.PathValue("piece"))
	var err error
	switch {
	case id.Validate() != nil, !named && (r.PathValue("piece") != "" || r.Method != http.MethodGet):
		http.NotFound(w, r)
	case !named:
		var sizes map[string]int64
		if sizes, err = f.List(r.Context(), id); err == nil {
			err = json.NewEncoder(w).Encode(sizes)
		}
	case r.Method == http.MethodPut:
		err = f.Put(r.Context(), id, p, r.Body, r.ContentLength)
	case r.Method == http.MethodDelete:
		err = f.Remove(r.Context(), id, p)
	case r.URL.Query().Has("offset"):
		err = servePart(w, r, f.path(id, p))
	case p.Kind == Pack:
		err = servePack(w, f.path(id, p))
	default:
		http.ServeFile(w, r, f.path(id, p))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// servePack sends only the bytes before a disk error, so that the reader sees a damaged file instead of a broken connection.
func servePack(w http.ResponseWriter, name string) error {
	content, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, syscall.EIO) {
		return err
	}
	_, _ = w.Write(content) // the reader notices a failure
	return nil
}

// servePart sends as much of the requested part as a file has.
func servePart(w http.ResponseWriter, r *http.Request, name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	offset, badOffset := strconv.ParseUint(r.URL.Query().Get("offset"), 10, 62)
	size, badSize := strconv.ParseUint(r.URL.Query().Get("bytes"), 10, 62)
	if err := errors.Join(err, badOffset, badSize); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(file, int64(offset), max(0, min(int64(size), info.Size()-int64(offset)))))
	return nil
}

// Peer is the Location on another server. The function sends a request there, and fails for any status but 2xx.
type Peer func(ctx context.Context, method, path string, body io.Reader) (*http.Response, error)

func peerPath(id cluster.ArchiveID, name string) string { return "/backups/" + string(id) + "/" + name }

func (ask Peer) List(ctx context.Context, id cluster.ArchiveID) (sizes map[string]int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()
	res, err := ask(ctx, http.MethodGet, peerPath(id, ""), nil)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	err = json.NewDecoder(res.Body).Decode(&sizes)
	return sizes, err
}

func (ask Peer) Open(ctx context.Context, id cluster.ArchiveID, p Piece) (io.ReadCloser, error) {
	res, err := ask(ctx, http.MethodGet, peerPath(id, p.Name()), nil)
	if err != nil {
		return nil, err
	}
	return res.Body, nil
}

func (ask Peer) ReadAt(ctx context.Context, id cluster.ArchiveID, p Piece, buf []byte, offset int64) error {
	res, err := ask(ctx, http.MethodGet, fmt.Sprintf("%s?offset=%d&bytes=%d", peerPath(id, p.Name()), offset, len(buf)), nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	return readPart(res.Body, res.ContentLength, buf, 0)
}

func (ask Peer) Put(ctx context.Context, id cluster.ArchiveID, p Piece, from io.Reader, _ int64) error {
	return closed(ask(ctx, http.MethodPut, peerPath(id, p.Name()), io.NopCloser(from)))
}

func (ask Peer) Remove(ctx context.Context, id cluster.ArchiveID, p Piece) error {
	return closed(ask(ctx, http.MethodDelete, peerPath(id, p.Name()), nil))
}

func closed(res *http.Response, err error) error {
	if err != nil {
		return err
	}
	return res.Body.Close()
}
