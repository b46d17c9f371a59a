package cluster

import "testing"

func TestParseRegistry(t *testing.T) {
	for text, want := range map[string]Registry{
		"registry.example.com": "registry.example.com", "https://Registry.Example.com/v2/": "registry.example.com",
		"https://index.docker.io/v1/": DockerHub, "localhost:5000": "localhost:5000", "example.com/a/b/": "example.com/a/b",
		"": "", "team": "", "example.com/app:1": "", "user:pw@example.com": "", "example.com//a": "", "-a.example": "",
	} {
		if got, err := ParseRegistry(text); (err != nil) != (want == "") || err == nil && got != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestRegistryContainsOnlyWholeNames(t *testing.T) {
	for repository, want := range map[string]bool{"example.com/team": true, "example.com/team/app": true,
		"example.com/teams/app": false, "example.com.evil.test/team/app": false, "": false} {
		if got := Registry("example.com/team").Contains(repository); got != want {
			t.Errorf("%q: got %v", repository, got)
		}
	}
}

func FuzzParseRegistry(f *testing.F) {
	f.Add("https://example.com:5000/team/")
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := ParseRegistry(text); err == nil && !r.Contains(string(r)+"/app") {
			t.Errorf("%q does not contain its own images", r)
		}
	})
}
