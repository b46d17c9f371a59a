package registry

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paas/builder/plain"
	"paas/cluster"
	"paas/internal/atomicfile"
)

// This file has the parts of the OCI distribution specification that an engine needs to push.

var (
	uploadPathRE   = cluster.Pattern(`^/v2/(.+)/blobs/uploads/([A-Z0-9]{0,64})$`)
	manifestPathRE = cluster.Pattern(`^/v2/(.+)/manifests/([^/]+)$`)
)

// protocolError is the client's fault. Its code is one of the specification.
type protocolError struct {
	status        int
	code, message string
}

func (e *protocolError) Error() string { return e.message }

func badRequest(code, message string) error {
	return &protocolError{http.StatusBadRequest, code, message}
}

func unsupported() error {
	return &protocolError{http.StatusMethodNotAllowed, "UNSUPPORTED", "the operation is unsupported"}
}

// servePush handles every request that is not a read by digest.
func (r *Registry) servePush(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Docker-Distribution-API-Version", "registry/2.0")
	err := r.route(w, req)
	if e, ok := errors.AsType[*protocolError](err); ok {
		refuse(w, e.status, e.code, e.message)
	} else if err != nil {
		refuse(w, http.StatusInternalServerError, "UNKNOWN", plain.Line(err.Error()))
	}
}

func (r *Registry) route(w http.ResponseWriter, req *http.Request) error {
	if req.URL.Path == "/v2/" {
		return nil
	}
	if m := uploadPathRE().FindStringSubmatch(req.URL.Path); m != nil && validRepository(m[1]) {
		switch {
		case m[2] != "":
			return r.continueUpload(w, req, m[1], m[2])
		case req.Method == http.MethodPost:
			return r.beginUpload(w, req, m[1])
		}
		return unsupported()
	}
	if m := manifestPathRE().FindStringSubmatch(req.URL.Path); m != nil && validRepository(m[1]) {
		switch req.Method {
		case http.MethodPut:
			return r.receiveManifest(w, req, m[1], m[2])
		case http.MethodGet, http.MethodHead:
			return r.serveTag(w, req, m[1], m[2])
		}
		return unsupported()
	}
	return &protocolError{http.StatusNotFound, "NAME_UNKNOWN", "name unknown"}
}

// beginUpload mounts a blob from a repository that has it, or else starts an upload.
func (r *Registry) beginUpload(w http.ResponseWriter, req *http.Request, repository string) error {
	s, query := r.contents, req.URL.Query()
	c := cluster.Content{Repository: query.Get("from"), Digest: query.Get("mount")}
	if valid(c) && s.linked(c) && !s.missing(c) {
		c.Repository = repository
		return respondCreated(w, c, s.link(c))
	}
	id := rand.Text()
	err := withParents(s.inRepository(repository, uploadsDir, id, "data"), func(path string) error {
		return os.WriteFile(path, nil, 0o600)
	})
	if err == nil {
		respondProgress(w, http.StatusAccepted, repository, id, 0)
	}
	return err
}

