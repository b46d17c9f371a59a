package importer

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	cliproject "paas/cli/project"
	"paas/cluster"
	"paas/project/importer"
)

// mover is one run of paas import data.
type mover struct {
	*command.Invocation
	dir      string
	manifest *importer.Manifest
	// engine and host are nil for Heroku.
	engine *engine
	host   *importer.Host
	result result
}

// result is the JSON output of paas import data.
type result struct {
	Project cluster.ProjectName `json:"project"`
	Copies  []copyResult        `json:"copies"`
	// Complete is set if no source is known to have changed during its copy.
	Complete bool              `json:"complete"`
	URLs     map[string]string `json:"urls"`
	// Pushes has the apps that wait for their code.
	Pushes  []cluster.AppName `json:"pushes,omitempty"`
	Workers []importer.Worker `json:"workers,omitempty"`
	// PausedJobs has the apps whose jobs are stopped.
	PausedJobs []cluster.AppName `json:"paused_jobs,omitempty"`
	Records    []dnsRecord       `json:"records,omitempty"`
}

// copyResult describes the copy of a database or a volume.
type copyResult struct {
	Service string `json:"service"`
	// Subject is "database app" or "volume data", and Compared is what was found equal: "12 rows in 3 tables".
	Subject  string `json:"subject"`
	Compared string `json:"compared"`
	// Changed is set if the old platform wrote to it during the copy.
	Changed bool `json:"changed,omitempty"`
}

func importData(ctx context.Context, in *command.Invocation) (err error) {
	m := &mover{Invocation: in, result: result{Copies: []copyResult{}, URLs: map[string]string{}}}
	if m.dir, m.manifest, err = readManifest(in.Arg(0)); err != nil {
		return err
	}
	if err := m.skip(in.StringSlice("skip")); err != nil {
		return err
	}
	if m.manifest.NeedsEngine() {
		if m.engine, err = openEngine(ctx, in, m.manifest.Destination); err != nil {
			return err
		}
		defer m.engine.close()
		if m.host, err = m.engine.containers(ctx); err != nil {
			return err
		}
	}
	err = m.move(ctx)
	if ctx.Err() != nil {
		return display.Interrupted("the import is not complete, and the project on paas may be stopped; the old platform is unchanged",
			"start it again: "+in.RetryLine())
	} else if err != nil {
		return err
	}
	return in.Print(m.result, m.printResult)
}

// skip removes the data of some services from the manifest.
func (m *mover) skip(services []string) error {
	for _, name := range services {
		before := len(m.manifest.Databases) + len(m.manifest.Volumes)
		m.manifest.Databases = slices.DeleteFunc(m.manifest.Databases, func(d importer.Database) bool { return d.Service == name })
		m.manifest.Volumes = slices.DeleteFunc(m.manifest.Volumes, func(v importer.Volume) bool { return v.Service == name })
		if before == len(m.manifest.Databases)+len(m.manifest.Volumes) {
			return cluster.Invalid("import", "service %.60q has no data to skip", name).
				WithHint("see the databases and volumes in " + filepath.Join(m.dir, importer.ComposeFile))
		}
	}
	return nil
}

// move applies the project without replicas, so that nothing sees or changes a partial copy, and then with them.
func (m *mover) move(ctx context.Context) error {
	if err := m.saveImages(ctx); err != nil {
		return err
	}
	whole, err := m.plan(ctx, func(*api.Project) {})
	if err != nil {
		return err
	}
	m.result.Project = whole.Plan.Project
	if err := whole.Show(); err != nil {
		return err
	}
	if err := m.checkSources(ctx, whole.File.Project); err != nil {
		return err
	}
	if err := m.checkRights(ctx, whole.Plan); err != nil {
		return err
	}
	if err := m.confirm(ctx); err != nil {
		return err
	}
	if len(m.manifest.Databases)+len(m.manifest.Volumes) > 0 {
		if err := m.copyData(ctx); err != nil {
			return err
		}
	}
	if _, err := m.apply(ctx, withReplicas); err != nil {
		return err
	}
	return m.describeSwitch(ctx)
}

