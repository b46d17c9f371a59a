package integration

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/server/servertest"
)

// diskEvents are the audit's lines of disks.
func diskEvents(h *servertest.Host) (actions []string) {
	for e := range h.Server.Store.State().EventsSince(0) {
		if strings.HasPrefix(e.Action, "disk.") {
			actions = append(actions, e.Action)
		}
	}
	return actions
}

func awaitEvents(h *servertest.Host, want ...string) {
	h.T.Helper()
	h.Await("events "+strings.Join(want, " "), func() bool { return strings.Join(diskEvents(h), " ") == strings.Join(want, " ") })
}

func TestFullDiskRefusesBuildsWithTheNumberAndHeals(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", map[string]string{"Procfile": "web: ok"})

		h.Measured(15)
		awaitEvents(h, "disk.tight")
		h.Await("caches are trimmed", func() bool { h.Images.Mu.Lock(); defer h.Images.Mu.Unlock(); return h.Images.Trimmed == 1 })
		h.MustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": "1"}) // tight is no reason to refuse

		h.Measured(7)
		awaitEvents(h, "disk.tight", "disk.full")
		_, _, err := h.Deploy("blog", map[string]string{"Procfile": "web: ok", "a": "2"})
		if cluster.KindOf(err) != cluster.KindUnplaceable || !strings.Contains(err.Error(), "93% full (7.0 of 100.0 GiB free)") ||
			!strings.Contains(err.Error(), "/var/lib/paas") {
			t.Errorf("deploy on a full disk: got %v", err)
		}
		h.CreateApp("production")
		if _, err := h.Client.Promote(t.Context(), "production", api.Promote{From: "blog"}, nil); err != nil {
			t.Errorf("a promotion needs no build, but got %v", err)
		}
		s, err := h.Client.Status(t.Context())
		if err != nil || len(s.LowSpace) != 1 || s.LowSpace[0].Node != "node-1" || s.LowSpace[0].Level != cluster.SpaceFull {
			t.Errorf("status: got %+v, %v", s, err)
		}
		nodes, err := h.Client.Nodes(t.Context())
		if err != nil || len(nodes) != 1 || len(nodes[0].Space) != 1 || nodes[0].Space[0].Percent() != 93 {
			t.Errorf("nodes: got %+v, %v", nodes, err)
		}
		h.Measured(7) // no news: nothing is said twice

		h.Measured(60)
		awaitEvents(h, "disk.tight", "disk.full", "disk.ample")
		h.MustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": "3"})
		if s, err := h.Client.Status(t.Context()); err != nil || len(s.LowSpace) != 0 {
			t.Errorf("status after: got %+v, %v", s, err)
		}
		if n := strings.Count(h.Log.String(), "builds are paused until space is freed"); n != 1 {
			t.Errorf("the log tells %d times of the full disk", n)
		}
	})
}

// TestFollowerTrimsItsOwnDisk: whoever leads has nothing to do with it.
func TestFollowerTrimsItsOwnDisk(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		at, others := g.Leader()
		full, idle := g[others[0]], g[others[1]]
		trims := func(h *servertest.Host) int { h.Images.Mu.Lock(); defer h.Images.Mu.Unlock(); return h.Images.Trimmed }
		full.Measured(15)
		g.Await("the follower trims itself", func() bool { return trims(full) == 1 })
		full.Measured(5)
		full.Measured(5) // no news
		if trims(g[at]) != 0 || trims(idle) != 0 {
			t.Errorf("servers with room were trimmed, too: %d and %d times", trims(g[at]), trims(idle))
		}
	})
}

func TestTheDiskOfAFollowerCanBeShownAndFreed(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		at, others := g.Leader()
		follower := g[others[0]]
		fixture.WriteFile(t, follower.Dir+"/builds/filler", "12345")
		usage, err := g[at].Client.FreeDisk(t.Context(), follower.Name, api.FreeDisk{})
		if err != nil || !slices.ContainsFunc(usage.Uses, func(u api.DiskUse) bool { return u.Kind == "build logs" && u.Bytes == 5 }) {
			t.Errorf("got %+v, %v", usage, err)
		}
		_, err = g[at].Client.DiskUsage(t.Context(), "nowhere")
		servertest.WantKind(t, err, cluster.KindNotFound, "node")
		follower.Images.Mu.Lock()
		defer follower.Images.Mu.Unlock()
		if follower.Images.Trimmed != 1 {
			t.Errorf("the follower was trimmed %d times", follower.Images.Trimmed)
		}
	})
}

func TestOldReleasesAreDeletedOnlyOnRequest(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		for _, text := range []string{"1", "2", "3", "4"} {
			h.MustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": text})
		}
		<-time.After(time.Minute) // until the records of old replicas are gone
		for _, c := range []struct {
			keep    *int
			refused bool
			left    int
		}{{nil, false, 4}, {new(0), true, 4}, {new(1), true, 4}, {new(2), false, 2}, {new(2), false, 2}} {
			_, err := h.Client.FreeDisk(t.Context(), h.Name, api.FreeDisk{KeepReleases: c.keep})
			left := slices.Collect(h.Server.Store.State().Releases("blog"))
			if (err != nil) != c.refused || len(left) != c.left || left[len(left)-1].Version != 4 {
				t.Errorf("%+v: %d releases are left, %v", c, len(left), err)
			}
		}
	})
}

func TestFullDiskStopsTheBuildUnderWay(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.Images.Building = make(chan string, 1)
		failed := make(chan error, 1)
		go func() {
			_, _, err := h.Deploy("blog", map[string]string{"Procfile": "web: ok", "build": "wait"})
			failed <- err
		}()
		<-h.Images.Building
		h.Measured(4)
		err := <-failed
		if cluster.KindOf(err) != cluster.KindUnplaceable || !strings.Contains(err.Error(), "96% full") {
			t.Errorf("got %v", err)
		}
		for b := range h.Server.Store.State().Builds("blog") {
			if b.State != cluster.BuildFailed || !strings.Contains(b.Failure, "96% full") {
				t.Errorf("build: got %s, %q", b.State, b.Failure)
			}
		}
	})
}

func TestPushIsRefusedBeforeAnythingIsSent(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.Measured(2)
		for _, path := range []string{"info/refs?service=git-receive-pack", "info/refs?service=git-upload-pack"} {
			status, body := askGit(h, path)
			if strings.Contains(path, "upload") {
				if status != 200 {
					t.Errorf("fetch: got %d %q", status, body)
				}
			} else if status != rest.StatusOf(cluster.KindUnplaceable) || !strings.Contains(body, "98% full") || !strings.Contains(body, "paas nodes disk --free") {
				t.Errorf("push: got %d %q", status, body)
			}
		}
	})
}

// askGit makes one request as git does.
func askGit(h *servertest.Host, path string) (int, string) {
	h.T.Helper()
	r := httptest.NewRequest(http.MethodGet, "/git/blog.git/"+path, nil)
	w := httptest.NewRecorder()
	h.Server.Components().Git.ServeHTTP(w, r.WithContext(rest.WithActor(r.Context(), rest.Actor{Name: "tester"})))
	return w.Code, w.Body.String()
}
