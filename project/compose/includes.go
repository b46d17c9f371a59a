package compose

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/interpolation"
	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/paths"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"

	"paas/api"
	"paas/builder/yamlfile"
	"paas/cluster"
)

// compose-go opens the files of include and extends itself, wherever they are and without limits. So the loader reads
// them first, and must resolve their paths exactly as ApplyInclude and ApplyExtends do.

// maxVisits limits the combinations of a file and a scope.
const maxVisits = 10 * maxDocuments

// scope is the context in which compose-go loads a file.
type scope struct {
	// dir is the absolute directory at which relative paths start.
	dir string
	// env has the variables of includes, with their marks.
	env map[string]string
	// extended is set for a file that is only read for extends.
	extended bool
}

// references holds the keys of a YAML document that name other files.
type references struct {
	Include        []any
	Services, Jobs map[string]struct{ Extends any }
}

// readIncludes reads all files that the project includes or extends, and the env files of its includes.
func (l *loader) readIncludes() error {
	if l.isolated {
		return nil
	}
	// Only compose-go's own pass decides which variables are unset.
	defer func(known map[string]api.ServiceVariable) { l.variables = known }(l.variables)
	l.variables = map[string]api.ServiceVariable{}
	top := scope{dir: l.root, env: map[string]string{"COMPOSE_PROJECT_NAME": string(l.Project.Name)}}
	for _, d := range slices.Clone(l.documents) {
		if err := l.follow(d, top); err != nil {
			return err
		}
	}
	return l.budget.err
}

// decodeRoots decodes d, so that merges, aliases and tags have the effect that they have in compose-go.
func decodeRoots[T any](d *document) (all []T, err error) {
	roots, err := yamlfile.Parse(d.text) // d.roots must keep their resets
	if err != nil {
		return nil, err
	}
	for _, n := range roots {
		var r T
		dropResets(n)
		if n.Tag == "!reset" {
			continue
		}
		err := n.Decode(&r)
		if _, partial := errors.AsType[*yaml.TypeError](err); err != nil && !partial { // compose-go reports a wrong type
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

// dropResets removes the values that have the tag !reset.
func dropResets(n *yaml.Node) {
	width := 1
	if n.Kind == yaml.MappingNode {
		width = 2
	}
	var kept []*yaml.Node
	for item := range slices.Chunk(n.Content, width) {
		dropResets(item[width-1])
		if target(item[width-1]).Tag != "!reset" {
			kept = append(kept, item...)
		}
	}
	n.Content = kept
}

// follow reads the files that d refers to.
func (l *loader) follow(d *document, in scope) error {
	all, err := decodeRoots[references](d)
	if err != nil {
		return invalid("%s is not valid YAML", l.shown(d.path)).Because("%s", strings.TrimPrefix(err.Error(), "yaml: "))
	}
	for _, r := range all {
		if in.extended {
			r.Include = nil
		}
		for _, include := range r.Include {
			if err := l.followInclude(l.interpolateIn(in, include), in); err != nil {
				return err
			}
		}
		for _, services := range []map[string]struct{ Extends any }{r.Services, r.Jobs} {
			for _, name := range slices.Sorted(maps.Keys(services)) {
				if err := l.followExtends(l.interpolateIn(in, services[name].Extends), in); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// interpolateIn returns a decoded value with its variables replaced. It returns nil if compose-go will fail to do so.
func (l *loader) interpolateIn(in scope, value any) any {
	if loose, ok := value.(map[any]any); ok { // a key has a tag
		keyed := map[string]any{}
		for key, v := range loose {
			keyed[fmt.Sprint(key)] = v
		}
		value = keyed
	}
	out, _ := interpolation.Interpolate(map[string]any{"value": value}, interpolation.Options{Substitute: l.substitute,
		LookupValue: func(name string) (string, bool) { value, ok := in.env[name]; return l.tracer.reveal(value), ok }})
	return out["value"]
}

func (l *loader) followExtends(value any, in scope) error {
	extends, _ := value.(map[string]any)
	file, _ := extends["file"].(string)
	if file == "" {
		return nil
	}
	if err := l.confineReference("extends", in.dir, file); err != nil {
		return err
	}
	if in.extended {
		file = paths.ExpandUser(file)
	}
	file = joinRelative(in.dir, file)
	return l.visit(file, "extends", scope{dir: filepath.Dir(file), env: in.env, extended: true})
}

func (l *loader) followInclude(value any, in scope) (err error) {
	var include types.IncludeConfig
	if path, short := value.(string); short {
		include.Path = []string{path}
	} else if value == nil || composeloader.Transform(value, &include) != nil {
		return nil // compose-go reports it
	}
	if len(include.Path) == 0 {
		return invalid("an entry of include has no path").WithHint("name a Compose file, or remove the entry")
	}
	if err := l.confineInclude(include, in); err != nil {
		return err
	}
	inner := in.enter(include)
	files := []string{filepath.Join(inner.dir, ".env")}
	if len(include.EnvFile) > 0 {
		files = nil
		for _, name := range include.EnvFile {
			if name != "/dev/null" {
				files = append(files, joinRelative(in.dir, name))
			}
		}
	}
	if inner.env, err = l.readIncludedEnv(files, in.env); err != nil {
		return err
	}
	for _, path := range include.Path {
		if err := l.visit(joinRelative(in.dir, path), "include", inner); err != nil {
			return err
		}
	}
	return nil
}

// enter returns the scope of an include, without its variables.
func (in scope) enter(include types.IncludeConfig) scope {
	if include.ProjectDirectory == "" {
		return scope{dir: filepath.Dir(joinRelative(in.dir, include.Path[0]))}
	}
	return scope{dir: joinRelative(in.dir, include.ProjectDirectory)}
}

// joinRelative does not clean an absolute path, because ".." after a link leads elsewhere for the operating system.
func joinRelative(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// visit reads a Compose file, and those that it refers to.
func (l *loader) visit(path, use string, in scope) error {
	key := sha256.Sum256(fmt.Appendf(nil, "%q %#v", path, in))
	if l.visited[key] || !l.budget.require(len(l.visited) < maxVisits, "it includes or extends files more than %d times", maxVisits) {
		return l.budget.err
	}
	l.visited[key] = true
	if _, virtual := l.virtual[path]; virtual { // compose-go would read the disk instead
		return invalid("%s cannot be included or extended", l.shown(path)).Because("it belongs to the template")
	}
	d, err := l.parse(path)
	if cluster.KindOf(err) == cluster.KindNotFound {
		return nil // compose-go reports it, if it needs the file
	} else if err != nil {
		return err
	}
	if err := l.confineResolved(d, in); err != nil {
		return err
	}
	l.listFile("", path, use)
	l.findSecretSources(d)
	return l.follow(d, in)
}

// readIncludedEnv returns the variables of an include. Those of outer take precedence over its files.
func (l *loader) readIncludedEnv(files []string, outer map[string]string) (map[string]string, error) {
	env := map[string]string{}
	for _, name := range files {
		path := filepath.Clean(name)
		if !l.needsReading(path) {
			continue // compose-go reports it, if it needs the file
		}
		text, err := l.readDiskText(path)
		if err != nil {
			return nil, err
		}
		l.listFile("", path, "variables")
		if err := l.parseEnv(path, text, env, func(name string) (string, bool) {
			value, ok := outer[name]
			return l.trace(name, value), ok
		}); err != nil {
			return nil, err
		}
	}
	for name, marked := range env {
		value := l.tracer.reveal(marked)
		l.includedEnv[name] = value
		if value != marked {
			l.includedMarks[[2]string{name, value}] = marked
		}
	}
	maps.Copy(env, outer)
	return env, nil
}
