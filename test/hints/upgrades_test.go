//go:build slow

package hints

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/server/servertest"
	"paas/services"
)

const (
	createPostgres = "paas databases create postgres db --plan tiny"
	beginUpgrade   = "paas databases upgrade db --version 18"
	switchUpgrade  = "paas databases upgrade db --switch"
	finishUpgrade  = "paas databases upgrade db --finish"
)

// losingARow returns the state after some commands, in which the follower of an upgrade lacks a row.
func losingARow(lines ...string) func(*world) {
	return func(w *world) {
		w.must(lines...)
		w.Agent.Disk.Upgrades.LoseRow()
	}
}

func TestHintsAboutMajorUpgrades(t *testing.T) {
	replicates := shows("paas databases info db", "is following")
	runRows(t, []row{
		{name: "a switch without an upgrade", given: after(createPostgres), run: switchUpgrade},
		{name: "an unknown version", given: after(createPostgres), run: "paas databases upgrade db --version 19", resolved: replicates},
		{name: "a switch of the database that is left over", given: after(createPostgres, beginUpgrade+" --offline"), run: switchUpgrade,
			says: []string{"the current data is in db-18"}, omits: []string{"--version"}, resolved: shows("paas databases", "db-18")},
		{name: "a switch to a copy that differs", given: losingARow(createPostgres, beginUpgrade), run: switchUpgrade,
			says: []string{"public.items"}},
		{name: "the state after a difference", given: losingARow(createPostgres, beginUpgrade), warns: true,
			provoke: func(w *world) result {
				w.run(switchUpgrade)
				return w.run("paas databases info db")
			},
			says: []string{"public.items"}, omits: []string{"is following"}, follow: []string{"Next"}, resolved: replicates},
		{name: "a finish that differs, copied again", given: losingARow(createPostgres, beginUpgrade, switchUpgrade), run: finishUpgrade,
			follow: []string{"a new copy"}},
		{name: "a finish that differs, accepted", given: losingARow(createPostgres, beginUpgrade, switchUpgrade), run: finishUpgrade,
			follow: []string{"as it is"}, resolved: shows("paas databases info db", "the current data is in db-18")},
		{name: "a copy without confirmation", given: after(createPostgres, beginUpgrade), run: "paas databases upgrade db --copy-again",
			resolved: replicates},
		{name: "the database of an earlier attempt", given: after(createPostgres, beginUpgrade, finishUpgrade), run: beginUpgrade,
			resolved: shows("paas databases info db", "db-18-2")},
		{name: "the volume of an earlier attempt", given: after(createPostgres, beginUpgrade, finishUpgrade, "paas databases destroy db-18 --yes"),
			run: beginUpgrade, omits: []string{"--reuse"}, follow: []string{"or destroy that data"}},
	})
}

// withFaults returns the state after some commands, in which the databases have faults.
func withFaults(faults servertest.UpgradeFaults, lines ...string) func(*world) {
	return func(w *world) {
		w.must(lines...)
		w.Agent.Disk.Upgrades.SetFaults(faults)
	}
}

func (w *world) volumeOf(name cluster.AppName) cluster.VolumeID {
	st := w.Server.Store.State()
	v, err := st.Volume(name, st.LookupApp(name).Service.Volume())
	w.Must(err)
	return v.ID
}

// hostWithBackups starts a server on which Postgres can be backed up.
func hostWithBackups(t *testing.T) *servertest.Host {
	h := servertest.NewHostWithDatabases(t)
	h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}}
	return h
}

// inWorld runs a test on a cluster of its own.
func inWorld(t *testing.T, test func(*world)) {
	isolate(t)
	servertest.InBubble(t, func(t *testing.T) { test(newWorld(t, nil)) })
}

func TestHintsAboutRefusedStepsOfAnUpgrade(t *testing.T) {
	replicates := shows("paas databases info db", "is following")
	runRows(t, []row{
		{name: "a version as an argument", given: after(createPostgres), run: "paas databases upgrade db 18", resolved: replicates},
		{name: "a version with --to", given: after(createPostgres), run: "paas databases upgrade db --to 18 --as next --offline",
			resolved: shows("paas databases info db", "the current data is in next")},
		{name: "a session that blocks the follower", run: switchUpgrade,
			given:    withFaults(servertest.UpgradeFaults{LockHolder: "4711 90 t idle in transaction"}, createPostgres, beginUpgrade),
			says:     []string{"session 4711 of db-18 holds a lock (idle in transaction, open for 1m30s)", "pg_terminate_backend(4711)"},
			follow:   []string{}, // the stub has no console
			resolved: replicates},
		{name: "a session that keeps a table busy", run: finishUpgrade,
			given: withFaults(servertest.UpgradeFaults{BusyTable: true, LockHolder: "4711 5 f active"}, createPostgres, beginUpgrade, switchUpgrade),
			says:  []string{"session 4711 of db-18", "paas databases locks db-18 --cancel 4711"}, follow: []string{}, resolved: replicates},
		{name: "a restore of an incomplete copy", run: "paas databases restore db-18 restored", host: hostWithBackups,
			given: withFaults(servertest.UpgradeFaults{IncompleteBackups: true}, createPostgres, beginUpgrade, "paas databases backup db-18"),
			says:  []string{"was still copying the data to db-18", "restore db instead"}, omits: []string{"paas logs"},
			follow: []string{"its backups", "outside the copy"}, resolved: replicates},
	})
}

