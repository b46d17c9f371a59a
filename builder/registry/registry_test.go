package registry

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/builder/registry/registrytest"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// openRegistry starts a registry; stop ends it and waits.
func openRegistry(t *testing.T, dir string, c Config) (r *Registry, stop func()) {
	t.Helper()
	c.Dir = dir
	r, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	stop = fixture.Start(t, r.Run)
	return r, stop
}

// ask sends one authenticated request.
func (r *Registry) ask(t *testing.T, method, path, contentType string, body []byte) *http.Response {
	t.Helper()
	return registrytest.Request(t, r.endpoint, method, path, contentType, body)
}

// put pushes an image of one layer.
func (r *Registry) put(t *testing.T, repository, layer string) cluster.Image {
	t.Helper()
	end, err := r.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer end()
	return registrytest.Push(t, r.endpoint, repository, "tag-"+digestOf([]byte(layer))[7:15], layer)
}

func TestRegistryDrop(t *testing.T) {
	r, _ := openRegistry(t, t.TempDir(), Config{})
	if n, err := r.Drop(t.Context(), nil); n != 0 || err != nil {
		t.Errorf("an empty registry: %d %v", n, err)
	}
	a, b, other := r.put(t, "apps/blog", "one"), r.put(t, "apps/blog", "two"), r.put(t, "apps/shop", "one")
	for range 2 { // the second pass finds nothing to do
		if _, err := r.Drop(t.Context(), map[Key]bool{KeyOf(b): true}); err != nil {
			t.Fatal(err)
		}
		if r.Has(t.Context(), a) || r.Has(t.Context(), other) || !r.Has(t.Context(), b) {
			t.Fatal("wrong images dropped")
		}
	}
	for layer, want := range map[string]int{"one": http.StatusNotFound, "two": http.StatusOK} {
		if resp := r.ask(t, http.MethodHead, "/v2/apps/blog/blobs/"+digestOf([]byte(layer)), "", nil); resp.StatusCode != want {
			t.Errorf("layer %s: %s", layer, resp.Status)
		}
	}
	if names, err := r.contents.repositories(); err != nil || len(names) != 1 || names[0] != "apps/blog" {
		t.Errorf("repositories %v %v", names, err)
	}
	if again := r.put(t, "apps/shop", "one"); again != other || !r.Has(t.Context(), again) {
		t.Errorf("a dropped image does not come back: %v", again)
	}
}

// TestRegistryKeepsSharedLayers drops one of two images with the same layer.
func TestRegistryKeepsSharedLayers(t *testing.T) {
	r, _ := openRegistry(t, t.TempDir(), Config{})
	a, b := r.put(t, "apps/a", "shared"), r.put(t, "apps/b", "shared")
	if _, err := r.Drop(t.Context(), map[Key]bool{KeyOf(a): true}); err != nil {
		t.Fatal(err)
	}
	if !r.Has(t.Context(), a) || r.Has(t.Context(), b) {
		t.Error("wrong image dropped")
	}
}

func TestRegistryHasWholeImagesOnly(t *testing.T) {
	dir := t.TempDir()
	r, _ := openRegistry(t, dir, Config{})
	image := r.put(t, "apps/blog", "layer")
	layer := strings.TrimPrefix(digestOf([]byte("layer")), "sha256:")
	path := filepath.Join(dir, "blobs/docker/registry/v2/blobs/sha256", layer[:2], layer, "data")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if r.Has(t.Context(), image) {
		t.Error("an image without its layer is there")
	}
	for _, bad := range []cluster.Image{{}, {Repository: "apps/blog", Digest: "latest"}, {Repository: "../etc", Digest: image.Digest}, {Repository: "apps/none", Digest: image.Digest}} {
		if r.Has(t.Context(), bad) {
			t.Errorf("%v is there", bad)
		}
	}
}

func TestRegistryGuard(t *testing.T) {
	dir := t.TempDir()
	r, _ := openRegistry(t, dir, Config{})
	for name, login := range map[string][2]string{"nobody": {}, "wrong password": {registryUser, "x"}, "wrong user": {"root", r.endpoint.Password.Reveal()}} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.endpoint.Address+"/v2/", nil)
		if err != nil {
			t.Fatal(err)
		}
		if login[0] != "" {
			req.SetBasicAuth(login[0], login[1])
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusUnauthorized || !strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Basic ") {
			t.Errorf("%s: %s", name, resp.Status)
		}
	}
	if resp := r.ask(t, http.MethodGet, "/v2/", "", nil); resp.StatusCode != http.StatusOK {
		t.Errorf("with the password: %s", resp.Status)
	}
	for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if resp := r.ask(t, method, "/v2/apps/blog/blobs/uploads/", "", nil); resp.StatusCode != http.StatusServiceUnavailable {
			t.Errorf("%s outside a push: %s", method, resp.Status)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, "password")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("password file: %v %v", info.Mode(), err)
	}
	if s := fmt.Sprintf("%v %+v", r.endpoint, r.endpoint); strings.Contains(s, r.endpoint.Password.Reveal()) {
		t.Error("the password prints")
	}
}

