//go:build e2e && faults

package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
)

// oldServer starts a database as its official image does, which the stand-in cannot. Its password has quotes.
type oldServer struct {
	name, image, url, start string
	env                     []string
	// fill adds 3 rows to the database shop, and 1 to the database queue. read prints what the copy of shop has.
	fill string
	read []string
}

const oldPassword = `it's"s3cr3t`

func oldServers() []oldServer {
	const login = `printf '%s\n' "alter user root@localhost identified by 'it\\'s\"s3cr3t';" >/tmp/init.sql`
	const rows = ` -uroot -e "create database shop; create table shop.t (id int primary key, s text); insert into shop.t values (1, 'a'), (2, 'b'), (3, 'c');
create view shop.v as select * from shop.t; create database queue; create table queue.q (id int); insert into queue.q values (1)"`
	read := []string{"-N", "-e", "select group_concat(s order by id separator '') from v"}
	return []oldServer{
		{"mysql", "mysql:8.4", "mysql://shop:x@mysql:3306/shop", "mysqld --initialize-insecure --user=mysql --datadir=/var/lib/mysql/old && " + login +
			" && exec mysqld --user=mysql --datadir=/var/lib/mysql/old --init-file=/tmp/init.sql", []string{"MYSQL_ROOT_PASSWORD"},
			"MYSQL_PWD=$MYSQL_ROOT_PASSWORD mysql" + rows, read},
		{"mariadb", "mariadb:11.8", "mysql://shop:x@mariadb:3306/shop", "mariadb-install-db --skip-test-db --user=mysql --datadir=/var/lib/mysql/old && " + login +
			" && exec mariadbd --user=mysql --datadir=/var/lib/mysql/old --init-file=/tmp/init.sql", []string{"MARIADB_ROOT_PASSWORD"},
			"MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb" + rows, read},
		{"mongo", "mongo:8.0", "mongodb://root:x@mongo:27017/shop?authSource=admin", "GLIBC_TUNABLES= exec mongod --auth --bind_ip_all",
			[]string{"MONGO_INITDB_ROOT_PASSWORD", "MONGO_INITDB_ROOT_USERNAME=root"},
			`mongosh --quiet admin --eval 'const p = process.env.MONGO_INITDB_ROOT_PASSWORD; db.createUser({user: "root", pwd: p, roles: ["root"]}); db.auth("root", p);
db.getSiblingDB("shop").t.insertMany([{s: "a"}, {s: "b"}, {s: "c"}]); db.getSiblingDB("queue").q.insertOne({})'`,
			[]string{"--quiet", "--eval", `db.getSiblingDB("shop").t.distinct("s").join("")`}},
	}
}

// TestFaultImportFromLocalDatabases copies MySQL, MariaDB and MongoDB from the local engine, each with two databases, and twice.
func TestFaultImportFromLocalDatabases(t *testing.T) {
	h := newServiceHost(t)
	for _, old := range oldServers() {
		project := fmt.Sprintf("%s%d", old.name, os.Getpid())
		fixture.Docker(t, "network", "create", project)
		t.Cleanup(func() { fixture.Docker(t, "network", "rm", project) })
		run := func(service string, args ...string) (id string) {
			id = strings.TrimSpace(fixture.Docker(t, append([]string{"run", "-d", "--network", project, "--network-alias", service,
				"-l", "com.docker.compose.project=" + project, "-l", "com.docker.compose.service=" + service}, args...)...))
			t.Cleanup(func() { fixture.Docker(t, "rm", "-fv", id) })
			return id
		}
		server := run(old.name, "-e", old.env[0]+"="+oldPassword, "-e", append(old.env, "A=b")[1], "--entrypoint", "sh", old.image, "-c", old.start)
		run("worker", "-e", "DATABASE_URL="+old.url, "busybox:latest", "sleep", "3600")
		h.await(old.name+" has its rows", 3*time.Minute, func() string {
			if _, said, code := h.run("", "", "docker", "exec", server, "sh", "-c", old.fill); code != 0 {
				return said + fixture.Docker(t, "logs", "--tail=5", server)
			}
			return ""
		})
		h.must(h.home, "import", "docker", "--only", project, "--out", project)
		for range 2 {
			contains(t, "the result", h.must(h.home, "import", "data", project, "--yes"), "database queue", "\t3 ")
		}
		if got := h.console(project+"-"+old.name, "", old.read...); got != "abc" {
			t.Errorf("the copy of %s has %q", old.name, got)
		}
		h.must(h.home, "projects", "destroy", project, "--confirm", project)
	}
}
