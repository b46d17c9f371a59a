package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
	"paas/project/importer"
)

// dialect has the commands for one kind of database. Its scripts run in sh, next to the old server. They get a database
// in $db, and the login of the manifest in $user and $password. No password appears in the arguments of a program.
type dialect struct {
	// login comes before the other scripts, and defines the function client.
	login string
	// list prints the databases of apps, one in each line. It is "" for a server without named databases.
	list string
	dump string
	// count returns the arguments and the input with which the client of either server prints "NAME COUNT" lines.
	count func(db string) (args []string, input string)
	// rows and tables are the nouns for those counts and names.
	rows, tables string
}

// secret returns shell code for the first variable that is set, or that names a file with the suffix _FILE.
func secret(names ...string) (code string) {
	for _, name := range slices.Backward(names) {
		code = fmt.Sprintf(`${%s:-$(cat "${%[1]s_FILE:-/dev/null}" | grep . || printf %%s "%s")}`, name, code)
	}
	return `"` + code + `"`
}

const countPostgres = `select format('select %L, count(*) from only %s', format('%I.%I', nspname, relname), c.oid::regclass)
from pg_class c join pg_namespace n on n.oid = relnamespace
where relkind = 'r' and nspname !~ '^(pg_|information_schema$|_heroku$)'
and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e') \gexec
`

const countMySQL = "set group_concat_max_len = 16777216;\n" +
	"select coalesce(group_concat(concat('select ', quote(table_name), ', count(*) from `', replace(table_name, '`', '``'), '`')\n" +
	"separator ' union all '), 'do 0')\n" +
	"into @query from information_schema.tables where table_schema = database() and table_type = 'BASE TABLE';\n" +
	"prepare counts from @query; execute counts;\n"

const countMongoDB = `const d = db.getSiblingDB(%s);
d.getCollectionInfos({type: "collection"}).filter(c => !c.name.startsWith("system."))
  .forEach(c => print(c.name + " " + d.getCollection(c.name).countDocuments({})))`

func dialectOf(kind string) dialect {
	switch kind {
	case importer.Postgres:
		return dialect{rows: "row", tables: "table",
			login: `export PGUSER="${user:-$(printf %s ` + secret("POSTGRES_USER") + ` | grep . || echo postgres)}" PGDATABASE="${db:-template1}"
[ -n "$password" ] || password=` + secret("POSTGRES_PASSWORD") + `
export PGPASSWORD="$password"
client() { psql --no-password "$@"; }`,
			list: `client -XAtc "select datname from pg_database where datallowconn and not datistemplate"`,
			dump: "pg_dump --no-password --format=custom --no-owner --no-privileges --exclude-schema=_heroku",
			count: func(db string) ([]string, string) {
				return []string{"-XAtq", "-F", " ", "-v", "ON_ERROR_STOP=1", "-d", "postgresql:///" + url.PathEscape(db)}, countPostgres
			}}
	case importer.MariaDB, importer.MySQL:
		return dialect{rows: "row", tables: "table", login: mysqlLogin(),
			list: `client --batch --skip-column-names -e "select schema_name from information_schema.schemata
where schema_name not in ('mysql', 'sys', 'information_schema', 'performance_schema')"`,
			dump: `tool=$(command -v mariadb-dump || echo mysqldump)
gtid=$("$tool" --help | grep -q set-gtid-purged && echo --set-gtid-purged=OFF || true)
"$tool" --user="$user" --single-transaction --routines --events --hex-blob --no-tablespaces --max-allowed-packet=1G \
  --default-character-set=utf8mb4 $gtid -- "$db"`,
			count: func(db string) ([]string, string) {
				return []string{"--batch", "--skip-column-names", "--default-character-set=utf8mb4", "--database=" + db}, countMySQL
			}}
	case importer.MongoDB:
		return dialect{rows: "document", tables: "collection", login: mongoLogin(),
			list: `client --quiet --eval 'db.adminCommand({listDatabases: 1}).databases
  .filter(d => !/^(admin|config|local)$/.test(d.name)).forEach(d => print(d.name))'`,
			dump: `{ printf "password: '"; printf %s "$MONGO_PASSWORD" | sed "s/'/''/g"; echo "'"; } |
mongodump --quiet --archive --db="$db" ${MONGO_USER:+--username="$MONGO_USER" --authenticationDatabase=admin --config=/dev/stdin}`,
			count: func(db string) ([]string, string) {
				name, _ := json.Marshal(db) // a string always encodes
				return []string{"--quiet", "--eval", fmt.Sprintf(countMongoDB, name)}, ""
			}}
	}
	return dialect{rows: "permanent key", tables: "database",
		login: `[ -n "$password" ] || password=` + secret("REDIS_PASSWORD", "VALKEY_PASSWORD") + `
tool=$(command -v valkey-cli || echo redis-cli)
[ "$user" != default ] || user=
client() { "$tool" ${user:+--user "$user"} "$@"; }
[ -z "$password" ] || client ping 2>&1 | grep -q PONG || export REDISCLI_AUTH="$password"
client ping 2>&1 | grep -q PONG || { echo "the server refuses the login" >&2; exit 1; }`,
		dump:  `if "$tool" --help 2>&1 | grep -q 'filename of "-"'; then client --rdb -; else client --rdb /dev/stdout; fi`,
		count: func(string) ([]string, string) { return []string{"info", "keyspace"}, "" }}
}

