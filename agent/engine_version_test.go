package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
)

// upgradedEngine hangs for the first 30 s, is slow afterwards, and has a new version after an hour.
type upgradedEngine struct {
	hungEngine
	started time.Time
}

func (e upgradedEngine) Info(ctx context.Context) (engine.Info, error) {
	age := time.Since(e.started)
	if age < 30*time.Second {
		return e.hungEngine.Info(ctx)
	}
	time.Sleep(10 * infoTimeout)
	if age < time.Hour {
		return engine.Info{Version: "28.5.1"}, nil
	}
	return engine.Info{Version: "29.1.0"}, nil
}

func TestALateOrNewDockerVersionIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
		defer cancel()
		e := upgradedEngine{started: time.Now()}
		var got []string
		err := followVersion(ctx, e, "", func(version string) error {
			got = append(got, fmt.Sprint(version, " after ", time.Since(e.started)))
			return nil
		})
		if want := []string{"28.5.1 after 1m30s", "29.1.0 after 1h3m30s"}; !slices.Equal(got, want) {
			t.Errorf("the reports are %q, want %q", got, want)
		}
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the error is %v", err)
		}
	})
}
