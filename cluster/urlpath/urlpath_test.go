package urlpath

import (
	"net/url"
	"path"
	"strings"
	"testing"
)

func TestHasPrefixMatchesWholeSegments(t *testing.T) {
	for path, want := range map[string]bool{
		"/api": true, "/api/": true, "/api/x": true,
		"": false, "/": false, "/apix": false, "/API": false, "/api%2Fx": false, "//api": false, "/api;x": false,
	} {
		if got := HasPrefix(path, "/api"); got != want {
			t.Errorf("HasPrefix(%q, /api) = %v, want %v", path, got, want)
		}
	}
}

var ambiguousPaths = []string{
	"/api/..", "/api/.", "/api/../x", "/./api", "/api/%2e%2E/x", "/api/.%2e", `/api/..\x`, `/api/x\..\..`, "/api/..;/x",
	"/api/..%2fx", "/api/x%2F..%2F..", "/api/%5c..%5cx", "/api/%252e%252e/x", "/api/..%00/x", "/api/..%20/x", "/api/..#",
}

func TestAmbiguous(t *testing.T) {
	for _, path := range ambiguousPaths {
		if !Ambiguous(path) {
			t.Errorf("Ambiguous(%q) = false", path)
		}
	}
	for _, path := range []string{"", "*", "/", "//", "/.well-known/x", "/a..b", "/a../b", "/...", "/..a", "/a%2Fb", "/%", "/%2", "/%zz", "/a;b"} {
		if Ambiguous(path) {
			t.Errorf("Ambiguous(%q) = true", path)
		}
	}
}

func TestValidatePrefix(t *testing.T) {
	for _, prefix := range []string{"/a", "/API/v1.0", "/.well-known/matrix", "/@me/~x_y-z", "/" + strings.Repeat("a", 254)} {
		if err := ValidatePrefix(prefix); err != nil {
			t.Error(err)
		}
	}
	for prefix, want := range map[string]string{
		"": "start with", "api": "start with", "/": "one segment", "/a/": "end with", "/a//b": "empty", "/a/../b": "empty",
		"/a?b": "query", "/a/*": "wildcard", "/a%2F": "'%'", "/a b": "' '", "/a\n": `'\n'`, "/é": "ASCII",
		"/" + strings.Repeat("a", 255): "256 bytes",
	} {
		if err := ValidatePrefix(prefix); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ValidatePrefix(%q) = %v, want an error with %q", prefix, err, want)
		}
	}
}

func FuzzMatchedPathStaysBelowPrefix(f *testing.F) {
	for _, seed := range append(ambiguousPaths, "/api/a%2Fb", "/API/x", "/api//x") {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, sent string) {
		if Ambiguous(sent) || !HasPrefix(sent, "/api") {
			return
		}
		decoded, err := url.PathUnescape(sent)
		if err != nil {
			decoded = sent
		}
		segments := strings.Split(strings.ReplaceAll(decoded, `\`, "/"), "/")
		for i := range segments {
			segments[i], _, _ = strings.Cut(segments[i], ";")
		}
		for _, read := range []string{sent, decoded, strings.Join(segments, "/")} {
			if resolved := path.Clean(read); !HasPrefix(resolved, "/api") {
				t.Fatalf("%q matches /api, but a server can resolve it to %q", sent, resolved)
			}
		}
	})
}
