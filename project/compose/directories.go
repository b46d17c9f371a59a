package compose

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

const (
	// omittedNames belong to the user's tools, not to the app.
	omittedNames = ".git .hg .svn .DS_Store"
	// placeholderNames only keep a directory in a repository.
	placeholderNames = ".gitkeep .keep .gitignore"
)

// dataFileRE matches the files of databases, whose copy may be inconsistent.
var dataFileRE = cluster.Pattern(`\.(db|sqlite3?|rdb|aof|wt|mdb)$|^(PG_VERSION|ibdata1)$`)

// stateFileRE matches the names of files in which programs usually keep data.
var stateFileRE = cluster.Pattern(`^(acme|data|db|database|state|storage|uploads)(\.json)?$|_(database|state)\.\w+$`)

// undeliverable is the reason why local files cannot be part of a release.
type undeliverable string

func (u undeliverable) Error() string { return string(u) }

func hasContent(f api.ServiceFile) bool { return !among(placeholderNames, path.Base(f.Path)) }

// writablePaths returns the local paths that any service mounts without :ro.
func (l *loader) writablePaths() (paths []string) {
	for _, s := range l.services {
		for _, v := range s.Volumes {
			if v.Type == types.VolumeTypeBind && !v.ReadOnly && s.out.Database == nil && (s.inProject(v.Source) || !isSystemPath(path.Clean(v.Source))) &&
				(s.Build == nil || !s.inProject(v.Source) || !contains(resolve(l.root, v.Source), resolve(l.root, s.Build.Context))) {
				paths = append(paths, resolve(l.root, v.Source))
			}
		}
	}
	return paths
}

// anyWrites reports whether a service writes to a local path. Those that read it must then mount the same volume.
func (l *loader) anyWrites(local string) bool { return slices.Contains(l.writable, local) }

func (s *service) mountsPath(local string) bool {
	return slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool {
		return v.Type == types.VolumeTypeBind && resolve(s.root, v.Source) == local
	})
}

// sharesDirectory reports whether another service mounts a local path too.
func (s *service) sharesDirectory(source string) bool {
	return slices.ContainsFunc(s.services, func(o *service) bool { return o != s && o.mountsPath(resolve(s.root, source)) })
}

// reviewOverlap reports a path inside or around one that another service writes to. Docker would share those files.
func (s *service) reviewOverlap(key, source string) {
	local := resolve(s.root, source)
	within := func(name, dir string) bool {
		return len(name) > len(dir) && strings.HasPrefix(name, dir) && contains(dir, name)
	}
	for _, written := range s.writable {
		if (within(local, written) || within(written, local)) && !s.mountsPath(written) {
			s.differs(key, "to share files, mount the same directory in both services",
				"%s is a separate copy, and does not show what another service writes to %s", source, s.shown(written))
			return
		}
	}
}

func contains(dir, name string) bool {
	rel, err := filepath.Rel(dir, name)
	return err == nil && filepath.IsLocal(rel)
}

// copyFiles adds local files to the release.
func (s *service) copyFiles(key string, v types.ServiceVolumeConfig, files []api.ServiceFile) {
	for _, f := range files {
		if hasContent(f) {
			f.Path = path.Join(v.Target, f.Path)
			s.addFile(key, f)
		}
	}
	if d := s.out.Declaration; d != nil && files[0].Path != "." && s.supports(cluster.ComposeCopiedDirs) {
		d.CopiedDirs = append(d.CopiedDirs, v.Target)
	}
	report := s.note
	if stateFileRE().MatchString(path.Base(v.Target)) {
		report = s.differs
	}
	if !v.ReadOnly && !among(".sh .sql", path.Ext(v.Target)) {
		report(key, "for data, mount its directory; for a config file, add :ro", "%s is copied into each container, and changes there are lost", v.Source)
	}
}

