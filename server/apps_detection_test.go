package server

import "testing"

func TestAnAppReportsTheDetectionOfItsNextBuild(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newLinkedBlog(t)
		for manifest, want := range map[string]int{"build.detection = 1": 0, "build.detection = 2": 2} {
			files := procfile("web: ok " + manifest + "\n")
			files["paas.toml"] = manifest
			if _, _, err := h.deploy("blog", files); err != nil {
				t.Fatal(err)
			}
			if info, err := h.client.App(t.Context(), "blog"); err != nil || info.Detection != want {
				t.Errorf("after %q: got %+v, %v; want version %d", manifest, info, err, want)
			}
		}
	})
}
