package deploy

import (
	"fmt"
	"os"
	"path/filepath"

	"paas/builder/detect"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// sourceTree describes the files that paas deploy sends.
type sourceTree struct {
	dir string
	// appFolder means that dir is a subdirectory of a repository. The directory in the app's settings is relative to
	// the repository's root, so it must not be applied again.
	appFolder bool
	note      string // explains a choice that may surprise the user; may be empty
}

// chooseSource selects the directory to deploy. A directory argument is sent as it is. Otherwise an app inferred from a
// repository deploys the whole repository, and an explicitly named app deploys the current directory. source is the way
// in which the app was found.
func chooseSource(cwd, arg, source string) (sourceTree, error) {
	if arg != "" {
		dir := arg
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(cwd, dir)
		}
		return treeAt(filepath.Clean(dir)), checkDir(dir, arg)
	}
	top := appRoot(cwd, source == "paas.toml")
	if top == "" || top == cwd {
		return treeAt(cwd), nil
	}
	t := treeAt(top)
	rel, err := filepath.Rel(top, cwd)
	if err != nil {
		return t, fmt.Errorf("get the current directory: %w", err)
	}
	rel = filepath.ToSlash(rel)
	switch {
	case source == "--app" || source == "PAAS_APP":
		t = treeAt(cwd)
		t.note = fmt.Sprintf("Uploading only directory %s of %s; to upload all of it: paas deploy %s", rel, top,
			display.ShellWord(top))
	case !detect.IsApp(os.DirFS(top)) && detect.IsApp(os.DirFS(cwd)):
		t = treeAt(cwd)
		t.note = fmt.Sprintf("Uploading only directory %s: the repository root does not look like an app", rel)
	default:
		t.note = fmt.Sprintf("Uploading %s, which contains directory %s; to upload only this directory: paas deploy .", top, rel)
	}
	return t, nil
}

func treeAt(dir string) sourceTree {
	top := command.RepositoryRoot(dir)
	return sourceTree{dir: dir, appFolder: top != "" && top != dir}
}

// appRoot returns the app's top directory at or above dir: the directory of the paas.toml that names the app, or else
// the repository's root. It returns "" outside a repository.
func appRoot(dir string, named bool) string {
	top := command.RepositoryRoot(dir)
	if top == "" || !named {
		return top
	}
	for ; dir != top; dir = filepath.Dir(dir) {
		data, _, err := detect.ReadManifest(os.DirFS(dir))
		if err != nil {
			continue // an unreadable manifest names no app
		}
		if name, err := detect.ManifestApp(data); err == nil && name != "" {
			break
		}
	}
	return dir
}

// checkDir returns an error unless dir is a directory. name is the path as the user typed it.
func checkDir(dir, name string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return cluster.NotFound("folder", "directory %s not found", name).Because("%v", err)
	}
	if !info.IsDir() {
		return cluster.Invalid("folder", "%s is not a directory", name).WithHint("deploy the directory that contains it")
	}
	return nil
}
