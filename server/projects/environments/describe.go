package environments

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/datarefs"
)

// clone is the description of a clone, derived from the running source.
type clone struct {
	*Manager
	st      *cluster.State
	request api.CloneProject
	source  cluster.Project
	members map[string]*cluster.App

	project api.Project
	// shared are the clone's shared variables.
	shared api.ChangeConfig
	// perService has the shared variables that become the services' own, because only those can refer to a link.
	perService map[string]bool
	notes      []api.PlanNote
	// inherited, omitted and secrets are those of api.ClonePlan. matched has the entries of Inherit that were used.
	inherited, omitted, secrets, matched map[string]bool
}

// describe reads the source of a clone. The caller's role has been checked.
func (m *Manager) describe(ctx context.Context, st *cluster.State, source cluster.Project, in api.CloneProject) (*clone, error) {
	c := &clone{Manager: m, st: st, request: in, source: source, members: st.Members(source.Name),
		inherited: map[string]bool{}, omitted: map[string]bool{}, secrets: map[string]bool{}, matched: map[string]bool{}}
	if len(c.members) == 0 {
		return nil, cluster.Conflict("project", "project %s has nothing to clone", source.Name).Because("it has no apps")
	}
	exported, err := m.config.Projects.ExportProject(ctx, source.Name, nil)
	if err != nil {
		return nil, err
	}
	if err := c.completeLinks(); err != nil {
		return nil, err
	}
	c.project = exported.Project
	for i := range c.project.Services {
		c.describeService(&c.project.Services[i])
	}
	c.notes = append(c.notes, isolate(&c.project, cloneName(source, in))...)
	hosts := c.hosts()
	if err := c.describeShared(newTranslator(hosts)); err != nil {
		return nil, err
	}
	for i := range c.project.Services {
		if s := &c.project.Services[i]; s.Database == nil {
			for _, v := range c.dataOf(s.Original, s) {
				if !hasVolume(st, s, v.Name) {
					s.Restored = append(s.Restored, v.Name)
				}
			}
			if err := c.describeValues(s, newTranslator(hosts)); err != nil {
				return nil, err
			}
		}
	}
	for _, pattern := range in.Inherit {
		if !c.matched[pattern] {
			return nil, cluster.NotFound("config_key", "project %s has no variable or file %s", source.Name, cluster.Quote(pattern)).
				WithNearest(pattern, slices.Sorted(maps.Keys(c.omitted))).WithHint("the plan without --inherit lists what can be inherited")
		}
	}
	return c, nil
}

// completeLinks gives the links of the source the variables that a rollback has brought back.
func (c *clone) completeLinks() error {
	for service, found := range c.members {
		refs, err := datarefs.NewResolver(c.Plane, c.st, found)
		if err != nil {
			return err
		}
		actual, err := refs.Links()
		if err != nil {
			return err
		}
		app := *found
		app.Links = slices.Clone(app.Links)
		for i, l := range actual {
			taken := slices.ContainsFunc(found.Links, func(other cluster.Link) bool { return other.Variable == l.Variable })
			if app.Links[i].Variable == "" && !taken {
				app.Links[i].Variable = l.Variable
			}
		}
		c.members[service] = &app
	}
	return nil
}

func cloneName(source cluster.Project, in api.CloneProject) cluster.ProjectName {
	return source.Root() + "-" + cluster.ProjectName(in.Environment)
}

// describeService replaces the code, the replicas and the links of an exported service.
func (c *clone) describeService(s *api.ProjectService) {
	app := c.members[s.Name]
	c.project.Revision = max(c.project.Revision, app.Project.Revision)
	s.Added, s.Original = app.Project.Adopted, app
	if s.Database != nil {
		return
	}
	s.Image, s.Declaration, s.Env, s.Files, s.Networks, s.Links = "", nil, nil, nil, nil, nil
	if app.Source != nil {
		c.note(s.Name, "its Git source is left out, so that the copy can follow another branch")
	}
	for _, l := range app.Links {
		to := c.st.LookupApp(l.To)
		if to == nil || !app.SameProject(to) {
			c.note(s.Name, "the link to %s is left out, because it leaves the project", l.To)
			continue
		}
		link := api.ServiceLink{To: to.Project.Service}
		if _, set := app.Config[l.Variable]; set {
			link.Variable = l.Variable
		}
		s.Links = append(s.Links, link)
	}
	r, err := c.st.Release(app.Name, app.Current)
	if err != nil {
		return
	}
	s.CopyOf, s.Declaration, s.Replicas = r, r.Declaration, map[cluster.ProcessType]int{}
	for t, p := range r.Processes {
		if _, autoscaled := app.Autoscale[t]; autoscaled {
			s.Replicas[t] = 1
		} else if t != cluster.ProcessRelease && p.Job == nil {
			s.Replicas[t] = app.Scaled(t)
		}
	}
	if r.Origin != nil && len(r.Origin.Embedded) > 0 {
		c.note(s.Name, "its image may contain the source's values of %s", strings.Join(slices.Sorted(maps.Keys(r.Origin.Embedded)), ", "))
	}
	if r.Declaration != nil && r.Declaration.Type() == cluster.ProcessWeb {
		s.Setup = c.setupOf(s.Name)
	}
}

