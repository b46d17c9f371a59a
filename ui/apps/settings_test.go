package apps

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// slowDestroyer decides after a backup of 10 s. If it accepts, the app takes an hour to stop.
type slowDestroyer struct {
	began   time.Time
	refusal error
}

func (s slowDestroyer) App(context.Context, cluster.AppName) (*api.AppInfo, error) {
	return &api.AppInfo{App: cluster.App{Destroying: s.refusal == nil && time.Since(s.began) >= 10*time.Second}}, nil
}

func (s slowDestroyer) DestroyApp(ctx context.Context, _, _ cluster.AppName) error {
	takes := time.Hour
	if s.refusal != nil {
		takes = 10 * time.Second
	}
	select {
	case <-time.After(takes):
		return s.refusal
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestDestroyWaitsForTheServersDecision(t *testing.T) {
	for _, want := range []error{nil, errors.New("apps are linked to it")} {
		synctest.Test(t, func(t *testing.T) {
			s := slowDestroyer{time.Now(), want}
			err := beginDestroy(t.Context(), s, "db")
			if took := time.Since(s.began); err != want || took < 10*time.Second || took > 10*time.Second+web.ChangeWait {
				t.Errorf("got %v after %s, want %v", err, took, want)
			}
		})
	}
}
