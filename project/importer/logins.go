package importer

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"paas/cluster"
	"paas/services"
)

// login describes a database server that becomes a managed database, which has another user, password and name.
type login struct {
	service, kind string
	// hosts are the names of the old server, with a port if that tells it from another.
	hosts []string
	// passwords are its known passwords, and may include "".
	passwords []string
	database  Database
}

// use is a URL of a server, or a group of variables such as DB_HOST, DB_USER and DB_PASSWORD.
type use struct {
	// key is the variable with the URL or the host. url is nil for a group, and scheme includes a prefix such as "jdbc:".
	key, scheme string
	url         *url.URL
	// parts has the variable of a group for "USER", "PASSWORD", "NAME" and "PORT".
	parts                    map[string]string
	user, password, database string
	// hasPassword is set if the client can be given one.
	hasPassword bool
}

// partEndings has the endings of the variables that hold each part of a login.
var partEndings = map[string][]string{"USER": {"USER", "USERNAME", "USER_NAME"}, "PASSWORD": {"PASSWORD", "PASS", "PASSWD", "PWD"},
	"NAME": {"NAME", "DB", "DATABASE", "DBNAME", "DB_NAME", "DATABASE_NAME"}, "PORT": {"PORT"}}

var (
	urlRE = cluster.Pattern(`^((?:jdbc:)?[a-z][a-z0-9+]*)(://\S+)$`)
	// plainSchemeRE matches the schemes for which the URL of a link does as well.
	plainSchemeRE = cluster.Pattern(`^(postgres(ql)?|rediss?|mysql|mongodb)$`)
	// keptOptionRE matches the options of a URL that depend neither on the server nor on the login.
	keptOptionRE = cluster.Pattern(`^(schema|pool|connection_limit|pool_timeout|connect_timeout|` +
		`application_name|charset|encoding|parseTime|serverVersion)=[\w.-]+$`)
)

// uses finds the variables that name the server.
func (l login) uses(env map[string]string) (all []use) {
	isHost := func(address string) bool {
		name, _, _ := strings.Cut(address, ":")
		return slices.Contains(l.hosts, strings.ToLower(name)) || slices.Contains(l.hosts, address)
	}
	keys := slices.Sorted(maps.Keys(env))
	for _, key := range keys {
		if m := urlRE().FindStringSubmatch(env[key]); m != nil {
			if u, err := url.Parse("x" + m[2]); err == nil && isHost(u.Host) {
				password, _ := u.User.Password()
				all = append(all, use{key: key, scheme: m[1], url: u, user: u.User.Username(), password: password,
					database: strings.TrimPrefix(u.Path, "/"), hasPassword: true})
			}
		} else if m := hostKeyRE().FindStringSubmatch(key); m != nil && isHost(env[key]) {
			parts := partsOf(keys, m[1])
			all = append(all, use{key: key, parts: parts, user: env[parts["USER"]], password: env[parts["PASSWORD"]],
				database: env[parts["NAME"]], hasPassword: parts["PASSWORD"] != ""})
		}
	}
	// The usual variable decides which database is the main one, and gets the link.
	slices.SortStableFunc(all, func(a, b use) int { return cmp.Compare(len(a.key), len(b.key)) })
	if i := slices.IndexFunc(all, func(x use) bool { return x.key == "DATABASE_URL" }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	return all
}

// partsOf returns the variable with a prefix for each part of a login that has one.
func partsOf(keys []string, prefix string) map[string]string {
	parts := map[string]string{}
	for _, key := range keys {
		ending, ok := strings.CutPrefix(strings.ToUpper(key), strings.ToUpper(prefix))
		for part, endings := range partEndings {
			if ok && slices.Contains(endings, ending) {
				parts[part] = key
			}
		}
	}
	return parts
}

// variable returns the variable that paas provides for a part of the new login.
func (l login) variable(part string) string {
	return "SERVICE_DATABASE_" + part + "_" + variableName(l.service)
}

func (l login) reference(part string) string { return "${" + l.variable(part) + "}" }

// name returns the new name of a client's database. Those of Valkey and MongoDB keep theirs.
func (l login) name(old string) string {
	if l.kind == Valkey || l.kind == MongoDB {
		return literal(old)
	}
	if name, _ := l.database.TargetName(cmp.Or(old, l.database.Main)); name != services.MainDatabase {
		return literal(name)
	}
	return l.reference("NAME")
}

// rewriteURL returns the new form of a URL, and the names of the options that it has lost.
func (l login) rewriteURL(x use) (text string, lost []string) {
	var kept []string
	for option := range strings.SplitSeq(x.url.RawQuery, "&") {
		if name, _, _ := strings.Cut(option, "="); keptOptionRE().MatchString(option) {
			kept = append(kept, option)
		} else if name != "" && name != "sslmode" && name != "authSource" && name != "directConnection" && name != "password" && name != "user" {
			lost = append(lost, name)
		}
	}
	name := l.name(x.database)
	if plainSchemeRE().MatchString(x.scheme) && kept == nil && (name == l.reference("NAME") || l.kind == Valkey && cmp.Or(name, "0") == "0") {
		return l.reference("URL"), lost
	}
	address := l.reference("HOST") + ":" + l.reference("PORT")
	switch {
	case strings.HasPrefix(x.scheme, "jdbc:"):
		kept = append(kept, "user="+l.reference("USER"), "password="+l.reference("PASSWORD"))
	case l.kind == MongoDB:
		kept = append(kept, linkOptions(l.kind))
		fallthrough
	default:
		address = l.reference("USER") + ":" + l.reference("PASSWORD") + "@" + address
	}
	scheme := strings.Replace(x.scheme, "rediss", "redis", 1) // links are encrypted by the cluster
	return strings.TrimSuffix(scheme+"://"+address+"/"+name+"?"+strings.Join(kept, "&"), "?"), lost
}

// linkOptions returns the query in the URL of a kind of database.
func linkOptions(kind string) (query string) {
	if recipe, err := services.Find(kind); err == nil {
		_, query, _ = strings.Cut(recipe.URL, "?")
	}
	return query
}

// minPasswordLength is the length below which a password may occur in a text by chance.
const minPasswordLength = 9

// isIn reports whether text has a password of the old server.
func (l login) isIn(text string) bool {
	return slices.ContainsFunc(l.passwords, func(p string) bool { return len(p) >= minPasswordLength && strings.Contains(text, p) })
}

// addVariables gives a service its variables, with the logins of managed databases in place of the old ones.
func (b *builder) addVariables(service string, s *composeService, env map[string]string, logins []login) {
	env, s.Environment, s.Paas.Links = maps.Clone(env), map[string]string{}, map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(env)) {
		if key != "PORT" && cluster.ValidateConfigKey(key) != nil || !utf8.ValidString(env[key]) || strings.Contains(env[key], "\x00") {
			b.note(service, "the variable %.130q is left out, because its name is reserved or its name or value is not valid", key)
			delete(env, key)
		}
	}
	for _, l := range logins {
		b.addLogin(service, s, env, l)
	}
	for _, key := range slices.Sorted(maps.Keys(env)) {
		s.Environment[key] = b.hide(service, key, env[key])
		for _, l := range logins {
			if l.isIn(env[key]) {
				b.note(service, "%s still has the old password of %s; replace it with ${%s}", key, l.service, l.variable("PASSWORD"))
			}
		}
	}
}