// setupOf returns a service that runs once after the given one, or "". It may create the first account, so a new site stays
// closed until it has succeeded.
func (c *clone) setupOf(service string) string {
	for _, name := range slices.Sorted(maps.Keys(c.members)) {
		app := c.members[name]
		r, err := c.st.Release(app.Name, app.Current)
		if err == nil && r.Declaration != nil && r.Declaration.Once && slices.Contains(app.Project.DependsOn, service) {
			return name
		}
	}
	return ""
}

func (c *clone) note(service, format string, args ...any) {
	c.notes = append(c.notes, api.PlanNote{Service: service, Text: fmt.Sprintf(format, args...)})
}

// hosts returns the value of translator.hosts.
func (c *clone) hosts() map[string]string {
	all, settings := map[string]string{}, c.st.Settings()
	for service, app := range c.members {
		own := c.project.Name.AppName(service)
		for _, alias := range app.Project.Aliases {
			all[alias] = alias
		}
		all[string(app.Name.PrivateHost())] = string(own.PrivateHost())
		for _, host := range settings.Hosts(app.Name) {
			all[string(host)] = string(settings.Host(own))
		}
		for d := range c.st.DomainsOf(app.Name) {
			if d.Port != 0 && d.Path == "" {
				all[string(d.Host)] = string(settings.PortHost(own, d.Port))
			} else if d.Path == "" {
				all[string(d.Host)] = string(settings.Host(own))
			}
		}
		for _, l := range app.Links { // a link keeps the name that its target had
			if to := c.st.LookupApp(l.To); to != nil && app.SameProject(to) {
				all[string(l.Host)] = string(c.project.Name.AppName(to.Project.Service).PrivateHost())
			}
		}
	}
	return all
}

// takes reports whether the clone gets a variable or a file that is the user's, and lists it in the plan.
func (c *clone) takes(name string) (taken bool) {
	for _, pattern := range c.request.Inherit {
		if (cluster.Inherit{pattern}).Selects(name) {
			taken, c.matched[pattern] = true, true
		}
	}
	if taken {
		c.inherited[name] = true
	} else {
		c.omitted[name] = true
	}
	return taken
}

// copies reports whether the clone gets a variable. One that is derived may be named too.
func (c *clone) copies(t *translator, key string, sealed cluster.Secret, value cluster.Redacted) bool {
	if sealed.Refers == nil && t.derived(value) {
		for _, pattern := range c.request.Inherit {
			c.matched[pattern] = c.matched[pattern] || cluster.Inherit{pattern}.Selects(key)
		}
		return true
	}
	return c.takes(key)
}

func (c *clone) describeShared(t *translator) error {
	values, err := c.UnsealStored(c.source.Name.Key(), c.source.Config)
	c.shared.Set, c.perService = map[string]cluster.Redacted{}, map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if hasLogin, err := c.hasLogin(c.st, c.source.Name, key, values[key]); err != nil {
			return err
		} else {
			c.perService[key] = hasLogin
			if hasLogin {
				c.note("", "the shared variable %s has the login of a database, so each service gets a value of its own", key)
				continue
			}
		}
		if !c.copies(t, key, c.source.Config[key], values[key]) {
			continue
		}
		c.shared.Set[key] = t.translate(values[key])
		if c.source.Config[key].Refers != nil {
			c.shared.Templates = append(c.shared.Templates, key)
		}
	}
	return err
}

// hasLogin reports whether a shared value has the password of one of a project's databases.
func (m *Manager) hasLogin(st *cluster.State, name cluster.ProjectName, key string, value cluster.Redacted) (bool, error) {
	all := &cluster.App{}
	for _, app := range st.Members(name) {
		all.Links = append(all.Links, cluster.Link{To: app.Name, Host: app.Name.PrivateHost()})
	}
	refs, err := datarefs.NewResolver(m.Plane, st, all)
	if err != nil {
		return false, err
	}
	return hasPassword(refs.Convert(datarefs.Values{key: datarefs.Literal(value)})[key]), nil
}

func hasPassword(v datarefs.Value) bool {
	return slices.ContainsFunc(v.Parts(), func(to cluster.LinkPart) bool { return to.Part.Includes(cluster.PartPassword) })
}

