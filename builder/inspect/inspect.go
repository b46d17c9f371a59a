package inspect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"paas/builder/detect"
	"paas/builder/plan"
	"paas/cluster"
)

// Result has the fields of api.Inspection.
type Result struct {
	Method     string
	Start      string
	Problem    *cluster.Error
	Folders    []string
	Databases  []string
	Variables  map[string]string
	Compose    string
	Services   []string
	HasCompose bool
}

// Directory inspects the app in a folder of the tree at dir.
func Directory(dir, folder string, own cluster.BuildSettings) (*Result, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open source tree: %w", err)
	}
	defer root.Close()
	return Tree(root.FS(), folder, own)
}

// Tree inspects the app in a folder of a tree. What the author can repair is a Problem of the result, not an error.
func Tree(tree fs.FS, folder string, own cluster.BuildSettings) (*Result, error) {
	r := &Result{}
	err := r.fill(tree, folder, own)
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		r.Problem, r.Folders, err = e, detect.AppFolders(tree), nil
	}
	r.HasCompose = hasCompose(tree)
	// A file that builds nothing usually has only the databases for development.
	if file, services, builds := composeServices(tree); folder == "" && (builds || r.Problem != nil) {
		r.Compose, r.Services = file, services
	}
	return r, err
}

func (r *Result) fill(tree fs.FS, folder string, own cluster.BuildSettings) error {
	p, err := plan.Tree(tree, folder, own)
	if fsys, unread := fs.Sub(tree, p.Settings.Place.Folder); unread == nil {
		r.Variables = variables(fsys, p.Settings)
		r.Databases = databases(fsys, r.Variables)
	}
	if p.Found.Method != detect.MethodAuto {
		r.Method, r.Start = p.Found.Headline(), p.Start()
	}
	if p.Recipe != nil {
		for name := range p.Recipe.Secrets { // the build generates them
			delete(r.Variables, name)
		}
	}
	return err
}
