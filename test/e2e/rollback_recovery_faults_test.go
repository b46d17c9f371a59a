//go:build e2e && faults

package e2e

import (
	"fmt"
	"testing"
)

// markedKind has the statements that keep a list of marks in one kind of database.
type markedKind struct {
	name, image, flag string
	standbys          int
	create, add, list string
}

// TestFaultRollbackThenRecovery takes back a Compose migration service with its database and volume, and then loses all
// hosts. The bucket must give the rolled-back data with the later writes, and none of the abandoned ones.
func TestFaultRollbackThenRecovery(t *testing.T) {
	const create, add = "create table marks (name text)", "insert into marks values ('%s')"
	const concat = "select group_concat(name order by name) from marks"
	for _, k := range []markedKind{
		{"postgres", "postgres:17-trixie", "-Atc", 1, create, add, "select string_agg(name, ',' order by name) from marks"},
		{"mysql", "mysql:8.4", "-Ne", 0, create, add, concat},
		{"mariadb", "mariadb:11.8", "-Ne", 0, create, add, concat},
		{"mongodb", "mongo:8.0", "--eval", 0, "db.createCollection('marks')", "db.marks.insertOne({name: '%s'})",
			"db.marks.distinct('name').sort().join()"},
	} {
		t.Run(k.name, k.rollBackAndRecover)
	}
}

const markedProject = `name: shop
services:
  web:
    image: busybox:latest
    command: [httpd, -f, -p, "8080", -h, /data, -r, %[1]s]
    ports: ["8080"]
    stop_grace_period: 1s
    volumes: ["data:/data"]
    depends_on: {db: {condition: service_started}, migrate: {condition: service_completed_successfully}}
  migrate:
    image: busybox:latest
    command: [touch, /data/%[1]s]
    restart: "no"
    volumes: ["data:/data"]
    depends_on: [db]
  db: {x-paas: {managed: {kind: %[2]s}}}
volumes: {data: }
`

func (k markedKind) rollBackAndRecover(t *testing.T) {
	f := newFleet(t, plan{kind: "undo", servers: 1, agents: k.standbys})
	bucket, dir := f.setBucket(f.startMinIOOutside(), minioSecret), t.TempDir()
	f.loadImage(k.image)
	f.loadImage("busybox:latest")
	query := func(text string) string { return f.console("shop-db", "", k.flag, text) }
	migrate := func(name string) {
		f.write(dir, "compose.yaml", fmt.Sprintf(markedProject, name, k.name))
		f.must(dir, "apply", "--yes")
	}
	want := func(marks string) {
		t.Helper()
		f.prints("first", "databases", "console", "shop-db", "--", k.flag, k.list)
		f.equal("the marks", query(k.list), marks)
		f.prints("[first]", "exec", "-a", "shop-web", "web", "--", "sh", "-c", `echo "[$(ls /data)]"`)
	}
	migrate("first")
	query(k.create)
	if k.standbys > 0 {
		f.must(dir, "databases", "standby", "shop-db", "on")
		f.awaitInSync("shop-db")
	}
	f.must(dir, "databases", "backup", "shop-db")
	query(fmt.Sprintf(k.add, "first"))
	// A migration backs up only volumes with a schedule, which a new one gets a few seconds after its first use.
	f.prints("automatic", "volumes", "backups", "-a", "shop-web")
	migrate("abandoned")
	query(fmt.Sprintf(k.add, "abandoned"))
	t.Log(f.told("rollback", "--with-data", "--confirm", "shop-web", "-a", "shop-web"))
	want("first")
	if k.standbys > 0 {
		f.awaitInSync("shop-db")
		f.must(dir, "databases", "fail-over", "shop-db")
	}
	query(fmt.Sprintf(k.add, "later"))
	f.must(dir, "databases", "backup", "shop-db")
	f.stateBackedUp(bucket)
	for _, m := range f.members {
		m.powerOff()
	}
	f.restoreOnSpare(bucket)
	f.prints("was restored as of", "events", "-a", "shop-db")
	want("first,later")
}
