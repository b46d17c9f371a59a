package builder

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/api/types/versions"

	"paas/builder/registry"
	"paas/builder/registry/registrytest"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// engineVersion holds the recorded responses of one engine version.
type engineVersion struct {
	version, api, least string
	image               string // inspect, of an image for several platforms
	pushed              string // the end of a push
}

const (
	indexDigest = "sha256:1111111111111111111111111111111111111111111111111111111111111111"
	configID    = "sha256:2222222222222222222222222222222222222222222222222222222222222222"
	// Every engine reports the same config for the image.
	imageConfig = `"Architecture":"amd64","Os":"linux","Size":2129205,"RepoTags":["busybox:latest"],"RepoDigests":["busybox@` + indexDigest + `","REGISTRY/apps/blog@` + indexDigest + `"],
		"Config":{"Cmd":["sh"],"Env":["PATH=/bin"],"ExposedPorts":{"8080/tcp":{}},"Labels":null}`
	classicImage = `{"Id":"` + configID + `","GraphDriver":{"Data":null,"Name":"overlay2"},` + imageConfig + `}`
	// containerd's image store goes by the index, and sends no aux message.
	containerdImage = `{"Id":"` + indexDigest + `","Descriptor":{"mediaType":"application/vnd.oci.image.index.v1+json","digest":"` + indexDigest + `","size":581},
		"GraphDriver":{"Data":null,"Name":"overlayfs"},` + imageConfig + `}`
	classicPush = `{"status":"The push refers to repository [REGISTRY/apps/blog]"}
{"status":"Pushed","progressDetail":{},"id":"463b70cd7591"}
{"status":"TAG: digest: DIGEST size: 527"}
{"progressDetail":{},"aux":{"Tag":"TAG","Digest":"DIGEST","Size":527}}
`
	containerdPush = `{"status":"The push refers to repository [REGISTRY/apps/blog]"}
{"status":"Pushed","progressDetail":{},"id":"463b70cd7591"}
{"progressDetail":{},"aux":{"manifestPushedInsteadOfIndex":true,"originalIndex":{"digest":"` + indexDigest + `"},"selectedManifest":{"digest":"DIGEST"}}}
{"status":"TAG: digest: DIGEST size: 581"}
`
)

var engineVersions = []engineVersion{
	{"20.10.24", "1.41", "1.12", classicImage, classicPush},
	{"24.0.9", "1.43", "1.12", classicImage, classicPush},
	{"28.5.2", "1.51", "1.24", classicImage, classicPush},
	{"29.0.0", "1.52", "1.44", containerdImage, containerdPush},
	{"29.7.2", "1.55", "1.40", containerdImage, containerdPush},
}

// fakeEngine responds like the current engine version. Its pushes reach the registry.
type fakeEngine struct {
	t        *testing.T
	now      atomic.Pointer[engineVersion]
	registry cluster.RegistryEndpoint
	pushes   atomic.Int32
}

var (
	versionRE = regexp.MustCompile(`^/v([0-9.]+)(/.*)$`)
	pushRE    = regexp.MustCompile(`^/images/.*/push$`)
)

