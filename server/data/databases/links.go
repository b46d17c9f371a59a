package databases

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/server/deploy"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/releaseplan"
	"paas/services"
	"paas/store/command"
)

// linkService links apps to other apps and to databases.
type linkService struct {
	*deploy.Deployer
	nodes nodeio.Client
}

func (s linkService) Link(ctx context.Context, name cluster.AppName, in api.CreateLink) (*api.DeployResult, error) {
	if err := s.checkRequest(ctx, name, in); err != nil { // before waiting for the turn
		return nil, err
	}
	neverServed := false
	res, err := s.Change(ctx, name, "a link", func(st *cluster.State, app *cluster.App) (command.Command, error) {
		neverServed = app.Current == 0
		change, databases, err := s.decide(ctx, st, app, in)
		if err != nil {
			return nil, err
		}
		return change, s.addDatabases(ctx, in.To, databases) // even without a change, because one may have been dropped
	})
	if res != nil {
		res.Incidental = neverServed
	}
	return res, err
}

func (s linkService) checkRequest(ctx context.Context, name cluster.AppName, in api.CreateLink) error {
	return cmp.Or(in.To.Validate(), cluster.ValidateLinkedDatabases(in.Databases),
		s.Authorize(command.LinkApp{By: s.By(ctx), App: name, To: in.To}))
}

// DecideLink returns the decision for a link. It creates no additional database.
func (s *Manager) DecideLink(ctx context.Context, in api.CreateLink) deploy.Decision {
	return func(st *cluster.State, app *cluster.App) (command.Command, error) {
		change, _, err := linkService{s.Deployer, s.nodes}.decide(ctx, st, app, in)
		return change, err
	}
}

// decide is plan for a link that the store accepts, because one that is refused must not leave databases behind.
func (s linkService) decide(ctx context.Context, st *cluster.State, app *cluster.App, in api.CreateLink) (command.Command, []string, error) {
	change, databases, err := s.plan(ctx, st, app, in)
	if err == nil && change != nil {
		_, err = releaseplan.Simulate(st, change)
	}
	if err != nil {
		return nil, nil, withFlagsOf(in, err)
	}
	return change, databases, nil
}

// withFlagsOf adds the flags of a request to those fixes of its refusal that repeat it in another form.
func withFlagsOf(in api.CreateLink, err error) error {
	refusal, ok := errors.AsType[*cluster.Error](err)
	if !ok || refusal.Fixes == nil {
		return err
	}
	fixes := slices.Clone(refusal.AllFixes())
	for i, fix := range fixes {
		if !strings.HasPrefix(fix.Command, "paas links add ") {
			continue
		}
		if !slices.Contains(fix.Words(), "--as") { // otherwise the fix decides about the variable
			if in.Variable != "" {
				fix.Command += " --as " + in.Variable
			}
			if in.Replace {
				fix.Command += " --replace"
			}
		}
		if len(in.Databases) > 0 {
			fix.Command += " --databases " + strings.Join(in.Databases, ",")
		}
		if in.Pool != nil && *in.Pool {
			fix.Command += " --pool"
		} else if in.Pool != nil {
			fix.Command += " --pool=false"
		}
		fixes[i] = fix
	}
	return refusal.WithFixes(fixes...)
}

// plan returns the command for a link, which is nil if nothing changes, and the additional databases that must exist.
func (s linkService) plan(
	ctx context.Context, st *cluster.State, app *cluster.App, in api.CreateLink,
) (_ command.Command, databases []string, err error) {
	to, missing := st.App(in.To)
	if err := cmp.Or(s.checkRequest(ctx, app.Name, in), missing); err != nil {
		return nil, nil, err
	}
	if app.Service != nil && to.Service == nil && len(in.Databases) > 0 {
		return nil, nil, cluster.Conflict("link", "app %s was not linked to %s", app.Name, in.To).
			Because("%s is a database; only an app can be linked to a database", app.Name).
			WithFix("put the app first", "paas links add %s %s", in.To, app.Name)
	}
	link, _ := app.LinkTo(in.To)
	usual, url, err := s.urlOf(st, to, link.Host)
	if err != nil {
		return nil, nil, err
	}
	c := linkChange{Plane: s.Plane, st: st, app: app, request: in, was: link, link: link}
	c.link.Variable, c.link.Databases = cmp.Or(in.Variable, link.Variable, usual), slices.Concat(link.Databases, in.Databases)
	if c.urls, err = s.databaseURLs(to, link.Host, c.link.Databases); err != nil {
		return nil, nil, err
	}
	if c.pool, err = choosePool(st, app, to, c.link.Variable, in); err != nil {
		return nil, nil, err
	}
	c.urls[c.link.Variable], c.link.Pool = url, c.pool.used
	change, err := c.command(s.By(ctx))
	return change, slices.Concat(in.Databases, c.moved), err
}

// keptVariables returns the variables of an existing link that a request leaves as they are, because users edit them.
// A request without databases resets the main one.
func keptVariables(app *cluster.App, link cluster.Link, in api.CreateLink) []string {
	if in.Replace {
		return nil
	}
	if len(in.Databases) == 0 {
		link.Variable = ""
	}
	return app.VariablesOf(link)
}

// databaseURLs returns the URLs of additional databases by their variables.
func (s linkService) databaseURLs(to *cluster.App, host cluster.Hostname, names []string) (map[string]cluster.Redacted, error) {
	urls := map[string]cluster.Redacted{}
	if len(names) == 0 {
		return urls, nil
	}
	_, recipe, err := nodeio.ServiceIn(s.Store.State(), to.Name)
	if err != nil || !recipe.Has(services.AddDatabases) {
		return nil, cluster.Invalid("link", "the link was not changed").Because("%s has no named databases", to.Name).
			WithoutFlag("databases")
	}
	for _, name := range names {
		url, err := serviceURL(s.Deployer.Plane, to, recipe, host, services.LinkedDatabase(name))
		if err != nil {
			return nil, err
		}
		urls[cluster.DatabaseVariable(name)] = url
	}
	return urls, nil
}

// addDatabases creates those additional databases of a service that it lacks.
func (s linkService) addDatabases(ctx context.Context, service cluster.AppName, databases []string) error {
	if len(databases) == 0 {
		return nil
	}
	const refusal = "the link was not changed"
	to, err := s.Store.State().App(service)
	if err == nil {
		err = to.NoUpgrade(refusal)
	}
	if err != nil {
		return err
	}
	var names []string
	for _, name := range databases {
		names = append(names, services.LinkedDatabase(name))
	}
	return control.Explain(s.nodes.Call(ctx, service, services.AddDatabases, names...), refusal, service)
}

// urlOf returns the URL of an app or a service at host, and the variable in which apps usually expect it.
func (s linkService) urlOf(st *cluster.State, to *cluster.App, host cluster.Hostname) (variable string, url cluster.Redacted, err error) {
	if to.Service == nil {
		if rel, err := st.Release(to.Name, to.Current); err == nil && rel.LinkedProcess() == "" {
			return "", "", cluster.Conflict("link", "cannot link to %s", to.Name).Because("none of its processes has a port").
				WithHint("set a port in its paas.toml: [process.NAME] port = 8080")
		}
		return cluster.URLVariable(to.Name), cluster.Redacted("http://" + host), nil
	}
	if err := datarefs.CheckStarted(to); err != nil {
		return "", "", err
	}
	recipe, err := services.Find(to.Service.Kind)
	if err != nil {
		return "", "", err
	}
	url, err = serviceURL(s.Deployer.Plane, to, recipe, host, services.MainDatabase)
	return recipe.Variable, url, err
}

func (s linkService) Unlink(ctx context.Context, name, to cluster.AppName) (*api.DeployResult, error) {
	if err := to.Validate(); err != nil {
		return nil, err
	}
	return s.Change(ctx, name, "an unlink", s.decideUnlink(ctx, to))
}

// DecideUnlink returns the decision for the removal of a link.
func (s *Manager) DecideUnlink(ctx context.Context, to cluster.AppName) deploy.Decision {
	return linkService{s.Deployer, s.nodes}.decideUnlink(ctx, to)
}

func (s linkService) decideUnlink(ctx context.Context, to cluster.AppName) deploy.Decision {
	return func(st *cluster.State, app *cluster.App) (command.Command, error) {
		change := command.UnlinkApp{By: s.By(ctx), App: app.Name, To: to}
		refs, err := datarefs.NewResolver(s.Plane, st, app)
		if err != nil || !st.Supports(cluster.LevelOrigins) {
			return change, err
		}
		links, err := refs.Links()
		i := slices.IndexFunc(links, func(l cluster.Link) bool { return l.To == to })
		if err != nil || i < 0 {
			return change, err
		}
		var unset []string
		for _, key := range app.VariablesOf(app.Links[i]) {
			if slices.Contains(links[i].Variables(), key) && app.Config[key].Shared == 0 {
				unset = append(unset, key)
			} else {
				change.Keep = append(change.Keep, key)
			}
		}
		// The app would otherwise get these with the project's next change, which does not name them.
		change.Shared, _, err = s.Plane.FallBackToShared(st, app, nil, unset)
		return change, err
	}
}

// LinkVariables creates the additional databases of a link to a service, and returns the link's variables.
func (s *Manager) LinkVariables(ctx context.Context, l cluster.Link) (map[string]cluster.Redacted, error) {
	links, st := linkService{s.Deployer, s.nodes}, s.Store.State()
	to, err := st.App(l.To)
	if err != nil {
		return nil, err
	}
	urls, err := links.databaseURLs(to, l.Host, l.Databases)
	if err != nil {
		return nil, err
	}
	if l.Variable != "" {
		if _, urls[l.Variable], err = links.urlOf(st, to, l.Host); err != nil {
			return nil, err
		}
	}
	return urls, links.addDatabases(ctx, l.To, l.Databases)
}
