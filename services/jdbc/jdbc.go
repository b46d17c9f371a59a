package jdbc

import (
	"net/url"
	"strings"

	"paas/cluster"
)

// Source is the config variable that names the variable with the URL. Detected Java apps get DefaultSource.
const Source, DefaultSource = "JDBC_SOURCE", "DATABASE_URL"

// Variables returns the variables to add to an app's config; none unless Source leads to a URL of Postgres, MySQL or
// MariaDB. The names are Heroku's. A group of which the app sets one variable is left out, so that the app never
// combines its own URL with the password of another database.
func Variables(config map[string]cluster.Redacted) map[string]cluster.Redacted {
	u, err := url.Parse(config[config[Source].Reveal()].Reveal())
	if err != nil || u.Host == "" {
		return nil
	}
	user, query := u.User, u.Query()
	switch u.Scheme {
	case "postgres", "postgresql":
		u.Scheme = "postgresql"
	case "mysql":
		query.Set("permitMysqlScheme", "true") // MariaDB's driver needs it, and MySQL's ignores it
	case "mariadb":
	default:
		return nil
	}
	u.User, u.RawQuery = nil, query.Encode()
	withoutLogin := "jdbc:" + u.String()
	password, _ := user.Password()
	if strings.Contains(user.Username()+password, "\x00") { // no environment can hold it
		return nil
	}
	if user != nil { // DriverManager.getConnection(url) has no other way to get them
		query.Set("user", user.Username())
		query.Set("password", password)
	}
	u.RawQuery = query.Encode()
	all := map[string]cluster.Redacted{}
	for prefix, address := range map[string]string{"JDBC_DATABASE_": "jdbc:" + u.String(), "SPRING_DATASOURCE_": withoutLogin} {
		if config[prefix+"URL"]+config[prefix+"USERNAME"]+config[prefix+"PASSWORD"] == "" {
			all[prefix+"URL"] = cluster.Redacted(address)
			all[prefix+"USERNAME"] = cluster.Redacted(user.Username())
			all[prefix+"PASSWORD"] = cluster.Redacted(password)
		}
	}
	return all
}
