package service

import (
	"context"
	"errors"
	"slices"
	"strings"

	"paas/cluster"
)

// step is one change of the host.
type step struct {
	text string // in the imperative
	do   func(context.Context) error
	// undo reverts do, even if that has failed. It is nil if there is nothing to revert, or if the change stays.
	undo func(context.Context) error
}

// errIrreversible marks a failure after which an undo would do more harm than the failure.
var errIrreversible = errors.New("the installation is kept")

// perform runs steps in order, or only lists them in a dry run. After a failure it undoes them.
func (h *Host) perform(ctx context.Context, steps []step, r *Request) (*Result, error) {
	result := &Result{Steps: []string{}}
	for i, s := range steps {
		result.Steps = append(result.Steps, s.text)
		if r.DryRun {
			continue
		}
		if err := ctx.Err(); err != nil {
			h.undo(context.WithoutCancel(ctx), steps[:i])
			return nil, err
		}
		h.Notef("  %s …\n", s.text)
		if err := s.do(ctx); err != nil {
			if !errors.Is(err, errIrreversible) {
				h.undo(context.WithoutCancel(ctx), steps[:i+1])
			}
			return nil, stepError(s, err)
		}
	}
	return result, nil
}

func (h *Host) undo(ctx context.Context, steps []step) {
	for _, s := range slices.Backward(steps) {
		if s.undo == nil {
			continue
		}
		h.Notef("  undo: %s\n", s.text)
		if err := s.undo(ctx); err != nil {
			h.Warnf("cannot undo %q: %v", s.text, err)
		}
	}
}

func stepError(s step, err error) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return e
	}
	e := cluster.Errorf(cluster.KindUnavailable, "install", "cannot %s", s.text).Because("%v", err).Wrap(err)
	if strings.Contains(strings.ToLower(err.Error()), "no space left") {
		return e.WithHint("free disk space on the host, then run this command again")
	}
	return e.WithHint("fix the cause, then run this command again")
}
