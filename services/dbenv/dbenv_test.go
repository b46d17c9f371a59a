package dbenv

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestGroupsAreDerivedUnlessTheAppHasItsOwn(t *testing.T) {
	const pg, my = "postgresql://u:p%40@db:6432/app?sslmode=require", "mysql://u:p@db/app"
	for _, c := range []struct{ setting, url, own, want string }{
		{"pg", pg, "", "PGHOST=db PGPORT=6432 PGUSER=u PGPASSWORD=p@ PGDATABASE=app PGSSLMODE=require DB_HOST="},
		{"pg", pg, "PGSSLMODE=disable", "PGHOST=db PGSSLMODE="},
		{"pg, laravel", pg, "PGHOST=other", "PGHOST= PGPASSWORD= DB_CONNECTION=pgsql DB_URL=" + pg},
		{"pg,mysql", my, "", "PGHOST= MYSQLHOST=db MYSQL_PORT=3306 MYSQL_URL=" + my},
		{"laravel", my, "DB_CONNECTION=mariadb", "DB_CONNECTION= DB_USERNAME=u"},
		{"laravel", pg, "DB_CONNECTION=sqlite", "DB_URL= DB_DATABASE="},
		{"laravel", pg, "DB_DATABASE=/data/app.sqlite", "DB_URL= DB_CONNECTION="},
		{"laravel", "redis://db", "", "DB_URL="},
		{"off", pg, "", "PGHOST= DB_URL="},
	} {
		key, value, _ := strings.Cut(c.own, "=")
		got := Variables(map[string]cluster.Redacted{Setting: cluster.Redacted(c.setting), Source: cluster.Redacted(c.url),
			key: cluster.Redacted(value)})
		for pair := range strings.FieldsSeq(c.want) {
			if key, want, _ := strings.Cut(pair, "="); got[key].Reveal() != want {
				t.Errorf("%+v: %s is %q", c, key, got[key].Reveal())
			}
		}
	}
}

func FuzzVariables(f *testing.F) {
	f.Add("pg,laravel", "postgres://u:p@db/a%00")
	f.Fuzz(func(t *testing.T, setting, url string) {
		for key, value := range Variables(map[string]cluster.Redacted{Setting: cluster.Redacted(setting), Source: cluster.Redacted(url)}) {
			if strings.Contains(value.Reveal(), "\x00") {
				t.Errorf("%s has a null byte", key)
			}
		}
	})
}
