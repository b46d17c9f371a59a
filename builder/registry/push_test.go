package registry

import (
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"

	"paas/cluster"
)

// acceptingPushes starts a registry that takes writes.
func acceptingPushes(t *testing.T) *Registry {
	t.Helper()
	r, _ := openRegistry(t, t.TempDir(), Config{})
	end, err := r.BeginPush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(end)
	return r
}

// expect sends a request, and returns the headers of a response with the given status.
func (r *Registry) expect(t *testing.T, status int, method, path, body string) http.Header {
	t.Helper()
	resp := r.ask(t, method, path, "", []byte(body))
	if resp.StatusCode != status {
		t.Fatalf("%s %s: %s, want %d", method, path, resp.Status, status)
	}
	return resp.Header
}

func TestUploadsAreJoinedAndVerified(t *testing.T) {
	r := acceptingPushes(t)
	begin := func() string { return r.expect(t, 202, "POST", "/v2/apps/a/blobs/uploads/", "").Get("Location") }
	digest := digestOf([]byte("abcdef"))
	for _, claimed := range []string{digest, "", "sha256:../x"} {
		at := begin()
		r.expect(t, 400, "PUT", at+"?digest="+claimed, "other")
		r.expect(t, 404, "GET", at, "")
	}
	at := begin()
	r.expect(t, 204, "DELETE", at, "")
	r.expect(t, 404, "PATCH", at, "ab")
	r.expect(t, 404, "HEAD", "/v2/apps/a/blobs/"+digest, "")

	at = begin()
	r.expect(t, 202, "PATCH", at, "ab")
	r.expect(t, 202, "PATCH", at, "cd")
	if got := r.expect(t, 204, "GET", at, "").Get("Range"); got != "0-3" {
		t.Errorf("range %s", got)
	}
	r.expect(t, 200, "GET", r.expect(t, 201, "PUT", at+"?digest="+digest, "ef").Get("Location"), "")
	r.expect(t, 404, "POST", "/v2/../a/blobs/uploads/", "")
}

func TestManifestsNameOnlyBlobsOfTheirRepository(t *testing.T) {
	r := acceptingPushes(t)
	image := r.put(t, "apps/a", "private")
	data, _ := r.contents.read(image.Manifest())
	refs, _ := r.contents.references(image.Manifest())
	for _, ref := range refs {
		r.expect(t, 202, "POST", "/v2/apps/b/blobs/uploads/?from=apps/c&mount="+ref.Digest, "")
		r.expect(t, 400, "PUT", "/v2/apps/b/manifests/v1", string(data))
		r.expect(t, 201, "POST", "/v2/apps/b/blobs/uploads/?from=apps/a&mount="+ref.Digest, "")
	}
	r.expect(t, 404, "HEAD", "/v2/apps/b/manifests/v1", "")
	for _, name := range []string{"..", digestOf(nil)} {
		r.expect(t, 400, "PUT", "/v2/apps/b/manifests/"+name, string(data))
	}
	for _, bad := range []string{"", "{}", listOf(digestOf(nil)), strings.Replace(string(data), `"size":7`, `"size":8`, 1)} {
		r.expect(t, 400, "PUT", "/v2/apps/b/manifests/v1", bad)
	}
	r.expect(t, 201, "PUT", "/v2/apps/b/manifests/v1", string(data))
	if got := r.expect(t, 200, "HEAD", "/v2/apps/b/manifests/v1", "").Get("Docker-Content-Digest"); got != image.Digest {
		t.Errorf("the tag names %s", got)
	}
}

func listOf(digests ...string) string {
	m := manifest{SchemaVersion: 2, MediaType: ociIndexType}
	for _, digest := range digests {
		m.Manifests = append(m.Manifests, descriptor{MediaType: dockerManifestType, Digest: digest})
	}
	data, _ := json.Marshal(m)
	return string(data)
}

func TestCollectionKeepsTheImagesOfAKeptList(t *testing.T) {
	r := acceptingPushes(t)
	r.put(t, "apps/a", "old")
	text := listOf(digestOf(nil), r.put(t, "apps/a", "amd64").Digest)
	r.expect(t, 201, "PUT", "/v2/apps/a/manifests/v1", text)
	list := cluster.Image{Repository: "apps/a", Digest: digestOf([]byte(text))}
	if n, err := r.Trim(t.Context(), map[Key]bool{KeyOf(list): true}); n != 1 || err != nil {
		t.Errorf("dropped %d, %v", n, err)
	}
	if err := copier(t, peers{r.contents}).Ensure(t.Context(), list); err != nil {
		t.Error(err)
	}
}

func TestCollectionKeepsTheLayersOfADamagedManifest(t *testing.T) {
	r := acceptingPushes(t)
	image := r.put(t, "apps/a", "layer")
	if err := os.Truncate(r.contents.file(image.Manifest()), 1); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Trim(t.Context(), map[Key]bool{KeyOf(image): true}); err != nil {
		t.Fatal(err)
	}
	r.expect(t, 200, "HEAD", "/v2/apps/a/blobs/"+digestOf([]byte("layer")), "")
}

func FuzzParseReferences(f *testing.F) {
	f.Add([]byte(listOf(digestOf(nil))))
	f.Add([]byte(`{"schemaVersion":2,"config":{"digest":"sha256:../x"}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		refs, _ := parseReferences("apps/a", data)
		for _, ref := range refs {
			if !valid(ref.Content) || ref.sizeBytes < 0 {
				t.Errorf("accepted %+v", ref)
			}
		}
	})
}
