package projects

import (
	"html"
	"slices"
	"strings"

	"paas/cluster"
	"paas/store/command"
)

// A service that waits for its setup job is in maintenance mode, in which linked apps can still reach it. The page names the job, and
// distinguishes this from a maintenance mode that a user has turned on. It is stored, so its text must not change.
const setupPageStart = "<!doctype html><title>Setting up</title><p>This site opens when its setup job has succeeded: "

func setupPage(job string) string { return setupPageStart + html.EscapeString(job) }

// awaitSetup closes a new service to visitors until its setup job has succeeded. It opens one that an interrupted
// apply has left closed, or that no longer has a setup job.
func (p *pass) awaitSetup(s *service) error {
	if err := p.checkSetup(s); err != nil {
		return err
	}
	app := p.app(s)
	closed := app.Maintenance != nil && strings.HasPrefix(app.Maintenance.Page, setupPageStart)
	switch waits := s.Setup != "" && !hasSucceeded(p.st.LookupApp(p.apps[s.Setup])); {
	case closed && !waits:
		s.record(change, "visitors", "are admitted")
		return p.do(command.SetMaintenance{By: p.by, App: app.Name})
	case closed, waits && app.Current == 0 && app.Maintenance == nil:
		s.record(change, "visitors", "get a maintenance page until %s has succeeded", s.Setup)
		return p.do(command.SetMaintenance{By: p.by, App: app.Name, On: true, Page: setupPage(s.Setup)})
	}
	return nil
}

func (p *pass) checkSetup(s *service) error {
	refused := cluster.Invalid("project", "the service cannot wait for %.63q", s.Setup)
	switch job := p.service(s.Setup); {
	case s.Setup == "":
	case s.Database != nil || s.processType() != cluster.ProcessWeb || len(s.Ports) > 0:
		return refused.Because("only public HTTP ports can stay closed until a setup").WithHint("remove x-paas.setup")
	case slices.Contains(p.project.Skipped, s.Setup):
	case job == nil || job.Declaration == nil || !job.Declaration.Once:
		return refused.Because("the file has no service of that name that runs once").
			WithHint("name another service without a schedule, or remove x-paas.setup")
	}
	return nil
}

// hasSucceeded reports whether a service that runs once has a successful run. app may be nil.
func hasSucceeded(app *cluster.App) bool {
	return app != nil && slices.ContainsFunc(app.Jobs[cluster.ProcessMain].Results,
		func(r cluster.RunResult) bool { return r.Status == cluster.RunSucceeded })
}

// finishSetup opens the services that have waited for job.
func (p *pass) finishSetup(job *service) error {
	p.st = p.Store.State()
	if !hasSucceeded(p.app(job)) {
		return nil
	}
	for _, app := range p.st.Members(p.project.Name) {
		if app.Maintenance == nil || app.Maintenance.Page != setupPage(job.Name) {
			continue
		}
		p.report.Step("Opening %s to visitors", app.Name)
		if err := p.do(command.SetMaintenance{By: p.by, App: app.Name}); err != nil {
			return err
		}
	}
	return nil
}