// addLogin links a service to a managed database, and moves the variables that it rewrites from env to the service.
func (b *builder) addLogin(service string, s *composeService, env map[string]string, l login) {
	s.DependsOn, s.Paas.Links[l.service] = append(s.DependsOn, l.service), ""
	uses := l.uses(env)
	if len(uses) == 0 {
		b.note(service, "no variable has its login to %s in a known form; give it ${%s}", l.service, l.variable("URL"))
	}
	for _, x := range uses {
		if x.url != nil {
			text, lost := l.rewriteURL(x)
			delete(env, x.key)
			if text == l.reference("URL") && s.Paas.Links[l.service] == "" {
				s.Paas.Links[l.service] = x.key
			} else {
				s.Environment[x.key] = text
			}
			if len(lost) > 0 {
				b.note(service, "%s loses the options %.200s", x.key, strings.Join(lost, ", "))
			}
			continue
		}
		b.rewriteGroup(service, s, env, l, x)
	}
}

var databasePasswordRE = cluster.Pattern(`(?i)(POSTGRES|MYSQL|MARIADB|MONGO|DATABASE|DB|^PG).*PASS`)

// rewriteGroup rewrites the variables next to one with the host. If a part of the login is elsewhere, as in the
// database.yml of Rails, the service also gets DATABASE_URL, which such frameworks prefer.
func (b *builder) rewriteGroup(service string, s *composeService, env map[string]string, l login, x use) {
	for part, key := range x.parts {
		delete(env, key)
		if part == "NAME" {
			s.Environment[key] = l.name(x.database)
		} else {
			s.Environment[key] = l.reference(part)
		}
	}
	if x.hasPassword && (l.kind == Valkey || x.parts["USER"] != "" && x.parts["NAME"] != "") {
		return
	}
	for key, value := range env {
		if databasePasswordRE().MatchString(key) && value != "" && slices.Contains(l.passwords, value) {
			s.Environment[key] = l.reference("PASSWORD")
			delete(env, key)
		}
	}
	const usual = "DATABASE_URL"
	_, taken := env[usual]
	if !taken && l.kind != Valkey && s.Paas.Links[l.service] == "" && s.Environment[usual] == "" &&
		!slices.Contains(slices.Collect(maps.Values(s.Paas.Links)), usual) {
		s.Paas.Links[l.service] = usual
	}
	b.note(service, "%s names %s, but a part of the login is not in a variable next to it. Unless the app reads %s, "+
		"give it ${%s}, ${%s} and ${%s}, or import again with --keep-databases",
		x.key, l.service, usual, l.variable("USER"), l.variable("PASSWORD"), l.variable("NAME"))
}
