//go:build e2e && faults

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// kindBed is a host with the database db, and an app that reaches it with a driver from npm.
type kindBed struct {
	*host
	kind      string
	version   string
	queryFlag string // of the database's client
	orders    string // a query that prints all orders
	logIn     string // a command in the container that logs in with $USER and $PASSWORD
	rowWord   string // in the result of a restore test
}

func newMySQLBed(t *testing.T) *kindBed {
	b := &kindBed{kind: "mysql", version: "8.4", queryFlag: "-Ne", orders: "select * from orders order by id", rowWord: "rows",
		logIn: `MYSQL_PWD=$PASSWORD mysql -h 127.0.0.1 -u $USER -e "do 1"`}
	return b.create(t)
}

func newMongoDBBed(t *testing.T, version string) *kindBed {
	b := &kindBed{kind: "mongodb", version: version, queryFlag: "--eval", rowWord: "documents",
		orders: "EJSON.stringify(db.orders.find().sort({_id: 1}).toArray())",
		logIn:  `mongoexport "mongodb://$USER:$PASSWORD@127.0.0.1/app?authSource=admin&directConnection=true" -c orders`}
	return b.create(t)
}

func (b *kindBed) create(t *testing.T) *kindBed {
	b.host = newServiceHost(t)
	t.Cleanup(func() { b.logsIfFailed("db") })
	b.fails("too small", "databases", "create", b.kind, "db", "--plan", "tiny")
	b.must(b.home, "databases", "create", b.kind, "db", "--version", b.version)
	return b
}

func (b *kindBed) deployApp() {
	dir := filepath.Join(b.home, "drivers")
	if err := os.CopyFS(dir, os.DirFS("testdata/drivers")); err != nil {
		b.t.Fatal(err)
	}
	b.must(b.home, "apps", "create", "shop", "--no-remote")
	b.must(b.home, "link", "shop", "db")
	b.must(b.home, "deploy", dir, "-a", "shop")
}

func (b *kindBed) query(db, text string) string {
	b.t.Helper()
	return b.console(db, "", b.queryFlag, text)
}

// login returns a command that prints whether the current login of apps works when it runs.
func (b *kindBed) login(db string) string {
	_, rest, _ := strings.Cut(b.must(b.home, "databases", "info", db, "--url"), "://")
	user, _, _ := strings.Cut(rest, ":")
	return "USER=" + user + " PASSWORD=" + b.password(db) + "; " + b.logIn + " &>/dev/null && echo works || echo rejected"
}

func TestFaultMySQLLife(t *testing.T) {
	b := newMySQLBed(t)
	b.life()
	b.checkSQLFeatures("mysql", "restored", "50")
}

func TestFaultMongoDBLife(t *testing.T)  { newMongoDBBed(t, "8.0").life() }
func TestFaultMongoDB7Life(t *testing.T) { newMongoDBBed(t, "7.0").life() }

// life takes the orders of an app through a crash, a new password, backups, a dump and the end of the database.
func (b *kindBed) life() {
	const shop = "https://shop.localhost/"
	b.deployApp()
	b.serves(shop+"add", "1 orders")
	b.kill("db")
	b.await("the database is back", 2*time.Minute, func() string { return ask(b.client, shop, "1 orders") })
	old := b.login("db")
	b.equal("the first password", b.inService("db", "", old), "works\n")
	b.must(b.home, "databases", "rotate", "db")
	b.equal("the old password", b.inService("db", "", old), "rejected\n")
	b.serves(shop+"add", "2 orders")
	b.must(b.home, "databases", "backup", "db")
	contains(b.t, "the restore test", b.told("databases", "backup", "db", "--verify"), "2 "+b.rowWord+" in 1 ")
	b.serves(shop+"add", "3 orders")
	want := b.query("db", b.orders)
	contains(b.t, "the orders", want, "café ☕")

	b.must(b.home, "databases", "restore", "db", "restored")
	b.equal("the restored orders", b.query("restored", b.orders), want)
	b.equal("the login of the copy", b.inService("restored", "", b.login("restored")), "works\n")
	b.equal("the original's login in the copy", b.inService("restored", "", b.login("db")), "rejected\n")
	b.must(b.home, "databases", "destroy", "restored", "--confirm", "restored")
	b.must(b.home, "databases", "create", b.kind, "restored", "--version", b.version, "--reuse")
	b.equal("the reused orders", b.query("restored", b.orders), want)

	b.must(b.home, "databases", "export", "db", "db.dump")
	b.fails("is not empty", "databases", "import", "db", "db.dump")
	b.must(b.home, "databases", "create", b.kind, "imported")
	b.must(b.home, "databases", "import", "imported", "db.dump")
	b.equal("the imported orders", b.query("imported", b.orders), want)

	for _, metric := range []string{"connections", "connections_limit", "size_bytes", "operations_total", "writable"} {
		b.measured("paas_service_"+metric+" > 0", "db")
	}
	b.must(b.home, "databases", "queries", "db")
	b.fails("too small", "databases", "scale", "db", "--plan", "tiny")
	if strings.Contains(b.must(b.home, "logs", "-a", "db", "-n", "5000"), b.password("db")) {
		b.t.Error("the database logs its password")
	}
}

