package deploy

import (
	"context"
	"errors"

	"paas/cluster"
)

// ErrDeployCancelled is the end of a deploy that nobody waits for any more.
var ErrDeployCancelled = cluster.Errorf(cluster.KindUnavailable, "cancelled", "the deployment was cancelled")

// ErrStopping is the end of requests that a server cuts off when it stops.
var ErrStopping = cluster.Errorf(cluster.KindUnavailable, "stopping", "the server was stopped").WithHint("try again when it is back")

// Classify makes err one that people understand: who cancelled, or what is ours.
func (d *Deployer) Classify(ctx context.Context, app cluster.AppName, err error) *cluster.Error {
	var e *cluster.Error
	switch {
	case errors.As(err, &e):
		if e.Kind == cluster.KindInternal {
			d.Log.Error("internal error during deployment", "app", string(app), "err", errors.Join(err, e.Err))
		}
		return e
	case ctx.Err() != nil:
		return ErrDeployCancelled.Wrap(err)
	}
	d.Log.Error("internal error during deployment", "app", string(app), "err", err)
	return cluster.Errorf(cluster.KindInternal, "internal", "the deployment failed with an internal error").
		Because("see the server log for details").Wrap(err)
}

// loggedError is an error with the last log lines and the symptom of the failed replica.
type loggedError struct {
	err     *cluster.Error
	log     []string
	symptom cluster.Symptom
}

func (e *loggedError) Error() string { return e.err.Error() }

// Unwrap makes the cluster.Error visible to errors.As.
func (e *loggedError) Unwrap() error { return e.err }

// LogOf returns the log lines that explain err, or nil.
func LogOf(err error) []string {
	if l, ok := errors.AsType[*loggedError](err); ok {
		return l.log
	}
	return nil
}

// SymptomOf returns the symptom of the replica that caused err, or the zero value.
func SymptomOf(err error) cluster.Symptom {
	if l, ok := errors.AsType[*loggedError](err); ok {
		return l.symptom
	}
	return cluster.Symptom{}
}
