package command

import "paas/cluster"

// StartRun is not implemented yet.
type StartRun struct{ By }

func (c StartRun) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// StopRun is not implemented yet.
type StopRun struct{ By }

func (c StopRun) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }
