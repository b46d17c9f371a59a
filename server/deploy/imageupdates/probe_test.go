package imageupdates

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/deploy/registries"
)

// crowded is a repository whose list is too long, or too slow.
type crowded struct {
	tags []string
	slow bool
}

func (r crowded) Tags(ctx context.Context) ([]string, error) {
	if r.slow {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return nil, registries.ErrTooManyTags
}

func (r crowded) Digest(ctx context.Context, tag string) (string, error) {
	if !slices.Contains(r.tags, tag) {
		return "", registries.ErrNotFound
	}
	return "sha256:new", ctx.Err()
}

func checkWith(t *testing.T, r Repository, image string) cluster.ImageCheck {
	m := New(nil, Config{Open: func(context.Context, *cluster.App, string) (Repository, error) { return r, nil }})
	return m.check(t.Context(), &cluster.App{}, image)
}

func TestVersionsAreFoundWithoutAList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tags := []string{"v1.2.3-cuda", "v1.2.4-cuda", "v1.2.7-cuda", "v1.2.8", "v1.2.11-cuda", "v1.4.0-cuda"}
		want := []cluster.Base{{Name: "a:v1.2.7-cuda", Digest: "sha256:new"}, {Name: "a:v1.2.4-cuda", Digest: "sha256:new"}}
		for _, slow := range []bool{false, true} {
			got := checkWith(t, crowded{tags, slow}, "a:v1.2.3-cuda")
			if got.Error != "" || !slices.Equal(got.Patches, want) || got.Newest != "a:v1.4.0-cuda" {
				t.Errorf("slow %t: got %+v", slow, got)
			}
		}
	})
}

func TestProbingEndsIfEveryTagExists(t *testing.T) {
	if got := checkWith(t, unlistable{registries.ErrTooManyTags}, "a:1"); got.Newest != "a:16" {
		t.Errorf("got %+v", got)
	}
}

func TestATagWithLeadingZerosIsNotCalledCurrentWithoutAList(t *testing.T) {
	if got := checkWith(t, crowded{tags: []string{"24.04.1", "24.04.2"}}, "a:24.04.1"); got.Error == "" {
		t.Errorf("got %+v", got)
	}
}
