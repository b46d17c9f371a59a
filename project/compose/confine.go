package compose

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

const treeHint = "commit the file, and name it by a relative path"

// errLeavesTree is the cause of a refusal of confine.
var errLeavesTree = errors.New("the path leaves the commit's tree")

// confine refuses a path of a confined project that leaves its directory, by its text or through a link. It looks at
// nothing outside, so the refusal is the same whatever is there. A missing file inside is not refused.
func (l *loader) confine(path string) error {
	if !l.confined || path == l.Dir {
		return nil
	}
	rel, below := strings.CutPrefix(path, l.Dir+string(filepath.Separator))
	if !below || !filepath.IsLocal(rel) { // the resolved path would show where the directory is
		return invalid("a path is outside the repository").WithHint(treeHint).Wrap(errLeavesTree)
	}
	root, err := os.OpenRoot(l.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err = root.Stat(rel); err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return invalid("%.200s is outside the repository", rel).Because("a link leads out of it, or cannot be followed").
		WithHint(treeHint).Wrap(errLeavesTree)
}

// isFile reports whether a path exists and is no directory. It is false for a path that confine refuses.
func (l *loader) isFile(path string) bool {
	if l.confine(path) != nil {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// needsReading is like isFile, but true for a path that confine refuses, so that reading it reports the refusal.
func (l *loader) needsReading(path string) bool { return l.confine(path) != nil || l.isFile(path) }

// The rest of this file checks the paths that compose-go accesses directly.

var (
	remoteRE = cluster.Pattern(`^([a-z][a-z0-9+.-]*://|git@)`)
	// homeRE also matches after a slash, because compose-go cleans a path and resolves it again for each outer include.
	homeRE = cluster.Pattern(`(^|[/=])~`)
)

// confineReference checks a path of include or extends, which starts at dir.
func (l *loader) confineReference(use, dir, name string) error {
	if !l.confined {
		return nil
	}
	path := joinRelative(dir, name)
	refusal := invalid("%s cannot use %.200q", use, l.tracer.conceal(name)).WithHint(treeHint)
	switch {
	case remoteRE().MatchString(name):
		return refusal.Because("remote files are not supported")
	case homeRE().MatchString(name) || l.confine(path) != nil:
		return refusal.Because("it is outside the repository")
	}
	return nil
}

func (l *loader) confineInclude(include types.IncludeConfig, in scope) (err error) {
	check := func(dir, name string) {
		if err == nil && name != "" {
			err = l.confineReference("include", dir, name)
		}
	}
	for _, name := range include.Path {
		check(in.dir, name)
	}
	if err == nil { // the default directory, which is outside if the path names the repository itself
		err = l.confine(filepath.Dir(joinRelative(in.dir, include.Path[0])))
	}
	check(in.dir, include.ProjectDirectory)
	for _, name := range include.EnvFile {
		if name != "/dev/null" {
			check(in.dir, name)
		}
	}
	return err
}

// resolvedKeys holds the keys whose paths compose-go resolves in an included or extended file.
type resolvedKeys struct {
	Services, Jobs map[string]struct {
		resolvedMounts `yaml:",inline"`
		Build          any
		Develop        struct{ Watch any }
		PreStart       []resolvedMounts `yaml:"pre_start"`
	}
	Configs, Secrets map[string]struct{ File any }
	Volumes          map[string]struct {
		DriverOpts struct{ Device any } `yaml:"driver_opts"`
	}
}

type resolvedMounts struct {
	Volumes   any
	EnvFile   any `yaml:"env_file"`
	LabelFile any `yaml:"label_file"`
}

// confineResolved refuses the keys of an included or extended file for which compose-go would read the server's HOME, or
// follow its links.
func (l *loader) confineResolved(d *document, in scope) error {
	if !l.confined {
		return nil
	}
	all, _ := decodeRoots[resolvedKeys](d) // follow reports the error
	var values []any
	for _, keys := range all {
		for _, s := range slices.AppendSeq(slices.Collect(maps.Values(keys.Services)), maps.Values(keys.Jobs)) {
			if s.Develop.Watch != nil {
				return invalid("%s cannot have develop.watch", l.shown(d.path)).Because("it is included or extended by a commit").
					WithHint("move that key to the main file, where it is ignored")
			}
			if build, long := s.Build.(map[string]any); long {
				s.Build = []any{build["context"], build["additional_contexts"], build["ssh"]}
			}
			values = append(values, s.Build)
			for _, m := range append(s.PreStart, s.resolvedMounts) {
				values = append(values, m.Volumes, m.EnvFile, m.LabelFile)
			}
		}
		for _, object := range slices.AppendSeq(slices.Collect(maps.Values(keys.Configs)), maps.Values(keys.Secrets)) {
			values = append(values, object.File)
		}
		for _, v := range keys.Volumes {
			values = append(values, v.DriverOpts.Device)
		}
	}
	if l.namesHome(in, values) {
		return invalid("%s has a path outside the repository", l.shown(d.path)).Because("~ stands for a home directory").WithHint(treeHint)
	}
	return nil
}

// namesHome reports whether a decoded value contains a path that compose-go would begin at the home directory.
func (l *loader) namesHome(in scope, value any) bool {
	var inner []any
	switch v := value.(type) {
	case string:
		text, _ := l.interpolateIn(in, v).(string)
		return homeRE().MatchString(text)
	case []any:
		inner = v
	case map[any]any:
		inner = slices.Collect(maps.Values(v))
	case map[string]any:
		for key, item := range v {
			if key != "content" && !strings.HasPrefix(key, "x-") { // the text of an inline file
				inner = append(inner, item)
			}
		}
	}
	return slices.ContainsFunc(inner, func(item any) bool { return l.namesHome(in, item) })
}
