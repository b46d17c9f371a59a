package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// silentLeader streams events and then nothing. Its successor has build, and there is none if that is nil.
type silentLeader struct {
	events  []Progress
	build   *cluster.Build
	cancels int
}

func (l *silentLeader) respond(ctx context.Context, q rest.Request) (*http.Response, error) {
	var body bytes.Buffer
	out, resp := json.NewEncoder(&body), &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(&body)}
	if events := l.events; events != nil {
		for _, p := range events {
			_ = out.Encode(p)
		}
		silence, w := io.Pipe()
		context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })
		l.events, resp.Body = nil, io.NopCloser(io.MultiReader(&body, silence))
		return resp, nil
	}
	if q.Method != http.MethodGet {
		l.cancels++
	}
	switch {
	case l.build == nil:
		<-ctx.Done()
		return nil, ctx.Err()
	case q.Method != http.MethodGet && l.build.Settled():
		return nil, cluster.Conflict("ended", "the build has ended")
	}
	return resp, out.Encode(l.build)
}

func TestAClientThatStopsWaitingForASilentLeaderCancelsItsBuild(t *testing.T) {
	started := []Progress{{Kind: ProgressStep, Resumable: &DeployResult{App: "blog", Build: "b-1"}}}
	rolling := append(started, Progress{Kind: ProgressStep, Result: &DeployResult{Deployment: "d-2"}})
	stopped := context.DeadlineExceeded.Error()
	for name, c := range map[string]struct {
		events  []Progress
		build   *cluster.Build
		cancels int
		want    string
	}{
		"running":           {started, &cluster.Build{State: cluster.BuildRunning}, 1, stopped},
		"already cancelled": {started, &cluster.Build{State: cluster.BuildCancelled}, 1, stopped},
		"never released":    {started, &cluster.Build{State: cluster.BuildSucceeded}, 1, stopped},
		"released unseen":   {started, &cluster.Build{State: cluster.BuildSucceeded, Deployment: "d-2"}, 1, "its rollout has started"},
		"no leader":         {started, nil, 1, "may still be deployed"},
		"detached":          {rolling, nil, 0, stopped},
	} {
		synctest.Test(t, func(t *testing.T) {
			leader := &silentLeader{events: c.events, build: c.build}
			client, err := NewClient(ClientConfig{URL: "https://paas.invalid", Stub: leader.respond})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err = client.Rebuild(ctx, "blog", Rebuild{}, nil); !strings.Contains(fmt.Sprint(err), c.want) || leader.cancels != c.cancels {
				t.Errorf("%s: got %v after %d cancellations", name, err, leader.cancels)
			}
		})
	}
}

func TestAClientTellsThatItsLostConnectionHasCancelledItsBuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := &silentLeader{events: []Progress{{Kind: ProgressStep, Resumable: &DeployResult{App: "blog", Build: "b-1"}}},
			build: &cluster.Build{ID: "b-1", State: cluster.BuildCancelled}}
		client, err := NewClient(ClientConfig{URL: "https://paas.invalid", Stub: leader.respond})
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.Rebuild(t.Context(), "blog", Rebuild{}, nil)
		if e, ok := errors.AsType[*cluster.Error](err); !ok || e.Code != "silent" || !strings.Contains(e.Hint, "cancelled build b-1") {
			t.Errorf("got %v", err)
		}
	})
}
