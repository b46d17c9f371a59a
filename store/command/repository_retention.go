package command

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/cluster"
)

// SetGitRetention sets App.GitRetentionDays. It cancels the deletions that were announced.
type SetGitRetention struct {
	By
	App  cluster.AppName
	Days int
}

func (c SetGitRetention) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if c.Days < 0 || c.Days > cluster.MaxGitRetentionDays {
		return Outcome{}, cluster.Invalid("branch", "git_retention_days must be between 0 and %d", cluster.MaxGitRetentionDays)
	}
	if app.GitRetentionDays != nil && *app.GitRetentionDays == c.Days {
		return Outcome{}, errUnchanged
	}
	app.GitRetentionDays = &c.Days
	d.PutApp(app)
	if r := d.State().Repository(c.App); r != nil {
		refs := slices.Clone(r.Refs)
		for i := range refs {
			refs[i].ExpiresAt = time.Time{}
		}
		d.PutRepository(cluster.Repository{App: c.App, Refs: refs})
	}
	text := fmt.Sprintf("Git retention set to %d days", c.Days)
	if c.Days == 0 {
		text = "Git retention turned off"
	}
	c.event(d, cluster.Event{Action: "app.updated", App: c.App, Target: string(c.App), Text: text})
	return Outcome{}, nil
}

const (
	// noticeDays pass between the announcement of a deletion and the deletion, so a clock that jumps deletes nothing.
	noticeDays = 14
	// maxExpired limits the deletions of one command, because each is an event.
	maxExpired = 50
)

// ExpireBranches moves each branch of an app one step towards its deletion: it notes since when the branch is idle,
// announces the deletion after App.GitRetention, or deletes it 14 days after that. A push starts the steps again.
//
// It keeps tags, main, master, the deploy branch, branches with a review app, and branches at a commit that is in use.
// It keeps everything in a repository that has no deploy branch.
type ExpireBranches struct {
	By
	App cluster.AppName
}

// branchExpiry is the effect of an ExpireBranches.
type branchExpiry struct {
	kept, deleted []cluster.Ref
	announced     []string
	changed       bool
}

// Due reports whether c would change s.
func (c ExpireBranches) Due(s *cluster.State) bool { return c.effect(s).changed }

func (c ExpireBranches) apply(d *cluster.Draft) (Outcome, error) {
	if _, err := liveApp(d, c.App); err != nil {
		return Outcome{}, err
	}
	e := c.effect(d.State())
	if !e.changed {
		return Outcome{}, errUnchanged
	}
	d.PutRepository(cluster.Repository{App: c.App, Refs: e.kept})
	if n := len(e.announced); n > 0 {
		names := list(e.announced[:min(n, maxMovesTold)])
		if n > maxMovesTold {
			names += fmt.Sprintf(", and %d more", n-maxMovesTold)
		}
		c.event(d, cluster.Event{Action: "branch.expiring", App: c.App,
			Text: fmt.Sprintf("idle branches will be deleted in %d days: %s", noticeDays, names)})
	}
	for _, r := range e.deleted {
		name := strings.TrimPrefix(r.Name, "refs/heads/")
		c.event(d, cluster.Event{Action: "branch.expired", App: c.App, Target: oneLine(name), Before: r.Hash,
			Text: fmt.Sprintf("idle branch at %s deleted: %s", r.Hash, name)})
	}
	return Outcome{}, nil
}

func (c ExpireBranches) effect(s *cluster.State) (e branchExpiry) {
	app, err := s.App(c.App)
	repo := s.Repository(c.App)
	if err != nil || app.Destroying || repo == nil || app.GitRetention() == 0 || !hasDeployBranch(app, repo) {
		return e
	}
	var inUse map[string]bool
	protected := func(r cluster.Ref, branch string) bool {
		if inUse == nil {
			inUse = s.CommitsInUse(c.App)
		}
		return inUse[r.Hash] || app.Deploys(branch) || app.Reviews.Find(cluster.BranchReview(branch)) != nil
	}
	for _, r := range repo.Refs {
		before := r
		branch, isBranch := strings.CutPrefix(r.Name, "refs/heads/")
		switch {
		case !isBranch || branch == "main" || branch == "master":
		case r.IdleSince.IsZero():
			r.IdleSince = c.At
		case c.At.Sub(r.IdleSince) < app.GitRetention() || protected(r, branch):
			r.ExpiresAt = time.Time{}
		case r.ExpiresAt.IsZero():
			r.ExpiresAt = c.At.Add(noticeDays * 24 * time.Hour)
			e.announced = append(e.announced, branch)
		case !c.At.Before(r.ExpiresAt) && len(e.deleted) < maxExpired:
			e.deleted, e.changed = append(e.deleted, r), true
			continue
		}
		e.kept, e.changed = append(e.kept, r), e.changed || r != before
	}
	return e
}

func hasDeployBranch(app *cluster.App, repo *cluster.Repository) bool {
	return slices.ContainsFunc(repo.Refs, func(r cluster.Ref) bool {
		branch, isBranch := strings.CutPrefix(r.Name, "refs/heads/")
		return isBranch && app.Deploys(branch)
	})
}
