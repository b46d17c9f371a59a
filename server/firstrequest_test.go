package server

import (
	"context"
	"strings"
	"testing"
	"time"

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
			_, n, err := h.deploy("blog", procfile("web: ok\n"))
			h.must(err)
			for _, text := range []string{want, "GET /", "hello from web.1", "paas logs -a blog"} {
				if text != "" && strings.Contains(n.String(), text) != (want != "") {
					t.Errorf("%q in:\n%s", text, n)
				}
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
