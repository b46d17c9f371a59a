package datafiles

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"paas/agent/engine"
	"paas/cluster"
)

// Lists of names, separated by spaces.
const (
	// systemDirs never hold an app's data.
	systemDirs = "/tmp /var/tmp /var/log /var/cache /var/run /var/lock /var/spool /run /proc /sys /dev /etc /bin /sbin /lib /lib64 " +
		"/usr/bin /usr/sbin /usr/lib /usr/local/bin /usr/local/lib /var/lib/apt /var/lib/dpkg /var/lib/nginx /var/lib/php " + cluster.KeptDir
	// scratchDirs hold what a program can make again, wherever they are. So does any directory with "cache" in its name.
	scratchDirs = "tmp temp .tmp log logs _logs node_modules site-packages .venv venv vendor .git .npm .yarn .pnpm-store .bun .gradle " +
		".m2 .nuget .cargo .bundle .config .pki .mozilla .pm2 .aspnet .dotnet sessions flask_session staticfiles static_root"
	// outputDirs are built by start scripts. Only a database or a directory named like uploadsWord counts there.
	outputDirs = ".next .nuxt .output .svelte-kit .astro .vite dist build out target static assets generated"
	// uploadDirs hold the files of users, as does a directory with uploadsWord in its name.
	uploadDirs  = "media mediafiles attachments avatars"
	uploadsWord = "upload"
	// codeDirs mix uploads with files that a deployment must update, so they are never kept as a whole.
	codeDirs = "app src public www html web images img data"

	databaseExtensions = ".sqlite .sqlite3 .db"
	recordExtensions   = ".json .jsonl .ndjson .csv .tsv .txt .yaml .yml .xml .pkl .pickle .dat .xlsx .parquet .rdb .aof"
	mediaExtensions    = ".jpg .jpeg .png .gif .webp .avif .heic .bmp .tiff .svg .pdf .doc .docx .odt .xls .pptx .epub .zip " +
		".mp3 .m4a .ogg .flac .wav .mp4 .mov .mkv .avi .webm"
	// codeExtensions are those of compiled templates and assets, which an app can make again.
	codeExtensions = ".php .py .rb .js .mjs .cjs .css .map .html .class .so"
	// recordNames are those of data files and their directories even if they are written during the start.
	recordNames = "db data database store users"
)

// startTime is how long after its start a replica's writes are taken for those of a start script, unless their format or
// name shows otherwise.
const startTime = 30 * time.Second

func listed(list, name string) bool {
	return slices.Contains(strings.Fields(list), strings.ToLower(name))
}

// isScratch reports whether nothing below dir is data.
func isScratch(dir string) bool {
	if slices.ContainsFunc(strings.Fields(systemDirs), func(system string) bool { return cluster.WithinPath(dir, system) }) {
		return true
	}
	return slices.ContainsFunc(strings.Split(dir, "/"), func(name string) bool {
		return listed(scratchDirs, name) || strings.Contains(strings.ToLower(name), "cache")
	})
}

// isScratchFile reports whether a file's name marks it as a cache, a log, a lock or the state of a scheduler.
func isScratchFile(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "cache") || strings.HasPrefix(name, "celerybeat") || strings.HasSuffix(name, "-lock.json") ||
		listed(".trace.db .lock.db", path.Ext(strings.TrimSuffix(name, ".db"))+".db") ||
		listed("log logs package .gitkeep", strings.TrimSuffix(name, path.Ext(name))) || listed(".log .pid .lock .tmp .pyc .gitkeep", path.Ext(name))
}

// formatOf returns the database format whose signature begins a file, or "".
func formatOf(head []byte) string {
	for _, f := range []struct {
		name      string
		offset    int
		signature string
	}{
		{"SQLite", 0, "SQLite format 3\x00"},
		{"H2", 0, "H:2,"},
		{"DuckDB", 8, "DUCK"},
		{"bbolt", 16, "\xed\xda\x0c\xed"},
		{"LMDB", 16, "\xde\xc0\xef\xbe"},
	} {
		if len(head) >= f.offset && bytes.HasPrefix(head[f.offset:], []byte(f.signature)) {
			return f.name
		}
	}
	return ""
}

// asDatabase returns the database that c is a part of.
func asDatabase(c engine.Change) (cluster.DataFile, bool) {
	f := cluster.DataFile{Path: c.Path, Kind: cluster.DataDatabase, Format: formatOf(c.Head)}
	dir, name := path.Dir(c.Path), path.Base(c.Path)
	switch {
	case f.Format != "":
	case name == "CURRENT" && bytes.HasPrefix(c.Head, []byte("MANIFEST-")):
		f.Path, f.Format = dir, "LevelDB"
	case name == "PG_VERSION":
		f.Path, f.Format = dir, "PostgreSQL"
	case strings.HasSuffix(name, "-wal") && len(c.Head) > 3 && bytes.HasPrefix(c.Head, []byte("\x37\x7f\x06")):
		f.Path, f.Format = strings.TrimSuffix(c.Path, "-wal"), "SQLite" // the database itself may be unchanged so far
	case !listed(databaseExtensions, path.Ext(name)):
		return f, false
	}
	return f, true
}

