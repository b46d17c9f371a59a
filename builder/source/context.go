package source

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"paas/builder/detect"
	"paas/builder/plain"
	"paas/cluster/format"
)

// Context is a build context: the part of a source tree that the engine receives. Names are slash-separated and sorted.
// Symbolic links are sent unchanged, wherever they point; nothing is read through a link that leaves root.
type Context struct {
	root  *os.Root
	dir   string // folder of root that is sent, "." for all
	under string // folder of the context that it goes to, "" for its root
	files []entry
	bytes int64
	extra map[string][]byte // files that the builder adds
}

type entry struct {
	name string // in root
	as   string // in the context, if that differs
	info fs.FileInfo
	link string
}

// Spec selects the files of a Context.
type Spec struct {
	Dir        string                 // the folder to send, "." for all
	Under      string                 // its path in the context, "" for the root
	Dockerfile string                 // the tree's Dockerfile; DOCKERFILE.dockerignore overrides .dockerignore
	Keep       []string               // files that no ignore file can exclude
	Skip       func(name string) bool // excludes further files; may be nil
	Extra      map[string][]byte      // generated files to add, by name
}

// List walks a source tree and returns the files that spec selects. root must stay open until the context was sent.
func List(ctx context.Context, root *os.Root, spec Spec, l Limits) (*Context, error) {
	l = l.withDefaults()
	fsys := root.FS()
	t := &Context{root: root, dir: spec.Dir, under: spec.Under, extra: spec.Extra}
	ignore, from, err := dockerIgnore(fsys, spec)
	if err != nil {
		return nil, err
	}
	parents := map[string]patternmatcher.MatchInfo{}
	err = fs.WalkDir(fsys, spec.Dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("read source tree: %w", err)
		}
		if name == spec.Dir {
			return ctx.Err()
		}
		if spec.Skip != nil && spec.Skip(name) {
			return skip(d)
		}
		out, err := excluded(ignore, parents, name)
		if err != nil {
			return detect.FailedAt(from, 0, "%s", err)
		}
		if out && d.IsDir() && !ignore.Exclusions() {
			return fs.SkipDir
		}
		if out {
			return nil
		}
		if err := t.add(fsys, name, d, l); err != nil {
			return err
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	return t, nil
}

// SingleFile returns a Context that holds the file name of root under the name as.
func SingleFile(root *os.Root, name, as string) (*Context, error) {
	info, err := root.Stat(name)
	if err != nil {
		return nil, err
	}
	return &Context{root: root, dir: ".", files: []entry{{name: name, as: as, info: info}}}, nil
}

// Add adds a generated file to the context, or replaces one.
func (t *Context) Add(name string, data []byte) {
	if t.extra == nil {
		t.extra = map[string][]byte{}
	}
	t.extra[name] = data
}

// Len returns the number of files, folders and links, not counting generated files.
func (t *Context) Len() int { return len(t.files) }

// Bytes returns the total size of the files, not counting generated files.
func (t *Context) Bytes() int64 { return t.bytes }

// Contains reports whether match is true for any entry, given its name in the context and its size.
func (t *Context) Contains(match func(name string, size int64) bool) bool {
	return slices.ContainsFunc(t.files, func(f entry) bool { return match(t.nameOf(f), f.info.Size()) })
}

func skip(d fs.DirEntry) error {
	if d.IsDir() {
		return fs.SkipDir
	}
	return nil
}

// DockerIgnoreFile lists the files to leave out of a build context.
const DockerIgnoreFile = ".dockerignore"

// dockerIgnore reads the ignore patterns that apply to a build, and returns them with the name of their file. It drops
// patterns that exclude spec.Dir itself, because paas.toml asks for that folder.
func dockerIgnore(fsys fs.FS, spec Spec) (m *patternmatcher.PatternMatcher, file string, err error) {
	file, text, err := ignoreText(fsys, spec.Dockerfile)
	if err != nil {
		return nil, file, err
	}
	m, err = parseDockerIgnore(file, text, spec)
	return m, file, err
}

func parseDockerIgnore(file, text string, spec Spec) (m *patternmatcher.PatternMatcher, err error) {
	patterns, err := ignorefile.ReadAll(strings.NewReader(text))
	if err != nil {
		return nil, detect.FailedAt(file, 0, "%s", err)
	}
	if spec.Dir != "." {
		patterns = slices.DeleteFunc(patterns, func(p string) bool { return excludesDir(p, spec.Dir) })
	}
	for _, k := range spec.Keep {
		if len(patterns) > 0 {
			patterns = append(patterns, "!"+k)
		}
	}
	if m, err = patternmatcher.New(patterns); err != nil {
		return nil, detect.FailedAt(file, 0, "%s", err)
	}
	return m, nil
}

// excludesDir reports whether a pattern excludes all of dir.
func excludesDir(pattern, dir string) bool {
	m, err := patternmatcher.New([]string{pattern})
	if err != nil {
		return false // the caller rejects the whole list
	}
	out, err := m.MatchesOrParentMatches(dir)
	return err == nil && out
}

// ignoreText reads DOCKERFILE.dockerignore, else .dockerignore; "" if there is neither.
func ignoreText(fsys fs.FS, dockerfile string) (file, text string, err error) {
	if dockerfile != "" {
		file = dockerfile + DockerIgnoreFile
		if data, ok, err := detect.ReadSmall(fsys, file); ok || err != nil {
			return file, string(data), err
		}
	}
	data, _, err := detect.ReadSmall(fsys, DockerIgnoreFile)
	return DockerIgnoreFile, string(data), err
}

// excluded reports whether m excludes name. parents caches the results for folders.
func excluded(m *patternmatcher.PatternMatcher, parents map[string]patternmatcher.MatchInfo, name string) (bool, error) {
	if len(m.Patterns()) == 0 {
		return false, nil
	}
	out, info, err := m.MatchesUsingParentResults(name, parents[path.Dir(name)])
	parents[name] = info
	return out, err
}

// add adds one entry and checks the limits. Folders whose files are all excluded are harmless.
func (t *Context) add(fsys fs.FS, name string, d fs.DirEntry, l Limits) error {
	info, err := d.Info()
	if err != nil {
		return fmt.Errorf("read source tree: %w", err)
	}
	f := entry{name: name, info: info}
	switch mode := info.Mode(); {
	case mode.IsDir():
	case mode.IsRegular():
		t.bytes += info.Size()
	case mode&fs.ModeSymlink != 0:
		if f.link, err = fs.ReadLink(fsys, name); err != nil {
			return fmt.Errorf("read source tree: %w", err)
		}
	default:
		return detect.Failed("context", "%s is not a file, directory or link", plain.Quote(name))
	}
	t.files = append(t.files, f)
	if len(t.files) > l.Files {
		return detect.Failed("context", "the source tree has more than %d files", l.Files).
			WithHint("exclude unneeded files in .dockerignore")
	}
	if t.bytes > l.ContextBytes {
		return detect.Failed("context", "the source tree is larger than %s", format.Bytes(l.ContextBytes)).
			WithHint("exclude unneeded files in .dockerignore")
	}
	return nil
}

// WriteTar writes the context as a tar archive. Owners are dropped, so equal trees give equal bytes regardless of the
// user that pushed them.
func (t *Context) WriteTar(ctx context.Context, w io.Writer) error {
	tw := tar.NewWriter(w)
	// BuildKit inspects the first kilobyte to distinguish a tar archive from a lone Dockerfile. It misjudges an archive
	// that begins with a PAX header, which any name with non-ASCII characters or over 100 bytes needs. The root folder
	// never needs one.
	if err := tw.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "./", Mode: 0o755, ModTime: time.Unix(0, 0)}); err != nil {
		return fmt.Errorf("send root directory: %w", err)
	}
	for _, f := range t.files {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := t.write(tw, f); err != nil {
			return fmt.Errorf("send %s: %w", f.name, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.extra)) {
		h := &tar.Header{Name: name, Mode: 0o644, Size: int64(len(t.extra[name])), ModTime: time.Unix(0, 0)}
		if err := tw.WriteHeader(h); err != nil {
			return fmt.Errorf("send %s: %w", name, err)
		}
		if _, err := tw.Write(t.extra[name]); err != nil {
			return fmt.Errorf("send %s: %w", name, err)
		}
	}
	return tw.Close()
}