func (m *mover) copyData(ctx context.Context) error {
	p, err := m.apply(ctx, withoutReplicas)
	if err != nil {
		return err
	}
	for _, db := range m.manifest.Databases {
		if err := m.copyDatabase(ctx, db, appOf(p, db.Service)); err != nil {
			return m.stopped(err)
		}
	}
	for _, v := range m.manifest.Volumes {
		if err := m.copyVolume(ctx, v, p); err != nil {
			return m.stopped(err)
		}
	}
	return nil
}

// stopped tells what a failed copy leaves behind.
func (m *mover) stopped(err error) error {
	m.Out.Notef("The services of %s on paas stay stopped until this command succeeds. The old platform is unchanged.\n", m.result.Project)
	return err
}

func appOf(p *api.ProjectInfo, service string) *api.AppInfo {
	if i := slices.IndexFunc(p.Apps, func(a api.AppInfo) bool { return a.Project != nil && a.Project.Service == service }); i >= 0 {
		return &p.Apps[i]
	}
	return nil
}

func (m *mover) plan(ctx context.Context, change func(*api.Project)) (*cliproject.Planned, error) {
	return cliproject.PlanFile(ctx, m.Invocation, filepath.Join(m.dir, importer.ComposeFile), change)
}

// apply applies the Compose file, stops its jobs, and waits for its replicas to start or stop.
func (m *mover) apply(ctx context.Context, change func(*api.Project)) (*api.ProjectInfo, error) {
	planned, err := m.plan(ctx, change)
	if err == nil {
		err = planned.Apply(ctx)
	}
	if err != nil {
		return nil, err
	}
	p, err := m.Client.Project(ctx, m.result.Project)
	if err != nil {
		return nil, err
	}
	if err := m.pauseJobs(ctx, p); err != nil {
		return nil, err
	}
	for _, app := range p.Apps { // an apply does not wait for a change of replica counts
		if app.Service == nil && app.Current != 0 {
			if err := m.Client.Settle(ctx, app.Name, nil, func(api.Progress) {}); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

func (m *mover) pauseJobs(ctx context.Context, p *api.ProjectInfo) error {
	m.result.PausedJobs = nil
	for _, app := range p.Apps {
		var jobs []cluster.ProcessType
		for t, process := range releaseOf(app).Processes {
			if process.Job != nil && process.Job.Cron != "" {
				jobs = append(jobs, t)
			}
		}
		slices.Sort(jobs)
		if len(jobs) == 0 {
			continue
		}
		if _, err := m.Client.Stop(ctx, app.Name, api.Stop{Types: jobs}); err != nil {
			return err
		}
		m.result.PausedJobs = append(m.result.PausedJobs, app.Name)
	}
	return nil
}

func releaseOf(app api.AppInfo) *cluster.Release {
	if app.Release == nil {
		return &cluster.Release{}
	}
	return app.Release
}

// withReplicas gives each process the replica count that the file states, or else 1, because withoutReplicas has set it to 0.
func withReplicas(p *api.Project) {
	for _, s := range p.Services {
		if s.Declaration == nil {
			continue
		}
		for t, process := range s.Declaration.Processes {
			if _, stated := s.Replicas[t]; !stated && process.Job == nil && t != cluster.ProcessRelease {
				s.Replicas[t] = max(1, s.Autoscale[t].Min)
			}
		}
	}
}

func withoutReplicas(p *api.Project) {
	withReplicas(p)
	for _, s := range p.Services {
		clear(s.Autoscale)
		for t := range s.Replicas {
			s.Replicas[t] = 0
		}
	}
}

// checkSources checks, before anything changes, that each copy has a source and a target.
func (m *mover) checkSources(ctx context.Context, p api.Project) error {
	missing := func(service, what string) error {
		return cluster.Invalid("import", "the data of %.60s has no place to go", service).Because("%s no longer has %s", importer.ComposeFile, what).
			WithHint("undo that change, or add --skip " + display.ShellWord(service))
	}
	for _, db := range m.manifest.Databases {
		if !slices.ContainsFunc(p.Services, func(s api.ProjectService) bool {
			return s.Name == db.Service && s.Database != nil && s.Database.Kind == db.Kind
		}) {
			return missing(db.Service, "it as a managed "+db.Kind)
		}
		if db.Key == "" {
			continue
		}
		if c, err := m.container(db.Service, db.Key); err != nil {
			return err
		} else if !c.State.Running {
			return cluster.Conflict("import", "the database %s is not running on %s", db.Service, m.engine.name()).
				Because("its dump tool needs it").WithHint("start it, and stop only the apps that write to it")
		}
	}
	for _, v := range m.manifest.Volumes {
		mounts := func(s api.ProjectService) bool {
			return slices.ContainsFunc(s.Mounts, func(x api.ServiceMount) bool { return x.Volume == v.Name })
		}
		if !slices.ContainsFunc(p.Services, mounts) {
			return missing(v.Service, "the volume "+string(v.Name))
		}
		if _, err := m.mountOf(ctx, v); err != nil {
			return err
		}
	}
	return nil
}

// checkRights refuses a user who may stop the services, but not write their data.
func (m *mover) checkRights(ctx context.Context, plan *api.ProjectPlan) error {
	if len(m.manifest.Databases)+len(m.manifest.Volumes) == 0 {
		return nil
	}
	actor, err := m.Client.Whoami(ctx)
	if err != nil {
		return err
	}
	if actor.Restriction != "" {
		return actor.Restriction.Refusal("import data")
	}
	for _, s := range plan.Services {
		if err := actor.Need(cluster.RoleOperator, s.App); err != nil && actor.Protected[s.App] {
			return err
		}
	}
	return nil
}

// container returns the container that a service has now.
func (m *mover) container(service, key string) (*importer.Container, error) {
	if c := m.host.Current(key); c != nil {
		return c, nil
	}
	return nil, cluster.NotFound("import", "%s has no container on %s", service, m.engine.name()).
		Because("it was removed or renamed; some platforms remove a container when they stop it").
		WithHint("start it again; to end the writes of an app, use docker stop or a maintenance page")
}

// confirm asks before the run. A project that seems to serve its users already needs its name, because the copy would
// replace their newer data.
func (m *mover) confirm(ctx context.Context) error {
	var data []string
	for _, db := range m.manifest.Databases {
		data = append(data, "database "+db.Service)
	}
	for _, v := range m.manifest.Volumes {
		data = append(data, "volume "+string(v.Name))
	}
	p, err := m.Client.Project(ctx, m.result.Project)
	switch list := strings.Join(data, ", "); {
	case list == "":
		return m.Confirm(ctx, "Apply this plan?")
	case cluster.KindOf(err) == cluster.KindNotFound:
		return m.Confirm(ctx, fmt.Sprintf("Apply this plan, and copy %s?", list))
	case err != nil:
		return err
	default:
		warning := fmt.Sprintf("This stops %s on paas, and replaces %s with the data of %s. The present data is kept in other volumes.",
			p.Name, list, m.manifest.Platform)
		if sign, err := m.signOfUse(ctx, p); err != nil {
			return err
		} else if sign != "" {
			return m.ConfirmName(ctx, string(p.Name), fmt.Sprintf("The switch seems to be done, because %s. %s", sign, warning))
		}
		return m.Confirm(ctx, warning+" Continue?")
	}
}

// progress prints a line about a service.
func (m *mover) progress(service, text string, args ...any) {
	m.Out.Notef("%s | %s\n", service, display.PlainText(fmt.Sprintf(text, args...)))
}
