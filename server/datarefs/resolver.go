package datarefs

import (
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/control"
)

var (
	// wordRE matches anything that could be a host name.
	wordRE = cluster.Pattern(`[A-Za-z0-9_.-]+`)
	// hostKeyRE matches the names of variables that usually hold a bare host name.
	hostKeyRE = cluster.Pattern(`(?i)host|server|addr`)
)

// Resolver interprets the values of one app in one state.
type Resolver struct {
	plane *control.Plane
	st    *cluster.State
	app   *cluster.App
	// hosts has the target of each link. aliases and passwords have those that are databases.
	hosts, aliases, passwords map[string]cluster.AppName
}

// NewResolver returns the Resolver for app, which must be part of st.
func NewResolver(p *control.Plane, st *cluster.State, app *cluster.App) (*Resolver, error) {
	r := &Resolver{plane: p, st: st, app: app, hosts: map[string]cluster.AppName{}, aliases: map[string]cluster.AppName{},
		passwords: map[string]cluster.AppName{}}
	for _, l := range app.Links {
		r.hosts[string(l.Host)] = l.To
		to, err := st.App(l.To)
		if err != nil || to.Service == nil {
			continue
		}
		if app.SameProject(to) {
			for _, alias := range to.Project.Aliases {
				r.aliases[alias] = to.Name
			}
		}
		for _, login := range to.Logins {
			password, err := p.Sealer.Open(login.Password, control.LoginPurpose)
			if err != nil {
				return nil, err
			}
			r.passwords[string(password)] = to.Name
		}
	}
	return r, nil
}

// database describes the databases whose host name, or else whose password, is in the value of a variable or a file, as
// in "database db". It returns "" if there is none.
func (r *Resolver) database(key string, value cluster.Redacted) string {
	var names []string
	text := value.Reveal()
	for _, at := range wordRE().FindAllStringIndex(text, -1) {
		word := text[at[0]:at[1]]
		if name := r.databaseAt(word); name != "" {
			names = append(names, string(name))
		}
		// An alias such as "postgres" is also the name of a driver, a scheme or a user.
		isHost := strings.HasSuffix(text[:at[0]], "@") || at[0] == 0 && hostKeyRE().MatchString(key) && !strings.Contains(text, "://")
		if name := r.aliases[word]; name != "" && isHost {
			names = append(names, string(name))
		}
	}
	if len(names) == 0 {
		for password, name := range r.passwords {
			if strings.Contains(text, password) {
				names = append(names, string(name))
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return "database " + strings.Join(slices.Compact(names), " and ")
}

// databaseAt returns the database that has or had a private host name, or "". A destroyed one is known while it has a
// volume or backups.
func (r *Resolver) databaseAt(host string) cluster.AppName {
	label, private := strings.CutSuffix(host, ".internal")
	if !private {
		return ""
	}
	name, linked := r.hosts[host]
	if !linked {
		name = r.st.CurrentName(cluster.AppName(label))
	}
	if app, err := r.st.App(name); err == nil && app.Service != nil || err != nil && r.st.HasData(name) {
		return name
	}
	return ""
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

// endpoint returns a URL without its scheme and its options, which users edit.
func endpoint(url cluster.Redacted) string {
	text, _, _ := strings.Cut(url.Reveal(), "?")
	if _, rest, found := strings.Cut(text, "://"); found {
		return rest
	}
	return text
}
