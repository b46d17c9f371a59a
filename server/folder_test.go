package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

// One source tree is deployed with an app folder set, as that folder alone, and as a whole.
func TestAnAppIsBuiltFromItsFolder(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		update := func(folder string) (*api.AppInfo, error) {
			return h.client.UpdateApp(t.Context(), "blog", api.UpdateApp{Folder: &folder})
		}
		if _, err := update("../blog"); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("a folder outside of the tree: %v", err)
		}
		if a, err := update("apps/blog/"); err != nil || a.Folder != "apps/blog" {
			t.Fatalf("app %+v, %v", a, err)
		}
		h.mustDeploy("blog", map[string]string{"apps/blog/Procfile": "web: ok\n"})
		own := procfile("web: ok\n")
		if _, _, err := h.deploy("blog", own); cluster.KindOf(err) != cluster.KindBuildFailed {
			t.Errorf("a tree without the folder: %v", err)
		}
		n := &news{}
		if _, err := h.client.DeploySource(t.Context(), "blog",
			api.DeploySource{Archive: sourceArchive(t, own), AppFolder: true}, n.add); err != nil {
			t.Errorf("the folder itself: %v", err)
		}
		if a, err := update(""); err != nil || a.Folder != "" {
			t.Fatalf("app %+v, %v", a, err)
		}
		h.mustDeploy("blog", own)
	})
}
