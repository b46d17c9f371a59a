package builder

import (
	"context"
	"fmt"
	"os"

	"paas/builder/detect"
	"paas/builder/source"
)

// openFolder opens the folder of the source tree that contains the app. Nothing outside it can be read through the
// returned root.
func (j *job) openFolder(ctx context.Context) (*os.Root, error) {
	tree, err := os.OpenRoot(j.req.Dir)
	if err != nil {
		return nil, fmt.Errorf("open source tree: %w", err)
	}
	defer tree.Close()
	dir, err := detect.Folder(tree.FS(), j.req.Folder)
	if err != nil {
		return nil, err
	}
	if dir != "." {
		j.step("Using app directory %s", dir)
	}
	missing, err := source.Unfetched(ctx, tree.FS(), dir)
	if err != nil {
		return nil, err
	}
	for _, w := range missing {
		j.warn(w)
	}
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("open app directory: %w", err)
	}
	return root, nil
}
