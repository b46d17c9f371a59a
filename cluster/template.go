package cluster

import (
	"maps"
	"slices"
	"strings"
)

// templateRE matches an escaped dollar sign, a reference, or the start of a malformed one.
var templateRE = Pattern(`\$\$|\$\{([A-Za-z_][A-Za-z0-9_.-]*)\}|\$\{`)

// TemplateReferences returns the variables that the template of key refers to as ${NAME}, sorted. In a template, $$
// stands for a dollar sign. Errors do not quote the text.
func TemplateReferences(key string, text Redacted) (names []string, err error) {
	invalid := Invalid("config_reference", "the value of %s is not valid", key).
		WithFix("for example", "paas config set 'API_URL:=https://${HOST}/api'")
	for _, m := range templateRE().FindAllStringSubmatch(text.Reveal(), -1) {
		if m[0] == "${" {
			return nil, invalid.Because("a reference has the form ${NAME}, and $$ stands for a dollar sign")
		}
		if m[1] != "" {
			names = append(names, m[1])
		}
	}
	if names == nil {
		return nil, invalid.Because("it is set with := but has no ${NAME}")
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), nil
}

// ValidateReferences returns an error if a variable refers to one that config lacks, or to itself. where completes the
// sentence "which is not set".
func ValidateReferences(config map[string]Secret, where string) error {
	const open, checked = 1, 2
	state := map[string]int{}
	var visit func(key string) error
	visit = func(key string) error {
		switch state[key] {
		case checked:
			return nil
		case open:
			return Invalid("config_reference", "variable %s refers to itself", key).Because("its references form a cycle %s", where)
		}
		state[key] = open
		for _, name := range config[key].Refers {
			if _, set := config[name]; !set && strings.Contains(name, ".") {
				return Invalid("config_reference", "variable %s needs %s", key, name).Because("there is no such link %s", where).
					WithFix("only an app's own variables can refer to its databases; list those", "paas links")
			} else if !set {
				return Invalid("config_reference", "variable %s needs %s", key, name).Because("it would not be set %s", where).
					WithHint("set " + name + ", or first change or unset " + key)
			}
			if err := visit(name); err != nil {
				return err
			}
		}
		state[key] = checked
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if err := visit(key); err != nil {
			return err
		}
	}
	return nil
}

// MaxExpansionBytes bounds the text that the references of all variables of an app or a project insert together. With
// the default stack size, Linux starts no program whose environment is larger (ARG_MAX).
const MaxExpansionBytes = 2 << 20

// ExpandTemplates replaces the templates among values with their results. config tells which they are. A reference stays
// as it is if its variable is unset, or if it would exceed MaxConfigValueBytes or MaxExpansionBytes. The error names the
// first limit that was exceeded; values is usable all the same.
func ExpandTemplates(values map[string]Redacted, config map[string]Secret) error {
	x := expansion{values: values, config: config, seen: map[string]bool{}}
	for _, key := range slices.Sorted(maps.Keys(config)) {
		x.expand(key)
	}
	return x.err
}

// expansion is one run of ExpandTemplates.
type expansion struct {
	values        map[string]Redacted
	config        map[string]Secret
	seen          map[string]bool
	insertedBytes int
	err           error
}

func (x *expansion) expand(key string) {
	if len(x.config[key].Refers) == 0 || x.seen[key] {
		return
	}
	x.seen[key] = true
	for _, name := range x.config[key].Refers {
		x.expand(name)
	}
	size := len(x.values[key])
	x.values[key] = Redacted(templateRE().ReplaceAllStringFunc(x.values[key].Reveal(), func(ref string) string {
		if ref == "$$" {
			return "$"
		}
		value, set := x.values[strings.Trim(ref, "${}")]
		if !set || !x.charge(key, len(value), size+len(value)-len(ref)) {
			return ref
		}
		size += len(value) - len(ref)
		return value.Reveal()
	}))
}

// charge reports whether n bytes may be inserted into the value of key, which then has size bytes.
func (x *expansion) charge(key string, n, size int) bool {
	switch {
	case size <= MaxConfigValueBytes && x.insertedBytes+n <= MaxExpansionBytes:
		x.insertedBytes += n
		return true
	case x.err != nil:
	case size > MaxConfigValueBytes:
		x.err = Invalid("config_value", "value of %s is too large", key).
			Because("with its references filled in, it exceeds %d bytes", MaxConfigValueBytes)
	default:
		x.err = Invalid("config_value", "the environment variables are too large").
			Because("the references of all variables together insert more than %d MiB", MaxExpansionBytes>>20)
	}
	return false
}

// SplitTemplate returns the names that a template refers to, in order, and the texts around them, which are one more.
// The texts keep their escapes.
func SplitTemplate(template Redacted) (texts []Redacted, names []string) {
	text, end := template.Reveal(), 0
	for _, m := range templateRE().FindAllStringSubmatchIndex(text, -1) {
		if m[2] >= 0 {
			texts, names, end = append(texts, template[end:m[0]]), append(names, text[m[2]:m[3]]), m[1]
		}
	}
	return append(texts, template[end:]), names
}