func TestRegistryKeepsAddressAndPassword(t *testing.T) {
	dir := t.TempDir()
	// The kernel hands out no port as low as this one, so no other process takes it between two starts.
	r, stop := openRegistry(t, dir, Config{Addr: fmt.Sprintf("127.%d.%d.%d:19445", 1+rand.N(254), rand.N(256), rand.N(256))})
	image := r.put(t, "apps/blog", "layer")
	stop()
	again, stop := openRegistry(t, dir, Config{})
	if again.endpoint != r.endpoint || !again.Has(t.Context(), image) {
		t.Errorf("%v, then %v", r.endpoint.Address, again.endpoint.Address)
	}
	stop()
	taken, err := net.Listen("tcp", r.endpoint.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	other, _ := openRegistry(t, dir, Config{})
	if other.endpoint.Address == r.endpoint.Address {
		t.Error("the port is taken")
	}
	if kept, err := os.ReadFile(filepath.Join(dir, "address")); string(kept) != other.endpoint.Address {
		t.Errorf("it chose %s, and keeps %q, %v", other.endpoint.Address, kept, err)
	}
}

func TestRegistryAddress(t *testing.T) {
	for _, bad := range []string{"0.0.0.0:5000", "5000", "example.com:5000", "[::]:5000", "192.0.2.1:1"} {
		if _, err := New(Config{Dir: t.TempDir(), Addr: bad}); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%s: %v", bad, err)
		}
	}
	r, _ := openRegistry(t, t.TempDir(), Config{Addr: "127.0.0.1:0"})
	if _, err := New(Config{Dir: t.TempDir(), Addr: r.endpoint.Address}); cluster.KindOf(err) != cluster.KindConflict {
		t.Errorf("taken: %v", err)
	}
}

func TestRegistryForgetsUnfinishedUploads(t *testing.T) {
	dir := t.TempDir()
	r, stop := openRegistry(t, dir, Config{})
	end, err := r.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r.ask(t, http.MethodPost, "/v2/apps/blog/blobs/uploads/", "", nil)
	end()
	stop()
	uploads := func() []string {
		found, err := filepath.Glob(filepath.Join(dir, "blobs/docker/registry/v2/repositories/apps/blog/_uploads/*"))
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	if len(uploads()) != 1 {
		t.Fatalf("uploads %v", uploads())
	}
	openRegistry(t, dir, Config{})
	if len(uploads()) != 0 {
		t.Errorf("uploads %v", uploads())
	}
}

func TestCollectionAndPushesExcludeEachOther(t *testing.T) {
	r, _ := openRegistry(t, t.TempDir(), Config{})
	endA, err := r.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	endB, err := r.BeginPush(t.Context()) // pushes run side by side
	if err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, err := r.BeginCollection(soon); err == nil {
		t.Error("a collection began during a push")
	}
	endA()
	endB()
	end, err := r.BeginCollection(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	soon, cancel = context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, err := r.BeginPush(soon); err == nil {
		t.Error("a push began during a collection")
	}
	end()
}

func TestKeptIncludesFreshImages(t *testing.T) {
	now := time.Now()
	b := &Registry{fresh: map[Key]time.Time{{"apps/a", "new"}: now.Add(-time.Minute), {"apps/a", "old"}: now.Add(-2 * GracePeriod)}}
	if b.Kept(now) != nil {
		t.Error("something is dropped before anybody said what to keep")
	}
	b.keep = map[Key]bool{{"apps/b", "kept"}: true}
	got := b.Kept(now)
	if len(got) != 2 || !got[Key{"apps/a", "new"}] || !got[Key{"apps/b", "kept"}] || len(b.fresh) != 1 {
		t.Errorf("%v", got)
	}
}

// TestAPushSendsWhatOnlyAnotherRepositoryHas: an engine that is told that a blob is
// there names it in a manifest without sending it.
func TestAPushSendsWhatOnlyAnotherRepositoryHas(t *testing.T) {
	r, _ := openRegistry(t, t.TempDir(), Config{})
	r.put(t, "apps/blog", "one")
	layer := "/blobs/" + digestOf([]byte("one"))
	for repository, want := range map[string]int{"apps/blog": http.StatusOK, "apps/shop": http.StatusNotFound} {
		if resp := r.ask(t, http.MethodHead, "/v2/"+repository+layer, "", nil); resp.StatusCode != want {
			t.Errorf("%s: %s, want %d", repository, resp.Status, want)
		}
	}
	r.put(t, "apps/shop", "one")
	if resp := r.ask(t, http.MethodHead, "/v2/apps/shop"+layer, "", nil); resp.StatusCode != http.StatusOK {
		t.Errorf("after its push: %s", resp.Status)
	}
}

// A purge finds the images of this host by the address, also by one that an operator chose.
func TestTheRegistrysAddressIsWrittenDown(t *testing.T) {
	for _, configured := range []string{"", "127.0.0.1:0"} {
		path := filepath.Join(t.TempDir(), "address")
		ln, err := listen(path, configured, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		if kept, err := os.ReadFile(path); err != nil || string(kept) != ln.Addr().String() {
			t.Errorf("%q: the file says %q, %v; the registry listens on %s", configured, kept, err, ln.Addr())
		}
	}
}

// What a push that broke off left is dropped without a restart.
func TestTrimDropsUnfinishedUploads(t *testing.T) {
	dir := t.TempDir()
	r, _ := openRegistry(t, dir, Config{})
	if err := r.sweep(t.Context()); err != nil {
		t.Errorf("nothing was ever pushed: %v", err)
	}
	end, err := r.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	begun := r.ask(t, http.MethodPost, "/v2/apps/blog/blobs/uploads/", "", nil)
	r.ask(t, http.MethodPatch, begun.Header.Get("Location"), "application/octet-stream", make([]byte, 1<<20))
	end()
	const unfinished = "blobs/docker/registry/v2/repositories/apps/blog/_uploads/*/data"
	if all, _ := filepath.Glob(filepath.Join(dir, unfinished)); len(all) != 1 {
		t.Fatalf("before: %v", all)
	}
	r.forgetUploads()
	if err := r.sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	if all, _ := filepath.Glob(filepath.Join(dir, unfinished)); len(all) != 0 {
		t.Errorf("after: %v", all)
	}
}
