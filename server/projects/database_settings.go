package projects

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/data/databases"
	"paas/services"
	"paas/store/command"
)

// scaleDatabase changes the plan and the settings together, because each may fit only the other's new value.
func (p *pass) scaleDatabase(ctx context.Context, s *service) error {
	app := p.app(s)
	in := api.ScaleService{Plan: s.Database.Plan, CPUMilli: s.Database.CPUMilli, Settings: map[string]string{}}
	for _, name := range p.member(s).Owned.Settings {
		in.Settings[name] = ""
	}
	maps.Copy(in.Settings, s.Database.Settings)
	if len(in.Settings) == 0 && in.CPUMilli == 0 && (in.Plan == "" || in.Plan == services.PlanOf(*app.Service, p.current(s)).Name) {
		return nil
	}
	c, err := databases.PlanChange(p.st, app.Name, in)
	if err != nil {
		return err
	}
	if app.Service.SettingChanges(c.Service) == nil {
		in.Settings = nil
		if c.Plan == c.Was {
			return nil
		}
	}
	if c.Plan.Name != c.Was.Name {
		s.record(change, "plan", "%s → %s", c.Was.Name, c.Plan.Name)
	}
	if c.Plan.CPUMilli != c.Was.CPUMilli {
		s.record(change, "cpu", "%s → %s", cpuText(c.Was.CPUMilli), cpuText(c.Plan.CPUMilli))
	}
	s.recordSettings(*app.Service, c.Service)
	if p.report == nil {
		return p.foreseeDatabase(s, c)
	}
	res, err := p.config.Databases.ScaleService(ctx, app.Name, in)
	if err != nil || res.Deployment == "" {
		return err
	}
	return p.config.Deployer.Watch(ctx, p.report, app.Name, res.Deployment)
}

// cpuText describes the CPU reservation of a database.
func cpuText(milli int64) string {
	if milli == 0 {
		return "none"
	}
	return fmt.Sprint(float64(milli) / 1000)
}

// foreseeDatabase makes a change in the state of a plan.
func (p *pass) foreseeDatabase(s *service, c *databases.Change) error {
	app := p.app(s)
	if app.Service.SettingChanges(c.Service) != nil {
		if err := p.do(command.ConfigureService{By: p.by, App: app.Name, Settings: c.Service.Settings}); err != nil {
			return err
		}
	}
	if !c.Restarts {
		return nil
	}
	s.plan.Restart, s.plan.Downtime = true, scheduler.Downtime(p.st, p.st, app.Name, app.Service.Process()) != ""
	r := *p.current(s)
	r.Processes, r.Rollout = c.Recipe.Release(c.Service, c.Plan)
	return p.foresee(func(d *cluster.Draft) { d.PutRelease(r) })
}

func (s *service) recordSettings(was, now cluster.Service) {
	for _, line := range was.SettingChanges(now) {
		s.record(change, "setting", "%s", line)
	}
}

// ownedSettings returns the names of the database settings that the file makes. In a clone, that is the original's file.
func (s *service) ownedSettings() []string {
	switch {
	case s.Database == nil:
		return nil
	case s.Original != nil:
		return s.Original.Project.Owned.Settings
	}
	return slices.Sorted(maps.Keys(s.Database.Settings))
}
