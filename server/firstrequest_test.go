package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

// respond plays a web server that reads a request, and then hangs, closes, crashes, or responds with a status.
func (a *stubAgent) respond(ctx context.Context, id cluster.AllocationID, how string, t mesh.Terminal) error {
	if _, err := t.Recv(ctx); err != nil {
		return err
	}
	switch how {
	case "hang":
		<-ctx.Done()
	case "close":
	case "crash":
		a.mu.Lock()
		a.have[id].obs.Restarts++
		sess := a.sess
		a.mu.Unlock()
		return sess.Report(a.observed([]cluster.AllocationID{id}))
	default:
		return t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 " + how + " X\r\n\r\n")})
	}
	return nil
}

func TestFirstRequestWarnsOfABrokenApp(t *testing.T) {
	for how, want := range map[string]string{"200": "", "404": "", "hang": "", "close": "", "500": "with status 500", "crash": "web.1 crashed"} {
		runInBubble(t, how, func(t *testing.T) {
			h := newHost(t)
			h.createApp("blog")
			h.must(errorOf(h.client.ChangeConfig(t.Context(), "blog", assignments("STUB_RESPONSE="+how))))
			began := time.Now()
			res, n, err := h.deploy("blog", procfile("web: ok\n"))
			h.must(err)
			if strings.Contains(n.String(), "is live") != (want == "") || !strings.Contains(res.Problem, want) {
				t.Errorf("problem %q after:\n%s", res.Problem, n)
			}
			for _, text := range []string{want, "v1 is deployed, but", "GET /", "hello from web.1", "paas logs -a blog"} {
				if text != "" && strings.Contains(n.String(), text) != (want != "") {
					t.Errorf("%q in:\n%s", text, n)
				}
			}
			if x, err := h.server.Store.State().Deployment(res.Deployment); err != nil || x.Problem != res.Problem {
				t.Errorf("the stored deployment is %+v, %v; want the problem %q", x, err, res.Problem)
			}
			if took := time.Since(began); took > 4*time.Second || how == "200" && took > time.Second {
				t.Errorf("the deployment took %s", took)
			}
			if _, n, err = h.deploy("blog", procfile("web: ok 2\n")); err != nil || strings.Contains(n.String(), "GET /") {
				t.Errorf("second deployment: %v\n%s", err, n)
			}
		})
	}
}

// A client also follows a deployment in this way after a leader change.
func TestFirstRequestFollowsARetry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		_, _, err := h.deploy("blog", procfile("web: needs STUB_RESPONSE\n"))
		wantKind(t, err, cluster.KindRolloutFailed, "rollout.crashed")
		res, err := h.client.Rollback(t.Context(), "blog", api.Rollback{To: 1, Again: true, Config: new(assignments("STUB_RESPONSE=crash"))})
		h.must(err)
		for range 2 {
			var last api.Progress
			h.must(h.client.WatchDeployment(t.Context(), "blog", res.Deployment, res.RecordProblem(func(p api.Progress) { last = p })))
			if last.Text != "v2 is deployed, but "+res.Problem {
				t.Errorf("%q with the problem %q", last.Text, res.Problem)
			}
		}
		for a := range h.server.Store.State().ReplicasOf("blog") {
			if a.Observed.Restarts > 1 {
				t.Errorf("%s got %d requests", a.Instance(), a.Observed.Restarts)
			}
		}
	})
}
