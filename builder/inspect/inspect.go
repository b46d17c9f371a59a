package inspect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/cluster"
)

// Result has the fields of api.Inspection.
type Result struct {
	Method    string
	Start     string
	Problem   *cluster.Error
	Folders   []string
	Databases []string
	Variables map[string]string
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
	return r, err
}

func (r *Result) fill(tree fs.FS, folder string, own cluster.BuildSettings) error {
	dir, err := detect.Folder(tree, folder)
	if err != nil {
		return err
	}
	fsys, err := fs.Sub(tree, dir)
	if err != nil {
		return err
	}
	s, err := detect.Read(fsys)
	if err != nil {
		return err
	}
	s, _ = s.With(own) // the build shows the warnings
	r.Variables = variables(fsys, s)
	r.Databases = databases(fsys, r.Variables)
	found, _, err := recipe.Choose(fsys, s, "app")
	if err != nil {
		return err
	}
	if r.Method, r.Start = found.Headline(), s.WebCommand(); found.Method.Language() == "" {
		return nil
	}
	plan, err := recipe.For(fsys, s, "app", found.Method)
	if err != nil {
		return err
	}
	for name := range plan.Secrets { // the build generates them
		delete(r.Variables, name)
	}
	if r.Start == "" {
		r.Start = strings.TrimPrefix(strings.Join(plan.Start(), " "), "/bin/sh -c ")
	}
	return nil
}
