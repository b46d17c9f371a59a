package testregistry

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"paas/cluster"
)

// The only account, which may read all repositories.
const (
	Username = "ci"
	Password = "correct horse"
)

// Registry serves images until its test ends. Repositories below "private/" need a login. It is safe for concurrent
// use.
type Registry struct {
	// Host is the start of the names of its images.
	Host   string
	server *httptest.Server

	mu      sync.Mutex
	content map[string][]byte // by digest, and manifests also by "repository:tag"
	limited bool
	// requests counts those below /v2/.
	requests int
}

// New starts a registry.
func New(t testing.TB) *Registry {
	r := &Registry{content: map[string][]byte{}}
	r.server = httptest.NewServer(http.HandlerFunc(r.serve))
	r.Host = r.server.Listener.Addr().String()
	t.Cleanup(r.Close)
	return r
}

// Close makes the registry unreachable.
func (r *Registry) Close() { r.server.Close() }

// SetRateLimited makes requests for manifests fail with status 429, or succeed again.
func (r *Registry) SetRateLimited(limited bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.limited = limited
}

// Requests returns the number of requests so far, without those for tokens.
func (r *Registry) Requests() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.requests
}

// Image describes an image with one layer.
type Image struct {
	Arch    string            // "" is this machine's
	Files   map[string]string // all are executable
	Command []string
	Volumes []string
	User    string
	// Triggers are ONBUILD instructions.
	Triggers []string
	// GzipLevel changes the blob of the layer, but not its content.
	GzipLevel int
}

type object = map[string]any

// Push points "repository:tag" at an index of the images. It returns the full name and the index's digest.
func (r *Registry) Push(name string, images ...Image) (ref, digest string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var manifests []object
	for _, image := range images {
		manifests = append(manifests, r.addImage(image))
	}
	index := r.addJSON("application/vnd.oci.image.index.v1+json", object{"schemaVersion": 2, "manifests": manifests})
	digest = index["digest"].(string)
	r.content[name] = r.content[digest]
	return r.Host + "/" + name, digest
}

// addImage stores an image and returns the descriptor of its manifest.
func (r *Registry) addImage(image Image) object {
	var layer, compressed bytes.Buffer // writes to memory never fail
	files := tar.NewWriter(&layer)
	for _, name := range slices.Sorted(maps.Keys(image.Files)) {
		_ = files.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(image.Files[name]))})
		_, _ = files.Write([]byte(image.Files[name]))
	}
	_ = files.Close()
	zip, _ := gzip.NewWriterLevel(&compressed, image.GzipLevel)
	_, _ = zip.Write(layer.Bytes())
	_ = zip.Close()
	volumes := object{}
	for _, path := range image.Volumes {
		volumes[path] = object{}
	}
	if image.Arch == "" {
		image.Arch = runtime.GOARCH
	}
	config, _ := json.Marshal(object{"os": "linux", "architecture": image.Arch, "created": "2026-01-01T00:00:00Z",
		"config":  object{"Cmd": image.Command, "Volumes": volumes, "User": image.User, "OnBuild": image.Triggers},
		"history": []object{{"created": "2026-01-01T00:00:00Z"}},
		"rootfs":  object{"type": "layers", "diff_ids": []string{digestOf(layer.Bytes())}}})
	manifest := r.addJSON("application/vnd.oci.image.manifest.v1+json", object{"schemaVersion": 2,
		"config": r.add("application/vnd.oci.image.config.v1+json", config),
		"layers": []object{r.add("application/vnd.oci.image.layer.v1.tar+gzip", compressed.Bytes())}})
	manifest["platform"] = object{"os": "linux", "architecture": image.Arch}
	return manifest
}

func digestOf(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

func (r *Registry) add(mediaType string, data []byte) (descriptor object) {
	r.content[digestOf(data)] = data
	return object{"mediaType": mediaType, "digest": digestOf(data), "size": len(data)}
}

func (r *Registry) addJSON(mediaType string, document object) (descriptor object) {
	document["mediaType"] = mediaType
	data, _ := json.Marshal(document) // maps of strings and numbers always encode
	return r.add(mediaType, data)
}

var contentRE = cluster.Pattern(`^/v2/(.+)/(manifests|blobs|tags)/([^/]+)$`)

func (r *Registry) serve(w http.ResponseWriter, req *http.Request) {
	if req.URL.Path == "/token" {
		serveToken(w, req)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests++
	token, hasToken := strings.CutPrefix(req.Header.Get("Authorization"), "Bearer ")
	m := contentRE().FindStringSubmatch(req.URL.Path)
	switch {
	case !hasToken || m != nil && strings.HasPrefix(m[1], "private/") && token != Username:
		w.Header().Set("WWW-Authenticate", `Bearer realm="`+r.server.URL+`/token",service="test"`)
		fail(w, http.StatusUnauthorized, "UNAUTHORIZED", "authentication required")
	case m == nil:
	case r.limited && m[2] == "manifests":
		fail(w, http.StatusTooManyRequests, "TOOMANYREQUESTS", "too many pulls")
	case m[2] == "tags":
		r.serveTags(w, m[1], req.URL.Query().Get("last"))
	default:
		data, ok := r.content[m[3]]
		if !ok {
			data, ok = r.content[m[1]+":"+m[3]]
		}
		if !ok {
			fail(w, http.StatusNotFound, "MANIFEST_UNKNOWN", "manifest unknown")
			return
		}
		w.Header().Set("Content-Type", cluster.ManifestType(data))
		w.Header().Set("Content-Length", strconv.Itoa(len(data)))
		w.Header().Set("Docker-Content-Digest", digestOf(data))
		_, _ = w.Write(data) // the client may be gone
	}
}

// serveTags lists the tags after last, in pages of 2. The caller holds mu.
func (r *Registry) serveTags(w http.ResponseWriter, repository, last string) {
	var tags []string
	for _, name := range slices.Sorted(maps.Keys(r.content)) {
		if tag, ok := strings.CutPrefix(name, repository+":"); ok && tag > last {
			tags = append(tags, tag)
		}
	}
	if len(tags) > 2 {
		tags = tags[:2]
		w.Header().Set("Link", fmt.Sprintf(`</v2/%s/tags/list?last=%s>; rel="next"`, repository, tags[1]))
	}
	_ = json.NewEncoder(w).Encode(object{"name": repository, "tags": tags}) // the client may be gone
}

// serveToken hands out the user's name as the token. Clients that try OAuth first fall back to GET after a 404.
func serveToken(w http.ResponseWriter, req *http.Request) {
	user, password, hasLogin := req.BasicAuth()
	switch {
	case req.Method != http.MethodGet:
		http.NotFound(w, req)
	case !hasLogin:
		_, _ = fmt.Fprint(w, `{"token":"anonymous"}`)
	case user == Username && password == Password:
		_, _ = fmt.Fprintf(w, `{"token":%q}`, user)
	default:
		fail(w, http.StatusUnauthorized, "UNAUTHORIZED", "incorrect username or password")
	}
}

func fail(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(object{"errors": []object{{"code": code, "message": message}}})
}
