package integration

import (
	"testing"

	"paas/server/servertest"
)

func TestAnAppReportsTheDetectionOfItsNextBuild(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewLinkedBlog(t)
		for manifest, want := range map[string]int{"build.detection = 1": 0, "build.detection = 2": 2} {
			files := servertest.Procfile("web: ok " + manifest + "\n")
			files["paas.toml"] = manifest
			if _, _, err := h.Deploy("blog", files); err != nil {
				t.Fatal(err)
			}
			if info, err := h.Client.App(t.Context(), "blog"); err != nil || info.Detection != want {
				t.Errorf("after %q: got %+v, %v; want version %d", manifest, info, err, want)
			}
		}
	})
}
