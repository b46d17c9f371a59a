package command

import (
	"fmt"
	"reflect"

	"paas/cluster"
)

// levelRule is a row of levelRules. It has either needed or downgrade, and ignores commands of other types.
type levelRule struct {
	needed    func(Command) int // 0 if the command does not have the content
	routers   bool              // routers need that level too
	downgrade func(c Command, level int) Command
}

// needs returns the rule that a command needs level if it has some content.
func needs[C any](level int, has func(C) bool) levelRule {
	return needsLevelOf(func(c C) int {
		if has(c) {
			return level
		}
		return 0
	})
}

// needsLevelOf is like needs, for a record that knows its own level.
func needsLevelOf[C any](level func(C) int) levelRule {
	return levelRule{needed: func(c Command) int {
		if c, ok := c.(C); ok {
			return level(c)
		}
		return 0
	}}
}

// onRouters extends r to routers, because older ones would ignore the content.
func onRouters(r levelRule) levelRule {
	r.routers = true
	return r
}

// omitsBelow returns the rule that a command loses some fields below level. omit gets a shallow copy.
func omitsBelow[C Command](level int, omit func(*C)) levelRule {
	return levelRule{downgrade: func(c Command, current int) Command {
		if _, ok := c.(C); !ok || current >= level {
			return c
		}
		older := c.(C)
		omit(&older)
		return older
	}}
}

// levelsNeeded returns the feature levels that c requires of servers and of routers. The second may be 0.
func levelsNeeded(c Command) (servers, routers int) {
	c = reflect.Indirect(reflect.ValueOf(c)).Interface().(Command)
	for _, r := range levelRules {
		if r.routers {
			routers = max(routers, r.needed(c))
		} else if r.needed != nil {
			servers = max(servers, r.needed(c))
		}
	}
	return max(levelOf(typeOf(c)), servers, routers), routers
}

// CheckLevel returns a KindConflict error if a server of the cluster may not support c.
func CheckLevel(s *cluster.State, c Command) error {
	set := s.Settings()
	needed, ofRouters := levelsNeeded(c)
	if !s.Bootstrapped() || needed <= max(set.FeatureLevel, 1) {
		return checkRouters(s, ofRouters)
	}
	e := cluster.Conflict("upgrade", "the change cannot be made yet")
	for n := range s.Nodes() {
		if n.Server && n.FeatureLevel < needed {
			return e.Because("server %s runs version %s, which does not support it", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return e.Because("not all servers have reported that they support it").WithHint("try again in a moment")
}

// checkRouters returns a KindConflict error if a router is below a level. One that is down counts, because it returns.
func checkRouters(s *cluster.State, needed int) error {
	if needed == 0 {
		return nil
	}
	for n := range s.Nodes() {
		if n.Router && n.FeatureLevel < needed {
			return cluster.Conflict("upgrade", "the change cannot be made yet").
				Because("the router on %s runs version %s, which does not support it", n.Name, n.Version).
				WithFix("upgrade it", "paas cluster upgrade")
		}
	}
	return nil
}

// Downgrade returns c without the fields that are newer than the cluster's feature level. A server rejects a whole log
// entry if it has an unknown field.
func Downgrade(s *cluster.State, c Command) Command {
	for _, r := range levelRules {
		if r.downgrade != nil {
			c = r.downgrade(c, s.Settings().FeatureLevel)
		}
	}
	return c
}

// RaiseFeatureLevel enables the commands of a feature level. It is refused while a server reports a lower level.
type RaiseFeatureLevel struct {
	By
	Level int
}

func (c RaiseFeatureLevel) apply(d *cluster.Draft) (Outcome, error) {
	s := *d.State().Settings()
	if c.Level <= s.FeatureLevel {
		return Outcome{}, errUnchanged
	}
	for n := range d.State().Nodes() {
		if n.Server && n.FeatureLevel < c.Level {
			return Outcome{}, cluster.Conflict("upgrade", "the feature level remains %d", s.FeatureLevel).
				Because("server %s is at level %d", n.Name, n.FeatureLevel)
		}
	}
	if !s.Supports(cluster.LevelAppIDs) && c.Level >= cluster.LevelAppIDs {
		d.AssignAppIDs()
	}
	migrates := !s.Supports(cluster.LevelOrigins) && c.Level >= cluster.LevelOrigins
	s.FeatureLevel = c.Level
	d.PutSettings(s)
	if migrates {
		assignIssuers(d)
		migrateTasks(d)
		migrateResets(d)
		d.MigrateSuccesses()
		migrateOrigins(c.By, d)
	}
	c.event(d, cluster.Event{Action: "cluster.upgraded", Target: fmt.Sprint(c.Level), Text: fmt.Sprintf("all servers are upgraded: feature level %d", c.Level)})
	return Outcome{}, nil
}
