package inspect

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

// These limit the search of an app's code, so that it does not delay a push.
const maxSearchedEntries, maxSearchedBytes, maxSearchedFileBytes = 3000, 8 << 20, 128 << 10

// IsLaravel reports whether the app in fsys uses Laravel or Lumen, which read DB_HOST and its siblings.
func IsLaravel(fsys fs.FS) bool {
	return dependsOn(fsys, "composer.json", "laravel/framework", "laravel/lumen-framework")
}

// ConnectionVariables reports whether the app in fsys seems to read PGHOST or MYSQLHOST, and their siblings.
func ConnectionVariables(fsys fs.FS) (postgres, mysql bool) {
	var connects, readsURL bool
	searchCode(fsys, func(code []byte) {
		has := func(words ...string) bool {
			return slices.ContainsFunc(words, func(word string) bool { return bytes.Contains(code, []byte(word)) })
		}
		postgres = postgres || has("PGHOST")
		mysql = mysql || has("MYSQLHOST", "MYSQL_HOST", "MYSQL_URL")
		connects = connects || has("new Pool(", "pg.Pool(", "new Client(", "pg.Client(", "postgres(")
		readsURL = readsURL || has("DATABASE_URL")
	})
	// Node's drivers read the variables themselves if they get no URL.
	return postgres || connects && !readsURL && dependsOn(fsys, "package.json", "pg", "postgres"), mysql
}

// ReadsDBHost reports whether the app in fsys seems to read DB_HOST and its siblings.
func ReadsDBHost(fsys fs.FS) (reads bool) {
	reads = dbHostRE().MatchString(read(fsys, ".env.example") + "\n" + read(fsys, ".env.sample") + "\n" + read(fsys, ".example.env"))
	searchCode(fsys, func(code []byte) { reads = reads || bytes.Contains(code, []byte("DB_HOST")) && dbHostRE().Match(code) })
	return reads
}

var dbHostRE = cluster.Pattern(`\bDB_HOST\b`)

func dependsOn(fsys fs.FS, file string, packages ...string) bool {
	var lists struct{ Dependencies, Require map[string]string }
	_ = json.Unmarshal([]byte(read(fsys, file)), &lists) // the build reports a syntax error
	return slices.ContainsFunc(packages, func(name string) bool { return lists.Dependencies[name]+lists.Require[name] != "" })
}

// searchCode calls visit with the app's own code and settings, breadth first. It skips what it cannot read.
func searchCode(fsys fs.FS, visit func(code []byte)) {
	skipped := strings.Fields("node_modules vendor venv deps target test tests spec docs examples")
	extensions := strings.Fields(".js .mjs .cjs .ts .mts .py .rb .php .go .rs .ex .exs .java .kt .cs .properties .yml .yaml .prisma")
	entries, readBytes := 0, 0
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		list, _ := fs.ReadDir(fsys, queue[0])
		for _, e := range list {
			entries++
			if entries > maxSearchedEntries || readBytes > maxSearchedBytes {
				return
			}
			switch name := e.Name(); {
			case name[0] == '.' || slices.Contains(skipped, name) || strings.Contains(name, "compose."):
			case e.IsDir():
				queue = append(queue, path.Join(queue[0], name))
			case e.Type().IsRegular() && slices.Contains(extensions, path.Ext(name)):
				if info, err := e.Info(); err == nil && info.Size() <= maxSearchedFileBytes {
					code, _ := fs.ReadFile(fsys, path.Join(queue[0], name))
					readBytes += len(code)
					visit(code)
				}
			}
		}
	}
}
