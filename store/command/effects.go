package command

import (
	"cmp"

	"paas/cluster"
	"paas/cluster/effect"
)

// Judged reports whether the store passes c to Judge. An audit event changes no setting, and cancelling a deployment only
// keeps the release that serves.
func Judged(c Command) bool {
	switch c.(type) {
	case Audit, ApplyPlan:
		return false
	}
	return c.by().Caller != nil
}

// Judge returns the command to commit in place of c, or the reason why c is refused in s. It runs when a command is
// proposed, and not when the log is replayed, so its rules can change between versions.
func Judge(s *cluster.State, c Command) (Command, error) {
	_, effects, err := Try(s, c)
	if err != nil {
		return nil, err
	}
	if err := c.by().Terms.Check(effects); err != nil {
		return nil, err
	}
	if effects.OfKind(effect.MovesData) == nil || !s.Supports(cluster.LevelDataOwners) {
		return c, nil
	}
	switch c := c.(type) {
	case CreateRelease:
		c.MovesData = true
		return c, nil
	case Rollback:
		c.MovesData = true
		return c, nil
	}
	return c, nil
}

// Try returns the state after commands and their effects, or the error with which the store would refuse one of them even
// with the user's consent. The state is then the one before that command.
func Try(s *cluster.State, commands ...Command) (_ *cluster.State, all effect.List, err error) {
	for _, c := range commands {
		if err := cmp.Or(Authorize(s, c), CheckLevel(s, c)); err != nil {
			return s, nil, err
		}
		next, _, err := Apply(s, s.Index()+1, Downgrade(s, c))
		if err != nil {
			return s, nil, err
		}
		effects, err := effectsOf(c, next.Since(s))
		if err != nil {
			return s, nil, err
		}
		if err := (permission{state: s, caller: c.by().Caller}.checkEffects(effects)); err != nil {
			return s, nil, err
		}
		s, all = next, append(all, effects...)
	}
	return s, all, nil
}

// effectsOf compares what the apps will be once their deployments have succeeded. The scheduler's later steps then have no
// effects of their own.
func effectsOf(c Command, d cluster.Diff) (effect.List, error) {
	for _, app := range effect.Apps(d) {
		d.Old, d.New = Settled(d.Old, app), Settled(d.New, app)
	}
	all, err := effect.Of(d, cmp.Or(c.by().Terms, &effect.Terms{}).Databases)
	for i, e := range all {
		verdict := effect.RuleFor(e.Kind).SideEffect
		all[i].Confirm = isSideEffect(d.New, c, e) && verdict == effect.Ask
		if verdict == effect.Refuse {
			return nil, cluster.Conflict("data_move", "nothing was released").Because("it %s", e.Text).
				WithFix("in the Compose file, mount that volume or a new one at "+e.Subject+", and apply it", "paas apply")
		}
	}
	return all, err
}

// isSideEffect reports whether e concerns a setting that the user has not named, because c takes it from a file, an image or
// an earlier release. s is the state after c.
func isSideEffect(s *cluster.State, c Command, e effect.Effect) bool {
	switch c := c.(type) {
	case ChangeProjectConfig: // an app that was rolled back gets all shared variables again
		project, _ := s.Project(c.Project)
		value, shared := project.Config[e.Subject]
		return shared && value.Refers == nil && value.Shared != project.Revision && len(c.Set)+len(c.Unset) > 0
	case CreateRelease, Rollback, JoinProject, ArrangeService:
		return true
	}
	return false
}

// Settled returns s as if the app's deployment in progress, if it has one, had succeeded.
func Settled(s *cluster.State, app cluster.AppName) *cluster.State {
	x := s.ActiveDeployment(app)
	if x == nil {
		return s
	}
	d := s.Draft(s.Index() + 1)
	endDeployment(By{Actor: "paas", At: x.CreatedAt}, d, *x, cluster.DeploymentSucceeded, nil)
	return d.State()
}

// checkEffects applies the columns of the table that no consent overrides.
func (p permission) checkEffects(all effect.List) error {
	if p.caller == nil {
		return nil
	}
	if r := p.caller.Restriction(); r != "" {
		if denied := all.Where(func(e effect.Effect) bool { return effect.RuleFor(e.Kind).Agent != effect.Allow }); denied != nil {
			return r.Refusal("make this change: " + denied.String())
		}
	}
	for _, e := range all {
		if err := p.checkProtected(e); err != nil {
			return err
		}
	}
	return nil
}
