package detect

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"paas/cluster"
)

// Folder returns the folder of a source tree that contains the app. It is chosen, the app's setting, if that is set;
// else [build] folder in the tree's paas.toml; else ".". The app's setting comes first because one tree may hold
// several apps. If the folder does not exist, the error has KindBuildFailed and lists the folders that look like apps.
func Folder(fsys fs.FS, chosen string) (string, error) {
	if chosen != "" {
		return chosen, checkFolder(fsys, chosen,
			"it is set in the app's settings", func(text, dir string) cluster.Fix { return cluster.NewFix(text, "paas apps update --folder %s", dir) })
	}
	data, ok, err := ReadSmall(fsys, ManifestFile)
	if err != nil || !ok {
		return ".", err
	}
	m, err := ParseManifest(data)
	if err != nil || m.Build.Folder == "" {
		return ".", err
	}
	return m.Build.Folder, checkFolder(fsys, m.Build.Folder, "it is set in paas.toml", inManifest)
}

// inManifest returns a fix that has the line with which paas.toml chooses a folder.
func inManifest(text, dir string) cluster.Fix {
	return cluster.Fix{Text: fmt.Sprintf("%s: [build] folder = %q in paas.toml", text, strings.Trim(dir, "'"))}
}

// checkFolder returns an error if dir is not a folder. choose returns the fix that selects another folder.
func checkFolder(fsys fs.FS, dir, why string, choose func(text, dir string) cluster.Fix) error {
	if IsDir(fsys, dir) {
		return nil
	}
	what := "directory %s not found in the source tree"
	if _, err := fs.Stat(fsys, dir); err == nil {
		what = "%s is a file in the source tree, not a directory"
	}
	e := Failed("folder", what, dir)
	apps := appFolders(fsys)
	if len(apps) == 0 {
		return e.Because("%s, and no other directory looks like an app", why).
			WithFix("to use the root directory", "paas apps update --folder \"\"")
	}
	return e.Because("%s; %s", why, describeAppFolders(apps)).WithFixes(choose("choose another directory", apps[0].quoted()))
}

// appFolder is a folder that could be deployed as an app.
type appFolder struct {
	dir  string
	mark string // the file that makes it look like an app
}

// quoted returns the folder quoted for a shell.
func (a appFolder) quoted() string {
	if strings.ContainsFunc(a.dir, func(r rune) bool {
		return r < 0x80 && !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/._-+@", r)
	}) {
		return "'" + a.dir + "'"
	}
	return a.dir
}

const (
	// listedApps limits the folders that a message names.
	listedApps = 8
	// searchedFolders limits the search, because a tree may have 100,000 folders.
	searchedFolders = 2000
	// searchedDepth limits the depth of the search. It is one level deeper than workspaces put their apps.
	searchedDepth = 4
)

// dependencyFolders lists folders that hold dependencies or test data, not apps.
var dependencyFolders = []string{"node_modules", "vendor", "testdata", "site-packages", "__pycache__"}

// appFolders finds the folders below the root that look like apps, breadth first. It does not descend into them.
func appFolders(fsys fs.FS) []appFolder {
	var found []appFolder
	queue := []string{"."}
	for searched := 0; len(queue) > 0 && searched < searchedFolders && len(found) <= listedApps; searched++ {
		dir := queue[0]
		queue = queue[1:]
		entries, err := fs.ReadDir(fsys, dir)
		if err != nil {
			continue // the build does not need it
		}
		if mark := markerFile(fsys, dir); dir != "." && mark != "" {
			found = append(found, appFolder{dir, mark})
			continue
		}
		for _, e := range entries {
			name := path.Join(dir, e.Name())
			if e.IsDir() && strings.Count(name, "/") < searchedDepth && isPlainName(e.Name()) &&
				!slices.Contains(dependencyFolders, e.Name()) {
				queue = append(queue, name)
			}
		}
	}
	return found
}

// isPlainName reports whether a folder's name can be used in a suggested command. It excludes hidden folders, which
// hold no apps.
func isPlainName(name string) bool {
	return !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "-") && !strings.ContainsAny(name, `'"\`) &&
		!strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// IsApp reports whether a tree looks like an app: it can be built, or it has a Procfile.
func IsApp(fsys fs.FS) bool {
	generator, _ := FindGenerator(fsys)
	return markerFile(fsys, ".") != "" || Exists(fsys, ProcFile) || generator != ""
}

// markerFile returns the file that makes a folder look like an app, or "".
func markerFile(fsys fs.FS, dir string) string {
	if Exists(fsys, path.Join(dir, dockerfileName)) {
		return dockerfileName
	}
	for _, l := range languages {
		if mark := l.find(fsys, dir); mark != "" {
			return mark
		}
	}
	var names []string
	for _, site := range siteDirs {
		names = append(names, indexIn(site))
	}
	for _, name := range append(names, ManifestFile) {
		if Exists(fsys, path.Join(dir, name)) {
			return name
		}
	}
	return ""
}

// describeAppFolders lists the folders for an error message.
func describeAppFolders(apps []appFolder) string {
	var names []string
	for _, a := range apps[:min(listedApps, len(apps))] {
		names = append(names, a.dir+" ("+a.mark+")")
	}
	if len(apps) > listedApps {
		names = append(names, "…")
	}
	if len(apps) == 1 {
		return "this directory looks like an app: " + names[0]
	}
	return "these directories look like apps: " + strings.Join(names, ", ")
}

// chooseFolder returns the ways to deploy one folder of a tree.
func chooseFolder(apps []appFolder) cluster.Fixes {
	dir := apps[0].quoted()
	return cluster.Fixes{cluster.NewFix("set the app directory", "paas apps update --folder %s", dir),
		inManifest("or set it in the repository", dir),
		cluster.NewFix("or deploy only that directory", "paas deploy %s", dir)}
}

// rejectOtherKeys rejects other settings in a paas.toml that sets [build] folder. They belong in that folder's paas.toml.
func (t tomlTable) rejectOtherKeys(folder string) {
	build := t.table("build")
	for _, table := range []struct {
		tomlTable
		may []string
	}{{build, []string{"folder"}}, {t, []string{"app", "build"}}} {
		for _, key := range slices.Sorted(maps.Keys(table.values)) {
			if !slices.Contains(table.may, key) {
				table.failHint(key, "move it to "+path.Join(folder, ManifestFile),
					"%s cannot be combined with [build] folder", join(table.path, key))
			}
		}
	}
}

// nestedFolderError returns the error for a folder setting inside the app's folder.
func nestedFolderError() error {
	return FailedAt(ManifestFile, 0, "[build] folder is only valid at the root of the source tree").
		Because("this paas.toml is already in the app directory").
		WithFix("remove the line, or set the app directory", "paas apps update --folder DIR")
}
