package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	"paas/cluster"
	"paas/cluster/format"
)

const (
	// MaxTemplates limits the templates of a catalog, and MaxTemplateBytes the files of one together.
	MaxTemplates     = 2000
	MaxTemplateBytes = 256 << 10
	// maxCatalogBytes limits the memory for the files of a catalog. The largest templates are refused first.
	maxCatalogBytes = 32 << 20
)

// The layouts, and the files that Dokploy keeps next to a Compose file.
const (
	layoutDokploy, layoutCoolify, layoutPlain = "dokploy", "coolify", "plain"
	settingsFile, metaFile                    = "template.toml", "meta.json"
)

var (
	dokployRE = cluster.Pattern(`^blueprints/([^/]+)/(?:docker-compose\.ya?ml|template\.toml|meta\.json)$`)
	coolifyRE = cluster.Pattern(`^templates/compose/([^/]+)\.ya?ml$`)
	plainRE   = cluster.Pattern(`^([^/.][^/]*)\.ya?ml$`)
	nameRE    = cluster.Pattern(`^[A-Za-z0-9][\w.-]{0,62}$`)
)

// Index lists the templates of a commit, before their files are read.
type Index struct {
	layout  string
	entries []*entry
}

// entry is a template. Its files are not read if it has a refusal.
type entry struct {
	name    string
	paths   []string
	bytes   int64
	refusal string
}

// Scan finds the templates among files, which are given with their sizes; -1 stands for a symbolic link. It returns
// KindInvalid if there are none, or more than MaxTemplates.
func Scan(sizes map[string]int64) (*Index, error) {
	paths := slices.Sorted(maps.Keys(sizes))
	x, pattern := &Index{layout: layoutPlain}, plainRE()
	if slices.ContainsFunc(paths, dokployRE().MatchString) {
		x.layout, pattern = layoutDokploy, dokployRE()
	} else if slices.ContainsFunc(paths, coolifyRE().MatchString) {
		x.layout, pattern = layoutCoolify, coolifyRE()
	}
	byName := map[string]*entry{}
	for _, file := range paths {
		m := pattern.FindStringSubmatch(file)
		if m == nil {
			continue
		}
		name := m[1]
		if !nameRE().MatchString(name) {
			name = fmt.Sprintf("%+.70q", name)
		}
		if byName[name] == nil {
			byName[name] = &entry{name: name}
			x.entries = append(x.entries, byName[name])
		}
		byName[name].add(file, sizes[file])
	}
	switch n := len(x.entries); {
	case n == 0:
		return nil, cluster.Invalid("catalog", "the repository has no templates").
			Because("no file is named NAME.yaml, blueprints/NAME/docker-compose.yml or templates/compose/NAME.yaml").
			WithFix("check the URL and the branch, and see the layouts", "paas help templates")
	case n > MaxTemplates:
		return nil, cluster.Invalid("catalog", "the repository has too many templates").
			Because("it has %d, and the limit is %d", n, MaxTemplates).WithHint("split it into several catalogs")
	}
	x.checkEntries()
	return x, nil
}

func (e *entry) add(file string, size int64) {
	if size < 0 {
		e.refusal = fmt.Sprintf("%s is a symbolic link", format.Excerpt(path.Base(file), 80))
	}
	e.paths, e.bytes = append(e.paths, file), e.bytes+max(size, 0)
}

func isCompose(file string) bool { return path.Ext(file) == ".yaml" || path.Ext(file) == ".yml" }

// checkEntries refuses the templates that must not be read.
func (x *Index) checkEntries() {
	var total int64
	for _, e := range slices.SortedStableFunc(slices.Values(x.entries), func(a, b *entry) int { return cmp.Compare(a.bytes, b.bytes) }) {
		switch composeFiles := len(slices.DeleteFunc(slices.Clone(e.paths), func(file string) bool { return !isCompose(file) })); {
		case e.refusal != "":
		case !nameRE().MatchString(e.name):
			e.refusal = "its name must be at most 63 letters, digits, dots, dashes and underscores"
		case composeFiles == 0:
			e.refusal = "it has no docker-compose.yml"
		case composeFiles > 1:
			e.refusal = "it has both a .yaml and a .yml file"
		case e.bytes > MaxTemplateBytes:
			e.refusal = fmt.Sprintf("its files exceed the limit of %d KiB", MaxTemplateBytes>>10)
		case total+e.bytes > maxCatalogBytes:
			e.refusal = fmt.Sprintf("the catalog exceeds the limit of %d MiB, and this is one of its largest templates", maxCatalogBytes>>20)
		default:
			total += e.bytes
		}
	}
}

// Paths returns the files that Read needs.
func (x *Index) Paths() (paths []string) {
	for _, e := range x.entries {
		if e.refusal == "" {
			paths = append(paths, e.paths...)
		}
	}
	return paths
}
