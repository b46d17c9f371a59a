package integration

import (
	"path/filepath"
	"testing"

	"paas/api"
	"paas/server/servertest"
)

// A session that is broken for a moment is no reason to fail a deploy.
func TestReleaseCommandWaitsForItsNode(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.StopAgent()
		n := &servertest.Progress{}
		done := make(chan error, 1)
		go func() {
			_, err := h.Client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: servertest.SourceArchive(t, servertest.Procfile("web: ok\nrelease: ok\n"))}, n.Add)
			done <- err
		}()
		h.Await("the release command is begun", func() bool {
			begun, _ := filepath.Glob(filepath.Join(h.Dir, "builds", "*.release.log"))
			return len(begun) == 1
		})
		h.StartAgent()
		if err := <-done; err != nil {
			t.Fatalf("deploy: %v\n%s", err, n)
		}
		servertest.WantText(t, n.String(), "migrated")
	})
}
