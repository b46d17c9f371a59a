package cli

import (
	"context"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
)

// endlessPromotion starts a rollout that outlasts its request.
type endlessPromotion struct {
	api.ReleaseService
	api.TaskProgressService
	interrupted atomic.Bool
}

func (*endlessPromotion) Promote(ctx context.Context, app cluster.AppName, _ api.Promote, send func(api.Progress)) (*api.DeployResult, error) {
	send(api.Progress{Kind: api.ProgressStep, Text: "Releasing v2", Task: "t1", Sequence: 1,
		Result: &api.DeployResult{App: app, Release: 2, Deployment: "d-2"}})
	<-ctx.Done()
	return nil, ctx.Err()
}

func (p *endlessPromotion) InterruptTask(context.Context, cluster.TaskID) error {
	p.interrupted.Store(true)
	return nil
}

func TestADetachedPromotionLeavesItsTaskRunning(t *testing.T) {
	services := apitest.Services(&fake{Fake: apitest.Fake{Data: fakeData()}})
	p := &endlessPromotion{ReleaseService: services.Releases, TaskProgressService: services.TaskProgress}
	services.Releases, services.TaskProgress = p, p
	h, err := handlerOf(services)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(h)
	defer srv.Close()
	b := &bench{t: t, root: verbs(), env: map[string]string{"PAAS_SERVER": srv.URL, "PAAS_TOKEN": fakeToken, "PAAS_HOME": t.TempDir()}}
	code, said := b.run(strings.Fields("promote staging blog --detach"))
	if code != 0 || !strings.Contains(said, "paas deployments watch d-2") || p.interrupted.Load() {
		t.Errorf("exit %d, interrupted %t\n%s", code, p.interrupted.Load(), said)
	}
}
