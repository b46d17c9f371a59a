//go:build e2e && faults

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// TestFaultRehearsals tries migrations on a million rows, while production serves requests.
func TestFaultRehearsals(t *testing.T) {
	b := newRehearsalBed(newServiceHost(t), 1_000_000)
	const content = `select count(*), sum(hashtext(c::text)), pg_relation_filenode('customers'),
(select count(*) from pg_indexes where tablename = 'customers') from customers c`
	before := b.sql("db", content)
	b.latency("at rest", func() { <-time.After(15 * time.Second) })

	b.change("create unique index on customers (email)", "email, fax", "")
	contains(t, "the unique index", b.deploy(6, "--rehearse"), "The release command failed", "(c1@example.com) is duplicated")
	b.prints("is duplicated", "logs", "--source", "build", "-p", "rehearsal", "-a", "shop")
	b.change("alter table customers drop fax", "email", "")
	contains(t, "the dropped column", b.deploy(6, "--rehearse"), "v1, failed after the migration", `column "fax" does not exist`)

	b.change("alter table customers alter points type bigint", "email, fax", "")
	b.deploy(0, "--dry-run") // so that the latency is not that of a build
	var out string
	b.latency("during a rehearsal", func() { out = b.deploy(0, "--rehearse") })
	reported, direct := durationIn(t, out, `reads and writes for (\S+)`), durationIn(t, out, `migrated in (\d+ ms)`)
	t.Logf("RESULT lock: reported %v, measured by the migration %v", reported, direct)
	if (reported - direct).Abs() > direct/5 {
		t.Error("they differ by more than 20%")
	}

	const gate = "rehearse = true\nrehearse_max_lock = \"100ms\"\n"
	b.change("create index on customers (email)", "email, fax", gate)
	contains(t, "the gate", b.deploy(6), "locked against writes", "the limit is 100ms")
	b.change("alter table customers add note text", "email, note", "")
	b.rehearseByClicking()
	b.equal("production", b.sql("db", content), before)

	b.change("create index concurrently by_email on customers (email)", "fax", gate)
	contains(t, "the gate", b.deploy(0), "none was seen", "v2 is live")
	b.sql("db", "drop index by_email")
	b.change("alter table customers alter points type bigint", "fax", "")
	b.latency("during the same migration in production", func() { out = b.deploy(0) })
	t.Logf("RESULT the same rewrite in production: %v", durationIn(t, out, `migrated in (\d+ ms)`))
	b.change("select 1", "fax", "")
	b.latency("during 3 deployments without a migration", func() {
		for range 3 {
			b.deploy(0)
		}
	})
}

// latency logs the latency of production during work, and requires that no request fails.
func (b *rehearsalBed) latency(when string, work func()) {
	l := b.load("https://shop.localhost/", "fax 7", 50)
	work()
	b.t.Logf("RESULT %s: median %v, p99 %v, %d requests", when, l.percentile(50, 0), l.percentile(99, 0), l.stop(b.t))
}

func (b *rehearsalBed) rehearseByClicking() {
	files := map[string]string{}
	for name := range strings.FieldsSeq(b.mustShell("ls shop")) {
		files[name] = b.mustShell("cat shop/" + name)
	}
	tab, origin, _ := downloadingTab(b.t.(*testing.T), b.host)
	tab.fitsPhones(origin+"/apps/shop/deploy", "deploy")
	tab.submit(origin+"/apps/shop/deploy", "Rehearse", "url", b.serveRepository(files))
	tab.shows("The rehearsal passed", 3*time.Minute)
	tab.shows("Starting the current release", time.Second)
	b.awaitRemoval()
}

// durationIn returns the duration that the group of a pattern matches.
func durationIn(t *testing.T, text, pattern string) time.Duration {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if found == nil {
		t.Fatalf("the output does not match %s", pattern)
	}
	d, err := time.ParseDuration(strings.ReplaceAll(found[1], " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

const rehearsedProject = `name: shop
services:
  web:
    image: postgres:17-trixie
    entrypoint: [perl, -MIO::Socket, -e, "$$s = IO::Socket::INET->new(LocalPort => 3000, Listen => 9); 1 while $$s->accept"]
    ports: ["3000"]
    environment: {PGHOST: db, PGDATABASE: app, PGUSER: $SERVICE_DATABASE_USER_DB, PGPASSWORD: $SERVICE_DATABASE_PASSWORD_DB}
    x-paas: {release: "psql -c '%s'", rehearse: true}
  db: {image: "postgres:17", x-paas: {managed: {plan: tiny}}}
`

// TestFaultClusterRehearsals gates a Compose service whose database has a synchronous standby, and kills the leader
// during a rehearsal. The next leader rehearses again, until the apply is cancelled.
func TestFaultClusterRehearsals(t *testing.T) {
	f := newFleet(t, plan{kind: "rehearse", servers: 3})
	f.loadImage("postgres:17-trixie")
	leader, h := f.leader(), f.via(f.followers()[0])
	apply := func(migration string) []string {
		h.write(h.home, "compose.yaml", fmt.Sprintf(rehearsedProject, migration))
		return []string{"apply", "--yes"}
	}
	t.Log(h.told(apply("create table t as select 1 n")...)) // it would fail if its rehearsal had reached production
	h.must(h.home, "databases", "standby", "shop-db", "on", "--sync")
	h.sql("shop-db", "insert into t values (1)")
	h.fails("is duplicated", apply("create table other (); commit; create unique index on t (n)")...)

	slow := h.command(t.Context(), h.bin, apply("drop table t; commit; select pg_sleep(600)")...)
	slow.Dir, slow.Env, slow.Stderr = h.home, h.env(), t.Output()
	if err := slow.Start(); err != nil {
		t.Fatal(err)
	}
	h.prints("PgSleep", "databases", "console", "shop-web-rehearsal-shop-db", "--", "-c", "select wait_event from pg_stat_activity")
	list := func() (all string) {
		for _, m := range f.members {
			all += m.name + "\n" + f.bed.must(t, "exec", m.index, "sh", "-c", "docker ps -a --format {{.Names}}; docker volume ls -q")
		}
		return all
	}
	t.Log(list())
	killed := leader.end(syscall.SIGKILL)
	leader.start() // the next rehearsal may need its copy of the database
	h.prints("PgSleep", "databases", "console", "shop-web-rehearsal-shop-db", "--", "-c",
		fmt.Sprintf("select wait_event from pg_stat_activity where backend_start > to_timestamp(%d)", killed.Unix()+1))
	var tasks []api.TaskInfo
	h.into(&tasks, h.home, "tasks")
	i := slices.IndexFunc(tasks, func(task api.TaskInfo) bool { return task.State == cluster.TaskRunning })
	if i < 0 {
		t.Fatalf("the apply does not continue: %+v", tasks)
	}
	h.must(h.home, "tasks", "cancel", string(tasks[i].ID))
	if slow.Wait() == nil {
		t.Error("the apply has succeeded")
	}
	h.awaitTrue("all hosts have removed the rehearsal", 2*time.Minute, func() bool { return !strings.Contains(list(), "-rehearsal") })
	h.prints("2|t", "databases", "console", "shop-db", "--", "-Atc", "select count(*), to_regclass('other') is null from t")
}
