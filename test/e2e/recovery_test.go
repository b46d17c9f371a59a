//go:build e2e

package e2e

import (
	"testing"
	"time"
)

// TestFailoverThenRecoveryFromABucket loses the host of a Postgres primary under load, and then the rest of the cluster.
func TestFailoverThenRecoveryFromABucket(t *testing.T) {
	t.Parallel()
	f := newFleet(t, plan{kind: "recovery", servers: 1, agents: 1})
	f.loadImage("postgres:17-trixie")
	f.loadImage("busybox")
	defer f.logsIfFailed("db")
	bucket := f.setBucket(f.startMinIOOutside(), minioSecret)
	f.must(f.home, "databases", "create", "postgres", "db", "--node", "h2", "--sync", "--plan", "tiny")
	w := f.newWriter("[process.worker]\nconstraints = [\"name=h1\"]\n")

	primary := f.awaitInSync("db")
	t.Logf("writes paused for %v", w.pause("db", func() { primary.powerOff() }))
	w.lostNothing("db")

	f.must(f.home, "apps", "destroy", "client", "--confirm", "client")
	f.deployShop()
	const checksum = "select 'rows', count(*), sum(id) from acks"
	want := f.sql("db", checksum)
	f.must(f.home, "databases", "backup", "db")
	f.stateBackedUp(bucket)
	f.members[0].powerOff()

	f.restoreOnSpare(bucket)
	f.prints(want, "databases", "psql", "db", "--", "-Atc", checksum)
	router := f.through(f.spare)
	f.await("the app serves its volume", 2*time.Minute, func() string { return ask(router.client, "https://shop.localhost/", "built") })
}
