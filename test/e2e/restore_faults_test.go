//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"
)

// TestFaultRestoreInPlace restores the databases and the volume of a project, and applies its unchanged file again.
func TestFaultRestoreInPlace(t *testing.T) {
	h := newServiceHost(t)
	defer h.logsIfFailed("shop-db")
	const url, file = "https://shop-web.localhost/", `name: shop
services:
  web: {image: busybox, command: httpd -f -p 8080 -h /data, init: true, ports: ["8080"], depends_on: [db, kv], volumes: ["data:/data"]}
  db: {image: "postgres:17", x-paas: {managed: {plan: tiny}}}
  kv: {image: "valkey/valkey:8", x-paas: {managed: {plan: tiny}}}
`
	h.write(h.home, "compose.yaml", file)
	h.must(h.home, "apply", "--yes")
	h.sql("shop-db", "create table t as select 'none' v")
	write := func(text string) {
		h.sql("shop-db", "update t set v = '"+text+"'")
		h.must(h.home, "databases", "console", "shop-kv", "--", "set", "v", text)
		h.must(h.home, "exec", "-a", "shop-web", "web", "--", "sh", "-c", "echo "+text+" >/data/index.html")
	}
	want := func(text string) {
		t.Helper()
		contains(t, "Postgres", h.sql("shop-db", "select v from t"), text)
		contains(t, "Valkey", h.must(h.home, "databases", "console", "shop-kv", "--", "get", "v"), text)
		h.serves(url, text)
	}
	run := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			h.must(h.home, strings.Fields(line)...)
		}
	}
	write("good")
	run("databases backup shop-db", "databases backup shop-kv", "volumes backup data -a shop-web")
	moment := nextSecond()
	write("damaged")
	run("apps create jobs --no-remote", "link jobs shop-db --databases queue")
	h.must(h.home, "databases", "restore", "shop-db", "--in-place", "--yes", "--to", moment)
	run("databases restore shop-kv --in-place --yes", "volumes restore data --in-place --yes -a shop-web")
	contains(t, "the next apply", h.must(h.home, "apply", "--yes"), "No changes")
	want("good")
	contains(t, "the databases", h.sql("shop-db", "select datname from pg_database"), "app_queue")
	h.must(h.home, "databases", "backup", "shop-db")
	h.must(h.home, "databases", "backup", "shop-db", "--verify")

	run("databases restore shop-db --in-place --yes --from postgres-17-old", "databases restore shop-kv --in-place --yes --from valkey-8-old",
		"volumes restore data --in-place --yes --from data-old -a shop-web")
	want("damaged")
	h.must(h.home, "databases", "restore", "shop-db", "--in-place", "--yes", "--to", moment)
	contains(t, "Postgres, from the backups before both restores", h.sql("shop-db", "select v from t"), "good")

	h.write(h.home, "compose.yaml", strings.Replace(file, "data:/data", "data-old-2:/data", 1))
	h.fails("moves /data of shop-web from volume data to volume data-old-2", "apply", "--yes")
	h.must(h.home, "apply", "--confirm", "shop")
	h.serves(url, "good")
	h.fails("from volume data-old-2 to volume data", "rollback", "--yes", "-a", "shop-web")
	h.must(h.home, "rollback", "--confirm", "shop-web", "-a", "shop-web")
	h.serves(url, "damaged")
}

// TestFaultRestoreIntoAProject puts one copy into its project with --project, and another with the suggested command.
func TestFaultRestoreIntoAProject(t *testing.T) {
	h := newServiceHost(t)
	defer h.logsIfFailed("shop-db")
	h.write(h.home, "compose.yaml", "name: shop\nservices:\n  db: {image: \"postgres:17\", x-paas: {managed: {plan: tiny}}}\n")
	h.must(h.home, "apply", "--yes")
	h.sql("shop-db", "create table t as select 'good' v")
	h.must(h.home, "databases", "backup", "shop-db")
	h.fails("omit --project", "databases", "restore", "shop-db", "--in-place", "--yes", "--project", "shop")

	_, said, code := h.paas(h.home, "databases", "restore", "shop-db", "inside", "--project", "shop")
	if code != 0 || strings.Contains(said, "paas projects add") {
		t.Errorf("a restore into the project: exit %d\n%s", code, said)
	}
	const suggested = "projects add shop outside"
	_, said, _ = h.paas(h.home, "databases", "restore", "shop-db", "outside")
	contains(t, "a restore without a project", said, "paas "+suggested)
	h.must(h.home, strings.Fields(suggested)...)

	h.must(h.home, "apply", "--yes") // the file names neither copy
	for _, name := range []string{"inside", "outside"} {
		contains(t, "the project's replicas", h.must(h.home, "ps", "--project", "shop"), name)
		contains(t, name, h.sql(name, "select v from t"), "good")
	}
}

// TestFaultRestoreInPlaceWithAStandby requires that the standby has the restored data, also after an undo.
func TestFaultRestoreInPlaceWithAStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "inplace", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny", "--sync")
	f.sql("db", "create table t as select 'good' v")
	f.must(f.home, "databases", "backup", "db")
	moment := nextSecond()
	f.sql("db", "update t set v = 'damaged'")
	for _, c := range [][3]string{{"--to", moment, "good"}, {"--from", "postgres-17-primary-old", "damaged"}} {
		f.must(f.home, "databases", "restore", "db", "--in-place", "--yes", c[0], c[1])
		f.awaitInSync("db")
		f.must(f.home, "databases", "fail-over", "db")
		f.awaitInSync("db")
		contains(t, "the former standby", f.sql("db", "update t set v = v returning v"), c[2])
	}
}
