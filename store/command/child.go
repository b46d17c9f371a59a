package command

import "paas/cluster"

// SetReviews is not implemented yet.
type SetReviews struct{ By }

func (c SetReviews) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// CreateChild is not implemented yet.
type CreateChild struct{ By }

func (c CreateChild) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// UpdateChild is not implemented yet.
type UpdateChild struct{ By }

func (c UpdateChild) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// DestroyChild is not implemented yet.
type DestroyChild struct{ By }

func (c DestroyChild) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }
