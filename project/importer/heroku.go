package importer

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
	"paas/project/compose"
	"paas/project/importer/heroku"
)

// dynoMetadataRE matches the variables in which Heroku describes the running release.
var dynoMetadataRE = cluster.Pattern(`^(PORT|HEROKU_(APP_(ID|NAME|DEFAULT_DOMAIN_NAME)|DYNO_ID|RELEASE_\w+|SLUG_\w+|BUILD_\w+))$`)

// herokuStores has the kind of managed database for each of Heroku's own add-ons, and the name of its service.
var herokuStores = map[string][2]string{"heroku-postgresql": {Postgres, "db"}, "heroku-redis": {Valkey, "redis"}}

// FromHeroku returns the project of an app. Its code arrives by git push.
func FromHeroku(app *heroku.App) (Project, error) {
	const service = "web"
	b := newBuilder(names{}.claim(app.Name, maxProjectName), "Heroku")
	s := &composeService{Paas: extension{App: names{}.claim(app.Name, 40), Code: "push", Processes: map[string]replicas{}}}
	b.file.Services[service] = s
	env := maps.Clone(app.Config)
	maps.DeleteFunc(env, func(key, _ string) bool { return dynoMetadataRE().MatchString(key) })
	b.addVariables(service, s, env, b.addAddons(app, names{service: true}))
	b.addFormation(service, s, app)
	var routes []compose.ProxyRoute
	for _, d := range app.Domains {
		routes = append(routes, compose.ProxyRoute{Host: d.Hostname})
	}
	b.addDomains(service, s, routes)
	if app.InternalRouting {
		b.note(service, "Heroku routes it only inside its space, but paas makes each pushed app public. Restrict it before the push: paas traffic set --allow CIDR")
	}
	for _, pack := range app.Buildpacks {
		if name := cmp.Or(pack.Buildpack.Name, pack.Buildpack.URL); !strings.HasPrefix(name, "heroku/") {
			b.note(service, "the buildpack %.200s is not used; see: paas help buildpacks", withoutLogin(name))
		}
	}
	if app.Stack.Name == "container" {
		b.note(service, "it uses the container stack, so a push builds what heroku.yml names, or else the Dockerfile in the root of the repository")
	}
	if n := len(app.Drains); n > 0 {
		b.note(service, "its log drains are not moved; add them again: paas drains add URL")
	}
	return b.finish()
}

func withoutLogin(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return "with an invalid URL"
	}
	u.User, u.RawQuery = nil, ""
	return u.String()
}

// addAddons adds a managed database for each of Heroku's own, and returns their logins.
func (b *builder) addAddons(app *heroku.App, taken names) (logins []login) {
	addons := slices.Clone(app.Addons)
	isMain := func(a heroku.Addon) bool { return slices.Contains(a.ConfigVars, "DATABASE_URL") }
	if i := slices.IndexFunc(addons, isMain); i > 0 {
		addons[0], addons[i] = addons[i], addons[0]
	}
	for _, addon := range addons {
		store, known := herokuStores[addon.Service.Name]
		address, err := url.Parse(app.Config[addonVariable(addon, app.Config)])
		switch {
		case addon.Service.Name == "scheduler":
			b.note(b.Name, "Heroku's API does not list the jobs of Scheduler. Add them at the switch; see: paas help jobs")
		case addon.App.Name != app.Name:
			b.note(b.Name, "the add-on %.100s belongs to the app %.40s, and the variables still name it", addon.Name, addon.App.Name)
		case !known || err != nil || address.Host == "":
			b.note(b.Name, "the add-on %.100s (%.100s) is not moved. Its variables work until you delete it or the Heroku app", addon.Name, addon.Plan.Name)
		default:
			db := Database{Service: taken.claim(store[1], maxServiceName), Kind: store[0], URL: address.String()}
			if db.Kind == Postgres {
				db.Main = strings.TrimPrefix(address.Path, "/")
			}
			version, _ := managedVersion(db.Kind, "", "") // the API does not tell it, and the newest reads the data of all older ones
			b.file.Services[db.Service] = &composeService{Paas: extension{Managed: &managed{Kind: db.Kind, Version: version}}}
			b.Manifest.Databases = append(b.Manifest.Databases, db)
			password, _ := address.User.Password()
			logins = append(logins, login{db.Service, db.Kind, []string{address.Host}, []string{password}, db})
			b.note(db.Service, "a managed %s with the default plan replaces %.100s; choose another with x-paas.managed.plan", db.Kind, addon.Plan.Name)
		}
	}
	return logins
}

// addonVariable returns the variable with the URL of an add-on, and avoids that of a connection pool.
func addonVariable(addon heroku.Addon, config map[string]string) (key string) {
	for _, name := range slices.Sorted(slices.Values(addon.ConfigVars)) {
		if key == "" && strings.Contains(config[name], "://") && !strings.Contains(name, "POOL") {
			key = name
		}
	}
	return key
}

// addFormation adds the replica counts, and a paas.toml with the memory of the dynos.
func (b *builder) addFormation(service string, s *composeService, app *heroku.App) {
	var sizes []byte
	for _, f := range slices.SortedFunc(slices.Values(app.Formation), func(a, b heroku.Formation) int { return cmp.Compare(a.Type, b.Type) }) {
		if cluster.ProcessType(f.Type).Validate() != nil {
			b.note(service, "the process type %.70q is left out; rename it in the Procfile to lower-case letters, digits and dashes", f.Type)
			continue
		}
		if memory := app.MemoryBytes(f); memory > 0 {
			sizes = fmt.Appendf(sizes, "\n[process.%s]\nmemory = \"%dM\"\n", f.Type, memory>>20)
		} else {
			b.note(service, "the memory of the dyno size %.40q is unknown; set that of %s in paas.toml", f.Size, f.Type)
		}
		switch t := cluster.ProcessType(f.Type); {
		case t == cluster.ProcessRelease:
		case t == cluster.ProcessWeb || f.Quantity <= 0:
			s.Paas.Processes[f.Type] = replicas{max(f.Quantity, 0)}
		default:
			s.Paas.Processes[f.Type] = replicas{}
			b.Manifest.Workers = append(b.Manifest.Workers, Worker{service, f.Type, f.Quantity})
			b.note(service, "%s has no replicas, so that its work is not done twice. At the switch, set its replicas to %d", f.Type, f.Quantity)
		}
	}
	if sizes != nil {
		b.Files = append(b.Files, File{"paas.toml", 0o644, append([]byte("# The memory of each dyno. Commit this file next to the Procfile.\n"), sizes...)})
		b.note(service, "commit paas.toml next to the Procfile, because a replica otherwise has less memory than its dyno")
	}
}
