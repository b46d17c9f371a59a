package integration

import (
	"strings"
	"testing"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// crowdedHost has the app hog, which reserves 512 of 1024 MiB and 2 of 4 cores, and uses little memory.
func crowdedHost(t *testing.T) *servertest.Host {
	h := servertest.NewHost(t)
	for _, app := range []cluster.AppName{"hog", "blog"} {
		h.CreateApp(app)
		h.MustDeploy(app, servertest.Procfile("web: ok\n"))
	}
	h.Must(servertest.ErrorOf(h.Client.AdjustProcess(t.Context(), "hog", "web", api.AdjustProcess{MemoryBytes: 512 << 20, CPUMilli: 2000})))
	h.MustSettle("hog")
	a := h.Server.Store.State().Member("hog", cluster.ProcessWeb)
	measured := a.Observed
	measured.UsedBytes = 16 << 20
	h.Must(h.Session().Report([]mesh.Observed{{ID: a.ID, Observation: measured}}))
	h.Await("the use is stored", func() bool { return h.Server.Store.State().Member("hog", cluster.ProcessWeb).UsedBytes() > 0 })
	return h
}

func TestNoRoomAdvisesOnWhatIsLacking(t *testing.T) {
	for lacking, tt := range map[string]struct {
		fitsOnce, tooLarge api.AdjustProcess
		file, want, not    string
	}{
		"memory": {api.AdjustProcess{MemoryBytes: 300 << 20}, api.AdjustProcess{MemoryBytes: 700 << 20}, "memory: 700M",
			"shrink hog", "CPU"},
		"CPU": {api.AdjustProcess{CPUMilli: 1500}, api.AdjustProcess{CPUMilli: 3000}, `cpus: "3"`,
			"reserve less CPU for hog", "shrink"},
	} {
		servertest.RunInBubble(t, lacking, func(t *testing.T) {
			h := crowdedHost(t)
			check := func(what string, err error) string {
				hint := servertest.WantKind(t, err, cluster.KindUnplaceable, "").Hint
				if !strings.Contains(hint, tt.want) || strings.Contains(hint, tt.not) {
					t.Errorf("%s has the hint %q", what, hint)
				}
				return hint
			}
			h.Must(servertest.ErrorOf(h.Client.AdjustProcess(t.Context(), "blog", "web", tt.fitsOnce)))
			h.MustSettle("blog")
			check("scaling", servertest.ErrorOf(h.Client.Scale(t.Context(), "blog", api.Scale{Changes: []api.ScaleChange{{Type: "web", Quantity: 2}}})))

			file := h.Translate(`services: {web: {image: x, deploy: {resources: {reservations: {` + tt.file + `}}}}}`)
			servertest.WantText(t, check("an apply", servertest.ErrorOf(h.Client.PrepareProject(t.Context(), file, nil))), "lower its "+lacking)

			result, err := h.Client.AdjustProcess(t.Context(), "blog", "web", tt.tooLarge)
			if err == nil {
				err = h.Client.WatchDeployment(t.Context(), "blog", result.Deployment, nil)
			}
			check("a deployment", err)
		})
	}
}
