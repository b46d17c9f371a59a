package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
)

// BuildWorker runs builds for the leader. It serves only the requests of servers.
type BuildWorker interface {
	http.Handler
	Run(ctx context.Context) error
}

// serveBuilds runs the node's worker, and serves it the connections of l, until ctx ends.
func (a *Agent) serveBuilds(ctx context.Context, l *mesh.Handover) error {
	if a.config.Worker == nil {
		return l.Close()
	}
	g, ctx := errgroup.WithContext(ctx)
	srv := &http.Server{Handler: a.config.Worker, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(a.log.Handler(), slog.LevelDebug)}
	defer context.AfterFunc(ctx, func() { _ = srv.Close() })() // the leader repeats the builds
	g.Go(func() error { return a.config.Worker.Run(ctx) })
	g.Go(func() error {
		if err := srv.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve builds: %w", err)
		}
		return nil
	})
	return g.Wait()
}
