package command

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/cluster"
)

// MoveRefs records where an app's git refs are, all together. It is refused if one
// of them is neither where its move begins nor where it ends. Born is the app's
// CreatedAt: another app of the name inherits nothing.
type MoveRefs struct {
	By
	App   cluster.AppName
	Born  time.Time
	Moves []cluster.RefMove
}

// Every move is checked before any is made: refs move together or not at all.
func (c MoveRefs) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if !app.CreatedAt.Equal(c.Born) {
		return Outcome{}, cluster.Conflict("app_anew", "the push was rejected").
			Because("app %s was destroyed and recreated during the push", c.App).WithHint("push again")
	}
	r := cluster.Repository{App: c.App}
	if known := d.State().Repository(c.App); known != nil {
		r = *known
	}
	var moved []string
	var deleted []cluster.RefMove
	for _, m := range c.Moves {
		if err := m.Validate(); err != nil {
			return Outcome{}, err
		}
		now := r.Hash(m.Name)
		if now == m.New {
			continue // the proposer did not hear the first answer
		}
		if now != m.Old {
			return Outcome{}, refMoved(m, now)
		}
		r, moved = r.Moved(m), append(moved, moveText(m))
		if m.New == "" {
			deleted = append(deleted, m)
		}
	}
	if len(r.Refs) > cluster.MaxRefs {
		return Outcome{}, tooManyRefs(len(r.Refs))
	}
	if len(moved) == 0 && d.State().Repository(c.App) != nil {
		return Outcome{}, errUnchanged
	}
	d.PutRepository(r)
	c.auditDeletions(d, deleted)
	if len(moved) > 0 && d.State().Settings().FeatureLevel >= cluster.LevelUsers { // older servers write no event
		text := list(moved[:min(maxMovesTold, len(moved))])
		if more := len(moved) - maxMovesTold; more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
		c.event(d, cluster.Event{Action: "refs.moved", App: c.App, Text: text})
	}
	return Outcome{}, nil
}

// auditDeletions records the full hashes of deleted refs, which users need to restore them.
func (c MoveRefs) auditDeletions(d *cluster.Draft, deleted []cluster.RefMove) {
	if d.State().Settings().FeatureLevel < cluster.LevelRetention { // older servers write no such event
		return
	}
	if c.Actor == "paas" { // it deletes only refs whose objects are lost, and reports them as git.lost
		return
	}
	for _, m := range deleted[:min(len(deleted), maxDeletionEvents)] {
		c.event(d, cluster.Event{Action: "refs.deleted", App: c.App, Target: oneLine(m.Name), Before: m.Old,
			Text: fmt.Sprintf("ref at %s deleted: %s", m.Old, m.Name)})
	}
}

// maxDeletionEvents keeps one push from displacing all recent events.
const maxDeletionEvents = 50

// maxMovesTold limits the branches and tags that the event of a push names.
const maxMovesTold = 5

// moveText says what became of a branch or a tag.
func moveText(m cluster.RefMove) string {
	if m.New == "" {
		return m.Name + " deleted"
	}
	return m.Name + " moved to " + m.New[:min(7, len(m.New))]
}

func tooManyRefs(n int) error {
	return cluster.Invalid("refs", "too many branches and tags").
		Because("the repository would have %d; the limit is %d", n, cluster.MaxRefs).WithHint("push only the deploy branch: git push paas main")
}

func refMoved(m cluster.RefMove, now string) error {
	if now == "" {
		now = "nothing"
	}
	return cluster.Conflict("branch_moved", "%s cannot be updated", m.Name).
		Because("another push moved it to %.7s", now).WithHint("fetch, merge, and push again")
}

// checkPush reports why the branch that a release is to move cannot be.
func (c CreateRelease) checkPush(s *cluster.State) error {
	if c.Push == nil {
		return nil
	}
	if err := c.Push.Validate(); err != nil {
		return err
	}
	r := s.Repository(c.App)
	now := r.Hash(c.Push.Name)
	if now != c.Push.Old && now != c.Push.New {
		return refMoved(*c.Push, now)
	}
	if r != nil && now == "" && len(r.Refs) >= cluster.MaxRefs {
		return tooManyRefs(len(r.Refs) + 1)
	}
	return nil
}

// moveBranch moves what a deployment that succeeded was pushed to, unless something
// else was since.
func moveBranch(d *cluster.Draft, x *cluster.Deployment) {
	if x.Push == nil {
		return
	}
	r := cluster.Repository{App: x.App}
	if known := d.State().Repository(x.App); known != nil {
		r = *known
	}
	if r.Hash(x.Push.Name) == x.Push.Old {
		d.PutRepository(r.Moved(*x.Push))
	}
}

// BeginCommand records that a deployment's release command is about to be run. It is
// refused with CodeCommandBegun when it was before: nobody knows then what became of it.
type BeginCommand struct {
	By
	Deployment cluster.DeploymentID
}

// CodeCommandBegun is of a release command that is not run a second time.
const CodeCommandBegun = "command_begun"

func (c BeginCommand) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Deployment(c.Deployment)
	if err != nil {
		return Outcome{}, err
	}
	if found.State != cluster.DeploymentReleasing {
		return Outcome{}, cluster.Conflict("deployment_state", "the release command of %s cannot start", found.Release).Because("deployment %s is %s", found.ID, found.State)
	}
	if !found.CommandAt.IsZero() {
		return Outcome{}, cluster.Conflict(CodeCommandBegun, "the release command of %s cannot start", found.Release).Because("it has already been started, and runs only once")
	}
	x := *found
	x.CommandAt, x.ProgressAt = c.At, c.At
	d.PutDeployment(x)
	return Outcome{}, nil
}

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