func (t *Context) write(tw *tar.Writer, f entry) error {
	h, err := tar.FileInfoHeader(plainInfo{f.info}, filepath.ToSlash(f.link))
	if err != nil {
		return err
	}
	h.Name = t.nameOf(f)
	h.ModTime = f.info.ModTime().Truncate(time.Second)
	if f.info.IsDir() {
		h.Name += "/"
	}
	if err := tw.WriteHeader(h); err != nil {
		return err
	}
	if !f.info.Mode().IsRegular() {
		return nil
	}
	file, err := t.root.Open(f.name)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.CopyN(tw, file, f.info.Size()); err != nil {
		return err
	}
	return nil
}

// nameOf returns a file's path in the context.
func (t *Context) nameOf(f entry) string {
	switch {
	case f.as != "":
		return f.as
	case t.dir == ".":
		return path.Join(t.under, f.name)
	}
	return path.Join(t.under, strings.TrimPrefix(f.name, t.dir+"/"))
}

// plainInfo hides the owner from the tar header, and all mode bits that Git does not track.
type plainInfo struct{ fs.FileInfo }

// Sys hides the owner.
func (plainInfo) Sys() any { return nil }

// Mode returns 0755 for folders and executables, and 0644 otherwise. Windows has no executable bit, so all of its files
// count as executables, as they do for docker build.
func (p plainInfo) Mode() fs.FileMode {
	m := p.FileInfo.Mode()
	if m.IsRegular() && m&0o111 == 0 && runtime.GOOS != "windows" {
		return m.Type() | 0o644
	}
	return m.Type() | 0o755
}

// siteHidden are the files at the root of a tree that describe the app and are not part of the site.
var siteHidden = []string{detect.ManifestFile, detect.ProcFile, detect.AppJSONFile, "node_modules", "Dockerfile"}

// InSite reports whether the file name belongs in the image of the static site in dir.
func InSite(dir, name string) bool {
	rel := strings.TrimPrefix(name, dir+"/")
	if base := path.Base(name); strings.HasPrefix(base, ".") && base != ".well-known" {
		return false
	}
	return dir != "." || !slices.Contains(siteHidden, rel)
}
