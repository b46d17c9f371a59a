//go:build e2e && faults

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// cancelKind has the commands that differ between the SQL kinds.
type cancelKind struct {
	name, kind, image string
	create, link      []string
	fromApp           string // runs its last argument from an app's container
	sessions          string // selects from the running statements; it ends with the column of their text
	sleep             string // a statement that takes 10 minutes
}

func cancelKinds() []cancelKind {
	postgres := cancelKind{name: "postgres", kind: "postgres", image: "postgres:17-trixie", fromApp: `psql $DATABASE_URL -Atqc`,
		sessions: "pg_stat_activity where state = 'active' and query", sleep: "select pg_sleep(600)"}
	pool := postgres
	pool.name, pool.create, pool.link = "pool", []string{"--extensions", "pgbouncer"}, []string{"--pool"}
	family := func(kind, image string) cancelKind {
		return cancelKind{name: kind, kind: kind, image: image,
			fromApp:  `p=${DATABASE_URL#*app:}; MYSQL_PWD=${p%@*} ` + kind + ` -h db.internal -u app app -BNe`,
			sessions: "information_schema.processlist where info", sleep: "update orders set id = sleep(600)"}
	}
	return []cancelKind{postgres, pool, family("mysql", "mysql:8.4"), family("mariadb", "mariadb:11.8")}
}

// TestFaultCancelledStatements cancels a migration that waits for a lock, and stops a command whose statement runs.
func TestFaultCancelledStatements(t *testing.T) {
	for _, k := range cancelKinds() {
		t.Run(k.name, func(t *testing.T) {
			b := cancelBed{newServiceHost(t), k}
			defer b.logsIfFailed("db")
			b.must(b.home, append([]string{"databases", "create", k.kind, "db"}, k.create...)...)
			b.newClient(k.image)
			b.must(b.home, append([]string{"link", "client", "db"}, k.link...)...)
			b.query("create table orders (id int); insert into orders values (1)")
			b.cancelMigration()

			stop := b.background(b.home, "run", "-a", "client", "--", "bash", "-c", k.fromApp+` "`+k.sleep+`"`)
			b.awaitTrue("the statement", time.Minute, func() bool { return b.runs(k.sleep) })
			stop()
			b.awaitEnd(k.sleep)
		})
	}
}

type cancelBed struct {
	*host
	cancelKind
}

func (b cancelBed) cancelMigration() {
	const migration = "alter table orders add secret text"
	hold := "begin; select * from orders; " + strings.Replace(b.sleep, "update orders set id =", "select", 1)
	release := b.background(b.home, "run", "-a", "client", "--", "bash", "-c", b.fromApp+` "`+hold+`"`)
	b.awaitTrue("the transaction", time.Minute, func() bool { return b.runs("%sleep(600)") })

	dir := b.t.TempDir()
	b.write(dir, "paas.toml", fmt.Sprintf("[build]\nimage = %q\n", b.image))
	b.write(dir, "Procfile", fmt.Sprintf("worker: sleep infinity\nrelease: %s %q\n", b.fromApp, migration))
	defer b.background(dir, "deploy", ".", "-a", "client")()
	var said string
	b.awaitTrue("the name of the blocker", 2*time.Minute, func() bool {
		said, _, _ = b.paas(b.home, "logs", "--source", "build", "-p", "release", "-a", "client")
		return strings.Contains(said, "blocked by session")
	})
	b.t.Logf("RESULT %s", said)
	if strings.Contains(said, "secret") || strings.Contains(said, "sleep(") {
		b.t.Error("the log shows a statement")
	}
	b.must(b.home, "deployments", "cancel", "-a", "client")
	b.awaitEnd(migration)
	if !b.runs("%sleep(600)") {
		b.t.Error("a statement whose client is connected was ended")
	}
	release()
	b.awaitEnd("%sleep(600)")
	b.equal("the table", b.query("select count(*) from information_schema.columns where table_name = 'orders'"), "1")
}

// background starts paas, and returns a function that kills it.
func (b cancelBed) background(dir string, args ...string) (stop func()) {
	cmd := b.command(b.t.Context(), b.bin, args...)
	cmd.Dir, cmd.Env = dir, b.env()
	if err := cmd.Start(); err != nil {
		b.t.Fatal(err)
	}
	return func() {
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()
	}
}

// query uses the link, because the console of MariaDB does not see the sessions of apps.
func (b cancelBed) query(sql string) string {
	return b.inClient(b.fromApp + ` "` + sql + `"`)
}

// runs reports whether a statement that matches a pattern of LIKE runs or waits.
func (b cancelBed) runs(pattern string) bool {
	return b.query("select count(*) from "+b.sessions+" like '"+pattern+"'") != "0"
}

func (b cancelBed) awaitEnd(pattern string) {
	began := time.Now()
	b.awaitTrue("the end of "+pattern, 30*time.Second, func() bool { return !b.runs(pattern) })
	b.t.Logf("RESULT %q ended after %v", pattern, time.Since(began).Round(100*time.Millisecond))
}
