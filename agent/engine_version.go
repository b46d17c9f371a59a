package agent

import (
	"context"
	"time"

	"paas/agent/engine"
	"paas/internal/wait"
)

const (
	versionInterval = 5 * time.Minute
	// versionRetry replaces versionInterval until the engine has responded in a session.
	versionRetry   = 10 * time.Second
	versionTimeout = time.Minute
)

// followVersion reports the engine's version whenever it differs from the last one, until ctx ends. A session outlasts
// an upgrade of Docker, and begins without the version if the engine is slow.
func followVersion(ctx context.Context, e engine.Engine, last string, report func(version string) error) error {
	for {
		pause := versionInterval
		if last == "" {
			pause = versionRetry
		}
		if err := wait.Sleep(ctx, pause); err != nil {
			return err
		}
		asking, cancel := context.WithTimeout(ctx, versionTimeout)
		info, err := e.Info(asking)
		cancel()
		if err != nil || info.Version == last {
			continue // the reconciler logs an unreachable engine
		}
		last = info.Version
		if err := report(last); err != nil {
			return err
		}
	}
}