func TestFaultMySQLMemory(t *testing.T) {
	b := newMySQLBed(t)
	b.query("db", "create table filler (id serial primary key, text text)")
	b.memory("create index texts on filler (text(50))", "select count(*) from filler")
}

func TestFaultMongoDBMemory(t *testing.T) {
	newMongoDBBed(t, "8.0").memory("db.filler.createIndex({text: 'hashed'})", "db.filler.countDocuments()")
}

// memory writes, indexes, backs up, exports and imports more data than the smallest plan can cache.
func (b *kindBed) memory(index, count string) {
	b.deployApp()
	container := b.containers("db")
	b.serves("https://shop.localhost/fill", "0 orders")
	b.await("the app has written", 10*time.Minute, func() string {
		if logs := b.must(b.home, "logs", "-a", "shop"); strings.Contains(logs, "fill failed") {
			b.t.Fatal(logs)
		} else if !strings.Contains(logs, "filled") {
			return "its output is: " + logs
		}
		return ""
	})
	b.query("db", index)
	b.must(b.home, "databases", "backup", "db")
	contains(b.t, "the restore test", b.told("databases", "backup", "db", "--verify"), "120000 "+b.rowWord)
	b.must(b.home, "databases", "export", "db", "db.dump")
	b.must(b.home, "databases", "import", "db", "db.dump", "--database", "app_copy")
	b.equal("the rows", b.query("db", count), "120000")
	b.equal("the container", b.containers("db"), container)
	b.t.Log(b.inService("db", "", "grep -H VmHWM /proc/[0-9]*/status | sort -k2 -n | tail -1"))
}

const mysqlShop = `create database shop; use shop;
create table orders (id int primary key auto_increment, note text, picture blob, details json);
insert into orders (note, picture, details) values ('café;\r\nUSE x;\nCREATE DEFINER=a@b VIEW \\ ''', x'00ff0d0a275c', '{"a": "☕"}');
create view notes as select note from orders;
delimiter //
create trigger stamp before insert on orders for each row begin set new.note = 'stamped'; end//
create function unit() returns int begin return 1; end//
create event nightly on schedule every 1 day disable do do unit()//
`

