//go:build e2e && faults

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// postgresShop has rows and function bodies that look like statements which an import leaves out.
const postgresShop = `create role shop_user; create role reporting;
create database shop owner shop_user;
\connect shop
create schema heroku_ext;
create extension citext schema heroku_ext;
create extension pg_stat_statements schema heroku_ext;
create function noted() returns event_trigger language plpgsql as 'begin end';
create event trigger noted on sql_drop execute function noted();
create table orders (id serial primary key, email heroku_ext.citext, note text);
insert into orders (email, note) values ('User@example.com', E'café;\nGRANT ALL ON orders TO x;\n\\.\n\\connect x\nCOMMIT;\n');
insert into orders (note) select md5(n::text) from generate_series(1, 2000) n;
create function tidy() returns void language plpgsql as $$
begin
ALTER TABLE orders OWNER TO shop_user;
end;
$$;
create function one() returns int begin atomic select case when true then 1 end; end;
create view emails as select email from orders;
select lo_from_bytea(4242, 'large');
alter table orders owner to shop_user;
grant select on orders to reporting;
alter default privileges for role shop_user grant select on tables to reporting;
`

// inService runs a shell command in a service's container, and returns its output.
func (h *host) inService(service, input, command string) string {
	h.t.Helper()
	id, _, _ := strings.Cut(h.containers(service), " ")
	out, said, code := h.run(h.home, input, "docker", "exec", "-i", id, "bash", "-ec", command)
	if code != 0 {
		h.t.Fatalf("%s: %s", command, said)
	}
	return out
}

// dumpFile writes a file for an import, and returns its name.
func (h *host) dumpFile(text string) string {
	h.t.Helper()
	fixture.WriteFile(h.t, filepath.Join(h.home, "input"), text)
	return "input"
}

// TestFaultPostgresImports imports each format of pg_dump, and checks that a truncated dump is rejected.
func TestFaultPostgresImports(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "postgres", "db", "--plan", "tiny")
	h.inService("db", postgresShop, "psql -Xq -v ON_ERROR_STOP=1 -U postgres")
	const content = `select md5(string_agg(o::text, '' order by id)), (select prosrc from pg_proc where proname = 'tidy'), one(), lo_get(4242) from orders o`
	want := strings.TrimSpace(h.inService("db", content, "psql -XAt -U postgres shop"))
	isEmpty := func(after string) {
		t.Helper()
		if n := h.sql("db", "select (select count(*) from pg_stat_user_tables) + count(*) from pg_largeobject_metadata"); n != "0" {
			t.Fatalf("%s left %s objects", after, n)
		}
	}
	for _, flags := range []string{"", "--create", "--clean", "--clean --if-exists --create",
		"--inserts --use-set-session-authorization", "-Fc", "-Ft", "-Z6"} {
		dump := h.inService("db", "", "pg_dump -U postgres shop "+flags)
		for _, n := range []int{len(dump) / 20, len(dump) / 2, len(dump) - 200} {
			h.fails("was not imported", "services", "import", "db", h.dumpFile(dump[:n]))
		}
		isEmpty("a truncated pg_dump " + flags)
		contains(t, "pg_dump "+flags, h.told("services", "import", "db", h.dumpFile(dump)), "search_path: heroku_ext",
			"event trigger")
		if got := h.sql("db", content); got != want {
			t.Errorf("pg_dump %s: got %s, want %s", flags, got, want)
		}
		if n := h.sql("db", "select count(*) from emails where email = 'user@example.com'"); n != "1" {
			t.Errorf("pg_dump %s: citext finds %s rows", flags, n)
		}
		h.inService("db", "", "dropdb -f -U postgres app; createdb -U postgres -O app app")
	}
	// A dump with large objects has a COMMIT of its own.
	h.fails("division by zero", "services", "import", "db",
		h.dumpFile(h.inService("db", "", "pg_dump -U postgres shop")+"select 1/0;\n"))
	isEmpty("an error after the last COMMIT")
	h.fails("--extensions pgvector", "services", "import", "db", h.dumpFile("create extension vector;\n"))
	h.fails("create role ROLE", "services", "import", "db", h.dumpFile("create table t (); create policy p on t to authenticated;\n"))
	h.fails("as the superuser", "services", "import", "db", h.dumpFile("create extension dblink;\n"))
	h.fails("whole Postgres server", "services", "import", "db", h.dumpFile(h.inService("db", "", "pg_dumpall -U postgres")))
}

