package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/moby/buildkit/session"
	"github.com/moby/buildkit/session/filesync"
	"github.com/tonistiigi/fsutil"
	"github.com/tonistiigi/fsutil/types"
)

// BuildKit reads a Dockerfile out of the context that is uploaded, so that COPY . . takes
// it along. One that .dockerignore names has to stay out of the image: then BuildKit
// fetches the context and the Dockerfile apart, file by file, as from docker build.

const (
	// SyncedDockerfile is the Dockerfile's name in the folder of its own.
	SyncedDockerfile = "Dockerfile"
	// ignoredAlready is that Dockerfile's ignore file: BuildKit would apply the context's
	// once more, which may be another one.
	ignoredAlready = "# the context holds what the build may see\n"
)

// syncedFiles are files that BuildKit asks for by name: sorted, after their folders.
type syncedFiles []syncedFile

type syncedFile struct {
	*types.Stat
	open func() (io.ReadCloser, error)
}

// Lacks reports whether a file was left out.
func (t *Context) Lacks(name string) bool {
	for _, f := range t.files {
		if f.name == name {
			return false
		}
	}
	return true
}

// Syncable reports whether BuildKit's protocol can say all names.
func (t *Context) Syncable() bool {
	for _, f := range t.files {
		if !utf8.ValidString(f.name) || !utf8.ValidString(f.link) {
			return false
		}
	}
	return true
}

// SyncProvider offers the context and its Dockerfile to a BuildKit session. sent is called after each file.
func (t *Context) SyncProvider(dockerfile []byte, sent func()) session.Attachable {
	text := func(name string, data []byte) syncedFile {
		return syncedFile{&types.Stat{Path: name, Mode: 0o644, Size: int64(len(data))}, func() (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(data)), nil
		}}
	}
	return filesync.NewFSSyncProvider(filesync.StaticDirSource{
		"context":    t.synced(sent),
		"dockerfile": syncedFiles{text(SyncedDockerfile, dockerfile), text(SyncedDockerfile+DockerIgnoreFile, []byte(ignoredAlready))},
	})
}

// synced lists a whole tree. The folder of a file that an exception brought back may have
// been left out: it is made up.
func (t *Context) synced(sent func()) syncedFiles {
	var out syncedFiles
	folders := map[string]bool{".": true}
	var folder func(name string)
	folder = func(name string) {
		if !folders[name] {
			folder(path.Dir(name))
			folders[name] = true
			out = append(out, syncedFile{Stat: &types.Stat{Path: name, Mode: uint32(fs.ModeDir | 0o755)}})
		}
	}
	for _, f := range t.files {
		folder(path.Dir(f.name))
		info := plainInfo{f.info}
		s := &types.Stat{Path: f.name, Mode: uint32(info.Mode()), ModTime: info.ModTime().Unix() * 1e9, Linkname: f.link}
		file := syncedFile{Stat: s}
		if info.Mode().IsRegular() {
			s.Size = info.Size()
			file.open = func() (io.ReadCloser, error) {
				opened, err := t.root.Open(f.name)
				if err != nil {
					return nil, err
				}
				return &sentFile{opened, sent}, nil
			}
		}
		folders[f.name] = info.IsDir()
		out = append(out, file)
	}
	return out
}

// sentFile says when it was sent.
type sentFile struct {
	fs.File
	sent func()
}

// Close implements io.Closer.
func (f *sentFile) Close() error {
	f.sent()
	return f.File.Close()
}

// Walk implements fsutil.FS: it visits target and what lies below.
func (s syncedFiles) Walk(ctx context.Context, target string, visit fs.WalkDirFunc) error {
	target = cmp.Or(strings.Trim(target, "/"), ".")
	skipped := ""
	for _, f := range s {
		if !within(target, f.Path) || skipped != "" && within(skipped, f.Path) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		err := visit(f.Path, &fsutil.DirEntryInfo{Stat: f.Stat.Clone()}, nil)
		switch {
		case errors.Is(err, fs.SkipAll):
			return nil
		case errors.Is(err, fs.SkipDir) && f.IsDir():
			skipped = f.Path
		case errors.Is(err, fs.SkipDir):
			skipped = path.Dir(f.Path)
		case err != nil:
			return err
		}
	}
	return nil
}

// Open implements fsutil.FS. What cannot be opened fails when it is read: BuildKit would
// take the error for an empty file.
func (s syncedFiles) Open(name string) (io.ReadCloser, error) {
	i, ok := slices.BinarySearchFunc(s, name, func(f syncedFile, name string) int { return fsutil.ComparePath(f.Path, name) })
	if !ok || s[i].open == nil {
		return unreadable{&fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}}, nil
	}
	r, err := s[i].open()
	if err != nil {
		return unreadable{err}, nil
	}
	return r, nil
}

// unreadable is a file that cannot be read.
type unreadable struct{ err error }

// Read implements io.Reader.
func (u unreadable) Read([]byte) (int, error) { return 0, u.err }

// Close implements io.Closer.
func (unreadable) Close() error { return nil }
