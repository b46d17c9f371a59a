package compose

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"paas/builder/plain"
	"paas/builder/yamlfile"
	"paas/cluster"
)

const (
	// maxDocumentBytes limits a Compose or env file.
	maxDocumentBytes = 4 << 20
	maxDocuments     = 100
)

// document is a parsed YAML file. The loader keeps no positions, so notes look them up here.
type document struct {
	path  string
	text  string
	roots []*yaml.Node
	uses  map[string]int // the result of firstUses, or nil
}

func invalid(format string, args ...any) *cluster.Error {
	return cluster.Invalid("compose", format, args...)
}

// readText returns the text of a file in any of the encodings that editors save.
func (l *loader) readText(path string) (string, error) {
	if data, virtual := l.virtual[path]; virtual && l.budget.err == nil {
		return l.decodeText(path, data)
	}
	return l.readDiskText(path)
}

func (l *loader) readDiskText(path string) (string, error) {
	if l.budget.err != nil {
		return "", l.budget.err
	}
	data, whole, err := l.readFile(path, maxDocumentBytes)
	switch _, outside := errors.AsType[outsidePath](err); {
	case outside || errors.Is(err, errLeavesTree):
		return "", err
	case errors.Is(err, os.ErrNotExist):
		return "", cluster.NotFound("compose", "file %s not found", l.shown(path))
	case err != nil:
		return "", invalid("cannot read %s", l.shown(path)).Because("%v", err)
	case !whole:
		return "", invalid("%s is too large", l.shown(path)).Because("the limit is %d MiB", maxDocumentBytes>>20)
	}
	return l.decodeText(path, data)
}

func (l *loader) decodeText(path string, data []byte) (string, error) {
	text, err := plain.Text(data)
	if err != nil {
		return "", invalid("cannot read %s", l.shown(path)).Because("%v", err).WithHint("save it as UTF-8")
	}
	text = l.expand(text)
	return text, l.budget.err
}

// shown returns a path as the user would type it.
func (l *loader) shown(path string) string {
	if rel, err := filepath.Rel(l.Dir, path); err == nil {
		return filepath.ToSlash(rel)
	}
	return path
}

// parse reads a Compose file, and refuses one that expands without bound.
func (l *loader) parse(path string) (*document, error) {
	if i := slices.IndexFunc(l.documents, func(d *document) bool { return d.path == path }); i >= 0 {
		return l.documents[i], nil
	}
	text, err := l.readText(path)
	if err != nil {
		return nil, err
	}
	if len(l.documents) == maxDocuments {
		return nil, invalid("the project has more than %d files", maxDocuments)
	}
	d := &document{path: path, text: text}
	l.documents = append(l.documents, d)
	l.findRequired(d)
	d.roots, err = yamlfile.Parse(text)
	switch limit, exceeded := errors.AsType[yamlfile.LimitError](err); {
	case exceeded:
		return nil, invalid("%s is too complex", l.shown(path)).Because("%s", limit).
			WithFix("simplify it, and see the limits", "paas help compose")
	case err != nil:
		return nil, l.syntaxError(d, err)
	case !l.budget.keep(d.roots):
		return nil, l.budget.err
	}
	if l.isolated && slices.ContainsFunc(d.roots, func(root *yaml.Node) bool { return child(root, "include") != nil }) {
		return nil, errOtherFiles()
	}
	return d, nil
}

func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

// entry is a key of a mapping with its value.
type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping, its own before those that it merges. n may be nil.
func entries(n *yaml.Node) (all []entry) {
	if n = target(n); n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	var merged []entry
	for pair := range slices.Chunk(n.Content, 2) {
		if pair[0].Value != "<<" {
			all = append(all, entry{pair[0], target(pair[1])})
			continue
		}
		for _, m := range items(pair[1]) {
			merged = append(merged, entries(m)...)
		}
	}
	return append(all, merged...)
}

func target(n *yaml.Node) *yaml.Node {
	if n != nil && n.Alias != nil {
		return n.Alias
	}
	return n
}

// items returns the items of a sequence, or else n itself.
func items(n *yaml.Node) []*yaml.Node {
	switch n = target(n); {
	case n == nil:
		return nil
	case n.Kind == yaml.SequenceNode:
		return n.Content
	}
	return []*yaml.Node{n}
}

// child follows keys from n. It returns nil if one is missing.
func child(n *yaml.Node, keys ...string) *yaml.Node {
	for _, key := range keys {
		all := entries(n)
		i := slices.IndexFunc(all, func(e entry) bool { return e.key.Value == key })
		if i < 0 {
			return nil
		}
		n = all[i].value
	}
	return n
}

// services returns the services and jobs of d.
func (d *document) services() (all []entry) {
	for _, root := range d.roots {
		all = append(append(all, entries(child(root, "services"))...), entries(child(root, "jobs"))...)
	}
	return all
}

