package command

import "paas/cluster"

// SetSource is not implemented yet.
type SetSource struct{ By }

func (c SetSource) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// RemoveSource is not implemented yet.
type RemoveSource struct{ By }

func (c RemoveSource) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// RecordSource is not implemented yet.
type RecordSource struct{ By }

func (c RecordSource) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }
