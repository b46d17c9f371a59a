package registrytest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"paas/cluster"
)

// Request sends an authenticated request and discards the body of the response. path may also be a full URL.
func Request(t testing.TB, to cluster.RegistryEndpoint, method, path, contentType string, body []byte) *http.Response {
	t.Helper()
	url := path
	if strings.HasPrefix(path, "/") {
		url = "http://" + to.Address + path
	}
	req, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.SetBasicAuth(to.Username, to.Password.Reveal())
	req.Header.Set("Content-Type", contentType)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, resp.Body)
	resp.Body.Close()
	return resp
}

// Push pushes an image with one layer under a tag, as an engine would. The registry must be accepting pushes.
func Push(t testing.TB, to cluster.RegistryEndpoint, repository, tag, layer string) cluster.Image {
	t.Helper()
	config := []byte(`{"architecture":"amd64","os":"linux","layer":"` + layer + `"}`)
	descriptors := make([]map[string]any, 2)
	for i, blob := range [][]byte{config, []byte(layer)} {
		start := Request(t, to, http.MethodPost, "/v2/"+repository+"/blobs/uploads/", "", nil)
		at, query, _ := strings.Cut(start.Header.Get("Location"), "?")
		done := Request(t, to, http.MethodPut, at+"?digest="+digestOf(blob)+"&"+query, "application/octet-stream", blob)
		if done.StatusCode != http.StatusCreated {
			t.Fatalf("upload: %s", done.Status)
		}
		kind := []string{"application/vnd.docker.container.image.v1+json", "application/vnd.docker.image.rootfs.diff.tar.gzip"}[i]
		descriptors[i] = map[string]any{"mediaType": kind, "size": len(blob), "digest": digestOf(blob)}
	}
	const kind = "application/vnd.docker.distribution.manifest.v2+json"
	manifest, err := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": kind, "config": descriptors[0], "layers": descriptors[1:]})
	if err != nil {
		t.Fatal(err)
	}
	if resp := Request(t, to, http.MethodPut, "/v2/"+repository+"/manifests/"+tag, kind,
		manifest); resp.StatusCode != http.StatusCreated {
		t.Fatalf("manifest: %s", resp.Status)
	}
	return cluster.Image{Repository: repository, Digest: digestOf(manifest)}
}

func digestOf(b []byte) string { return digest.FromBytes(b).String() }
