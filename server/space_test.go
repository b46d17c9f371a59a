package server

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
)

// diskWith is a file system of 100 GB with so much free.
func diskWith(freeGB int64) []cluster.Space {
	return []cluster.Space{{Path: "/var/lib/paas", TotalBytes: 100 << 30, FreeBytes: freeGB << 30}}
}

// measured is what the host's agent says of its disk.
func (h *host) measured(freeGB int64) {
	h.server.Measured(diskWith(freeGB))
}

// diskEvents are the audit's lines of disks.
func (h *host) diskEvents() (actions []string) {
	for e := range h.server.Store.State().EventsSince(0) {
		if strings.HasPrefix(e.Action, "disk.") {
			actions = append(actions, e.Action)
		}
	}
	return actions
}

func (h *host) awaitEvents(want ...string) {
	h.t.Helper()
	h.await("events "+strings.Join(want, " "), func() bool { return strings.Join(h.diskEvents(), " ") == strings.Join(want, " ") })
}

func TestFullDiskRefusesBuildsWithTheNumberAndHeals(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", map[string]string{"Procfile": "web: ok"})

		h.measured(15)
		h.awaitEvents("disk.tight")
		h.await("caches are trimmed", func() bool { h.images.mu.Lock(); defer h.images.mu.Unlock(); return h.images.trimmed == 1 })
		h.mustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": "1"}) // tight is no reason to refuse

		h.measured(7)
		h.awaitEvents("disk.tight", "disk.full")
		_, _, err := h.deploy("blog", map[string]string{"Procfile": "web: ok", "a": "2"})
		if cluster.KindOf(err) != cluster.KindUnplaceable || !strings.Contains(err.Error(), "93% full (7.0 of 100.0 GiB free)") ||
			!strings.Contains(err.Error(), "/var/lib/paas") {
			t.Errorf("deploy on a full disk: got %v", err)
		}
		s, err := h.client.Status(t.Context())
		if err != nil || len(s.LowSpace) != 1 || s.LowSpace[0].Node != "node-1" || s.LowSpace[0].Level != cluster.SpaceFull {
			t.Errorf("status: got %+v, %v", s, err)
		}
		nodes, err := h.client.Nodes(t.Context())
		if err != nil || len(nodes) != 1 || len(nodes[0].Space) != 1 || nodes[0].Space[0].Percent() != 93 {
			t.Errorf("nodes: got %+v, %v", nodes, err)
		}
		h.measured(7) // no news: nothing is said twice

		h.measured(60)
		h.awaitEvents("disk.tight", "disk.full", "disk.ample")
		h.mustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": "3"})
		if s, err := h.client.Status(t.Context()); err != nil || len(s.LowSpace) != 0 {
			t.Errorf("status after: got %+v, %v", s, err)
		}
		if n := strings.Count(h.log.String(), "builds are paused until space is freed"); n != 1 {
			t.Errorf("the log tells %d times of the full disk", n)
		}
	})
}

// TestFollowerTrimsItsOwnDisk: whoever leads has nothing to do with it.
func TestFollowerTrimsItsOwnDisk(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		at, others := g.leader()
		full, idle := g[others[0]], g[others[1]]
		trims := func(h *host) int { h.images.mu.Lock(); defer h.images.mu.Unlock(); return h.images.trimmed }
		full.measured(15)
		g.await("the follower trims itself", func() bool { return trims(full) == 1 })
		full.measured(5)
		full.measured(5) // no news
		if trims(g[at]) != 0 || trims(idle) != 0 {
			t.Errorf("servers with room were trimmed, too: %d and %d times", trims(g[at]), trims(idle))
		}
	})
}

func TestTheDiskOfAFollowerCanBeShownAndFreed(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		at, others := g.leader()
		follower := g[others[0]]
		fixture.WriteFile(t, follower.dir+"/builds/filler", "12345")
		usage, err := g[at].client.FreeDisk(t.Context(), follower.name, api.FreeDisk{})
		if err != nil || !slices.ContainsFunc(usage.Uses, func(u api.DiskUse) bool { return u.Kind == "build logs" && u.Bytes == 5 }) {
			t.Errorf("got %+v, %v", usage, err)
		}
		_, err = g[at].client.DiskUsage(t.Context(), "nowhere")
		wantKind(t, err, cluster.KindNotFound, "node")
		follower.images.mu.Lock()
		defer follower.images.mu.Unlock()
		if follower.images.trimmed != 1 {
			t.Errorf("the follower was trimmed %d times", follower.images.trimmed)
		}
	})
}

func TestOldReleasesAreDeletedOnlyOnRequest(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		for _, text := range []string{"1", "2", "3", "4"} {
			h.mustDeploy("blog", map[string]string{"Procfile": "web: ok", "a": text})
		}
		<-time.After(time.Minute) // until the records of old replicas are gone
		for _, c := range []struct {
			keep    *int
			refused bool
			left    int
		}{{nil, false, 4}, {new(0), true, 4}, {new(1), true, 4}, {new(2), false, 2}, {new(2), false, 2}} {
			_, err := h.client.FreeDisk(t.Context(), h.name, api.FreeDisk{KeepReleases: c.keep})
			left := slices.Collect(h.server.Store.State().Releases("blog"))
			if (err != nil) != c.refused || len(left) != c.left || left[len(left)-1].Version != 4 {
				t.Errorf("%+v: %d releases are left, %v", c, len(left), err)
			}
		}
	})
}

func TestFullDiskStopsTheBuildUnderWay(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.images.building = make(chan string, 1)
		failed := make(chan error, 1)
		go func() {
			_, _, err := h.deploy("blog", map[string]string{"Procfile": "web: ok", "build": "wait"})
			failed <- err
		}()
		<-h.images.building
		h.measured(4)
		err := <-failed
		if cluster.KindOf(err) != cluster.KindUnplaceable || !strings.Contains(err.Error(), "96% full") {
			t.Errorf("got %v", err)
		}
		for b := range h.server.Store.State().Builds("blog") {
			if b.State != cluster.BuildFailed || !strings.Contains(b.Failure, "96% full") {
				t.Errorf("build: got %s, %q", b.State, b.Failure)
			}
		}
	})
}

func TestPushIsRefusedBeforeAnythingIsSent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.measured(2)
		for _, path := range []string{"info/refs?service=git-receive-pack", "info/refs?service=git-upload-pack"} {
			status, body := h.askGit(path)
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
func (h *host) askGit(path string) (int, string) {
	h.t.Helper()
	r := httptest.NewRequest(http.MethodGet, "/git/blog.git/"+path, nil)
	w := httptest.NewRecorder()
	h.server.Components().Git.ServeHTTP(w, r.WithContext(rest.WithActor(r.Context(), rest.Actor{Name: "tester"})))
	return w.Code, w.Body.String()
}
