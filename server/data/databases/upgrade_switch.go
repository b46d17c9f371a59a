package databases

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/services"
	"paas/services/upgrade"
	"paas/store/command"
)

// switchTime limits the downtime of a switch that fails.
const switchTime = 15 * time.Second

// switchUpgrade moves the apps from serving to the service that follows it, if both have the same data.
func (s *Manager) switchUpgrade(ctx context.Context, r *control.Report, serving *cluster.App) (string, error) {
	refusal := fmt.Sprintf("apps still use %s", serving.Name)
	from, to := serving.UpgradeRoles()
	if err := s.checkMaySwitch(ctx, from, cluster.UpgradeFollowing); err != nil {
		return "", err
	}
	busy, err := s.prepareSwitch(ctx, r, serving, refusal)
	if err != nil {
		return "", s.explainSwitch(ctx, serving, err, refusal)
	}
	r.Step("Switching from %s to %s", from, to)
	ctx = context.WithoutCancel(ctx)
	began := time.Now()
	if err := s.switchInPause(ctx, serving, busy, refusal); err != nil {
		if err := s.reopen(ctx, from); err != nil { // settleUpgrade tries again
			s.Log.Warn("failed to undo the switch of a database upgrade", "app", string(from), "err", err)
		}
		return "", s.explainSwitch(ctx, serving, err, refusal)
	}
	return fmt.Sprintf("apps now use %s, after a pause of %.1fs; --switch switches back, and --finish allows schema "+
		"changes again", to, time.Since(began).Seconds()), nil
}

// checkMaySwitch refuses a switch that the caller may not make, such as one that moves an app of a protected project.
// The store would refuse it only after the apps have been paused. After the commands in first, the upgrade is in phase.
func (s *Manager) checkMaySwitch(ctx context.Context, serving cluster.AppName, phase cluster.UpgradePhase, first ...command.Command) error {
	by := s.By(ctx)
	_, _, err := command.Try(s.Store.State(), append(first,
		command.MoveUpgrade{By: by, App: serving, From: phase, To: cluster.UpgradeSwitching},
		command.MoveUpgrade{By: by, App: serving, From: cluster.UpgradeSwitching, To: cluster.UpgradeFollowing, Switch: true})...)
	if cluster.KindOf(err) == cluster.KindForbidden {
		return err
	}
	return nil // the real steps report any other obstacle, with its remedy
}

// explainSwitch is explainBlocked for a switch, which may also run out of time.
func (s *Manager) explainSwitch(ctx context.Context, serving *cluster.App, err error, refusal string) error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return s.explainBlocked(ctx, serving, err, refusal)
	}
	e := cluster.Conflict("service", "%s", refusal).
		Because("the switch was undone, because it did not finish within %s", format.Duration(switchTime)).
		WithFix("when the nodes are less busy, try again", "paas databases upgrade %s --switch", serving.Name)
	return s.withBlockers(ctx, e, serving)
}

// prepareSwitch compares the two services while apps still write. It returns the tables that are left for the pause.
func (s *Manager) prepareSwitch(ctx context.Context, r *control.Report, serving *cluster.App, refusal string) ([]upgrade.Object, error) {
	from, to := serving.UpgradeRoles()
	r.Step("Waiting for %s to catch up", to)
	fault, err := s.awaitReplication(ctx, r, from, to)
	if err != nil {
		return nil, err
	}
	if fault.Text != "" {
		obstacles := s.knownObstacles(ctx, serving)
		return nil, cluster.Conflict(codeBroken, "%s", refusal).Because("%s", faultText(fault, obstacles)).
			WithFixes(s.faultFixes(serving, fault, obstacles)...)
	}
	if err := s.checkStillReplicable(ctx, serving, "switch", refusal); err != nil {
		return nil, err
	}
	if err := s.drain(ctx, from, to, time.Minute); err != nil {
		return nil, err
	}
	if err := s.take(ctx, upgradeStep{to, services.RefreshViews, ""}); err != nil {
		return nil, err
	}
	r.Step("Comparing %s with %s", from, to)
	c, err := s.compare(ctx, from, to, comparing{purpose: upgrade.BeforeSwitch, live: true, replicated: true})
	if err != nil {
		return nil, err
	}
	if err := s.recordDifferences(ctx, from, c.differences); err != nil {
		return nil, err
	}
	if len(c.differences) > 0 {
		return nil, differenceError(refusal, c.differences).WithFixes(s.repairFixes(serving, c.obstacles)...)
	}
	var busyBytes int64
	for _, table := range c.busy {
		busyBytes += table.Bytes
	}
	if busyBytes > 4*upgrade.PauseBytes {
		return nil, s.busyError(ctx, refusal, from, c.busy)
	}
	r.Line(fmt.Sprintf("The schemas and the rows of %s are the same.", format.Count(c.tables-len(c.busy), "table")))
	if len(c.busy) > 0 {
		r.Line(fmt.Sprintf("Open transactions hold %s, which the pause will compare.", format.Count(len(c.busy), "more table")))
	}
	return c.busy, s.drain(ctx, from, to, time.Minute)
}

