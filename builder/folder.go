package builder

import (
	"context"
	"fmt"
	"io/fs"
	"os"

	"paas/builder/detect"
	"paas/builder/source"
)

// ReadSettings reads the settings of the app in a folder of a source tree, as Build does.
func ReadSettings(dir, folder string) (detect.Settings, error) {
	root, err := openApp(dir, folder, func(fs.FS, string) error { return nil })
	if err != nil {
		return detect.Settings{}, err
	}
	defer root.Close()
	return detect.Read(root.FS())
}

// openFolder opens the folder of the source tree that contains the app. Nothing outside it can be read through the
// returned root.
func (j *job) openFolder(ctx context.Context) (*os.Root, error) {
	return openApp(j.req.Dir, j.req.Folder, func(tree fs.FS, dir string) error {
		if dir != "." {
			j.step("Using app directory %s", dir)
		}
		missing, err := source.Unfetched(ctx, tree, dir)
		if j.req.Commit != "" {
			if w := source.ExportWarning(ctx, tree, dir); w != "" {
				j.warn(w)
			}
		}
		for _, w := range missing {
			j.warn(w)
		}
		return err
	})
}

// openApp opens the app's folder of the tree at path. It first calls check with the tree and that folder.
func openApp(path, folder string, check func(tree fs.FS, dir string) error) (*os.Root, error) {
	tree, err := os.OpenRoot(path)
	if err != nil {
		return nil, fmt.Errorf("open source tree: %w", err)
	}
	defer tree.Close()
	dir, err := detect.Folder(tree.FS(), folder)
	if err == nil {
		err = check(tree.FS(), dir)
	}
	if err != nil {
		return nil, err
	}
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open app directory: %w", err)
	}
	return root, nil
}
