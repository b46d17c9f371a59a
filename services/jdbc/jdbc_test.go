package jdbc

import (
	"maps"
	"strings"
	"testing"

	"paas/cluster"
)

type config = map[string]cluster.Redacted

func TestVariablesFollowTheURL(t *testing.T) {
	for url, want := range map[cluster.Redacted]struct{ spring, jdbc, password cluster.Redacted }{
		"postgresql://app:pw@db.internal:5432/app": {"jdbc:postgresql://db.internal:5432/app",
			"jdbc:postgresql://db.internal:5432/app?password=pw&user=app", "pw"},
		"postgres://app:p%26w@[::1]/shop?sslmode=disable": {"jdbc:postgresql://[::1]/shop?sslmode=disable",
			"jdbc:postgresql://[::1]/shop?password=p%26w&sslmode=disable&user=app", "p&w"},
		"mysql://app:pw@db.internal:3306/app": {"jdbc:mysql://db.internal:3306/app?permitMysqlScheme=true",
			"jdbc:mysql://db.internal:3306/app?password=pw&permitMysqlScheme=true&user=app", "pw"},
		"mariadb://app:pw@db/app": {"jdbc:mariadb://db/app", "jdbc:mariadb://db/app?password=pw&user=app", "pw"},
	} {
		got := Variables(config{Source: "OTHER_URL", "OTHER_URL": url})
		if !maps.Equal(got, config{
			"JDBC_DATABASE_URL": want.jdbc, "JDBC_DATABASE_USERNAME": "app", "JDBC_DATABASE_PASSWORD": want.password,
			"SPRING_DATASOURCE_URL": want.spring, "SPRING_DATASOURCE_USERNAME": "app", "SPRING_DATASOURCE_PASSWORD": want.password,
		}) {
			t.Errorf("%s gives %s and %s", url.Reveal(), got["JDBC_DATABASE_URL"].Reveal(), got["SPRING_DATASOURCE_URL"].Reveal())
		}
	}
}

func TestNothingIsDerivedWithoutAnSQLURL(t *testing.T) {
	const url = "postgresql://app:pw@db.internal:5432/app"
	for i, c := range []config{
		{DefaultSource: url}, {Source: "off", DefaultSource: url}, {Source: DefaultSource},
		{Source: DefaultSource, DefaultSource: "redis://kv.internal"}, {Source: DefaultSource, DefaultSource: "jdbc:" + url},
	} {
		if got := Variables(c); len(got) > 0 {
			t.Errorf("config %d gives %v", i, got)
		}
	}
}

func TestTheAppsOwnVariableReplacesItsGroup(t *testing.T) {
	got := Variables(config{Source: DefaultSource, DefaultSource: "postgresql://app:pw@db/app", "SPRING_DATASOURCE_URL": "jdbc:h2:mem:"})
	if len(got) != 3 || got["JDBC_DATABASE_PASSWORD"] != "pw" {
		t.Errorf("got %v", got)
	}
}

func FuzzVariables(f *testing.F) {
	f.Add("postgresql://app:pw@db.internal:5432/app?sslmode=disable")
	f.Add("mysql://db")
	f.Add("mysql://app:%00@db")
	f.Fuzz(func(t *testing.T, url string) {
		for key, value := range Variables(config{Source: DefaultSource, DefaultSource: cluster.Redacted(url)}) {
			if strings.HasSuffix(key, "_URL") && !strings.HasPrefix(value.Reveal(), "jdbc:") || strings.Contains(value.Reveal(), "\x00") {
				t.Errorf("%s is %q", key, value.Reveal())
			}
		}
	})
}