// asUploads returns the outermost directory for uploads that contains c.
func asUploads(c engine.Change) (cluster.DataFile, bool) {
	names, built := strings.Split(path.Dir(c.Path), "/"), false
	for i, name := range names {
		built = built || listed(outputDirs, name)
		// Rails has blobs in storage/ab/cd, and Laravel has uploads in storage/app.
		stored := i > 0 && names[i-1] == "storage" && name == "app" || name == "storage" && i+2 < len(names) && len(names[i+1]) == 2
		if strings.Contains(strings.ToLower(name), uploadsWord) || !built && (stored || listed(uploadDirs, name)) {
			return cluster.DataFile{Path: strings.Join(names[:i+1], "/"), Kind: cluster.DataUploads}, true
		}
	}
	return cluster.DataFile{}, false
}

// classify returns the file or directory to keep because of c.
func classify(c engine.Change) (cluster.DataFile, bool) {
	dir, name := path.Dir(c.Path), path.Base(c.Path)
	if isScratch(dir) || isScratchFile(name) {
		return cluster.DataFile{}, false
	}
	if f, ok := asDatabase(c); ok {
		return f, true
	}
	if f, ok := asUploads(c); ok {
		return f, true
	}
	f, extension := cluster.DataFile{Path: c.Path, Kind: cluster.DataOther}, path.Ext(name)
	switch {
	case slices.ContainsFunc(strings.Split(dir, "/"), func(name string) bool { return listed(outputDirs, name) }):
		return f, false
	case listed(mediaExtensions, extension), isGeneratedName(c.Path):
		f.Kind = cluster.DataUploads
		if !listed(codeDirs, path.Base(dir)) && strings.Count(dir, "/") > 1 {
			f.Path = dir
		}
		return f, c.After > startTime
	case !listed(recordExtensions, extension):
		return asNewDir(c)
	}
	named := listed(recordNames, strings.TrimSuffix(name, extension)) || listed(recordNames, path.Base(dir))
	return f, named || c.After > startTime
}

// generatedNameRE matches a UUID or a hash without an extension, under which libraries such as Multer store an upload.
var generatedNameRE = cluster.Pattern(`/[0-9a-f-]{32,}$`)

func isGeneratedName(at string) bool {
	return generatedNameRE().MatchString(at) && !strings.Contains(at, "/.")
}

// asNewDir returns the directory that the app has created for c, a file of no known type that it wrote after its start.
// Such a directory is safe to keep, because it has no files of the image.
func asNewDir(c engine.Change) (cluster.DataFile, bool) {
	hidden := strings.Contains(c.Path, "/.")
	isData := c.NewDir != "" && c.After > startTime && !hidden && !listed(codeExtensions, path.Ext(c.Path))
	return cluster.DataFile{Path: c.NewDir, Kind: cluster.DataOther}, isData
}

// Classify returns the data among the changes of a container, databases first. No result is inside another one.
func Classify(changes []engine.Change) []cluster.DataFile {
	found := map[string]cluster.DataFile{}
	for _, c := range changes {
		if f, ok := classify(c); ok && found[f.Path].Format == "" && cluster.ValidateKeptPath(f.Path) == nil {
			found[f.Path] = f
		}
	}
	outermost := func(at string) (outer string) {
		for ; at != "/"; at = path.Dir(at) {
			if _, ok := found[at]; ok {
				outer = at
			}
		}
		return outer
	}
	all := map[string]cluster.DataFile{}
	for _, c := range changes {
		if at := cmp.Or(outermost(c.Path), outermost(withoutJournalSuffix(c.Path))); at != "" {
			f := found[at]
			f.Bytes = all[at].Bytes + c.Bytes
			all[at] = f
		}
	}
	rank := []cluster.DataKind{cluster.DataDatabase, cluster.DataUploads, cluster.DataOther}
	files := slices.SortedFunc(maps.Values(all), func(a, b cluster.DataFile) int {
		return cmp.Or(slices.Index(rank, a.Kind)-slices.Index(rank, b.Kind), strings.Compare(a.Path, b.Path))
	})
	return files[:min(len(files), cluster.MaxKeptPaths)]
}

func withoutJournalSuffix(at string) string {
	for _, suffix := range engine.Journals() {
		if database, ok := strings.CutSuffix(at, suffix); ok && !strings.HasSuffix(database, "/") {
			return database
		}
	}
	return at
}
