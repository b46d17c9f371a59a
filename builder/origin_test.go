package builder

import (
	"encoding/json"
	"testing"
)

// A base image is renewed only if it came from the registry in its name.
func TestOnlyPulledImagesCountAsPulled(t *testing.T) {
	const digest = "@sha256:1111111111111111111111111111111111111111111111111111111111111111"
	for name, c := range map[string]struct {
		ref, said string
		told      bool // of a repository's origin
		want      bool
	}{
		"pulled":                          {"debian:12", `{"RepoDigests":["debian` + digest + `"]}`, false, true},
		"pulled from elsewhere":           {"10.0.0.7:5000/base:1", `{"RepoDigests":["10.0.0.7:5000/base` + digest + `"]}`, true, true},
		"built or loaded":                 {"debian:12", `{"RepoDigests":[]}`, true, false},
		"loaded, then pushed by a deploy": {"debian:12", `{"RepoDigests":["127.0.0.1:7445/apps/blog` + digest + `"]}`, true, false},
		"an ID":                           {digest[8:], `{"RepoDigests":["debian` + digest + `"]}`, true, false},
		"containerd, pulled": {"debian:12",
			`{"Descriptor":{},"RepoDigests":["debian` + digest +
				`"],"Identity":{"Pull":[{"Repository":"docker.io/library/debian"}]}}`, true, true},
		"containerd, pulled from a port": {"example.com:5000/base:1", `{"Descriptor":{},"Identity":{"Pull":[{"Repository":"example.com/base"}]}}`, true, true},
		"containerd, loaded":             {"debian:12", `{"Descriptor":{},"RepoDigests":["debian` + digest + `"]}`, true, false},
		"containerd, built, then pushed": {"debian:12",
			`{"Descriptor":{},"RepoDigests":["debian` + digest +
				`"],"Identity":{"Pull":[{"Repository":"127.0.0.1:7445/apps/blog"}],"Build":[{}]}}`, true, false},
		"containerd, an engine without word": {"debian:12", `{"Descriptor":{},"RepoDigests":["debian` + digest + `"]}`, false, true},
	} {
		var o origin
		if err := json.Unmarshal([]byte(c.said), &o); err != nil {
			t.Fatal(err)
		}
		if got := o.matches(c.ref, c.told); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