// content returns the text for the loader. The keys that Coolify adds become extensions, which the schema accepts.
func (d *document) content() ([]byte, error) {
	renamed, escaped := false, map[*yaml.Node]bool{}
	for _, s := range d.services() {
		renamed = mergeLists(child(s.value, "environment")) || renamed
		renamed = mergeLists(child(s.value, "volumes")) || renamed
		all := entries(s.value)
		for _, volume := range items(child(s.value, "volumes")) {
			all = append(all, entries(volume)...)
		}
		for _, e := range all {
			if slices.Contains(strings.Fields("exclude_from_hc content mode is_directory isDirectory"), e.key.Value) {
				e.key.Value, renamed = "x-"+e.key.Value, true
				if !escaped[e.value] { // aliases share it
					e.value.Value, escaped[e.value] = strings.ReplaceAll(e.value.Value, "$", "$$"), true // content is literal
				}
			}
		}
	}
	if !renamed {
		return []byte(d.text), nil
	}
	var b bytes.Buffer
	encoder := yaml.NewEncoder(&b)
	for _, root := range d.roots {
		if err := encoder.Encode(root); err != nil {
			return nil, invalid("cannot read %s", d.path).Because("%v", err)
		}
	}
	return b.Bytes(), encoder.Close()
}

// mergeLists turns a mapping that merges a list of text into a list, and reports whether it has. YAML forbids such a
// merge, but Coolify accepts it. The mapping's own entries follow as KEY=value.
func mergeLists(n *yaml.Node) bool {
	if n == nil || n.Kind != yaml.MappingNode {
		return false
	}
	var merged, own []*yaml.Node
	for pair := range slices.Chunk(n.Content, 2) {
		switch key, value := pair[0].Value, target(pair[1]); {
		case key == "<<" && value.Kind == yaml.SequenceNode:
			for _, item := range value.Content {
				if target(item).Kind != yaml.ScalarNode {
					return false
				}
				merged = append(merged, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: target(item).Value, Line: item.Line})
			}
		case key == "<<" || value.Kind != yaml.ScalarNode:
			return false
		default:
			if value.Tag != "!!null" {
				key += "=" + value.Value
			}
			own = append(own, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: key, Line: pair[0].Line})
		}
	}
	if merged != nil {
		n.Kind, n.Tag, n.Content = yaml.SequenceNode, "!!seq", append(merged, own...)
	}
	return merged != nil
}

// definition is a place that defines keys of a service.
type definition struct {
	entry
	path string
}

// definitions returns the definitions of a service and of those that it extends, each before those that it overrides.
func (l *loader) definitions(service string) (all []definition) {
	for seen := []string{}; service != "" && !slices.Contains(seen, service); {
		seen = append(seen, service)
		name := service
		service = ""
		for _, d := range slices.Backward(l.documents) {
			for _, s := range d.services() {
				if s.key.Value != name {
					continue
				}
				all = append(all, definition{s, d.path})
				for _, base := range []*yaml.Node{child(s.value, "extends"), child(s.value, "extends", "service")} {
					if base != nil && base.Value != "" {
						service = base.Value
					}
				}
			}
		}
	}
	return all
}

// locate returns the position of a service's key, such as "deploy.replicas", or of the nearest enclosing key. In a
// list, it returns the item that contains the rest of the key.
func (l *loader) locate(service, key string) (file string, line int) {
	best := -1
	for _, d := range l.definitions(service) {
		if n, depth := descend(d.entry, key); depth > best {
			file, line, best = l.shown(d.path), n.Line, depth
		}
	}
	return file, line
}

// descend returns the deepest node below e that matches the start of key.
func descend(e entry, key string) (n *yaml.Node, depth int) {
	if key == "" {
		return e.key, 0
	}
	for _, c := range entries(e.value) {
		if rest, ok := strings.CutPrefix(key+".", c.key.Value+"."); ok {
			n, depth := descend(c, strings.TrimSuffix(rest, "."))
			return n, depth + 1
		}
	}
	if e.value.Kind == yaml.SequenceNode {
		for _, item := range e.value.Content {
			if mentions(item, key) {
				return item, 1
			}
		}
	}
	return e.key, 0
}

func mentions(n *yaml.Node, text string) bool {
	return strings.Contains(n.Value, text) || slices.ContainsFunc(target(n).Content, func(c *yaml.Node) bool { return mentions(c, text) })
}

// search returns the service and the key in which a variable is used, and its position.
func (l *loader) search(variable string) (service, key, file string, line int) {
	for _, d := range l.documents {
		i, used := d.firstUses()[variable]
		if !used {
			continue
		}
		for _, s := range d.services() {
			for _, e := range entries(s.value) {
				if e.key.Line <= i+1 && mentions(e.value, variable) {
					service, key = s.key.Value, e.key.Value
				}
			}
		}
		return service, key, l.shown(d.path), i + 1
	}
	return "", "", "", 0
}

// firstUses returns the index of the first line that uses each variable without a default.
func (d *document) firstUses() map[string]int {
	if d.uses == nil {
		d.uses = map[string]int{}
		for i, line := range slices.Backward(strings.Split(d.text, "\n")) {
			if !strings.HasPrefix(strings.TrimSpace(line), "#") {
				for _, name := range plainVariables(line) {
					d.uses[name] = i
				}
			}
		}
	}
	return d.uses
}