// mysqlLogin uses root, or the app's user if the password of root was generated.
func mysqlLogin() string {
	return `client() { "$(command -v mariadb || echo mysql)" --user="$user" "$@"; }
user=root
export MYSQL_PWD=` + secret("MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD") + `
client -e "do 1" 2>/dev/null || { user=` + secret("MARIADB_USER", "MYSQL_USER") + ` MYSQL_PWD=` + secret("MARIADB_PASSWORD", "MYSQL_PASSWORD") + `; }`
}

// mongoLogin logs in with a script that reads the environment. HOME keeps mongosh from writing its logs to the volume.
func mongoLogin() string {
	return `export HOME=/dev/shm MONGO_USER=` + secret("MONGO_INITDB_ROOT_USERNAME") + ` MONGO_PASSWORD=` + secret("MONGO_INITDB_ROOT_PASSWORD") + `
client() {
  if command -v mongosh >/dev/null; then tool=mongosh env=process.env.; else tool=mongo env=; fi
  get() { if [ -n "$env" ]; then echo "$env$1"; else echo "_getEnv('$1')"; fi; }
  "$tool" "$1" "$2" "${MONGO_USER:+db.getSiblingDB('admin').auth($(get MONGO_USER), $(get MONGO_PASSWORD));} $3"
}`
}

// script returns the text for sh that runs code for a database. The braces make sh read all of it first, so that no
// program can consume a part as its input.
func (d dialect) script(source importer.Database, db, code string) string {
	variables := [][2]string{{"db", db}, {"user", source.User}, {"password", source.Password}}
	if u, err := url.Parse(source.URL); err == nil && source.URL != "" {
		password, _ := u.User.Password()
		variables = append(variables, [][2]string{{"user", u.User.Username()}, {"password", password}, {"export PGHOST", u.Hostname()},
			{"export PGPORT", cmp.Or(u.Port(), "5432")}, {"export PGSSLMODE", cmp.Or(u.Query().Get("sslmode"), "require")},
			{"export PGCONNECT_TIMEOUT", "30"}}...)
	}
	var b strings.Builder
	for _, v := range variables {
		fmt.Fprintf(&b, "%s=%s\n", v[0], format.ShellQuote(v[1]))
	}
	return "{\n" + b.String() + d.login + "\n" + code + "\n} </dev/null\n"
}

// countCode returns the code with which the old server prints its counts.
func (d dialect) countCode(db string) string {
	args, input := d.count(db)
	for i, arg := range args {
		args[i] = format.ShellQuote(arg)
	}
	return "printf %s " + format.ShellQuote(input) + " | client " + strings.Join(args, " ")
}

var (
	countRE    = cluster.Pattern(`^(.+)[ \t](\d{1,18})$`)
	keyspaceRE = cluster.Pattern(`^(db\d+):keys=(\d{1,18}),expires=(\d{1,18})`)
)

// parseCounts reads the output of dialect.count. Keys that expire are not counted, because they may do so during the copy.
func parseCounts(text string) map[string]int64 {
	number := func(digits string) int64 { n, _ := strconv.ParseInt(digits, 10, 64); return n } // the patterns allow no error
	counts := map[string]int64{}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if m := keyspaceRE().FindStringSubmatch(line); m != nil && m[2] != m[3] {
			counts[m[1]] = number(m[2]) - number(m[3])
		} else if m := countRE().FindStringSubmatch(line); m != nil {
			counts[m[1]] = number(m[2])
		}
	}
	return counts
}
