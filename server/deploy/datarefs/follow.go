package datarefs

import (
	"slices"
	"strings"

	"paas/cluster"
)

// Replaced returns the link that a link to db replaces if it takes over a variable. have are the app's variables. A
// database of another kind replaces none, because the values would not suit it.
func (r *Resolver) Replaced(have Values, variable string, db *cluster.App) (_ cluster.Link, found bool) {
	for _, t := range r.targets {
		holds := t.link.Variable == variable || t.link.Variable == "" && variable == t.recipe.Variable && have[variable].Uses(t.link.Host)
		if holds && t.db.Name != db.Name && db.Service != nil && t.db.Service.Kind == db.Service.Kind {
			return t.link, true
		}
	}
	return cluster.Link{}, false
}

// Move returns the values that change if their references to the link at from lead to the one at to. The hosts may be
// equal, for values of another app. The caller checks that the app may have that database.
func (r *Resolver) Move(values Values, from, to cluster.Hostname) Values {
	t := r.targetAt(to)
	return values.rewrite(func(p *piece) {
		if t != nil && p.to.Host == from {
			t.refill(p)
		}
	})
}

// FilesLeftAt returns the mounted files of the current release that Move would have to change, sorted. A file that names
// the database at to already is meant to have both.
func (r *Resolver) FilesLeftAt(from, to cluster.Hostname) ([]string, error) {
	current, err := r.st.Release(r.app.Name, r.app.Current)
	if err != nil {
		return nil, nil // an app without a release has no files
	}
	files, err := r.valuesOf(&cluster.Release{Files: current.Files})
	var paths []string
	for path, moved := range r.Move(files, from, to) {
		if moved.Text() != files[path].Text() && !files[path].has(to, cluster.PartHost) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths, err
}

func (t *target) refill(p *piece) {
	next := t.resolve(p.to.Database, p.to.Part)
	p.text, p.to = next.text, next.to
}

// Refresh returns the values that change because the link at host has gained or lost its pool, or because the password
// has changed while the app had no link. The caller checks that the app may have that database.
func (r *Resolver) Refresh(values Values, host cluster.Hostname) Values {
	t := r.targetAt(host)
	for _, v := range values {
		if r.revoked(v, host) {
			return r.Move(values, host, host)
		}
	}
	return values.rewrite(func(p *piece) {
		if t != nil && p.to.Host == host && (p.to.Part == cluster.PartURL || p.to.Part == cluster.PartPort) {
			t.refill(p)
		}
	})
}

// revoked reports whether a value has a password that the linked database at host no longer accepts.
func (r *Resolver) revoked(v Value, host cluster.Hostname) bool {
	t := r.targetAt(host)
	return t != nil && slices.ContainsFunc(v.pieces, func(p piece) bool {
		return p.to.Host == host && p.to.Part.Includes(cluster.PartPassword) && !t.accepts(p)
	})
}

// Rotate returns the values that change if they get the newest login of a database in place of its other one. A password
// that was revoked earlier is not renewed. incomplete names a variable that has the old password without a reference to
// its user, which changes too.
func (r *Resolver) Rotate(values Values, database cluster.AppName) (changed Values, incomplete string) {
	l, _ := r.app.LinkTo(database)
	t := r.targetAt(l.Host)
	if t == nil || len(t.logins) < 2 {
		return nil, ""
	}
	next, old := t.logins[0], t.logins[1]
	renew := strings.NewReplacer(old.inURL(), next.inURL(), old.password, next.password)
	changed = values.rewrite(func(p *piece) {
		if p.to.Host == l.Host && p.to.Part == cluster.PartUser {
			t.refill(p)
		} else if p.to.Host == l.Host { // a URL keeps its options
			p.text = cluster.Redacted(renew.Replace(p.text.Reveal()))
		}
	})
	users, passwords := 0, []string{}
	for key, v := range values {
		_, renewed := changed[key]
		if user, password := v.has(l.Host, cluster.PartUser), v.has(l.Host, cluster.PartPassword); user && !password {
			users++
		} else if password && !user && renewed {
			passwords = append(passwords, key)
		}
	}
	if old.user != next.user && len(passwords) > users {
		incomplete = slices.Min(passwords)
	}
	return changed, incomplete
}

// AlignUsers returns the values that have a user name from before a rotation, with the current one. A Compose file may
// state the user literally, next to a reference to the password.
func (r *Resolver) AlignUsers(values Values) Values {
	return values.rewrite(func(p *piece) {
		if t := r.targetAt(p.to.Host); t != nil && p.implied && p.to.Part == cluster.PartUser && len(t.logins) == 1 {
			t.refill(p)
		}
	})
}
