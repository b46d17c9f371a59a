package compose

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

const (
	offerDatabase = `image: postgres:16-alpine, volumes: ["data:/var/lib/postgresql/data"],
      environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "${SERVICE_PASSWORD_DB}", POSTGRES_DB: orders}`
	offerClient = `environment: {URL: "postgres://shop:${SERVICE_PASSWORD_DB}@db:5432/orders?sslmode=disable"}`
)

func loadOffer(t *testing.T, o Options, web, db string) *Result {
	t.Helper()
	o.Name, o.Deployed.Offers = "shop", []string{"/mnt/big"}
	text := fmt.Sprintf("services:\n  web: {image: web, %s}\n  db: {%s}\n  cache: {image: redis}\nvolumes: {data: {}}\n", web, db)
	r, err := LoadText(t.Context(), o, []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func serviceIn(r *Result, name string) api.ProjectService {
	return r.Project.Services[slices.IndexFunc(r.Project.Services, func(s api.ProjectService) bool { return s.Name == name })]
}

func TestAnAcceptedOfferRewritesTheLogin(t *testing.T) {
	user, password, name := cluster.Reference("MANAGED_USER_DB"), cluster.Reference("MANAGED_PASSWORD_DB"), cluster.Reference("MANAGED_NAME_DB")
	for client, want := range map[string]map[string]string{
		offerClient: {"URL": "postgres://" + user + ":" + password + "@db:5432/" + name + "?sslmode=disable"},
		`environment: {DB_HOST: db, DB_USER: shop, DB_PASS: "${SERVICE_PASSWORD_DB}", DB_NAME: orders, QUEUE_NAME: orders}`: {
			"DB_HOST": "db", "DB_USER": user, "DB_PASS": password, "DB_NAME": name, "QUEUE_NAME": "orders"},
	} {
		offered := loadOffer(t, Options{}, client, offerDatabase)
		if !slices.Equal(offered.Offers, []string{"db"}) || serviceIn(offered, "db").Database != nil {
			t.Errorf("before it is accepted: offers %v, database %v", offered.Offers, serviceIn(offered, "db").Database)
		}
		r := loadOffer(t, Options{ManagedDatabases: true}, client, offerDatabase)
		db, web := serviceIn(r, "db"), serviceIn(r, "web")
		if len(r.Refusals) > 0 || db.Database == nil || db.Database.Version != "17" || db.Image != "" || db.Mounts != nil {
			t.Fatalf("refusals %v, db %+v", r.Refusals, db)
		}
		for key, value := range want {
			if got := web.Env[key].Reveal(); got != value {
				t.Errorf("%s is %q, want %q", key, got, value)
			}
		}
		if v := web.Variables["MANAGED_PASSWORD_DB"]; v.Kind != api.VariableDatabase || v.Service != "db" || !slices.Contains(web.DependsOn, "db") {
			t.Errorf("the password is %+v, and web depends on %v", v, web.DependsOn)
		}
	}
}

func TestNoOfferUnlessEveryLoginCanBeRewritten(t *testing.T) {
	database := func(old, changed string) string { return strings.Replace(offerDatabase, old, changed, 1) }
	for _, c := range []struct{ web, db, reason string }{
		{offerClient, database("postgres:16-alpine", "acme/postgres:16"), "not the official image"},
		{offerClient, database("16-alpine", "11"), "close to Postgres 11"},
		{offerClient, database(`"data:`, `"./init:/docker-entrypoint-initdb.d", "data:`), "mounts /docker-entrypoint-initdb.d"},
		{offerClient, database(`"data:`, `"/mnt/big/pg:`), "keeps its data in /mnt/big/pg"},
		{offerClient, offerDatabase + ", command: [postgres, -c, fsync=off]", "its own command"},
		{offerClient, database("POSTGRES_USER", "POSTGRES_HOST_AUTH_METHOD: trust, POSTGRES_USER"), "POSTGRES_HOST_AUTH_METHOD"},
		{offerClient + `, volumes: ["data:/backup"]`, offerDatabase, "mounts /var/lib/postgresql/data"},
		{strings.Replace(offerClient, "/orders", "/other", 1), offerDatabase, "URL of service web"},
		{`environment: {DB_HOST: db, DB_PASS: "${SERVICE_PASSWORD_DB}"}`, offerDatabase, "DB_HOST of service web"},
		{offerClient + `, command: [psql, -h, db]`, offerDatabase, "a command or a file of service web"},
		{"depends_on: [db]", database("${SERVICE_PASSWORD_DB}", "fixed"), "fixed password built in"},
		{"depends_on: [db]", offerDatabase, "no service has its login"},
	} {
		if r := loadOffer(t, Options{}, c.web, c.db); r.Offers != nil || r.Refusals != nil {
			t.Errorf("%s: offers %v, refusals %v", c.reason, r.Offers, r.Refusals)
		}
		r := loadOffer(t, Options{ManagedDatabases: true}, c.web, c.db)
		if len(r.Refusals) != 1 || !strings.Contains(r.Refusals[0].Text, c.reason) {
			t.Errorf("refusals %v, want %q", r.Refusals, c.reason)
		}
	}
}

func TestADeployedDatabaseKeepsItsKind(t *testing.T) {
	var app api.AppInfo
	app.Project = &cluster.ProjectMember{Name: "shop", Service: "db", Revision: cluster.NewestRevision(cluster.FeatureLevel)}
	r := loadOffer(t, Options{ManagedDatabases: true, Deployed: Deployed{Apps: []api.AppInfo{app}}}, offerClient, offerDatabase)
	if len(r.Refusals) != 1 || !strings.Contains(r.Refusals[0].Text, "its data would stay behind") {
		t.Errorf("a deployed image: %v", r.Refusals)
	}
	app.Service = &cluster.Service{Kind: "postgres", Version: "18"}
	r = loadOffer(t, Options{Deployed: Deployed{Apps: []api.AppInfo{app}}}, offerClient, offerDatabase)
	if db := serviceIn(r, "db").Database; db == nil || db.Version != "18" {
		t.Errorf("a deployed managed database became %+v", db)
	}
}

func TestOffersOfMySQLAndMongoDB(t *testing.T) {
	const mysql = `image: mysql:8.0, environment: {MYSQL_USER: shop, MYSQL_PASSWORD: "${SERVICE_PASSWORD_DB}", MYSQL_DATABASE: orders,
      MYSQL_ROOT_PASSWORD: "${SERVICE_PASSWORD_ROOT}"}`
	const mongo = `image: mongo:7, volumes: ["data:/data/db"],
      environment: {MONGO_INITDB_ROOT_USERNAME: shop, MONGO_INITDB_ROOT_PASSWORD: "${SERVICE_PASSWORD_DB}"}`
	const login, mysqlURL = "://shop:${SERVICE_PASSWORD_DB}@db", `URL: "mysql://shop:${SERVICE_PASSWORD_DB}@db/orders"`
	managed := "://" + cluster.Reference("MANAGED_USER_DB") + ":" + cluster.Reference("MANAGED_PASSWORD_DB") + "@db/"
	for _, c := range []struct{ db, env, want string }{
		{mysql, mysqlURL, "mysql 8.4 mysql" + managed + cluster.Reference("MANAGED_NAME_DB")},
		{mongo, `URL: "mongodb` + login + `/orders?authSource=admin"`,
			"mongodb 7.0 mongodb" + managed + "orders?authSource=admin&directConnection=true"},
		{mysql, mysqlURL + `, ADMIN: "${SERVICE_PASSWORD_ROOT}"`, "ADMIN of service web"},
		{strings.Replace(mysql, "8.0", "5.7", 1), mysqlURL, "close to MySQL 5"},
		{mongo, `DB_HOST: db, DB_USER: shop, DB_PASS: "${SERVICE_PASSWORD_DB}", DB_NAME: ""`, "DB_HOST of service web"},
	} {
		r := loadOffer(t, Options{ManagedDatabases: true}, "environment: {"+c.env+"}", c.db)
		got := fmt.Sprint(r.Refusals)
		if db := serviceIn(r, "db").Database; db != nil {
			got = db.Kind + " " + db.Version + " " + serviceIn(r, "web").Env["URL"].Reveal()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.env, got, c.want)
		}
	}
}

func TestAManagedImageOfMySQLIsMariaDBUnlessTheKindIsNamed(t *testing.T) {
	for db, want := range map[string]string{
		"image: mysql:8, x-paas: {managed: true}":            "mariadb ",
		"image: mysql:8, x-paas: {managed: {kind: mariadb}}": "mariadb ",
		"image: mysql:8, x-paas: {managed: {kind: mysql}}":   "mysql 8.4",
		"image: mongo:8, x-paas: {managed: true}":            "mongodb 8.0",
	} {
		if got := serviceIn(loadOffer(t, Options{}, "depends_on: [db]", db), "db").Database; got.Kind+" "+got.Version != want {
			t.Errorf("%s gives %+v, want %s", db, got, want)
		}
	}
}

func TestExtraFilesStayInTheProject(t *testing.T) {
	for _, name := range []string{"../x", "/etc/x", ".env", ""} {
		_, err := LoadText(t.Context(), Options{ExtraFiles: map[string]string{name: ""}}, []byte("services: {web: {image: x}}"), nil)
		if cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%q: %v", name, err)
		}
	}
}
