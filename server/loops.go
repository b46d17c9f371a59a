package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/settings"
	"paas/server/deploy"
	"paas/server/fleet"
	"paas/store/command"
)

// leader runs what only the leading server does.
type leader struct {
	*control.Plane
	trust    *trust
	layout   layout
	deployer *deploy.Deployer
	fleet    *fleet.Fleet
	loops    []control.Loop
	began    time.Time // of this process
}

// term is one time of leading.
type term struct {
	cancel context.CancelFunc
	// done carries how it ended, once; its goroutine sends, capacity 1.
	done chan error
}

// Run starts the loops when this server begins to lead and ends them when it
// stops, until ctx ends or a loop meets what it cannot mend.
func (l *leader) Run(ctx context.Context) error {
	changes := l.Store.LeaderChanges()
	var now *term
	var ended <-chan error // of now; nil while not leading
	end := func() error {
		if now == nil {
			return nil
		}
		now.cancel()
		err := <-now.done
		now, ended = nil, nil
		return err
	}
	for {
		select {
		case leading := <-changes:
			if err := end(); err != nil {
				return err
			}
			if leading {
				now = l.lead(ctx)
				ended = now.done
			}
		case err := <-ended:
			now.cancel()
			now, ended = nil, nil
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return end()
		}
	}
}

// lead starts the loops.
func (l *leader) lead(ctx context.Context) *term {
	ctx, cancel := context.WithCancel(ctx)
	t := &term{cancel: cancel, done: make(chan error, 1)}
	go func() { t.done <- l.serve(ctx) }()
	return t
}

// serve prepares, then runs the loops. A write that was not taken is tried again
// until ctx ends: who loses the lead for a moment only may never be told that it did.
func (l *leader) serve(ctx context.Context) error {
	for range wait.Attempts(ctx) {
		err := l.prepare(ctx)
		if err == nil {
			return l.preside(ctx)
		}
		if ctx.Err() != nil {
			return nil // the next leader prepares
		}
		if cluster.KindOf(err) != cluster.KindUnavailable {
			return err
		}
		l.Log.Warn("failed to start the leader's tasks; will retry", "err", err)
	}
	return nil
}

// preside accepts requests and runs the loops. At its end, this server stops following builds.
func (l *leader) preside(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer l.BeginTerm(ctx)()
	err := l.runLoops(ctx)
	l.deployer.StopBuilds(control.ErrNotLeading)
	return err
}

func (l *leader) runLoops(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, loop := range l.loops {
		g.Go(func() error {
			if err := loop.Run(ctx); err != nil {
				return fmt.Errorf("%s: %w", loop.Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// prepare makes the cluster if there is none, and mends what a process before
// this one left unfinished.
func (l *leader) prepare(ctx context.Context) error {
	st := l.Store.State()
	if !st.Bootstrapped() {
		first, err := settings.WithFlags(l.Plane, l.trust.settings)
		if err != nil {
			return err
		}
		if _, err := l.Store.Propose(ctx, command.Bootstrap{By: control.Platform(), Settings: first}); err != nil {
			return fmt.Errorf("bootstrap cluster: %w", err)
		}
		l.Log.Info("cluster created", "cluster", string(l.trust.settings.ID))
	} else if st.Settings().ID != l.trust.settings.ID {
		return fmt.Errorf("the state belongs to cluster %s, but the identity to %s: the data directory is "+
			"inconsistent", st.Settings().ID, l.trust.settings.ID)
	}
	if err := l.dismiss(ctx); err != nil {
		return err
	}
	if err := l.deployer.TakeOver(ctx, l.began); err != nil {
		return fmt.Errorf("take over interrupted builds: %w", err)
	}
	l.fleet.Reset()
	return nil
}
