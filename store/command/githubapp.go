package command

import (
	"fmt"

	"paas/cluster"
)

// SetGitHubApp stores the cluster's GitHub App. It is refused if there is one already.
type SetGitHubApp struct {
	By
	App cluster.GitHubApp // CreatedAt and CreatedBy are By's
}

func (c SetGitHubApp) apply(d *cluster.Draft) (Outcome, error) {
	a := c.App
	if err := a.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := CheckNoGitHubApp(d.State()); err != nil {
		return Outcome{}, err
	}
	a.CreatedAt, a.CreatedBy = c.At, c.Actor
	d.PutGitHubApp(&a)
	c.event(d, cluster.Event{Action: "github.created", Target: a.Name,
		Text: fmt.Sprintf("GitHub App %s of %s created at %s", a.Name, a.Owner, a.URL)})
	return Outcome{}, nil
}

// CheckNoGitHubApp returns a KindConflict error if the cluster has a GitHub App.
func CheckNoGitHubApp(s *cluster.State) error {
	if a := s.GitHubApp(); a != nil {
		return cluster.Conflict("github_app", "the cluster already has the GitHub App %s", a.Name).
			WithFix("to replace it, remove it first", "paas source github remove")
	}
	return nil
}

// RemoveGitHubApp deletes the App's credentials. Sources that use it fail until there is another App.
type RemoveGitHubApp struct{ By }

func (c RemoveGitHubApp) apply(d *cluster.Draft) (Outcome, error) {
	a := d.State().GitHubApp()
	if a == nil {
		return Outcome{}, cluster.NotFound("github_app", "the cluster has no GitHub App")
	}
	d.PutGitHubApp(nil)
	c.event(d, cluster.Event{Action: "github.removed", Target: a.Name, Text: "GitHub App " + a.Name + " removed"})
	return Outcome{}, nil
}