func (f *fakeEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g := f.now.Load()
	w.Header().Set("Api-Version", g.api)
	w.Header().Set("Ostype", "linux")
	w.Header().Set("Server", "Docker/"+g.version+" (linux)")
	path := r.URL.Path
	if m := versionRE.FindStringSubmatch(path); m != nil {
		path = m[2]
		if versions.LessThan(m[1], g.least) || versions.GreaterThan(m[1], g.api) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"message":"client version %s is too old or too new"}`, m[1])
			return
		}
	}
	fill := func(text, tag, digest string) {
		_, _ = io.WriteString(w, strings.NewReplacer("REGISTRY", f.registry.Address, "TAG", tag, "DIGEST", digest).Replace(text))
	}
	switch {
	case path == "/_ping":
		_, _ = io.WriteString(w, "OK")
	case pushRE.MatchString(path):
		tag := r.URL.Query().Get("tag")
		f.pushes.Add(1)
		fill(g.pushed, tag, registrytest.Push(f.t, f.registry, "apps/blog", tag, "layer").Digest)
	case path == "/images/create":
		_, _ = io.WriteString(w, `{"status":"Status: Image is up to date for busybox:latest"}`)
	case strings.HasSuffix(path, "/tag"):
		w.WriteHeader(http.StatusCreated)
	case strings.HasSuffix(path, "/json"):
		fill(g.image, "", "")
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// Every engine stores a multi-platform image under the registry's digest, even if the engine is replaced while paas
// runs.
func TestEveryEngineStoresPrebuiltImages(t *testing.T) {
	fake := &fakeEngine{t: t}
	srv := httptest.NewServer(fake)
	defer srv.Close()
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	b, err := New(Config{Dir: t.TempDir(), Cluster: "c1"})
	if err != nil {
		t.Fatal(err)
	}
	fake.registry = b.Endpoint()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	fake.now.Store(&engineVersions[0])
	go func() { ended <- b.Run(ctx) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	order := []int{0, 3, 2, 4, 1, 0} // upgrades and downgrades
	for _, i := range order {
		fake.now.Store(&engineVersions[i])
		res, err := b.Build(t.Context(), Request{App: "blog", Image: "busybox"})
		if err != nil {
			t.Errorf("Docker %s: %v", engineVersions[i].version, err)
			continue
		}
		if res.Image.Digest == indexDigest || !b.Has(t.Context(), res.Image) {
			t.Errorf("Docker %s: the registry does not have %s", engineVersions[i].version, res.Image.Digest)
		}
		stored := cluster.Image{Repository: "apps/blog", Digest: res.Image.Digest}
		kept := ownedImage{ID: configID,
			Refs: []string{b.Endpoint().Address + "/apps/blog:" + strings.TrimPrefix(configID, "sha256:")[:12]}}
		if !b.keeps(t.Context(), kept, map[registry.Key]bool{registry.KeyOf(stored): true}) {
			t.Errorf("Docker %s: the engine's image of a release would be removed", engineVersions[i].version)
		}
	}
	if n := fake.pushes.Load(); n != 2 {
		t.Errorf("%d pushes, want one of each image ID", n)
	}
}

// A site's build uses the API version of the current engine.
func TestStaticSiteBuildsAfterEngineChange(t *testing.T) {
	fake := &fakeEngine{t: t}
	srv := httptest.NewServer(fake)
	defer srv.Close()
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	b, err := New(Config{Dir: t.TempDir(), Cluster: "c1"})
	if err != nil {
		t.Fatal(err)
	}
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	defer func() { _ = b.Run(stopped) }() // closes the registry's port
	fake.registry = b.Endpoint()
	dir := t.TempDir()
	fixture.WriteFile(t, filepath.Join(dir, "index.html"), "hello")
	for _, i := range []int{4, 0, 3} {
		fake.now.Store(&engineVersions[i])
		// This engine refuses sessions, which are opened after all other requests succeeded.
		_, err := b.Build(t.Context(), Request{App: "blog", Dir: dir})
		if err == nil || !strings.Contains(err.Error(), "rejected the build session") {
			t.Errorf("Docker %s: %v", engineVersions[i].version, err)
		}
	}
}

// The error names an engine without build sessions, and there is no fallback.
func TestEngineWithoutSessionsIsNamed(t *testing.T) {
	fake := &fakeEngine{t: t}
	fake.now.Store(&engineVersion{version: "31.0.0", api: "1.60", least: "1.44"})
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/version") {
			_, _ = io.WriteString(w, `{"Version":"31.0.0","ApiVersion":"1.60"}`)
			return
		}
		fake.ServeHTTP(w, r)
	}))
	defer srv.Close()
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	e, err := newEngine()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.negotiate(t.Context()); err != nil {
		t.Fatal(err)
	}
	_, err = e.buildKit(t.Context(), buildSpec{}, newOutput(nil, 0, strings.NewReplacer()))
	if cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(err.Error(), "Docker Engine 31.0.0") {
		t.Errorf("got %v", err)
	}
}

// Only containerd's store compresses layers during a build.
func TestBuildAsksContainerdForFastCompression(t *testing.T) {
	fake := &fakeEngine{t: t}
	requested := make(chan string, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/build") {
			requested <- r.URL.Query().Get("outputs")
		}
		fake.ServeHTTP(w, r)
	}))
	defer srv.Close()
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	e, err := newEngine()
	if err != nil {
		t.Fatal(err)
	}
	for _, engine := range engineVersions {
		fake.now.Store(&engine)
		if _, err := e.negotiate(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, _, err := e.inspect(t.Context(), "busybox"); err != nil {
			t.Fatal(err)
		}
		_, _ = e.solve(t.Context(), buildSpec{}, "build", "session", nil) // this engine refuses builds
		want := ""
		if engine.image == containerdImage {
			want = `[{"Type":"moby","Attrs":{"compression-level":"1"}}]`
		}
		if got := <-requested; got != want {
			t.Errorf("Docker %s: outputs %q, want %q", engine.version, got, want)
		}
	}
}
