package cluster

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// Inherit has the entries of --inherit, which choose what a review app or an environment gets from its parent. An entry is
// a name, or a pattern of path.Match.
type Inherit []string

// Selects reports whether an entry matches a variable, a file, or a directory above that file.
func (in Inherit) Selects(name string) bool {
	return slices.ContainsFunc(in, func(entry string) bool { return entrySelects(entry, name) })
}

// Names is Selects for a value that gives access to the parent: a generated secret, or the variable of a link. No pattern
// matches those.
func (in Inherit) Names(name string) bool { return slices.Contains(in, name) }

// HasPattern reports whether any entry is a pattern.
func (in Inherit) HasPattern() bool { return slices.ContainsFunc(in, isPattern) }

var characterClassRE = Pattern(`\[[^\]]*\]`)

// covers reports whether in selects every variable that entry can select. In doubt it does not.
func (in Inherit) covers(entry string) bool {
	if !isPattern(entry) {
		return in.Names(entry) // the variable may have a secret, which no pattern passes on
	}
	// Only a * can match the wildcards in this text, and so it also matches whatever they stand for.
	text := characterClassRE().ReplaceAllString(entry, "?")
	return slices.ContainsFunc(in, func(wider string) bool {
		return wider == entry || !strings.ContainsAny(wider, "?[") && entrySelects(wider, text)
	})
}

func isPattern(entry string) bool { return strings.ContainsAny(entry, "*?[") }

func entrySelects(entry, name string) bool {
	if matches, _ := path.Match(entry, name); matches || entry == name {
		return true
	}
	return path.IsAbs(name) && path.IsAbs(entry) && name != "/" && entrySelects(path.Clean(entry), path.Dir(name))
}

var variablePatternRE = Pattern(`^[\w.*?^\[\]-]{1,128}$`)

// validateVariables checks that each entry can select a variable.
func (in Inherit) validateVariables() error {
	for _, entry := range in {
		if !isPattern(entry) {
			if err := ValidateConfigKey(entry); err != nil {
				return err
			}
		} else if _, err := path.Match(entry, ""); err != nil || !variablePatternRE().MatchString(entry) {
			return Invalid("config_key", "pattern %s is not valid", Quote(entry)).
				Because("a pattern is the name of a variable with * in place of any part, such as LOG_*")
		}
	}
	return nil
}

// GeneratedKeys returns the sorted variables of an app that a build has given a random default. The values outlast the
// releases that tell so.
func (s *State) GeneratedKeys(app *App) []string {
	keys := slices.Clone(app.Generated)
	for r := range s.Releases(app.Name) {
		if r.Origin != nil {
			keys = slices.AppendSeq(keys, maps.Keys(r.Origin.Generated))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
