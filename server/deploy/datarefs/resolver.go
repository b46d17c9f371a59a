package datarefs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
	"paas/server/control"
	"paas/services"
)

// Resolver interprets the values of one app in one state.
type Resolver struct {
	plane *control.Plane
	st    *cluster.State
	app   *cluster.App
	// targets are the linked databases.
	targets []*target
}

// target is a database as one link reaches it.
type target struct {
	link   cluster.Link
	db     *cluster.App
	recipe *services.Recipe
	// process is that of the database's current release.
	process cluster.Process
	pooled  bool
	// logins has the newest first.
	logins []login
}

type login struct{ user, password string }

func (l login) inURL() string { return l.user + ":" + l.password }

// NewResolver returns the Resolver for app. It reads nothing but its arguments, so st may be a state that was never
// committed, and app may have other links than in st.
func NewResolver(p *control.Plane, st *cluster.State, app *cluster.App) (*Resolver, error) {
	r := &Resolver{plane: p, st: st, app: app}
	for _, l := range app.Links {
		if db := st.LookupApp(l.To); db != nil && db.Service != nil {
			t, err := r.newTarget(l, db)
			if err != nil {
				return nil, err
			}
			r.targets = append(r.targets, t)
		}
	}
	return r, nil
}

func (r *Resolver) newTarget(l cluster.Link, db *cluster.App) (*target, error) {
	recipe, err := services.Find(db.Service.Kind)
	if err != nil {
		return nil, err
	}
	t := &target{link: l, db: db, recipe: recipe, pooled: l.Pool && services.HasPool(r.st, db)}
	if release, err := r.st.Release(db.Name, db.Current); err == nil {
		t.process = release.Processes[db.Service.Process()]
	}
	for _, stored := range db.Logins {
		if len(stored.Password.Box) == 0 {
			continue
		}
		password, err := r.plane.Sealer.Open(stored.Password, control.LoginPurpose)
		if err != nil {
			return nil, err
		}
		t.logins = append(t.logins, login{stored.User, string(password)})
	}
	return t, nil
}

// WithLinks returns the Resolver that the app has once links are added, or have replaced those at their hosts.
func (r *Resolver) WithLinks(links ...cluster.Link) (*Resolver, error) {
	app := *r.app
	app.Links = slices.Clone(app.Links)
	for _, l := range links {
		app.Links = append(slices.DeleteFunc(app.Links, func(old cluster.Link) bool { return old.Host == l.Host }), l)
	}
	return NewResolver(r.plane, r.st, &app)
}

// targetAt returns the linked database at host, or nil.
func (r *Resolver) targetAt(host cluster.Hostname) *target {
	if i := slices.IndexFunc(r.targets, func(t *target) bool { return t.link.Host == host }); i >= 0 {
		return r.targets[i]
	}
	return nil
}

// resolve returns a part with the newest login. database is "" for the main one.
func (t *target) resolve(database string, part cluster.Part) piece {
	return t.resolveFor(cmp.Or(t.logins...), database, part)
}

func (t *target) resolveFor(l login, database string, part cluster.Part) piece {
	a := services.Address{Host: t.link.Host, User: l.user, Password: cluster.Redacted(l.password), Database: services.MainDatabase}
	if database != "" {
		a.Database = services.LinkedDatabase(database)
	}
	p := piece{to: cluster.LinkPart{Host: a.Host, Database: database, Part: part}}
	switch part {
	case cluster.PartURL, cluster.PartDirectURL:
		p.text = t.recipe.URLAt(t.process, a)
		if t.pooled && part == cluster.PartURL {
			p.text = t.recipe.PooledURL(p.text, a.Host)
		}
	case cluster.PartPort, cluster.PartDirectPort:
		p.text = cluster.Redacted(strconv.Itoa(t.recipe.Port))
		if t.pooled && part == cluster.PartPort {
			p.text = cluster.Redacted(strconv.Itoa(services.PoolPort))
		}
	case cluster.PartHost:
		p.text = cluster.Redacted(a.Host)
	case cluster.PartUser:
		p.text = cluster.Redacted(a.User)
	case cluster.PartPassword:
		p.text = a.Password
	case cluster.PartName:
		if t.recipe.Has(services.AddDatabases) {
			p.text = cluster.Redacted(a.Database)
		}
	}
	return p
}

// accepts reports whether p has a password that is valid for t.
func (t *target) accepts(p piece) bool {
	return p.to.Part.Includes(cluster.PartPassword) &&
		slices.ContainsFunc(t.logins, func(l login) bool { return strings.Contains(p.text.Reveal(), l.password) })
}

// admits reports whether any of values has a valid password of t.
func (t *target) admits(values Values) bool {
	for _, v := range values {
		if slices.ContainsFunc(v.pieces, t.accepts) {
			return true
		}
	}
	return false
}