// mountDirectory turns a local directory into a volume. reason is "" unless files is incomplete.
func (s *service) mountDirectory(key string, v types.ServiceVolumeConfig, files []api.ServiceFile, reason undeliverable) {
	const readOnlyHint = "if the service only reads it, add :ro"
	seeded := reason == "" && len(files) > 0 && (s.out.Declaration != nil || slices.ContainsFunc(files, hasContent))
	switch t := s.processType(); {
	case !seeded || v.ReadOnly:
	case cluster.ValidateMountPath(v.Target) != nil:
		s.refuse(key, readOnlyHint, "%s is writable, but %s cannot be a volume", v.Source, v.Target)
		return
	case max(s.out.Replicas[t], s.out.Autoscale[t].Max) > 1:
		s.refuse(key, readOnlyHint, "%s is writable, so it becomes a volume, which limits the service to 1 replica", v.Source)
		return
	}
	rel, _ := filepath.Rel(s.root, resolve(s.root, v.Source)) // both are absolute
	v.Extensions = types.Extensions{seededKey: seeded}
	switch m := s.mountWithOptions(key, "./"+filepath.ToSlash(rel), v); {
	case m == nil:
	case reason != "":
		m.Undelivered = fmt.Sprintf("%s cannot be delivered, because %s", v.Source, reason)
	case seeded && !v.ReadOnly:
		for _, f := range files {
			f.Path, f.Seed = path.Join(v.Target, f.Path), true
			if !slices.ContainsFunc(s.Volumes, func(o types.ServiceVolumeConfig) bool { return hides(o, v, f.Path) }) {
				s.addFile(key, f)
			}
		}
		s.note(key, readOnlyHint, "%s is writable, so it becomes volume %s", v.Source, m.Volume)
	}
}

// hides reports whether the mount inner covers a file of the mount outer.
func hides(inner, outer types.ServiceVolumeConfig, file string) bool {
	at := path.Clean(inner.Target)
	return len(at) > len(outer.Target) && cluster.WithinPath(file, at)
}

// localFiles returns the files at or below a path, with relative paths. The error is an undeliverable for a directory
// that is too large, or that a database or another user writes to.
func (s *service) localFiles(root string) (files []api.ServiceFile, err error) {
	for _, name := range slices.Sorted(maps.Keys(s.virtual)) {
		if rel, err := filepath.Rel(root, name); err == nil && filepath.IsLocal(rel) {
			files = append(files, api.ServiceFile{Path: filepath.ToSlash(rel), Content: s.virtual[name]})
		}
	}
	if _, root, err = s.admit(root); len(files) > 0 || errors.Is(err, fs.ErrNotExist) {
		return files, nil
	} else if err != nil {
		return nil, err
	}
	if files, err = s.walk(root); errors.Is(err, fs.ErrPermission) && !s.isFile(root) {
		err = undeliverable("some of its files cannot be read")
	}
	return files, err
}

func (s *service) walk(root string) (files []api.ServiceFile, err error) {
	left := cluster.MaxFileBytes
	err = filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		rel, _ := filepath.Rel(root, name) // name is below root
		switch omitted := among(omittedNames, filepath.Base(rel)); {
		case err != nil:
			return err
		case omitted && d.IsDir():
			return fs.SkipDir
		case omitted || d.IsDir() || among(placeholderNames, rel): // a placeholder further down creates its directory
			return nil
		case !d.Type().IsRegular(): // a link could lead to any file of the user
			return invalid("%s is a link or a special file", s.shown(name)).WithHint("replace it with a regular file")
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		content, whole, err := s.readFile(name, left)
		if err != nil {
			return err
		}
		left -= len(content)
		files = append(files, api.ServiceFile{Path: filepath.ToSlash(rel), Content: content, Mode: uint32(info.Mode() & 0o100)})
		switch {
		case dataFileRE().MatchString(d.Name()):
			return undeliverable(d.Name() + " is the file of a database")
		case !whole || len(files) > cluster.MaxFiles:
			return undeliverable(fmt.Sprintf("it exceeds the limit of %d MiB or %d files", cluster.MaxFileBytes>>20, cluster.MaxFiles))
		}
		return nil
	})
	return files, err
}
