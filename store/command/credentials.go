package command

import "paas/cluster"

// SetHostKey is not implemented yet.
type SetHostKey struct{ By }

func (c SetHostKey) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// SetGitHubApp is not implemented yet.
type SetGitHubApp struct{ By }

func (c SetGitHubApp) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }

// RemoveGitHubApp is not implemented yet.
type RemoveGitHubApp struct{ By }

func (c RemoveGitHubApp) apply(*cluster.Draft) (Outcome, error) { return Outcome{}, errUnchanged }
