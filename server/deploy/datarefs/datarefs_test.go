package datarefs

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/services"
)

// withLinks returns the Resolver of an app whose link to old was replaced by one to db. The database gone was destroyed.
func withLinks() *Resolver {
	app := &cluster.App{Name: "blog", Project: &cluster.ProjectMember{Name: "site"}, Links: []cluster.Link{{To: "old", Host: "old.internal"},
		{To: "db", Host: "db.internal", Variable: "DATABASE_URL", Databases: []string{"queue"}}}}
	d := new(cluster.State).Draft(1)
	d.PutApp(cluster.App{Name: "old", Service: &cluster.Service{}})
	d.PutApp(cluster.App{Name: "db", Service: &cluster.Service{}, Project: &cluster.ProjectMember{Name: "site", Aliases: []string{"postgres"}}})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "gone"})
	d.PutRelease(cluster.Release{App: "blog", Version: 2, Origin: &cluster.Origin{Generated: map[string]string{"SECRET": "secret"}}})
	r := &Resolver{st: d.State(), app: app}
	recipe, _ := services.Find("postgres")
	for i, password := range []string{"former", "hunter2"} {
		l := app.Links[i]
		r.targets = append(r.targets, &target{link: l, db: r.st.LookupApp(l.To), recipe: recipe, logins: []login{{"app", password}}})
	}
	return r
}

func converted(key string, text cluster.Redacted) Value {
	return withLinks().Convert(Values{key: Literal(text)})[key]
}

// asTemplate shows the references of a value.
func asTemplate(v Value) string {
	return v.Format(func(to cluster.LinkPart, _ cluster.Redacted) cluster.Redacted {
		return cluster.Redacted("${" + strings.TrimSuffix(string(to.Host), "internal") + to.Selector() + "}")
	}).Reveal()
}

func TestPastedPartsBecomeReferences(t *testing.T) {
	const url = "postgresql://app:hunter2@db.internal:5432/app"
	cases := map[string][2]string{
		"DATABASE_URL": {url + "?sslmode=disable", "${db.url}"},
		"DIRECT_URL":   {url + "?sslmode=disable", "${db.direct_url}"},
		"JOBS":         {url + "_queue?sslmode=disable", "${db.queue.direct_url}"},
		"EDITED":       {url + "?pool=3", "postgresql://${db.user}:${db.password}@${db.host}:${db.direct_port}/app?pool=3"},
		"DOTNET":       {"Host=db.internal;Username=app;Password=hunter2", "Host=${db.host};Username=${db.user};Password=${db.password}"},
		"READER":       {"postgres://reader:own@postgres/app", "postgres://reader:own@${db.host}/app"},
		"PGHOST":       {"db.internal", "${db.host}"},
		"PGUSER":       {"app", "${db.user}"},
		"PGPORT":       {"5432", "${db.direct_port}"},
		"PGDATABASE":   {"app", "${db.name}"},
		"OLD_PASSWORD": {"former", "${old.password}"},
		"OLD_USERNAME": {"app", "${old.user}"},
		"PGAPPNAME":    {"app", "app"},
		"SMTP_USER":    {"app", "app"},
		"DRIVER":       {"postgres", "postgres"},
		"OTHER":        {"mydb.internal db.internal.example.org", "mydb.internal db.internal.example.org"},
	}
	values := Values{}
	for key, c := range cases {
		values[key] = Literal(cluster.Redacted(c[0]))
	}
	for key, v := range withLinks().Convert(values) {
		if got := asTemplate(v); got != cases[key][1] {
			t.Errorf("%s became %s", key, got)
		}
	}
}

func FuzzConversionKeepsTheTextAndMarksEachPassword(f *testing.F) {
	f.Add("postgres://app:hunter2@db.internal:5432/app")
	f.Add("user=app password=hunter2hunter2 host=old.internal")
	f.Fuzz(func(t *testing.T, text string) {
		v := converted("DB_HOST", cluster.Redacted(text))
		stored := withLinks().Convert(Values{"DB_HOST": decode(v.Text(), cluster.Secret{Links: v.references()})})["DB_HOST"]
		if v.Text().Reveal() != text || strings.Contains(asTemplate(v), "hunter2") || !stored.Equal(v) {
			t.Errorf("got %q, and after storing it %q", asTemplate(v), asTemplate(stored))
		}
	})
}

func TestALoginInSeparateVariablesDoesNotReturnInPart(t *testing.T) {
	r := withLinks()
	now := r.Convert(Values{"PGUSER": Literal("app"), "PGPASSWORD": Literal("hunter2"), "MODE": Literal("b")})
	then := r.Convert(Values{"PGUSER": Literal("app2"), "PGPASSWORD": Literal("revoked"), "MODE": Literal("a")})
	reasons := map[string]string{}
	for key := range now {
		reasons[key] = r.reasonToKeep(1, key, now[key], then[key])
	}
	r.keepTogether(reasons, now, then)
	if reasons["PGUSER"] == "" || reasons["PGPASSWORD"] == "" || reasons["MODE"] != "" {
		t.Errorf("the reasons are %q", reasons)
	}
}

func TestARollbackKeepsTheVariablesThatChooseData(t *testing.T) {
	const db, old = "postgres://app:hunter2@db.internal/app", "postgres://app:x@old.internal/app"
	for _, c := range []struct {
		key       string
		now, then cluster.Redacted
		kept      bool
	}{
		{"DATABASE_URL", db, old, true},
		{"DATABASE_URL", db, "", true},
		{"DATABASE_URL", db, "postgres://db.example.com/app", true},
		{"DATABASE_URL", "", old, true},
		{"QUEUE_DATABASE_URL", db + "_queue", "", true},
		{"DATABASE_URL", db + "?pool=0", db, false},
		{"DATABASE_URL", "", db, false},
		{"DB_HOST", "db.internal", "old.internal", true},
		{"DB_HOST", "postgres:5432", "other", true},
		{"DB_PASSWORD", "hunter2", "x", true},
		{"COPY", "", old, true},
		{"COPY", "", "redis://gone.internal", true},
		{"COPY", "", db, false},
		{"COPY", db, "", false},
		{"DRIVER", "postgres", "pgx", false},
		{"VAULT", "vault.internal", "keys.internal", false},
		{"SECRET", "random", "", true},
		{"SECRET", "random", "earlier", false},
	} {
		if reason := withLinks().reasonToKeep(1, c.key, converted(c.key, c.now), converted(c.key, c.then)); (reason != "") != c.kept {
			t.Errorf("%s from %q to %q: the reason to keep it is %q", c.key, c.now.Reveal(), c.then.Reveal(), reason)
		}
	}
}

func TestNoReferenceIsStoredWhileAServerIsOlder(t *testing.T) {
	if s := withLinks().Mark(cluster.Secret{}, converted("PGHOST", "db.internal")); s.Links != nil {
		t.Errorf("got %v", s.Links)
	}
}
