package projects_test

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
	"paas/server/servertest"
)

// applyArchive applies a service whose archive has an image, or is missing for nil. It returns the plan and the error.
func applyArchive(h *servertest.Host, image *imagearchivetest.Image, command string) string {
	h.T.Helper()
	dir, ctx := h.T.TempDir(), h.T.Context()
	if image != nil {
		archive := imagearchivetest.Gzip(imagearchivetest.Tar(imagearchivetest.Legacy(*image)))
		if err := os.WriteFile(filepath.Join(dir, "web.tar"), archive, 0o600); err != nil {
			h.T.Fatal(err)
		}
	}
	file, err := compose.Load(ctx, compose.Options{Dir: dir, DefaultName: "shop", Lookup: func(string) (string, bool) { return "", false },
		Content: []byte("services: {web: {command: " + command + ", ports: ['3000'], x-paas: {archive: web.tar}}}")})
	if err != nil {
		h.T.Fatal(err)
	}
	plan, err := project.Plan(ctx, h.Client, file)
	if err != nil {
		h.T.Fatal(err)
	}
	if err = project.Refusal(plan); err == nil {
		_, err = project.Apply(ctx, h.Client, file, plan, func(string) func(api.Progress) { return nil })
	}
	return fmt.Sprintf("%+v; error: %v", plan, err)
}

func TestAnArchiveIsUploadedWhenItsImageChanges(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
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
			got, st := applyArchive(h, step.image, step.command), h.Server.Store.State()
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
		if r, _ := h.Server.Store.State().Release("shop-web", 4); r.Prebuilt != "" || r.Processes["web"].Port != 3000 {
			t.Errorf("got %+v", r)
		}
	})
}

func TestAnUploadedImageIsDeployedOnlyIfItIsComplete(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		archive := imagearchivetest.Gzip(imagearchivetest.Tar(imagearchivetest.Legacy(imagearchivetest.Image{Arch: runtime.GOARCH})))
		_, err := h.Client.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive[:len(archive)/2])}, nil)
		if e, _ := errors.AsType[*cluster.Error](err); e == nil || e.Code != "image_archive" || h.Server.Store.State().LookupApp("blog").Latest != 0 {
			t.Errorf("got %v", err)
		}
		agent := h.As(h.AgentToken(h.Client, cluster.RestrictionAgent, "blog")) // the least that may deploy
		res, err := agent.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive), Description: "Grüße 100%"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r, _ := h.Server.Store.State().Release("blog", res.Release); r.Description != "Grüße 100%" || r.Prebuilt != "" {
			t.Errorf("got %+v", r)
		}
	})
}

func TestAnUploadedImageHasARestorePoint(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		v := servertest.NewOffsiteVolume(t)
		v.BackUp("before")
		archive := imagearchivetest.Tar(imagearchivetest.Legacy(imagearchivetest.Image{Arch: runtime.GOARCH}))
		res, err := v.Client.DeployArchive(t.Context(), "blog", api.DeployArchive{Archive: bytes.NewReader(archive)}, nil)
		v.Must(err)
		if x, err := v.Server.Store.State().Deployment(res.Deployment); err != nil || len(x.Data) != 1 {
			t.Errorf("the deployment is %+v, %v", x, err)
		}
	})
}
