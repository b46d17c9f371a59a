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
	contains(t, "the console", h.told("databases", "console", "postgres", "--", "-U", "postgres", "-c", "alter system set work_mem = '32MB'",
		"-c", "alter system set wal_level = minimal"), "wal_level inside the database has no effect")
	h.must(h.home, "databases", "config", "postgres", "shared_buffers=40MB")
	h.equal("ALTER SYSTEM", h.sql("postgres", "show work_mem"), "32MB")
	h.must(h.home, "databases", "config", "postgres", "work_mem=9MB")
	h.must(h.home, "databases", "clone", "postgres", "copy")
	h.equal("a clone", h.sql("copy", "select current_setting('work_mem') || current_setting('shared_buffers')"), "9MB40MB")

	contains(t, "the console", h.told("databases", "console", "valkey", "--", "config", "set", "hz", "20"), "until the next restart")
	h.must(h.home, "databases", "config", "valkey", "maxmemory-policy=allkeys-lfu", "maxclients=500")
	h.prints("allkeys-lfu", "databases", "console", "valkey", "--", "config", "get", "maxmemory-policy")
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
	}
	if said := f.told("databases", "config", "db"); strings.Contains(said, "ALTER SYSTEM") {
		t.Errorf("the settings of a failover are reported: %s", said)
	}
}