func TestCommandsNameTheDatabaseThatServes(t *testing.T) {
	inWorld(t, func(w *world) {
		check := func(unused, serving, want string) {
			w.t.Helper()
			shows("paas databases", want)(w)
			for _, line := range []string{"console NAME -- -c select", "query NAME select", "tables NAME"} {
				run := func(name string) string {
					return w.run("paas databases " + strings.Replace(line, "NAME", name, 1)).output
				}
				servertest.WantText(w.t, run(unused), "! "+want)
				if strings.Contains(run(serving), "major upgrade") {
					w.t.Errorf("%s warns of %s", line, serving)
				}
			}
		}
		w.must(createPostgres, beginUpgrade)
		check("db-18", "db", "db-18 follows db during their major upgrade")
		w.must(switchUpgrade)
		check("db", "db-18", "db follows db-18 during their major upgrade")
		w.must(finishUpgrade)
		check("db", "db-18", "db is left over from a major upgrade, and lacks later writes; the current data is in db-18")
	})
}

func TestAnInterruptedStepNamesTheDatabaseThatServes(t *testing.T) {
	const cancelled, finished = "; the step was cancelled", "; the step has finished"
	for _, c := range []struct {
		before []string
		line   string
		slow   services.Script
		want   string
	}{
		{nil, beginUpgrade, services.Publish, "apps use db" + cancelled},
		{[]string{beginUpgrade}, switchUpgrade, services.RefreshViews, "apps use db" + cancelled},
		{[]string{beginUpgrade}, switchUpgrade, services.Takeover, "apps use db-18" + finished},
		{[]string{beginUpgrade, switchUpgrade}, switchUpgrade, services.Takeover, "apps use db" + finished},
		{[]string{beginUpgrade, switchUpgrade}, finishUpgrade, services.CompareRows, "apps use db-18" + cancelled},
		{[]string{beginUpgrade, switchUpgrade}, finishUpgrade, services.Unpublish, "apps use db-18" + finished},
	} {
		inWorld(t, func(w *world) {
			w.must(createPostgres)
			withFaults(servertest.UpgradeFaults{Slow: c.slow}, c.before...)(w)
			r := w.run(c.line + " --timeout 4s")
			servertest.WantText(w.t, r.output, c.want)
			if r.exit != 8 {
				w.t.Errorf("%s exited with %d", r.line, r.exit)
			}
			w.follow(r, "\n  Do ", nil)
		})
	}
}

func TestACancelledUpgradeLeavesNoBackups(t *testing.T) {
	inWorld(t, func(w *world) {
		withFaults(servertest.UpgradeFaults{Slow: services.Publish}, createPostgres)(w)
		archives := func() (apps string) {
			for x := range w.Server.Store.State().Archives() {
				apps += string(x.App)
			}
			return apps
		}
		begin := w.start(beginUpgrade + " --timeout 4s")
		w.Await("both databases have an archive", func() bool { return strings.Contains(archives(), "db-18") })
		begin.wait()
		letPass(2 * time.Minute)
		if got := archives(); got != "db" {
			w.t.Errorf("the archives are those of %q", got)
		}
	})
}

func TestANewCopyIsOfferedOnlyIfTheSchemaAllowsIt(t *testing.T) {
	const lacks = "db lacks the column note of the table public.items"
	for _, idle := range []bool{false, true} {
		inWorld(t, func(w *world) {
			check := func(output string) {
				w.t.Helper()
				servertest.WantText(w.t, output, lacks, "paas databases psql db -- -U postgres", "--skip-comparison")
				if strings.Contains(output, "--copy-again") {
					w.t.Error("a new copy is offered")
				}
			}
			w.must(createPostgres, beginUpgrade, switchUpgrade)
			w.Agent.Disk.Upgrades.SetFaults(servertest.UpgradeFaults{ExtraColumn: w.volumeOf("db-18"), IdleSlots: idle})
			check(w.run(switchUpgrade).output)
			check(w.run(finishUpgrade).output)
			check(w.must("paas databases info db"))
			w.Restart()
			letPass(30 * time.Second)
			check(w.must("paas databases info db"))

			w.Agent.Disk.Upgrades.SetFaults(servertest.UpgradeFaults{})
			letPass(2 * time.Minute)
			w.follow(w.run("paas databases info db"), "a new copy", nil)
			shows("paas events", "apps switched from db to db-18", "the data of db is being replaced with a new copy of db-18",
				"db has a new copy of db-18")(w)
		})
	}
}

func TestAStepWaitsOnlyForANewFault(t *testing.T) {
	inWorld(t, func(w *world) {
		withFaults(servertest.UpgradeFaults{IdleSlots: true}, createPostgres, beginUpgrade)(w)
		p := w.start(switchUpgrade)
		began := time.Now()
		p.await("Waiting up to 20s for the replication, because db-18 is not receiving")
		if took := time.Since(began); took > 2*time.Second {
			w.t.Errorf("the notice came after %s", took)
		}
		p.wait()
		letPass(20 * time.Second)
		began = time.Now()
		r := w.run(switchUpgrade)
		servertest.WantText(w.t, r.output, "db-18 is not receiving")
		if took := time.Since(began); r.exit == 0 || took > time.Second {
			w.t.Errorf("the second attempt exited with %d after %s", r.exit, took)
		}
	})
}

func TestTheReplicationIsKnownAfterEachStep(t *testing.T) {
	inWorld(t, func(w *world) {
		withFaults(servertest.UpgradeFaults{Slow: services.ReplicationStatus}, createPostgres)(w)
		for _, line := range []string{beginUpgrade, "paas databases upgrade db --copy-again --confirm db-18", switchUpgrade, switchUpgrade} {
			w.must(line)
			shows("paas databases info db", "works in both directions")(w)
		}
	})
}

// letPass advances the fake time, and waits for the work that is due by then.
func letPass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
