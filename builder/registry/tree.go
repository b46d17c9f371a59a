package registry

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"strings"

	"github.com/klauspost/compress/gzip"

	"paas/cluster"
)

// maxTreeEntries limits the memory of a tree.
const maxTreeEntries = 100_000

// A tree has the entries of an image's file system by absolute path.
type tree map[string]treeEntry

type treeEntry struct {
	*tar.Header
	layer int
}

func below(name, dir string) bool { return strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/") }

// tree returns dir with its parents and its content, as the layers from first on leave them.
func (s *contents) tree(ctx context.Context, layers []cluster.Content, first int, dir string) (tree, error) {
	t := tree{}
	for i := first; i < len(layers); i++ {
		hideBelow := func(parent string) {
			maps.DeleteFunc(t, func(name string, e treeEntry) bool { return e.layer < i && below(name, parent) })
		}
		err := s.walk(ctx, layers[i], func(name string, h *tar.Header, _ io.Reader) error {
			base, whiteout := strings.CutPrefix(path.Base(name), ".wh.")
			opaque := whiteout && base == ".wh..opq"
			name = path.Dir(name)
			if !opaque {
				name = path.Join(name, base)
			}
			if name != dir && !below(name, dir) && !below(dir, name) {
				return nil
			}
			if old, known := t[name]; opaque || whiteout && !known || known && old.Typeflag == tar.TypeDir && h.Typeflag != tar.TypeDir {
				hideBelow(name)
			}
			if !whiteout {
				t[name] = treeEntry{&tar.Header{Typeflag: h.Typeflag, Name: name[1:], Size: h.Size, Mode: h.Mode, Uid: h.Uid, Gid: h.Gid,
					ModTime: h.ModTime}, i}
			} else if !opaque {
				delete(t, name)
			}
			if len(t) > maxTreeEntries || len(name) > 1024 {
				return fmt.Errorf("%s has more than %d files, or too long a path", dir, maxTreeEntries)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return t, nil
}

// hasRoomFor reports whether a file can be added without replacing anything.
func (t tree) hasRoomFor(name string) bool {
	for at := name; at != "/"; at = path.Dir(at) {
		if e, found := t[at]; found && (at == name || e.Typeflag != tar.TypeDir) {
			return false
		}
	}
	return true
}

// walk calls visit with the clean absolute path of each entry of a layer.
func (s *contents) walk(ctx context.Context, layer cluster.Content, visit func(string, *tar.Header, io.Reader) error) error {
	f, _, err := s.open(layer)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	for t := tar.NewReader(z); err == nil; {
		var h *tar.Header
		if h, err = t.Next(); err == nil {
			err = errors.Join(ctx.Err(), visit(path.Clean("/"+h.Name), h, t))
		} else if errors.Is(err, io.EOF) {
			if _, err = io.Copy(io.Discard, z); err == nil { // verifies the checksum
				return nil
			}
		}
	}
	return fmt.Errorf("read layer %s: %w", layer, err)
}
