package command

import (
	"cmp"
	"fmt"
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
	// Project is set instead of App. Born is then the CreatedAt of its repository, which a command without moves creates.
	Project cluster.ProjectName `cbor:",omitempty"`
}

func (c MoveRefs) unit() cluster.Unit { return cluster.Unit{App: c.App, Project: c.Project} }

func (c MoveRefs) authorize(p permission) error { return p.needUnit(c.unit()) }

// Every move is checked before any is made: refs move together or not at all.
func (c MoveRefs) apply(d *cluster.Draft) (Outcome, error) {
	if c.Project != "" {
		return Outcome{}, c.applyToProject(d)
	}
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
	r, moves, err := c.move(r)
	if err != nil {
		return Outcome{}, err
	}
	if len(moves) == 0 && d.State().Repository(c.App) != nil {
		return Outcome{}, errUnchanged
	}
	d.PutRepository(r)
	c.audit(d, moves)
	return Outcome{}, nil
}

// move returns r after the moves, and those of them that had not been made yet.
func (c MoveRefs) move(r cluster.Repository) (_ cluster.Repository, made []cluster.RefMove, _ error) {
	for _, m := range c.Moves {
		if err := m.Validate(); err != nil {
			return r, nil, err
		}
		now := r.Hash(m.Name)
		if now == m.New {
			continue // the proposer did not hear the first answer
		}
		if now != m.Old {
			return r, nil, refMoved(m, now)
		}
		r, made = r.Moved(m), append(made, m)
	}
	if len(r.Refs) > cluster.MaxRefs {
		return r, nil, tooManyRefs(len(r.Refs))
	}
	return r, made, nil
}

func (c MoveRefs) audit(d *cluster.Draft, moves []cluster.RefMove) {
	var moved []string
	var deleted []cluster.RefMove
	for _, m := range moves {
		if moved = append(moved, moveText(m)); m.New == "" {
			deleted = append(deleted, m)
		}
	}
	c.auditDeletions(d, deleted)
	if len(moved) > 0 && d.State().Supports(cluster.LevelUsers) { // older servers write no event
		text := list(moved[:min(maxMovesTold, len(moved))])
		if more := len(moved) - maxMovesTold; more > 0 {
			text += fmt.Sprintf(", and %d more", more)
		}
		unitEvent(c.By, d, c.unit(), cluster.Event{Action: "refs.moved", Text: text})
	}
}

// auditDeletions records the full hashes of deleted refs, which users need to restore them.
func (c MoveRefs) auditDeletions(d *cluster.Draft, deleted []cluster.RefMove) {
	if !d.State().Supports(cluster.LevelRetention) { // older servers write no such event
		return
	}
	if c.Actor == "paas" { // it deletes only refs whose objects are lost, and reports them as git.lost
		return
	}
	for _, m := range deleted[:min(len(deleted), maxDeletionEvents)] {
		unitEvent(c.By, d, c.unit(), cluster.Event{Action: "refs.deleted", Target: oneLine(m.Name), Before: m.Old,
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
	now = cmp.Or(now, "nothing")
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
