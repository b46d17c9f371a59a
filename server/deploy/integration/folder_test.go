package integration

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// One source tree is deployed with an app folder set, as that folder alone, and as a whole.
func TestAnAppIsBuiltFromItsFolder(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		update := func(folder string) (*api.AppInfo, error) {
			return h.Client.UpdateApp(t.Context(), "blog", api.UpdateApp{Folder: &folder})
		}
		if _, err := update("../blog"); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("a folder outside of the tree: %v", err)
		}
		if a, err := update("apps/blog/"); err != nil || a.Folder != "apps/blog" {
			t.Fatalf("app %+v, %v", a, err)
		}
		h.MustDeploy("blog", map[string]string{"apps/blog/Procfile": "web: ok\n"})
		own := servertest.Procfile("web: ok\n")
		if _, _, err := h.Deploy("blog", own); cluster.KindOf(err) != cluster.KindBuildFailed {
			t.Errorf("a tree without the folder: %v", err)
		}
		n := &servertest.Progress{}
		if _, err := h.Client.DeploySource(t.Context(), "blog",
			api.DeploySource{Archive: servertest.SourceArchive(t, own), AppFolder: true}, n.Add); err != nil {
			t.Errorf("the folder itself: %v", err)
		}
		if a, err := update(""); err != nil || a.Folder != "" {
			t.Fatalf("app %+v, %v", a, err)
		}
		h.MustDeploy("blog", own)
	})
}
