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
	// appFolder says that dir is a folder of a repository, so that the folder in the app's
	// settings, which counts from the repository's root, is not looked for in it.
	appFolder bool
	note      string // for who may not expect it; "" when there is nothing to say
}

// sourceOf chooses what to send. A folder that is named goes as it lies there. Without one
// the app decides: who works in a folder of its repository means all of it, but who names
// the app means the folder that they are in. source says how the app was found.
func sourceOf(cwd, arg, source string) (sourceTree, error) {
	if arg != "" {
		dir := arg
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(cwd, dir)
		}
		return treeAt(filepath.Clean(dir)), folderAt(dir, arg)
	}
	top := appRoot(cwd, source == "paas.toml")
	if top == "" || top == cwd {
		return treeAt(cwd), nil
	}
	t := treeAt(top)
	rel, err := filepath.Rel(top, cwd)
	if err != nil {
		return t, fmt.Errorf("find the current folder: %w", err)
	}
	rel = filepath.ToSlash(rel)
	switch {
	case source == "--app" || source == "PAAS_APP":
		t = treeAt(cwd)
		t.note = fmt.Sprintf("Sending this folder alone, %s of %s; for all of it: paas deploy %s", rel, top, display.ShellWord(top))
	case !detect.IsApp(os.DirFS(top)) && detect.IsApp(os.DirFS(cwd)):
		t = treeAt(cwd)
		t.note = fmt.Sprintf("Sending this folder alone, %s: the root of its repository does not look like an app", rel)
	default:
		t.note = fmt.Sprintf("Sending %s, to which folder %s belongs; for this folder alone: paas deploy .", top, rel)
	}
	return t, nil
}

func treeAt(dir string) sourceTree {
	top := command.RepositoryRoot(dir)
	return sourceTree{dir: dir, appFolder: top != "" && top != dir}
}

// appRoot is the folder at or above dir that belongs to the app as a whole: that of the
// paas.toml that names it, if one does, else the root of the repository; "" outside of one.
func appRoot(dir string, named bool) string {
	top := command.RepositoryRoot(dir)
	if top == "" || !named {
		return top
	}
	for ; dir != top; dir = filepath.Dir(dir) {
		data, _, err := detect.ReadManifest(os.DirFS(dir))
		if err != nil {
			continue // one that cannot be read names no app
		}
		if name, err := detect.ManifestApp(data); err == nil && name != "" {
			break
		}
	}
	return dir
}

// folderAt refuses what is no folder; people called it name.
func folderAt(dir, name string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return cluster.NotFound("folder", "no folder %s", name).Because("%v", err)
	}
	if !info.IsDir() {
		return cluster.Invalid("folder", "%s is no folder", name).WithHint("deploy the folder that it lies in")
	}
	return nil
}
