//go:build linux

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

// BuildKit reads the Dockerfile from the uploaded context, so COPY . . would include it. A Dockerfile that
// .dockerignore lists must stay out of the image, and so must one with cache keys. In that case BuildKit fetches the
// context and the Dockerfile separately, file by file, as it does from docker build.

const (
	// SyncedDockerfile is the Dockerfile's name in its separate folder.
	SyncedDockerfile = "Dockerfile"
	// emptyIgnoreFile is that Dockerfile's ignore file. Without it BuildKit would apply the context's .dockerignore
	// again, which may be the wrong file.
	emptyIgnoreFile = "# the context holds what the build may see\n"
)

// syncedFiles is an fsutil.FS from which BuildKit requests files by name. It is sorted, with each folder before its
// files.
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

// Syncable reports whether all names are valid UTF-8, as BuildKit's protocol requires.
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
	return filesync.NewFSSyncProvider(filesync.StaticDirSource{
		"context": t.synced(sent),
		"dockerfile": syncedFiles{textFile(SyncedDockerfile, dockerfile),
			textFile(SyncedDockerfile+DockerIgnoreFile, []byte(emptyIgnoreFile))},
	})
}

func textFile(name string, data []byte) syncedFile {
	return syncedFile{&types.Stat{Path: name, Mode: 0o644, Size: int64(len(data))}, func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(data)), nil
	}}
}

// synced lists the whole context. If a ! pattern includes a file whose folder is excluded, the folder is synthesized.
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
		name := t.nameOf(f)
		if _, replaced := t.extra[name]; replaced {
			continue
		}
		folder(path.Dir(name))
		info := plainInfo{f.info}
		s := &types.Stat{Path: name, Mode: uint32(info.Mode()), ModTime: info.ModTime().Unix() * 1e9, Linkname: f.link}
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
		folders[name] = info.IsDir()
		out = append(out, file)
	}
	for name, data := range t.extra {
		folder(path.Dir(name))
		out = append(out, textFile(name, data))
	}
	slices.SortFunc(out, func(a, b syncedFile) int { return fsutil.ComparePath(a.Path, b.Path) })
	return out
}

// sentFile calls sent when it is closed.
type sentFile struct {
	fs.File
	sent func()
}

func (f *sentFile) Close() error {
	f.sent()
	return f.File.Close()
}

// Walk visits target and everything below it.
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

// Open never fails. It returns a file whose Read fails instead, because BuildKit would treat an error from Open as an
// empty file.
func (s syncedFiles) Open(name string) (io.ReadCloser, error) {
	i, ok := slices.BinarySearchFunc(s, name, func(f syncedFile, name string) int { return fsutil.ComparePath(f.Path, name) })
	if !ok || s[i].open == nil {
		return errorFile{&fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}}, nil
	}
	r, err := s[i].open()
	if err != nil {
		return errorFile{err}, nil
	}
	return r, nil
}

// errorFile is a file that cannot be read.
type errorFile struct{ err error }

func (u errorFile) Read([]byte) (int, error) { return 0, u.err }

func (errorFile) Close() error { return nil }
