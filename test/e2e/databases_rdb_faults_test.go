//go:build e2e && faults

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// valkeyKeys has each type in its compact and its large encoding.
const valkeyKeys = `eval "for i = 1, 2000 do server.call('hset', 'h', i, 'v' .. i); server.call('zadd', 'z', i / 3, i); server.call('sadd', 's', 'm' .. i); server.call('rpush', 'l', 'element' .. i); server.call('set', i, i) end" 0
set session value pxat 4000000000123
xadd events 1-1 a b
xgroup create events workers 0
xreadgroup group workers one streams events >
select 7
hset small f v
`

// valkeyContent reads what valkeyKeys writes.
const valkeyContent = "dbsize\nhget h 1999\nzscore z 1000\nscard s\nlindex l 1500\nget 2000\npexpiretime session\n" +
	"xpending events workers\nxrange events - +\nselect 7\nhgetall small\n"

// console sends input to the client of a database, and returns its output.
func (h *host) console(service, input string, args ...string) string {
	h.t.Helper()
	out, said, code := h.run(h.home, input, h.bin, append([]string{"databases", "console", service, "--"}, args...)...)
	if code != 0 {
		h.t.Fatalf("the console of %s: %s%s", service, out, said)
	}
	return strings.TrimSpace(out)
}

// TestFaultValkeyImports imports RDB files of Valkey and Redis, and checks that a failed import leaves nothing behind.
func TestFaultValkeyImports(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "databases", "create", "valkey", "old", "--version", "9")
	h.must(h.home, "databases", "create", "valkey", "kv", "--plan", "tiny")
	h.must(h.home, "databases", "create", "valkey", "lru", "--plan", "tiny", "--cache")
	h.console("old", valkeyKeys)
	want := h.console("old", valkeyContent)
	h.must(h.home, "databases", "export", "old", "old.rdb")
	h.console("old", "hexpireat h 4000000000 fields 1 1\n")
	h.must(h.home, "databases", "export", "old", "expiring.rdb")
	h.console("old", "hpersist h fields 1 1\n"+`eval "for i = 1, 1500 do server.call('set', 'big' .. i, string.rep('x', 100000)) end" 0`+"\n")
	h.must(h.home, "databases", "export", "old", "big.rdb")

	h.shell(h.home, "head -c 30000 old.rdb >half.rdb")
	h.fails("truncated", "databases", "import", "kv", "half.rdb")
	h.fails("--version 9", "databases", "import", "kv", "expiring.rdb")
	for _, name := range []string{"kv", "lru"} {
		h.fails("does not fit", "databases", "import", name, "big.rdb")
		if got := h.console(name, "", "info", "keyspace"); strings.Contains(got, "keys=") {
			t.Fatalf("failed imports left %s", got)
		}
	}
	h.must(h.home, "databases", "import", "kv", "old.rdb")
	h.fails("is not empty", "databases", "import", "kv", "old.rdb")
	h.console("kv", "", "-e", "--user", "default", "--pass", h.password("kv"), "set", "1", "written")
	h.kill("kv")
	h.await("the keys are back", time.Minute, func() string {
		if got, said, _ := h.run(h.home, valkeyContent, h.bin, "databases", "console", "kv"); strings.TrimSpace(got) != want {
			return got + said + "want " + want
		}
		return ""
	})

	h.console("old", "flushall\n")
	h.must(h.home, "databases", "import", "old", "expiring.rdb")
	contains(t, "the field's expiry", h.console("old", "hexpiretime h fields 1 1\n"), "4000000000")
	redis, _ := filepath.Abs("../../services/dump/testdata/redis-8.8.rdb")
	h.must(h.home, "databases", "import", "lru", redis)
	if got := h.console("lru", "pexpiretime 12345\nlrange list 0 -1\nzscore sorted a\nfcall one 0\nselect 15\nstrlen other\n"); got !=
		"4000000000123\na\nb\n3\n1.5\n1\nOK\n4" {
		t.Errorf("the keys of Redis are %q", got)
	}
}

// TestFaultValkeyImportReachesTheStandby fails over after an import.
func TestFaultValkeyImportReachesTheStandby(t *testing.T) {
	f := newFleet(t, plan{kind: "rdb", servers: 1, agents: 1})
	f.loadImage("valkey/valkey:8")
	defer f.logsIfFailed("kv")
	f.must(f.home, "databases", "create", "valkey", "kv", "--standby", "--node", "h1")
	redis, _ := filepath.Abs("../../services/dump/testdata/redis-8.8.rdb")
	f.must(f.home, "databases", "import", "kv", redis)
	f.must(f.home, "databases", "fail-over", "kv")
	f.prints("4000000000123", "databases", "console", "kv", "--", "pexpiretime", "12345")
}
