package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"paas/api"
	"paas/builder/imagearchive/imagearchivetest"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
)

// applyArchive applies a service whose archive has an image, or is missing for nil. It returns the plan and the error.
func (h *host) applyArchive(image *imagearchivetest.Image, command string) string {
	h.t.Helper()
	dir, ctx := h.t.TempDir(), h.t.Context()
	if image != nil {
		archive := imagearchivetest.Gzip(imagearchivetest.Tar(imagearchivetest.Legacy(*image)))
		if err := os.WriteFile(filepath.Join(dir, "web.tar"), archive, 0o600); err != nil {
			h.t.Fatal(err)
		}
	}
	file, err := compose.Load(ctx, compose.Options{Dir: dir, DefaultName: "shop", Lookup: func(string) (string, bool) { return "", false },
		Content: []byte("services: {web: {command: " + command + ", ports: ['3000'], x-paas: {archive: web.tar}}}")})
	if err != nil {
		h.t.Fatal(err)
	}
	plan, err := project.Plan(ctx, h.client, file)
	if err != nil {
		h.t.Fatal(err)
	}
	if err = project.Refusal(plan); err == nil {
		_, err = project.Apply(ctx, h.client, file, plan, func(string) func(api.Progress) { return nil })
	}
	return fmt.Sprintf("%+v; error: %v", plan, err)
}

func TestAnArchiveIsUploadedWhenItsImageChanges(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		first, second := &imagearchivetest.Image{Arch: runtime.GOARCH, File: "1"}, &imagearchivetest.Image{Arch: runtime.GOARCH, File: "2"}
		for i, step := range []struct {
			image         *imagearchivetest.Image
			command, want string
			release       cluster.ReleaseVersion
			builds        int
		}{
			{nil, "ok", "paas import data", 0, 0},
			{&imagearchivetest.Image{Arch: "mips"}, "ok", "for linux/mips", 0, 0},
			{first, "ok", "from the archive", 1, 1},
			{first, "ok", "Action:keep", 1, 1},
			{first, "ok again", "error: <nil>", 2, 1},
			{nil, "ok", "keeps its image", 3, 1},
			{second, "ok", "from the archive", 4, 2},
		} {
			got, st := h.applyArchive(step.image, step.command), h.server.Store.State()
			var builds int
			for range st.Builds("shop-web") {
				builds++
			}
			var release cluster.ReleaseVersion
			if app := st.LookupApp("shop-web"); app != nil {
				release = app.Current
			}
			if !strings.Contains(got, step.want) || release != step.release || builds != step.builds {
				t.Fatalf("step %d: %s after %d builds; want %q in %s", i, release, builds, step.want, got)
			}
		}
		if r, _ := h.server.Store.State().Release("shop-web", 4); r.Prebuilt != "" || r.Processes["web"].Port != 3000 {
			t.Errorf("got %+v", r)
		}
	})
}

func TestAnUploadedImageIsDeployedOnlyIfItIsComplete(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		archive := imagearchivetest.Gzip(imagearchivetest.Tar(imagearchivetest.Legacy(imagearchivetest.Image{Arch: runtime.GOARCH})))
		_, err := h.client.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive[:len(archive)/2])}, nil)
		if e, _ := errors.AsType[*cluster.Error](err); e == nil || e.Code != "image_archive" || h.server.Store.State().LookupApp("blog").Latest != 0 {
			t.Errorf("got %v", err)
		}
		agent := h.as(h.agentToken(h.client, cluster.RestrictionAgent, "blog")) // the least that may deploy
		res, err := agent.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive), Description: "Grüße 100%"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r, _ := h.server.Store.State().Release("blog", res.Release); r.Description != "Grüße 100%" || r.Prebuilt != "" {
			t.Errorf("got %+v", r)
		}
	})
}

func TestAnUploadedImageHasARestorePoint(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		v := newOffsiteVolume(t)
		v.backUp("before")
		archive := imagearchivetest.Tar(imagearchivetest.Legacy(imagearchivetest.Image{Arch: runtime.GOARCH}))
		res, err := v.client.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive)}, nil)
		v.must(err)
		if x, err := v.server.Store.State().Deployment(res.Deployment); err != nil || len(x.Data) != 1 {
			t.Errorf("the deployment is %+v, %v", x, err)
		}
	})
}