// drain waits until follower has all changes of serving.
func (s *Manager) drain(ctx context.Context, serving, follower cluster.AppName, limit time.Duration) error {
	err := s.take(ctx, upgradeStep{serving, services.Drain, fmt.Sprint(int(limit.Seconds()))})
	if failed, ok := errors.AsType[*nodeio.ScriptError](err); ok && failed.Code == services.NotDrained {
		return &stepError{follower, fmt.Errorf("it has not caught up after %s", format.Duration(limit))}
	}
	return err
}

// switchInPause holds the connections of apps, compares what may have changed, and moves the apps.
func (s *Manager) switchInPause(ctx context.Context, serving *cluster.App, busy []upgrade.Object, refusal string) error {
	from, to := serving.UpgradeRoles()
	ctx, cancel := context.WithTimeout(ctx, switchTime)
	defer cancel()
	if err := s.moveUpgrade(ctx, from, cluster.UpgradeFollowing, cluster.UpgradeSwitching); err != nil {
		return err
	}
	if err := s.take(ctx, upgradeStep{from, services.Close, ""}); err != nil {
		return err
	}
	if err := s.drain(ctx, from, to, 3*time.Second); err != nil {
		return err
	}
	if err := s.take(ctx, upgradeStep{to, services.CopyState, "exact"}); err != nil {
		return err
	}
	c, err := s.compare(ctx, from, to, comparing{purpose: upgrade.ForSwitch, replicated: true,
		choose: func(tables []upgrade.Object) []upgrade.Object { return upgrade.InPause(tables, busy) }})
	if err != nil {
		return err
	}
	if len(c.differences) > 0 {
		if err := s.recordDifferences(ctx, from, c.differences); err != nil {
			return err
		}
		return differenceError(refusal, c.differences).WithFixes(s.repairFixes(serving, c.obstacles)...)
	}
	if err := s.take(ctx, upgradeStep{to, services.Takeover, "3 replicated"}); err != nil {
		return err
	}
	// A proposal that runs out of time may commit all the same.
	_, err = s.Store.Propose(context.WithoutCancel(ctx), command.MoveUpgrade{By: s.By(ctx), App: from, From: cluster.UpgradeSwitching,
		To: cluster.UpgradeFollowing, Switch: true})
	return err
}

// upgradeOffline holds the connections of apps while it copies old with a dump. It then moves them to next, and ends the upgrade.
func (s *Manager) upgradeOffline(ctx context.Context, r *control.Report, old, next cluster.AppName) (string, error) {
	if err := s.take(ctx, upgradeStep{next, services.ExpectCopy, "all"}); err != nil {
		return "", explainStep(err, upgradeFailed)
	}
	r.Step("Copying %s to %s; apps cannot connect meanwhile", old, next)
	began := time.Now()
	if err := s.moveUpgrade(ctx, old, cluster.UpgradeCopying, cluster.UpgradeSwitching); err != nil {
		return "", err
	}
	err := s.take(ctx, upgradeStep{old, services.Close, ""}, upgradeStep{old, services.DumpToOther, ""}, upgradeStep{next, services.EndCopy, ""})
	if err != nil {
		return "", explainStep(err, upgradeFailed)
	}
	r.Step("Comparing %s with %s", old, next)
	c, err := s.compare(ctx, old, next, comparing{purpose: upgrade.ForSwitch})
	if err != nil {
		return "", explainStep(err, upgradeFailed)
	}
	if len(c.differences) > 0 {
		return "", differenceError(upgradeFailed, c.differences).WithDetails("", "paas databases logs %s", next)
	}
	r.Line(fmt.Sprintf("The schemas and the rows of %s are the same.", format.Count(c.tables, "table")))
	if err := s.take(ctx, upgradeStep{next, services.Takeover, "600 dumped"}); err != nil {
		return "", explainStep(err, upgradeFailed)
	}
	_, err = s.Store.Propose(context.WithoutCancel(ctx), command.MoveUpgrade{By: s.By(ctx), App: old, From: cluster.UpgradeSwitching,
		To: cluster.UpgradeEnding, Switch: true})
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("apps now use %s, after a pause of %.1fs; to remove the other database: paas databases destroy %s",
		next, time.Since(began).Seconds(), old)
	if err := s.settle(ctx, old); err != nil { // settleUpgrade tries again
		s.Log.Warn("failed to end a database upgrade", "app", string(old), "err", err)
	}
	return text, s.awaitUpgradeEnd(ctx, r, next)
}
