//go:build e2e && faults

package e2e

import (
	"strings"
	"testing"

	"paas/services"
)

// TestFaultDatabaseSettings gives real servers the bounds of all settings that need no restart.
func TestFaultDatabaseSettings(t *testing.T) {
	h := newServiceHost(t)
	for _, kind := range []string{"postgres", "valkey"} {
		recipe, _ := services.Find(kind)
		h.must(h.home, "databases", "create", kind, kind, "--plan", "200M")
		for round := range 10 { // the last one restores the defaults
			command := []string{"databases", "config", kind}
			for name, s := range recipe.Settings {
				values := append([]string{s.Min}, s.Values...)
				if s.Share == 0 {
					values = append(values, s.Max)
				}
				if !s.Restarts {
					command = append(command, name+"="+map[bool]string{true: values[round%len(values)]}[round < 9])
				}
			}
			h.must(h.home, command...)
		}
		if said := h.told("databases", "config", kind); strings.Contains(said, "was set with") {
			t.Errorf("paas takes its own changes for those of a client: %s", said)
		}
	}
	h.must(h.home, "databases", "config", "postgres", "shared_buffers=40MB")
	h.must(h.home, "databases", "config", "postgres", "work_mem=9MB")
	h.must(h.home, "databases", "clone", "postgres", "copy")
	h.equal("a clone", h.sql("copy", "select current_setting('work_mem') || current_setting('shared_buffers')"), "9MB40MB")

	contains(t, "the console", h.told("databases", "console", "valkey", "--", "config", "set", "hz", "20"), "until the next restart")
	h.must(h.home, "databases", "config", "valkey", "maxmemory-policy=allkeys-lfu", "maxclients=500")
	h.prints("allkeys-lfu", "databases", "console", "valkey", "--", "config", "get", "maxmemory-policy")
}

// refusesAlterSystem requires that not even the superuser of a database can run ALTER SYSTEM.
func (h *host) refusesAlterSystem(db string) {
	h.t.Helper()
	h.fails("ALTER SYSTEM is not allowed", "databases", "console", db, "--", "-U", "postgres", "-c", "alter system set wal_level = minimal")
}

func TestFaultAlterSystemIsRefused(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "databases", "create", "postgres", "db", "--plan", "tiny")
	h.refusesAlterSystem("db")

	// These lines stand for statements from before the refusal.
	const file = "/var/lib/postgresql/17/docker/postgresql.auto.conf"
	h.must(h.home, "exec", "-a", "db", "--", "sh", "-c", `printf "work_mem = '32MB'\nwal_level = 'minimal'\n" >>`+file)
	h.must(h.home, "databases", "config", "db", "shared_buffers=40MB")
	h.refusesAlterSystem("db")
	h.equal("earlier statements", h.sql("db", "select current_setting('work_mem') || current_setting('wal_level')"), "32MBlogical")
	contains(t, "the settings", h.told("databases", "config", "db"), "wal_level inside the database has no effect")
	h.must(h.home, "databases", "config", "db", "work_mem=9MB")
	h.equal("a replaced statement", h.sql("db", "show work_mem"), "9MB")
	h.must(h.home, "exec", "-a", "db", "--", "sed", "-i", "/^wal_level /d", file)
	if said := h.told("databases", "config", "db"); strings.Contains(said, "ALTER SYSTEM") || strings.Contains(said, "no effect") {
		t.Errorf("a warning is left: %s", said)
	}
	h.must(h.home, "databases", "clone", "db", "copy")
	h.refusesAlterSystem("copy")
}

func TestFaultSettingsReachAStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "pair", servers: 3})
	f.loadImage("postgres:17-trixie")
	defer f.logsIfFailed("db")
	f.must(f.home, "databases", "create", "postgres", "db", "--plan", "tiny", "--node", "h1")
	f.must(f.home, "databases", "config", "db", "work_mem=9MB", "statement_timeout=30s")
	f.must(f.home, "databases", "standby", "db", "on", "--sync", "--node", "h2")
	for _, command := range [][]string{{"databases", "config", "db", "max_locks_per_transaction=100"}, {"databases", "fail-over", "db"}} {
		f.must(f.home, command...)
		f.awaitInSync("db")
		f.equal(command[1], f.sql("db", "select current_setting('work_mem') || current_setting('max_locks_per_transaction')"), "9MB100")
		f.equal("synchronous commits", f.sql("db", "show synchronous_standby_names"), "standby")
		f.refusesAlterSystem("db")
	}
	if said := f.told("databases", "config", "db"); strings.Contains(said, "ALTER SYSTEM") {
		t.Errorf("the settings of a failover are reported: %s", said)
	}
}

func TestFaultSettingsBreakNoBackupOrImport(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "databases", "create", "postgres", "db")
	h.must(h.home, "databases", "config", "db", "temp_file_limit=1MB", "idle_session_timeout=5s", "auto_explain.log_min_duration=1s")
	h.equal("auto_explain", h.sql("db", "select setting from pg_settings where name = 'auto_explain.log_min_duration'"), "1000")
	// The manifest of a backup with so many files is above the limit.
	h.sql("db", "do $$ begin for i in 1..7000 loop execute format('create table t%s ()', i); if i % 500 = 0 then commit; end if; end loop; end $$")
	h.must(h.home, "databases", "backup", "db")

	h.must(h.home, "databases", "create", "valkey", "queue", "--plan", "tiny")
	h.must(h.home, "databases", "config", "queue", "appendfsync=no")
	h.must(h.home, "databases", "console", "queue", "--", "set", "job", "waiting")
	h.must(h.home, "databases", "export", "queue", "queue.rdb")
	h.must(h.home, "databases", "console", "queue", "--", "flushall")
	h.must(h.home, "databases", "import", "queue", "queue.rdb")
	h.prints("waiting", "databases", "console", "queue", "--", "get", "job")
}

func TestFaultALargeMemoryTableIsRestored(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "databases", "create", "mariadb", "db")
	h.must(h.home, "databases", "config", "db", "max_heap_table_size=64MB")
	h.must(h.home, "databases", "console", "db", "--", "-e", "create table t (c char(250)) engine = memory select seq c from seq_1_to_25000")
	h.must(h.home, "databases", "clone", "db", "copy")
}
