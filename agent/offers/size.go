package offers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// maxDepth limits the directories that Size has open, because an app chooses their depth.
const maxDepth = 128

// Size adds up the files of a volume, without following links or entering other file systems. With an error, as when ctx
// ends, the result covers those that it has seen.
func (n *Node) Size(ctx context.Context, v Volume) (int64, error) {
	if err := v.validate(); err != nil {
		return 0, err
	}
	w := &sizeWalk{linked: map[uint64]bool{}}
	// It has a turn of its own, so that it delays neither the start of a replica nor the checks of the volume.
	_, err := inTurn(ctx, n, v.dir()+"/", func() (any, error) {
		dir, err := n.open(v.dir())
		if err != nil {
			return nil, err
		}
		defer dir.Close()
		if err := unix.Fstat(int(dir.Fd()), &w.root); err != nil {
			return nil, err
		}
		return nil, w.add(ctx, dir, maxDepth)
	})
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%s was not read in time", v.Path())
	}
	return w.bytes.Load(), err
}

// sizeWalk is the state of Size. Only bytes may be read during the walk.
type sizeWalk struct {
	bytes  atomic.Int64
	root   unix.Stat_t
	linked map[uint64]bool // the inodes with several names that it has counted
}

func (w *sizeWalk) add(ctx context.Context, dir *os.File, depth int) error {
	for ctx.Err() == nil {
		names, err := dir.Readdirnames(1000)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for _, name := range names {
			if err := w.addEntry(ctx, dir, name, depth); err != nil && !errors.Is(err, fs.ErrNotExist) { // files vanish at any time
				return err
			}
		}
	}
	return ctx.Err()
}

func (w *sizeWalk) addEntry(ctx context.Context, dir *os.File, name string, depth int) error {
	var stat unix.Stat_t
	if err := unix.Fstatat(int(dir.Fd()), name, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil || stat.Dev != w.root.Dev {
		return err
	}
	switch kind := stat.Mode & unix.S_IFMT; {
	case kind == unix.S_IFREG && !w.linked[stat.Ino]:
		if stat.Nlink > 1 {
			w.linked[stat.Ino] = true
		}
		w.bytes.Add(min(stat.Size, stat.Blocks*512)) // it may be sparse
	case kind == unix.S_IFDIR && depth == 0:
		return fmt.Errorf("it has more than %d levels of directories", maxDepth)
	case kind == unix.S_IFDIR:
		child, err := openChild(dir, name)
		if err != nil {
			return err
		}
		defer child.Close()
		return w.add(ctx, child, depth-1)
	}
	return nil
}
