package builder

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/cluster"
)

// Messages of Docker Engine for failed pulls.
const (
	saysRateLimit   = "toomanyrequests: You have reached your unauthenticated pull rate limit."
	saysUnreachable = `Get "https://registry.example.com/v2/": dial tcp: lookup registry.example.com: no such host`
)

func TestClassifyPull(t *testing.T) {
	for text, want := range map[string]pullFailure{
		saysRateLimit:   pullRateLimited,
		saysUnreachable: pullUnreachable,
		`unexpected status from HEAD request to https://example.com/v2/a/manifests/1: 429 Too Many Requests`: pullRateLimited,
		`pull access denied for a/b, repository does not exist or may require 'docker login'`:                pullDenied,
		`Head "https://example.com/v2/a/manifests/1": denied`:                                                pullDenied,
		`Head "https://example.com/v2/a/manifests/1": no basic auth credentials`:                             pullDenied,
		`manifest for a:1 not found: manifest unknown`:                                                       pullNotFound,
		`no matching manifest for linux/arm64 in the manifest list entries`:                                  pullNoPlatform,
		`no match for platform in manifest: not found`:                                                       pullNoPlatform,
		`received unexpected HTTP status: 503 Service Unavailable`:                                           pullUnreachable,
		`dial tcp 192.0.2.1:429: connect: connection refused`:                                                pullUnreachable,
	} {
		if got := classifyPull(errors.New(text)); got != want {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
}

// jobOnEngine returns a job whose engine has some images, and fails every pull with a message.
func jobOnEngine(t *testing.T, method detect.Method, pullSays string, images ...string) *job {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, name, _ := strings.Cut(strings.TrimSuffix(r.URL.Path, "/json"), "/images/")
		reply := map[string]string{"Id": "sha256:" + name}
		if name == "create" {
			w.WriteHeader(http.StatusInternalServerError)
			reply["message"] = pullSays
		} else if name != "" && !slices.Contains(images, name) {
			w.WriteHeader(http.StatusNotFound)
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	t.Cleanup(srv.Close)
	t.Setenv("DOCKER_HOST", strings.Replace(srv.URL, "http", "tcp", 1))
	b, err := New(Config{Dir: t.TempDir(), Cluster: "0123456789abcdef"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = b.Run(ctx) // releases the registry's port
	})
	return &job{b: b, req: Request{App: "blog"}, found: detect.Detection{Method: method}, out: newOutput(nil, 1<<20, buildConfig(nil).masker())}
}

func TestBaseImagesFallBackOnlyWithoutARegistry(t *testing.T) {
	node := []recipe.Base{{Build: "node:22", Run: "node:22-slim"}, {Build: "node:24", Run: "node:24-slim"}}
	java := []recipe.Base{{Build: "maven:3", Run: "eclipse-temurin:21-jre"}}
	for _, c := range []struct {
		method      detect.Method
		bases       []recipe.Base
		says, local string
		want        string // the build image, or a part of the error
	}{
		{detect.MethodNode, node, saysUnreachable, "node:24-slim", "node:24-slim"},
		{detect.MethodNode, node, saysRateLimit, "node:24-slim", "node:22-slim: the registry's rate limit"},
		{detect.MethodNode, node, saysRateLimit, "node:22-slim", "node:22: the registry's rate limit"},
		{detect.MethodNode, node, saysUnreachable, "busybox", "node:22-slim was not found locally"},
		{detect.MethodJava, java, saysRateLimit, "eclipse-temurin:21-jre", "maven:3: the registry's rate limit"},
		{detect.MethodJava, java, saysUnreachable, "eclipse-temurin:21-jre", "maven:3 was not found locally"},
	} {
		j := jobOnEngine(t, c.method, c.says, c.local)
		for range 2 { // the second build must not be decided by what the first one remembered
			base, err := j.baseOf(t.Context(), &recipe.Recipe{Bases: c.bases})
			e, failed := errors.AsType[*cluster.Error](err)
			if failed && (!strings.Contains(e.Message, c.want) || e.Reason != c.says) || !failed && base.Build != c.want {
				t.Errorf("%s with %s and %q: got %v, %v; want %s", c.method, c.local, c.says, base, err, c.want)
			}
		}
	}
}

func TestAllImagesOfAGeneratedDockerfileAreRecorded(t *testing.T) {
	images := []string{"rust:1", "debian:trixie-slim", "composer:2"}
	j := jobOnEngine(t, detect.MethodRust, saysRateLimit, images...)
	text := "FROM rust:1 AS build\nCOPY --from=composer:2 /a /a\nFROM debian:trixie-slim\nCOPY --from=build /a /a\n"
	if err := j.fetchStageImages(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(j.bases, images, func(b cluster.Base, name string) bool { return b.Name == name }) {
		t.Errorf("recorded %v", j.bases)
	}
	if err := j.fetchStageImages(t.Context(), "FROM node:24-slim\n"); !pullFailedWith(err, pullRateLimited) {
		t.Errorf("a missing image: %v", err)
	}
}

func TestAnImageThatOnlyRunsAnotherAppIsClosed(t *testing.T) {
	j := &job{b: &Builder{}, req: Request{Key: "blog"}}
	for names, want := range map[string]bool{"": false, "127.0.0.1:7445/apps/shop@sha256:1": true,
		"127.0.0.1:7445/apps/shop:1 redis:8": false, "127.0.0.1:7445/apps/shop:1 127.0.0.1:7445/apps/blog:1": false} {
		if got := j.ofAnother(detect.ImageFacts{Names: strings.Fields(names)}); got != want {
			t.Errorf("%q: got %v", names, got)
		}
	}
}
