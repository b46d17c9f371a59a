//go:build slow

package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/deploy"
	"paas/server/servertest"
)

// TestImagesOutliveTheLeader deploys twice, stops who built, and rolls back.
func TestImagesOutliveTheLeader(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroupWith(t, 3, servertest.RealRegistry)
	first, others := g.Leader()
	g[others[0]].CreateApp("blog")
	var images []cluster.Image
	for i := range 2 {
		_, n, err := g[others[0]].Deploy("blog", map[string]string{"Procfile": fmt.Sprintf("web: ok\nw%d: ok\n", i)})
		if err != nil {
			t.Fatalf("%v\n%s", err, n)
		}
		if !strings.Contains(n.String(), "Image is on 2 of 3 servers") && !strings.Contains(n.String(), "Image is on 3 of 3 servers") {
			t.Errorf("nobody is told of the copies:\n%s", n)
		}
		if took := n.Last().Phase; took["copy"] < 0 {
			t.Errorf("phases %v", took)
		}
		images = append(images, g[first].ImageOf("blog"))
	}
	g.Await("every server has both images", func() bool {
		for _, h := range g {
			if !h.HasImage(images[0]) || !h.HasImage(images[1]) {
				return false
			}
		}
		return true
	})

	g[first].Stop()
	survivor := g[others[0]]
	if _, err := survivor.Client.Rollback(t.Context(), "blog", api.Rollback{To: 1}); err != nil {
		t.Fatal(err)
	}
	g.Await("the old image runs", func() bool { return survivor.ImageOf("blog") == images[0] })
}

// TestDamagedImageIsMended damages a layer's file on each server in turn.
func TestDamagedImageIsMended(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroupWith(t, 3, servertest.RealRegistry)
	at, _ := g.Leader()
	g[at].CreateApp("blog")
	g[at].MustDeploy("blog", map[string]string{"Procfile": "web: ok\n"})
	image := g[at].ImageOf("blog")
	g.Await("every server has the image", func() bool { return g[0].HasImage(image) && g[1].HasImage(image) && g[2].HasImage(image) })
	for i, h := range g {
		h.Server.Components().Images.(*servertest.RealImages).Made.Bytes = nil // there is nothing but what servers have
		files, err := filepath.Glob(filepath.Join(h.Dir, "registry/blobs/docker/registry/v2/blobs/sha256/*/*/data"))
		if err != nil || len(files) != 3 {
			t.Fatal(files, err)
		}
		for _, f := range files {
			data, err := os.ReadFile(f)
			if err == nil {
				err = os.WriteFile(f, data[:len(data)-1], 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if h.HasImage(image) {
			t.Errorf("server %d believes that it has the image", i)
		}
		g.Await("the image is whole again", func() bool { return h.HasImage(image) })
	}
}

// TestNoReleaseWithoutCopies stops what a follower has of images, and the other one.
func TestNoReleaseWithoutCopies(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroupWith(t, 3, func(s *servertest.StubImages, c builder.Config) (deploy.Images, error) {
		r, err := servertest.RealRegistry(s, c)
		return &stingy{r.(*servertest.RealImages)}, err
	})
	at, _ := g.Leader()
	g[at].CreateApp("blog")
	_, n, err := g[at].Deploy("blog", map[string]string{"Procfile": "web: ok\n"})
	if cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(n.String(), "no room for it") {
		t.Errorf("%v\n%s", err, n)
	}
	if app, err := g[at].Client.App(t.Context(), "blog"); err != nil || app.Current != 0 {
		t.Errorf("%+v %v", app, err)
	}
}

// stingy lets nothing in that was built elsewhere.
type stingy struct{ *servertest.RealImages }

// Ensure implements ImageStore.
func (s *stingy) Ensure(ctx context.Context, image cluster.Image) error {
	if s.Has(ctx, image) {
		return nil
	}
	return errors.New("no room for it")
}
