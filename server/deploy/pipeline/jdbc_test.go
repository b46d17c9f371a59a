package pipeline

import (
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/services/jdbc"
)

func TestOnlyJavaAppsWithoutTheirOwnSettingsGetJDBCVariables(t *testing.T) {
	with := func(key string) map[string]cluster.Secret { return map[string]cluster.Secret{key: {}} }
	for name, c := range map[string]struct {
		method string
		level  int
		app    cluster.App
		want   cluster.Redacted
	}{
		"linked before its first deploy": {"java", 4, cluster.App{Config: with("DATABASE_URL")}, "DATABASE_URL"},
		"not linked yet":                 {"java", 4, cluster.App{Current: 1}, "DATABASE_URL"},
		"runs with a database":           {"java", 4, cluster.App{Current: 1, Config: with("DATABASE_URL")}, ""},
		"has chosen":                     {"java", 4, cluster.App{Config: with(jdbc.Source)}, ""},
		"older servers":                  {"java", 3, cluster.App{}, ""},
		"another language":               {"node", 4, cluster.App{}, ""},
	} {
		d := new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{FeatureLevel: c.level})
		made := &builder.Result{Method: c.method}
		addJDBCDefault(d.State(), control.NewReport(nil), &c.app, made)
		if made.Env[jdbc.Source] != c.want {
			t.Errorf("%s: got %q", name, made.Env[jdbc.Source].Reveal())
		}
	}
}
