package datarefs

import (
	"slices"
	"strings"

	"paas/cluster"
)

const privateSuffix = ".internal"

var (
	// wordRE matches anything that could be a host name, and its port.
	wordRE = cluster.Pattern(`([A-Za-z0-9_.-]+)(?::([0-9]+)\b)?`)
	// hostKeyRE matches the names of variables that usually hold a bare host name.
	hostKeyRE = cluster.Pattern(`(?i)host|server|addr`)
	// userSettingRE matches the user in a connection string of libpq, JDBC or .NET.
	userSettingRE = cluster.Pattern(`(?i)\b(?:user(?:name| id)?|uid) ?= ?['"]?([\w.-]+)`)
	// settingsRE matches the settings after an address, as in cache:6379,password=secret.
	settingsRE = cluster.Pattern(`(?s)[,; ]\w+=.*`)
	// anchorKeyRE matches the end of a name such as PGHOST or DB_PASSWORD, and siblingKeyRE the end of those next to it.
	anchorKeyRE  = cluster.Pattern(`(?i)(host_?(name)?|server|addr(ess)?|pass(word|wd)?|pwd?)$`)
	siblingKeyRE = cluster.Pattern(`(?i)^(?:(user_?(?:name)?|login)|(port)|(?:db|database)?_?name|database|db)$`)
)

// Convert returns values with a reference in place of each literal text that is a part of a database.
func (r *Resolver) Convert(values Values) Values {
	all := make(Values, len(values))
	for key, v := range values {
		all[key] = Value{pieces: r.convertText(key, v.Text(), v.references()), stored: v.stored}
	}
	for _, t := range r.targets {
		t.convertSiblings(all)
	}
	return all
}

// convertText splits a text at the references that it has already, and at the parts of databases between them.
func (r *Resolver) convertText(key string, text cluster.Redacted, known []cluster.LinkReference) []piece {
	found := r.findHosts(key, text.Reveal())
	var others []cluster.LinkReference
	for _, t := range r.targets {
		logins := t.findLogins(text.Reveal())
		if logins == nil {
			continue
		}
		if url, equal := t.match(text, t.preferred(key, cluster.PartDirectURL, cluster.PartURL)...); equal && known == nil {
			return []piece{url}
		}
		// Both databases of a major upgrade have the same logins, so the one whose host is in the text comes first.
		if slices.ContainsFunc(found, func(ref cluster.LinkReference) bool { return ref.To.Host == t.link.Host }) {
			found = append(found, logins...)
		} else {
			others = append(others, logins...)
		}
	}
	found = slices.Concat(known, slices.DeleteFunc(append(found, others...), func(ref cluster.LinkReference) bool {
		return slices.ContainsFunc(known, func(k cluster.LinkReference) bool { return ref.Start < k.End && k.Start < ref.End })
	}))
	slices.SortStableFunc(found, func(a, b cluster.LinkReference) int { return a.Start - b.Start })
	return decode(text, cluster.Secret{Links: found}).rewrite(func(p *piece) {
		p.implied = r.targetAt(p.to.Host) == nil && !slices.ContainsFunc(known, func(k cluster.LinkReference) bool { return k.To == p.to })
	}).pieces
}

// preferred orders two parts that are equal without a pool. Only the link's own variables follow it into a later pool.
func (t *target) preferred(key string, direct, pooled cluster.Part) []cluster.Part {
	if slices.Contains(t.link.Variables(), key) {
		return []cluster.Part{pooled, direct}
	}
	return []cluster.Part{direct, pooled}
}

// match returns the first of parts that equals text.
func (t *target) match(text cluster.Redacted, parts ...cluster.Part) (_ piece, equal bool) {
	for _, database := range append([]string{""}, t.link.Databases...) {
		for _, part := range parts {
			for _, l := range t.logins {
				if p := t.resolveFor(l, database, part); p.text == text {
					return p, true
				}
			}
		}
	}
	return piece{}, false
}

// findLogins returns the passwords of t in a text, and the users that come with them.
func (t *target) findLogins(text string) (found []cluster.LinkReference) {
	mark := func(part cluster.Part, start, length int) {
		found = append(found, cluster.LinkReference{To: cluster.LinkPart{Host: t.link.Host, Part: part}, Start: start, End: start + length})
	}
	for _, l := range t.logins {
		if !strings.Contains(text, l.password) {
			continue
		}
		at, around := 0, strings.Split(text, l.password)
		for _, before := range around[:len(around)-1] {
			at += len(before)
			if strings.HasSuffix(before, l.user+":") {
				mark(cluster.PartUser, at-len(l.user)-1, len(l.user))
			}
			mark(cluster.PartPassword, at, len(l.password))
			at += len(l.password)
		}
		for _, m := range userSettingRE().FindAllStringSubmatchIndex(text, -1) {
			if text[m[2]:m[3]] == l.user {
				mark(cluster.PartUser, m[2], len(l.user))
			}
		}
	}
	return found
}