// continueUpload extends, reports, finishes or cancels an upload. Its file is its whole state.
func (r *Registry) continueUpload(w http.ResponseWriter, req *http.Request, repository, id string) error {
	dir := r.contents.inRepository(repository, uploadsDir, id)
	f, err := os.OpenFile(filepath.Join(dir, "data"), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return &protocolError{http.StatusNotFound, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry"}
	}
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if start, _, ok := strings.Cut(req.Header.Get("Content-Range"), "-"); ok && start != strconv.FormatInt(size, 10) {
		return &protocolError{http.StatusRequestedRangeNotSatisfiable, "BLOB_UPLOAD_INVALID", "the chunk is out of order"}
	}
	switch req.Method {
	case http.MethodGet:
		respondProgress(w, http.StatusNoContent, repository, id, size)
	case http.MethodPatch:
		n, err := io.Copy(f, req.Body)
		if err != nil {
			return errors.Join(err, os.RemoveAll(dir)) // the engine starts over, and the disk may be full
		}
		respondProgress(w, http.StatusAccepted, repository, id, size+n)
	case http.MethodPut:
		c := cluster.Content{Repository: repository, Digest: req.URL.Query().Get("digest")}
		return respondCreated(w, c, errors.Join(r.contents.finishUpload(c, f, size, req.Body), os.RemoveAll(dir)))
	case http.MethodDelete:
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
	default:
		return unsupported()
	}
	return nil
}

// finishUpload appends rest to the size bytes in f, and stores the file if it has the digest of c.
func (s *contents) finishUpload(c cluster.Content, f *os.File, size int64, rest io.Reader) error {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.MultiReader(io.NewSectionReader(f, 0, size), io.TeeReader(rest, f))); err != nil {
		return err
	}
	if fmt.Sprintf("%s%x", digestPrefix, sum.Sum(nil)) != c.Digest {
		return badRequest("DIGEST_INVALID", "the digest does not match the uploaded content")
	}
	err := withParents(s.file(c), func(path string) error {
		if err := f.Sync(); err != nil {
			return err
		}
		return errors.Join(os.Rename(f.Name(), path), atomicfile.SyncDir(filepath.Dir(path)))
	})
	if err != nil {
		return err
	}
	return s.link(c)
}

// receiveManifest stores a manifest whose references are all in its repository. name is a tag, or its digest.
func (r *Registry) receiveManifest(w http.ResponseWriter, req *http.Request, repository, name string) error {
	data, err := io.ReadAll(http.MaxBytesReader(w, req.Body, cluster.MaxManifestBytes))
	if err != nil {
		return badRequest("MANIFEST_INVALID", err.Error())
	}
	image := cluster.Image{Repository: repository, Digest: digestOf(data)}
	if name != image.Digest && !tagRE().MatchString(name) {
		return badRequest("DIGEST_INVALID", "the name is neither a tag nor the digest of the manifest")
	}
	refs, err := parseReferences(repository, data)
	if err != nil {
		return badRequest("MANIFEST_INVALID", err.Error())
	}
	foreign := func(ref reference) bool { return ref.Kind == cluster.ContentBlob && !r.contents.linked(ref.Content) }
	if slices.ContainsFunc(refs, foreign) || !r.hasReferences(req.Context(), refs) {
		return badRequest("MANIFEST_BLOB_UNKNOWN", "the manifest references content that is not in the repository")
	}
	if err = r.contents.put(image.Manifest(), data); err == nil && name != image.Digest {
		err = r.Tag(image, name)
	}
	return respondCreated(w, image.Manifest(), err)
}

// serveTag responds with a tagged manifest. That of an incomplete image is unknown, so that a push repairs it.
func (r *Registry) serveTag(w http.ResponseWriter, req *http.Request, repository, tag string) error {
	digest, err := r.Tagged(req.Context(), repository, tag)
	if err != nil {
		return err
	}
	if c := (cluster.Image{Repository: repository, Digest: digest}).Manifest(); r.complete(req.Context(), c) {
		r.contents.serve(w, req, c)
	} else {
		unknown(w, c)
	}
	return nil
}

func respondProgress(w http.ResponseWriter, status int, repository, id string, size int64) {
	w.Header().Set("Location", "/v2/"+repository+"/blobs/uploads/"+id)
	w.Header().Set("Docker-Upload-UUID", id)
	w.Header().Set("Range", fmt.Sprintf("0-%d", max(size-1, 0)))
	w.WriteHeader(status)
}

// respondCreated confirms that c is stored, unless that failed with err.
func respondCreated(w http.ResponseWriter, c cluster.Content, err error) error {
	if err == nil {
		w.Header().Set("Location", c.Path())
		w.Header().Set("Docker-Content-Digest", c.Digest)
		w.WriteHeader(http.StatusCreated)
	}
	return err
}