const mariadbShop = `create database shop; use shop;
create table orders (id int primary key auto_increment, note text, picture blob);
insert into orders (note, picture) values ('café;\r\nUSE x;\nCREATE DEFINER=a@b VIEW \\ ''', x'00ff0d0a275c');
insert into orders (note) select md5(seq) from seq_1_to_2000;
create view notes as select note from orders;
delimiter //
create trigger stamp before insert on orders for each row begin set new.note = 'stamped'; end//
create procedure tidy() begin
-- it's a comment
do 1; do 2;
end//
create event nightly on schedule every 1 day disable do call tidy()//
`

// TestFaultMariaDBImports imports each format of mariadb-dump, and checks that a failed import leaves nothing behind.
func TestFaultMariaDBImports(t *testing.T) {
	h := newServiceHost(t)
	h.must(h.home, "services", "create", "mariadb", "db", "--plan", "tiny")
	root := func(query string) string { return h.inService("db", query, "mariadb --skip-ssl --comments -N") }
	root(mariadbShop)
	const content = `select sum(crc32(concat_ws(',', id, note, picture))), (select count(*) from notes) from orders;
select routine_definition from information_schema.routines where routine_schema = database(); select trigger_name from information_schema.triggers where trigger_schema = database();`
	want := root("use shop;" + content)
	const gtid = "SET @@SESSION.SQL_LOG_BIN= 0;\nSET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '';\n"
	for _, flags := range []string{"shop", "--databases shop --add-drop-database", "--master-data --gtid shop",
		"--skip-comments --skip-extended-insert shop"} {
		dump := gtid + h.inService("db", "", "mariadb-dump --skip-ssl --routines --events "+flags)
		h.fails("truncated", "services", "import", "db", h.dumpFile(dump[:strings.Index(dump, "UNLOCK TABLES")]))
		h.fails("missing", "services", "import", "db", h.dumpFile(dump+"select * from missing;\n"))
		h.must(h.home, "services", "import", "db", h.dumpFile(dump)) // it refuses a database that is not empty
		if got := root("use app;" + content); got != want {
			t.Errorf("mariadb-dump %s: got %s, want %s", flags, got, want)
		}
		root("drop database app; create database app")
	}
	h.fails("several databases", "services", "import", "db",
		h.dumpFile(h.inService("db", "", "mariadb-dump --skip-ssl --all-databases")))

	// An import still cleans up after its caller disconnects, and apps cannot write data that the cleanup would remove.
	asApp := []string{"services", "console", "db", "--", "-h127.0.0.1", "-p" + h.password("db"), "-e",
		"create table mine (n int)"}
	slow := h.command(t.Context(), h.bin, "services", "import", "db",
		h.dumpFile("create table half (n int);\ndo sleep(600);\nselect * from missing;\n"))
	slow.Dir, slow.Env = h.home, h.env()
	if err := slow.Start(); err != nil {
		t.Fatal(err)
	}
	var sleeper string
	h.await("the import sleeps", time.Minute, func() string {
		if sleeper = root("select id from information_schema.processlist where info like 'do sleep%'"); sleeper == "" {
			return "it does not"
		}
		return ""
	})
	_ = slow.Process.Kill() // Wait reports how it ended
	_ = slow.Wait()
	h.fails("read-only", asApp...)
	h.fails("another import", "services", "import", "db", h.dumpFile("do 1;\n"))
	root("kill query " + sleeper)
	h.await("the import is undone", time.Minute, func() string {
		return root("select 'read-only' from dual where @@read_only; show tables from app")
	})
	h.must(h.home, asApp...)
}

// TestFaultValkeyBackups restores a backup of each version. Version 9 has hash fields with an expiry.
func TestFaultValkeyBackups(t *testing.T) {
	h := newServiceHost(t)
	for _, version := range []string{"8", "9"} {
		kv := "kv" + version
		h.must(h.home, "services", "create", "valkey", kv, "--version", version, "--plan", "tiny")
		h.must(h.home, "services", "console", kv, "--", "hset", "h", "f", "value")
		if version == "9" {
			h.must(h.home, "services", "console", kv, "--", "hexpireat", "h", "4000000000", "fields", "1", "f")
		}
		h.must(h.home, "services", "export", kv, kv+".rdb")
		h.must(h.home, "services", "backup", kv)
		contains(t, "the restore test", h.told("services", "backup", kv, "--verify"), "1 keys")
		h.must(h.home, "services", "restore", kv, kv+"-copy")
		contains(t, "the field", h.must(h.home, "services", "console", kv+"-copy", "--", "hget", "h", "f"), "value")
		h.inService(kv, "", "! ls /data/*.rdb")
	}
	contains(t, "the expiry", h.must(h.home, "services", "console", "kv9-copy", "--", "hexpiretime", "h", "fields", "1",
		"f"), "4000000000")
}
