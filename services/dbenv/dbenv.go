package dbenv

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
)

// Setting is the variable that lists an app's groups, separated by commas. Source is the variable with the URL.
const Setting, Source = "DATABASE_VARIABLES", "DATABASE_URL"

// Group names variables that together describe one connection.
type Group string

// The groups of libpq, of Railway's and Docker's MySQL, of Laravel, and of the many apps that read DB_HOST and DB_NAME. The last
// needs cluster.LevelObservations.
const (
	Postgres Group = "pg"
	MySQL    Group = "mysql"
	Laravel  Group = "laravel"
	Common   Group = "db"
)

// Parse returns the groups in a value of Setting. It ignores other words, such as "off".
func Parse(setting string) (groups []Group) {
	for word := range strings.SplitSeq(strings.ToLower(setting), ",") {
		if g := Group(strings.TrimSpace(word)); g.Pattern() != "" && !slices.Contains(groups, g) {
			groups = append(groups, g)
		}
	}
	return groups
}

// Warnings returns a warning if variables have a value of Setting with a word that Parse ignores, other than "off".
func Warnings(variables map[string]cluster.Redacted) []string {
	for word := range strings.SplitSeq(strings.ToLower(variables[Setting].Reveal()), ",") {
		if word = strings.TrimSpace(word); word != "" && word != "off" && Group(word).Pattern() == "" {
			return []string{Setting + " has an unknown group, which is ignored; use pg, mysql, db, laravel or off"}
		}
	}
	return nil
}

// Pattern describes the group's variables for users, as in "PG*". It is "" for an unknown group.
func (g Group) Pattern() string {
	return map[Group]string{Postgres: "PG*", MySQL: "MYSQL*", Laravel: "DB_*", Common: "DB_*"}[g]
}

// connection is a parsed URL. driver is Laravel's name for its scheme.
type connection struct{ driver, url, host, port, user, password, name, sslMode string }

func parseURL(text string) (c connection, ok bool) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return c, false
	}
	c = connection{url: text, host: u.Hostname(), user: u.User.Username(), name: strings.TrimPrefix(u.Path, "/"),
		sslMode: u.Query().Get("sslmode")}
	c.password, _ = u.User.Password()
	switch u.Scheme {
	case "postgres", "postgresql":
		c.driver, c.port = "pgsql", cmp.Or(u.Port(), "5432")
	case "mysql", "mysql2", "mariadb":
		c.driver, c.port = "mysql", cmp.Or(u.Port(), "3306")
	default:
		return c, false
	}
	return c, !strings.Contains(c.url+c.host+c.user+c.password+c.name+c.sslMode, "\x00") // no environment can hold it
}

// address returns the variables that choose the database and the login. Empty ones, such as PGSERVICE, are
// never set; they are listed so that Own finds them.
func (g Group) address(c connection) map[string]string {
	switch g {
	case Postgres:
		return map[string]string{"PGHOST": c.host, "PGPORT": c.port, "PGUSER": c.user, "PGPASSWORD": c.password,
			"PGDATABASE": c.name, "PGHOSTADDR": "", "PGSERVICE": ""}
	case MySQL:
		return map[string]string{"MYSQL_URL": c.url,
			"MYSQLHOST": c.host, "MYSQLPORT": c.port, "MYSQLUSER": c.user, "MYSQLPASSWORD": c.password, "MYSQLDATABASE": c.name,
			"MYSQL_HOST": c.host, "MYSQL_PORT": c.port, "MYSQL_USER": c.user, "MYSQL_PASSWORD": c.password, "MYSQL_DATABASE": c.name}
	case Common:
		return map[string]string{"DB_HOST": c.host, "DB_PORT": c.port, "DB_USER": c.user, "DB_USERNAME": c.user,
			"DB_PASS": c.password, "DB_PASSWORD": c.password, "DB_NAME": c.name, "DB_DATABASE": c.name}
	}
	return map[string]string{"DB_URL": c.url, "DB_HOST": c.host, "DB_PORT": c.port, "DB_USERNAME": c.user,
		"DB_PASSWORD": c.password, "DB_DATABASE": c.name, "DB_SOCKET": ""}
}

// Own returns the variables of a group's address and login that config sets, sorted.
func Own[V any](g Group, config map[string]V) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g.address(connection{}))), func(key string) bool {
		_, set := config[key]
		return !set
	})
}

// Variables returns the variables to add to an app's config. A group for which the app has its Own variables is left out,
// so that the app never combines its own host with the password of another database.
func Variables(config map[string]cluster.Redacted) map[string]cluster.Redacted {
	c, ok := parseURL(config[Source].Reveal())
	if !ok {
		return nil
	}
	chosen := strings.Replace(cmp.Or(config["DB_CONNECTION"].Reveal(), c.driver), "mariadb", "mysql", 1)
	all := map[string]cluster.Redacted{}
	for _, g := range Parse(config[Setting].Reveal()) {
		values := g.address(c)
		switch {
		case len(Own(g, config)) > 0:
			continue
		case g == Postgres && c.driver == "pgsql":
			values["PGSSLMODE"] = c.sslMode
		case g == Laravel && c.driver == chosen:
			values["DB_CONNECTION"] = c.driver
		case g == MySQL && c.driver == "mysql", g == Common:
		default:
			continue
		}
		for key, value := range values {
			if _, set := config[key]; !set && value != "" {
				all[key] = cluster.Redacted(value)
			}
		}
	}
	return all
}
