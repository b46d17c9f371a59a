package apps

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/store/command"
)

func TestStatusIncludesFailingRequestsWhileTheyAreKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newListService(t), control.AsPlatform(t.Context())
		if _, err := s.Store.Propose(ctx, command.CreateApp{By: s.By(ctx), Name: "shop"}); err != nil {
			t.Fatal(err)
		}
		queries := 0
		s.errorShares = newErrorShares(func(ctx context.Context, _ api.MetricsQuery) ([]api.Series, error) {
			queries++
			if queries > 1 { // the store hangs
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return []api.Series{{Labels: map[string]string{"app": "shop"}, Points: []api.Point{{Value: 0.15}}}}, nil
		})
		for i, step := range []struct {
			after time.Duration
			want  api.AppStatus
		}{{0, api.AppIsFailingRequests}, {metric.SampleInterval, api.AppIsFailingRequests}, {errorShareMaxAge, api.AppHasNoRelease}} {
			time.Sleep(step.after)
			began, filter := time.Now(), api.AppQuery{Health: []string{string(step.want.Health())}}
			if a, err := s.App(ctx, "shop"); err != nil || a.ServerStatus != step.want {
				t.Errorf("step %d: the app is %+v (%v)", i, a, err)
			}
			if p, err := s.ListApps(ctx, filter); err != nil || len(p.Items) != 1 || p.Items[0].ServerStatus != step.want {
				t.Errorf("step %d: the list is %+v (%v)", i, p, err)
			}
			if p, err := s.AppSummaries(ctx, filter); err != nil || len(p.Items) != 1 {
				t.Errorf("step %d: the summaries are %+v (%v)", i, p, err)
			}
			if took := time.Since(began); queries != i+1 || took > errorShareTimeout {
				t.Errorf("step %d took %s, with %d queries so far", i, took, queries)
			}
		}
	})
}