// TestFaultMySQLImports imports mysqldump's output, and restores the result to a moment from the binary log.
func TestFaultMySQLImports(t *testing.T) {
	b := newMySQLBed(t)
	const tools = "export MYSQL_UNIX_PORT=/run/mysqld/mysqld.sock; "
	root := func(query string) string {
		return strings.TrimSpace(b.inService("db", query, tools+"mysql --default-character-set=utf8mb4 -N"))
	}
	b.must(b.home, "databases", "backup", "db")
	root(mysqlShop)
	const content = `select id, hex(note), hex(picture), details, unit(), (select count(*) from notes),
convert_tz('2020-01-01', 'UTC', 'Europe/Berlin') from orders; select trigger_name from information_schema.triggers where trigger_schema = database()`
	want := root("use shop;" + content)
	contains(t, "the time zone", want, "01:00:00")
	for _, flags := range []string{"--databases shop --add-drop-database", "--source-data shop"} {
		root("drop database app; create database app")
		dump := b.inService("db", "", tools+"mysqldump --routines --events "+flags)
		b.fails("truncated", "databases", "import", "db", b.dumpFile(dump[:strings.Index(dump, "UNLOCK TABLES")]))
		b.fails("missing", "databases", "import", "db", b.dumpFile(dump+"select * from missing;\n"))
		b.must(b.home, "databases", "import", "db", b.dumpFile(dump)) // it refuses a database that is not empty
		b.equal("mysqldump "+flags, b.query("db", content), want)
	}
	moment := nextSecond()
	b.query("db", "delete from orders")
	b.kill("db")
	b.prints("READY", "databases", "console", "db", "--", "-Ne", "insert into orders () values (); select upper('ready')")
	b.must(b.home, "databases", "restore", "db", "before", "--to", moment)
	b.equal("the restore", b.query("before", content), want)

	// Apps cannot write data that the cleanup of a failed import would remove.
	asApp := []string{"databases", "console", "db", "--", "-h127.0.0.1", "-p" + b.password("db"), "-e", "create table mine (n int)"}
	slow := b.command(t.Context(), b.bin, "databases", "import", "db", "--database", "app_slow", b.dumpFile("do sleep(600);\nmissing;\n"))
	slow.Dir, slow.Env = b.home, b.env()
	if err := slow.Start(); err != nil {
		t.Fatal(err)
	}
	const sleeper = "select id from information_schema.processlist where info like 'do sleep%'"
	b.awaitTrue("the import sleeps", time.Minute, func() bool { return root(sleeper) != "" })
	b.fails("read-only", asApp...)
	b.fails("another import", "databases", "import", "db", b.dumpFile("do 1;\n"))
	root("kill query " + root(sleeper))
	if slow.Wait() == nil {
		t.Error("the import succeeded")
	}
	b.must(b.home, asApp...)
	b.fails("Access denied", "databases", "console", "db", "--", "-h127.0.0.1", "-uroot", "--password=", "-e", "do 1")
}

const mongodbShop = `db = db.getSiblingDB("shop");
db.orders.insertMany(Array.from({length: 2000}, (_, n) => ({_id: n, price: Decimal128("1.10"), at: new Date(n), note: "café"})));
db.orders.createIndex({at: 1}, {unique: true});
db.getCollection("fs.files").insertOne({_id: 1});
db.createCollection("empty");
db.createView("notes", "orders", [{$project: {note: 1}}]);
db.createCollection("series", {timeseries: {timeField: "at"}});
db.series.insertOne({_id: 1, at: new Date(5)});`

// TestFaultMongoDBImports imports the archives of a database with another name.
func TestFaultMongoDBImports(t *testing.T) {
	b := newMongoDBBed(t, "8.0")
	b.query("db", mongodbShop)
	const content = `EJSON.stringify([db.orders.getIndexes(), db.getCollectionNames().filter(c => !c.startsWith("system.")).sort()
.map(c => [c, db.getCollection(c).countDocuments(), db.getCollection(c).find().sort({_id: -1}).limit(1).toArray()])])`
	want := b.query("db", `db = db.getSiblingDB("shop");`+content)
	mongodump := func(flags string) string {
		return b.inService("db", "", `key=$(</run/paas.key); mongodump --archive -u __system -p $key --authenticationDatabase local `+flags)
	}
	whole := mongodump("--db shop")
	b.fails("truncated", "databases", "import", "db", b.dumpFile(whole[:len(whole)/2]))
	b.fails("checksum", "databases", "import", "db", b.dumpFile(strings.Replace(whole, "café", "cafè", 1)))
	b.fails("duplicate key", "databases", "import", "db", b.dumpFile(strings.Replace(whole, `"key":{"at"`, `"key":{"no"`, 1)))
	b.fails("cannot use the name", "databases", "import", "db", b.dumpFile(whole), "--database", "admin")
	for _, flags := range []string{"--db shop", "--db shop --gzip", "--oplog"} {
		b.must(b.home, "databases", "import", "db", b.dumpFile(mongodump(flags))) // it refuses a database that is not empty
		b.equal("mongodump "+flags, b.query("db", content), want)
		b.fails("several databases", "databases", "import", "db", b.dumpFile(mongodump("")))
		b.query("db", "db.dropDatabase()")
	}
	contains(t, "the export", b.told("databases", "export", "db", "app.dump"), "shop")
	b.must(b.home, "databases", "backup", "db")
	contains(t, "the restore test", b.told("databases", "backup", "db", "--verify"), "2002 documents in 4 collections")

	// New logins would let apps write data that the cleanup of a failed import removes.
	b.inService("db", "", "exec 4>/tmp/paas-import.lock; flock 4; setsid sleep 600 </dev/null &>/dev/null &")
	b.fails("not accepting password changes", "databases", "rotate", "db")
}