// findHosts returns the host names of databases in a text, and the ports that follow them.
func (r *Resolver) findHosts(key, text string) (found []cluster.LinkReference) {
	bare := r.app.Project != nil && hostKeyRE().MatchString(key) && !strings.Contains(text, "://")
	if !bare && !strings.Contains(text, privateSuffix) && !strings.Contains(text, "@") {
		return nil
	}
	for _, m := range wordRE().FindAllStringSubmatchIndex(text, -1) {
		word := text[m[2]:m[3]]
		host := r.databaseAt(cluster.Hostname(word))
		// An alias such as "postgres" is also the name of a driver, a scheme or a user.
		if host == "" && (strings.HasSuffix(text[:m[2]], "@") || m[2] == 0 && bare) {
			host = r.databaseWithAlias(word)
		}
		if host == "" {
			continue
		}
		found = append(found, cluster.LinkReference{To: cluster.LinkPart{Host: host, Part: cluster.PartHost}, Start: m[2], End: m[3]})
		if t := r.targetAt(host); t != nil && m[4] >= 0 {
			if port, equal := t.match(cluster.Redacted(text[m[4]:m[5]]), t.preferred(key, cluster.PartDirectPort, cluster.PartPort)...); equal {
				found = append(found, cluster.LinkReference{To: port.to, Start: m[4], End: m[5]})
			}
		}
	}
	return found
}

// databaseAt returns the host of the link to the database that has or had a private host name, or "". Without a link, it
// returns that name. A destroyed database is known while it has a volume or backups.
func (r *Resolver) databaseAt(host cluster.Hostname) cluster.Hostname {
	if !strings.HasSuffix(string(host), privateSuffix) {
		return ""
	}
	name := r.nameAt(host)
	if app := r.st.LookupApp(name); app != nil && app.Service == nil || app == nil && !r.st.HasData(name) {
		return ""
	}
	if l, linked := r.app.LinkTo(name); linked {
		return l.Host
	}
	return host
}

func (r *Resolver) databaseWithAlias(alias string) cluster.Hostname {
	for _, t := range r.targets {
		if r.app.SameProject(t.db) && slices.Contains(t.db.Project.Aliases, alias) {
			return t.link.Host
		}
	}
	return ""
}

// convertSiblings converts the user, the port and the name of t. Values such as app and 5432 could mean anything, so
// PGUSER is a reference only while PGHOST or PGPASSWORD is one.
func (t *target) convertSiblings(all Values) {
	prefixes := map[string]bool{}
	for key, v := range all {
		if v.isSeparate(t.link.Host) && anchorKeyRE().MatchString(key) {
			prefixes[anchorKeyRE().ReplaceAllString(key, "")] = true
		}
	}
	if len(prefixes) == 0 {
		return
	}
	for key, v := range all {
		if len(v.pieces) != 1 || v.Parts() != nil {
			continue
		}
		for i := range key {
			if !prefixes[key[:i]] {
				continue
			}
			if p, equal := t.matchSibling(key[i:], v.Text()); equal {
				p.implied = true
				all[key] = Value{pieces: []piece{p}, stored: v.stored}
			}
		}
	}
}

// matchSibling compares text with the part that the end of a variable's name stands for.
func (t *target) matchSibling(suffix string, text cluster.Redacted) (_ piece, equal bool) {
	switch m := siblingKeyRE().FindStringSubmatch(suffix); {
	case m == nil:
		return piece{}, false
	case m[1] != "":
		return t.resolveFor(login{user: text.Reveal()}, "", cluster.PartUser), slices.Contains(t.recipe.Users, text.Reveal())
	case m[2] != "":
		return t.match(text, cluster.PartDirectPort, cluster.PartPort)
	}
	return t.match(text, cluster.PartName)
}

// isSeparate reports whether a value has only one of a link's host and password, so that it needs other variables.
func (v Value) isSeparate(host cluster.Hostname) bool {
	return v.has(host, cluster.PartHost) != v.has(host, cluster.PartPassword)
}

// leadsTo reports whether a value has the address of a link, which may be one to an app.
func (r *Resolver) leadsTo(v Value, l cluster.Link) bool {
	if v.has(l.Host, cluster.PartHost) {
		return true
	}
	to := r.st.LookupApp(l.To)
	return to != nil && r.app.SameProject(to) && slices.Contains(to.Project.Aliases, string(hostOf(v))) ||
		slices.ContainsFunc(wordRE().FindAllStringSubmatch(v.Text().Reveal(), -1), func(m []string) bool { return m[1] == string(l.Host) })
}

// hostOf returns the host of a URL or an address. It does not use url.Parse, which refuses passwords that drivers accept.
func hostOf(v Value) cluster.Hostname {
	address := endpoint(v)
	if !isURL(v) {
		address = settingsRE().ReplaceAllString(address, "")
	}
	authority, _, _ := strings.Cut(address, "/")
	host, _, _ := strings.Cut(wordRE().FindString(address[strings.LastIndex(authority, "@")+1:]), ":")
	return cluster.Hostname(host)
}

// endpoint returns a URL without its scheme and its options, which users edit.
func endpoint(v Value) string {
	text, _, _ := strings.Cut(v.Text().Reveal(), "?")
	if _, rest, found := strings.Cut(text, "://"); found {
		return rest
	}
	return text
}