// Reference returns a value that refers to a part of a database. selector is as in cluster.LinkPart. The caller checks
// that the app may have it.
func (r *Resolver) Reference(db *cluster.App, selector string) (Value, error) {
	if err := cmp.Or(db.IsService(), CheckStarted(db)); err != nil {
		return Value{}, err
	}
	l, _ := r.app.LinkTo(db.Name)
	t, err := r.newTarget(l, db)
	if err != nil {
		return Value{}, err
	}
	return Value{pieces: []piece{t.resolve(splitSelector(selector))}}, nil
}

// CheckStarted returns an error if a database has no release yet, on which its URL depends.
func CheckStarted(db *cluster.App) error {
	if db.Current != 0 {
		return nil
	}
	return cluster.Conflict("link", "cannot link to %s yet", db.Name).Because("it has not started").
		WithFix("check its progress", "paas status -a %s", db.Name)
}

func splitSelector(selector string) (database string, part cluster.Part) {
	if database, rest, found := strings.Cut(selector, "."); found {
		return database, cluster.Part(rest)
	}
	return "", cluster.Part(selector)
}

// Read decrypts the variables of the app or of one of its releases. References to other variables are not expanded.
func (r *Resolver) Read(config map[string]cluster.Secret) (Values, error) {
	texts, err := r.plane.UnsealStored(r.app.Key(), config)
	all := make(Values, len(texts))
	for key, text := range texts {
		all[key] = decode(text, config[key])
	}
	return r.Convert(all), err
}

// valuesOf returns what the containers of a release get: its variables by name, and its files by path.
func (r *Resolver) valuesOf(release *cluster.Release) (Values, error) {
	sealed := cluster.CloneConfig(release.Config)
	for _, f := range release.Files {
		sealed[f.Path] = f.Content
	}
	texts, err := r.plane.Unseal(r.app.Key(), sealed)
	all := Literals(texts)
	for key, text := range texts {
		if sealed[key].Refers == nil { // an expansion shifts the marked text
			all[key] = decode(text, sealed[key])
		}
	}
	return r.Convert(all), err
}

// Seal encrypts values as the app's own variables, with their references.
func (r *Resolver) Seal(values Values) (map[string]cluster.Secret, error) {
	all := make(map[string]cluster.Secret, len(values))
	for key, v := range r.Convert(values) {
		sealed, err := r.plane.Sealer.Seal([]byte(v.Text().Reveal()), control.ConfigPurpose(r.app.Key(), key))
		if err != nil {
			return nil, err
		}
		s := v.stored
		s.Key, s.Box, s.Shared = sealed.Key, sealed.Box, 0
		all[key] = r.Mark(s, v)
	}
	return all, nil
}

// Mark returns s with the references of v, which must have the text of s. Below cluster.LevelOrigins it stores none, and
// they are converted from the text each time.
func (r *Resolver) Mark(s cluster.Secret, v Value) cluster.Secret {
	if r.st.Supports(cluster.LevelOrigins) {
		s.Links = v.references()
	}
	return s
}

// databasesIn returns the databases whose host, or else whose password, a value refers to, sorted.
func (r *Resolver) databasesIn(v Value) (names []string) {
	for _, part := range []cluster.Part{cluster.PartHost, cluster.PartPassword} {
		for _, host := range v.hosts() {
			if v.has(host, part) {
				names = append(names, string(r.nameAt(host)))
			}
		}
		if names != nil {
			break
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// database describes the result of databasesIn, as in "database db". It returns "" if there is none.
func (r *Resolver) database(v Value) string {
	if names := r.databasesIn(v); names != nil {
		return "database " + strings.Join(names, " and ")
	}
	return ""
}

// nameAt returns the app or database that a private host name leads to, or has led to.
func (r *Resolver) nameAt(host cluster.Hostname) cluster.AppName {
	if i := slices.IndexFunc(r.app.Links, func(l cluster.Link) bool { return l.Host == host }); i >= 0 {
		return r.app.Links[i].To
	}
	return r.st.CurrentName(cluster.AppName(strings.TrimSuffix(string(host), privateSuffix)))
}

// linkOf returns the link to which a variable belongs.
func (r *Resolver) linkOf(key string) (l cluster.Link, found bool) {
	for _, l := range r.app.Links {
		if slices.Contains(l.Variables(), key) {
			return l, true
		}
	}
	return l, false
}

// inUse reports whether the app has a link at host that was neither unlinked nor replaced.
func (r *Resolver) inUse(host cluster.Hostname) bool {
	return slices.ContainsFunc(r.app.Links, func(l cluster.Link) bool {
		to := r.st.LookupApp(l.To)
		return l.Host == host && to != nil && !l.Retired && (l.Variable != "" || r.app.Child != nil || r.app.SameProject(to))
	})
}