// describeValues gives a service its variables and files.
func (c *clone) describeValues(s *api.ProjectService, t *translator) error {
	app := c.members[s.Name]
	refs, err := datarefs.NewResolver(c.Plane, c.st, app)
	if err != nil {
		return err
	}
	values, err := c.ownValues(refs, app, s.CopyOf)
	if err != nil {
		return err
	}
	if err := c.learn(t, app); err != nil {
		return err
	}
	var texts []string
	s.Env = map[string]cluster.Redacted{}
	templates := api.ChangeConfig{Set: map[string]cluster.Redacted{}}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch sealed, value := app.Config[key], t.placeholders(values[key]); {
		case !c.copies(t, key, sealed, value):
		case sealed.Refers != nil:
			templates.Set[key], templates.Templates = newTranslator(t.hosts).translate(value), append(templates.Templates, key)
			texts = append(texts, value.Reveal())
		default:
			s.Env[key] = t.translate(value)
			texts = append(texts, s.Env[key].Reveal())
		}
	}
	s.Templates = templates
	if err := cmp.Or(c.describeCode(s, values, newTranslator(t.hosts)), c.describeFiles(s, t, refs)); err != nil {
		return err
	}
	for _, f := range s.Files {
		texts = append(texts, string(f.Content))
	}
	s.Variables = t.used(texts...)
	return nil
}

// describeCode handles the addresses of the source in a service's code. It overrides the image's default variables, unless
// the app has its own values, and notes the commands.
func (c *clone) describeCode(s *api.ProjectService, own datarefs.Values, t *translator) error {
	if s.CopyOf == nil {
		return nil
	}
	for _, typ := range slices.Sorted(maps.Keys(s.CopyOf.Processes)) {
		if command := cluster.Redacted(strings.Join(s.CopyOf.Processes[typ].Command, " ")); t.translate(command) != command {
			c.note(s.Name, "the command of %s has an address of %s, and is copied as it is", typ, c.source.Name)
		}
	}
	defaults, err := c.UnsealStored(c.st.KeyOf(s.CopyOf.App), cmp.Or(s.CopyOf.Origin, &cluster.Origin{}).Defaults)
	for key, value := range defaults {
		_, shared := c.shared.Set[key]
		if _, isOwn := own[key]; !shared && (!isOwn || c.omitted[key]) && t.translate(value) != value {
			s.Env[key] = t.translate(value)
		}
	}
	return err
}

// ownValues returns the variables that a user or a file has set in an app. Links, the project and the image set the others
// again.
func (c *clone) ownValues(refs *datarefs.Resolver, app *cluster.App, r *cluster.Release) (datarefs.Values, error) {
	values, err := refs.Read(app.Config)
	if err != nil {
		return nil, err
	}
	origin := cmp.Or(cmp.Or(r, &cluster.Release{}).Origin, &cluster.Origin{})
	defaults, err := c.UnsealStored(app.Key(), origin.Defaults)
	maps.DeleteFunc(values, func(key string, value datarefs.Value) bool {
		usual, hasDefault := defaults[key]
		linked := slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return slices.Contains(l.Variables(), key) })
		generated := origin.Generated[key] != "" && !c.namesSecret(key)
		shared := app.Config[key].Shared != 0 && (!c.perService[key] || !hasPassword(value))
		return linked || generated || shared || hasDefault && usual == value.Text()
	})
	return values, err
}

// namesSecret reports whether the user wants to keep a generated secret. No pattern matches one.
func (c *clone) namesSecret(name string) bool {
	c.secrets[name] = true
	if !cluster.Inherit(c.request.Inherit).Names(name) {
		return false
	}
	c.inherited[name], c.matched[name] = true, true
	return true
}

// learn tells t the secrets and the databases of an app.
func (c *clone) learn(t *translator, app *cluster.App) error {
	secrets, err := c.config.Projects.SecretsOf(c.st, app)
	if err != nil {
		return err
	}
	for _, l := range app.Links {
		if to := c.st.LookupApp(l.To); to != nil && to.Service != nil && app.SameProject(to) {
			t.databases[l.Host] = to.Project.Service
		}
	}
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		t.addSecret(name, secrets[name])
		if c.namesSecret(name) {
			v := t.variables[name]
			v.Value = secrets[name]
			t.variables[name] = v
		}
	}
	return nil
}

// describeFiles copies the files of a service's release by the rule of its variables: one that holds anything but what
// paas has made must be named.
func (c *clone) describeFiles(s *api.ProjectService, t *translator, refs *datarefs.Resolver) error {
	if s.CopyOf == nil {
		return nil
	}
	for _, f := range s.CopyOf.Files {
		plain, err := refs.Read(map[string]cluster.Secret{f.Path: f.Content})
		if err != nil {
			return err
		}
		content, marked := plain[f.Path].Text(), t.placeholders(plain[f.Path])
		line := strings.TrimSpace(marked.Reveal())
		derived := line == "" || !strings.ContainsFunc(line, unicode.IsSpace) && t.derived(cluster.Redacted(line))
		if !derived && !c.takes(f.Path) {
			continue
		}
		c.matched[f.Path] = true
		if utf8.ValidString(content.Reveal()) {
			content = t.translate(marked)
		}
		s.Files = append(s.Files, api.ServiceFile{Path: f.Path, Mode: f.Mode, UID: f.UID, GID: f.GID, Content: []byte(content)})
	}
	return nil
}
