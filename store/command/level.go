package command

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

// gated is a command with fields that are newer than its type.
type gated interface {
	// fieldLevel returns the feature level of the newest field that is set, or 0.
	fieldLevel() int
}

// levelNeeded returns the feature level that c requires: the level of its type, or higher if it has fields whose
// meaning an older server would miss. Downgrade removes the fields that are safe to omit.
func levelNeeded(c Command) int {
	level := levelOf(typeOf(c))
	if g, ok := c.(gated); ok {
		level = max(level, g.fieldLevel())
	}
	level = max(level, projectLevel(c), unitLevel(c), scheduleLevel(c), routerLevelOf(c), recipeLevel(c))
	if r, ok := c.(CreateRelease); ok {
		for _, p := range r.Processes { // any of them: order does not matter
			if p.Protocol != cluster.ProtocolHTTP1 {
				level = max(level, 3)
			}
			if p.StopFirst || p.Manual != nil || p.Job != nil {
				level = max(level, cluster.LevelProcessSettings)
			}
		}
		level = max(level, declarationLevel(r.Declaration))
		if len(r.Variants) > 0 {
			level = max(level, cluster.LevelVariants)
		}
		if r.Canary != nil {
			level = max(level, cluster.LevelCanaries)
		}
	}
	if a, ok := c.(AddDomain); ok && a.Redirect != "" {
		level = max(level, 3)
	}
	if r, ok := c.(Rollback); ok && r.Again {
		level = max(level, 3)
	}
	if u, ok := c.(UpdateApp); ok && u.Folder != nil { // older servers would build the root instead
		level = max(level, 3)
	}
	if a, ok := c.(AttachVolume); ok && a.Share {
		level = max(level, cluster.LevelSharedVolumes)
	}
	if d, ok := c.(DetachVolume); ok && d.Process != "" {
		level = max(level, cluster.LevelSharedVolumes)
	}
	if m, ok := c.(MovePair); ok && (m.After != 0 || m.Failover != nil) {
		level = max(level, cluster.LevelRecovery)
	}
	if t, ok := c.(SetAlertTarget); ok && t.Target.Kind == cluster.TargetTeams {
		level = max(level, cluster.LevelChannelOptions)
	}
	if p, ok := c.(SetProvider); ok && (p.Provider.GitHub || len(p.Provider.Scopes) > 0) {
		level = max(level, cluster.LevelProviderOptions)
	}
	if t, ok := c.(CreateToken); ok && (t.Token.User != "" || t.Token.Invited) { // without these fields it would be an admin token
		level = max(level, cluster.LevelUsers)
	}
	if l, ok := c.(LinkApp); ok && len(l.Databases) > 0 {
		level = max(level, cluster.LevelDatabaseOptions)
	}
	return level
}

// declarationLevel returns the feature level that the newer fields of d need. d may be nil.
func declarationLevel(d *cluster.Declaration) int {
	switch {
	case d != nil && d.OmitPort:
		return cluster.LevelOrigins
	case d != nil && len(d.CopiedDirs) > 0:
		return cluster.LevelMountOptions
	}
	return 0
}

// recipeLevel returns the feature level that the kind and the extensions of c's database need.
func recipeLevel(c Command) int {
	switch c := c.(type) {
	case CreateService:
		return c.Service.Level()
	case AddExtensions:
		return cluster.Service{Extensions: c.Names}.Level()
	case BeginCopy:
		if c.Service != nil {
			return recipeLevel(*c.Service)
		}
	}
	return 0
}

// scheduleLevel returns the feature level that the schedules of c's jobs need.
func scheduleLevel(c Command) (level int) {
	switch c := c.(type) {
	case CreateRelease:
		for _, p := range c.Processes { // any of them: order does not matter
			level = max(level, p.Job.ScheduleLevel())
		}
	case SetJob:
		if c.Job != nil {
			level = c.Job.Job.ScheduleLevel()
		}
	}
	return level
}

// projectLevel returns cluster.LevelProjects if c has container options, a guest, or a variable that is not a shell name.
func projectLevel(c Command) (level int) {
	var keys []string
	switch c := c.(type) {
	case CreateRelease:
		keys = slices.Collect(maps.Keys(c.DefaultConfig))
		for _, p := range c.Processes { // any of them: order does not matter
			level = max(level, p.NodeLevel())
		}
	case ChangeConfig:
		keys = slices.Collect(maps.Keys(c.Set))
	case LinkApp:
		keys = []string{c.Variable}
	case AttachVolume:
		if c.Guest != "" {
			return cluster.LevelProjects
		}
	case DetachVolume:
		if c.Guest != "" {
			return cluster.LevelProjects
		}
	}
	if slices.ContainsFunc(keys, func(key string) bool { return !cluster.IsShellName(key) }) {
		return max(level, cluster.LevelProjects)
	}
	return level
}

// CheckLevel returns a KindConflict error if a server of the cluster may not support c.
func CheckLevel(s *cluster.State, c Command) error {
	set := s.Settings()
	needed := levelNeeded(c)
	if !s.Bootstrapped() || needed <= max(set.FeatureLevel, 1) {
		return checkRouters(s, c)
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

// Downgrade returns c without the fields that are newer than the cluster's feature level. A server rejects a whole log
// entry if it has an unknown field.
func Downgrade(s *cluster.State, c Command) Command {
	if s.Settings().FeatureLevel < cluster.LevelOrigins {
		c = withoutIssuers(c)
	}
	if s.Settings().FeatureLevel < cluster.LevelCauses {
		c = withoutCauses(c)
	}
	if s.Settings().FeatureLevel >= cluster.LevelReservations {
		return c
	}
	switch c := c.(type) {
	case CreateRelease:
		c.Processes = cluster.CloneConfig(c.Processes)
		for t, p := range c.Processes { // each type once: order does not matter
			p.CPUReserved, p.ReservedBytes, p.Autoscale, p.Traffic, p.Metrics = false, 0, nil, nil, ""
			c.Processes[t] = p
		}
		c.Pushed, c.Prebuilt = false, ""
		return c
	case FinishBuild:
		c.Bases = nil
		return c
	case CreateToken:
		c.Token.Session, c.Token.Until = false, time.Time{}
		return c
	case ExchangeToken:
		c.Token.Session, c.Token.Until = false, time.Time{}
		return c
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
	if s.FeatureLevel < cluster.LevelAppIDs && c.Level >= cluster.LevelAppIDs {
		d.AssignAppIDs()
	}
	migrates := s.FeatureLevel < cluster.LevelOrigins && c.Level >= cluster.LevelOrigins
	s.FeatureLevel = c.Level
	if d.PutSettings(s); migrates {
		assignIssuers(d)
		migrateTasks(d)
		migrateOrigins(c.By, d)
	}
	c.event(d, cluster.Event{Action: "cluster.upgraded", Target: fmt.Sprint(c.Level), Text: fmt.Sprintf("all servers are upgraded: feature level %d", c.Level)})
	return Outcome{}, nil
}
