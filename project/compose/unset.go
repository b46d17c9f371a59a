package compose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
)

// An unset variable becomes a placeholder. In the environment and in configs, the server keeps the app's value for it.
// With Options.AllowUnset, the server uses "" where the app has no value, and the loader does so in all other keys.

// requiredRE matches an escaped dollar sign, and ${NAME:?message}.
var requiredRE = cluster.Pattern(`\$\$|\$\{([A-Za-z_]\w*):?\?([^{}]*)\}`)

// findRequired records the variables of d that must not be empty.
func (l *loader) findRequired(d *document) {
	for line := range strings.Lines(d.text) {
		for _, m := range requiredRE().FindAllStringSubmatch(line, -1) {
			if m[1] != "" && !strings.HasPrefix(strings.TrimSpace(line), "#") {
				l.required[m[1]] = cmp.Or(l.required[m[1]], m[2])
			}
		}
	}
}

// findCommandVariables records the variables whose values the deployed commands contain.
func (l *loader) findCommandVariables() {
	for _, app := range l.Deployed.members(l.Project.Name) {
		data, _ := json.Marshal(cmp.Or(app.Release, &cluster.Release{}).Processes) // they were decoded from JSON
		for _, name := range cluster.References(string(data)) {
			name, _, _ = strings.Cut(strings.TrimRight(name, "_"), "_PART_")
			l.inCommands[name] = true
		}
	}
}

// optional reports whether a variable is unset, and may be empty.
func (l *loader) optional(name string) bool {
	_, required := l.required[name]
	return l.unset[name] && !required && !l.secretSources[name] && !l.inCommands[name]
}

// emptied returns text without the placeholders that the user has accepted as empty.
func (l *loader) emptied(text string) string {
	if !l.AllowUnset {
		return text
	}
	empty := map[string]cluster.Redacted{}
	for _, name := range cluster.References(text) {
		if l.optional(name) {
			empty[name] = ""
		}
	}
	return cluster.ExpandReferences(text, empty)
}

// unsetNote returns the refusal of a variable without a value.
func (l *loader) unsetNote(name string) api.PlanNote {
	n := api.PlanNote{Unset: name, Text: api.UnsetVariable(name), Hint: "set it in .env or the environment"}
	if l.isolated && l.CommandLine != "" {
		n.Hint = "set it in a file for --env-file"
	}
	if example := l.example(filepath.Join(l.root, ".env")); example != "" {
		n.Hint += " (see " + example + ")"
	}
	if message := l.required[name]; message != "" {
		n.Text += fmt.Sprintf(": %.300s", message)
	} else if l.optional(name) && !l.AllowUnset {
		n = n.WithFixes(l.allowUnset(n.Hint + ", or "))
	}
	return n
}

func (l *loader) allowUnset(before string) cluster.Fix {
	return l.option(before, "accept unset variables as empty", "--allow-unset")
}

// option returns the fix that uses a flag, or the checkbox that the dashboard has for it. Its text begins with before.
func (l *loader) option(before, action, flag string) cluster.Fix {
	if l.isolated && l.CommandLine == "" {
		return cluster.Fix{Text: before + "go back and choose to " + action}
	}
	return cluster.NewFix(before+action, "%s %s", cmp.Or(l.CommandLine, "paas apply --dry-run"), flag)
}

// releasedUnsetRE matches the refusal of a released server, which does not send PlanNote.Unset.
var releasedUnsetRE = cluster.Pattern(`^variable (\S+) is not set$`)

// refusedVariable returns the unset variable that a refusal is about, or "".
func (l *loader) refusedVariable(n api.PlanNote) string {
	if m := releasedUnsetRE().FindStringSubmatch(n.Text); n.Unset == "" && m != nil {
		return m[1]
	}
	return n.Unset
}

// Optional returns the project's unset variables if Options.AllowUnset addresses all of refusals, and otherwise nil.
func (r *Result) Optional(refusals []api.PlanNote) []string {
	l := r.loader
	if l.AllowUnset || len(refusals) == 0 || slices.ContainsFunc(refusals, func(n api.PlanNote) bool { return !l.optional(l.refusedVariable(n)) }) {
		return nil
	}
	return l.optionalNames()
}

func (l *loader) optionalNames() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.unset)), func(name string) bool { return !l.optional(name) })
}

func (l *loader) noteEmptied() {
	if names := l.optionalNames(); l.AllowUnset && len(names) > 0 {
		l.Notes = append(l.Notes, api.PlanNote{File: l.shown(l.documents[0].path),
			Text: "not set, and therefore empty unless the app has a value: " + strings.Join(names, ", ")})
	}
}

// example returns the name of the example next to an env file, or "".
func (l *loader) example(path string) string {
	dir, name := filepath.Split(path)
	stem := strings.TrimSuffix(name, ".env")
	for word := range strings.FieldsSeq("example sample template dist default") {
		for _, other := range []string{name + "." + word, name + "-" + word, name + "_" + word, stem + "." + word + ".env",
			word + name, word + "." + name, strings.TrimPrefix(name, ".") + "." + word} {
			if _, _, err := l.admit(dir + other); err == nil {
				return l.shown(dir + other)
			}
		}
	}
	return ""
}

// missingEnvFile returns the error for an env file that does not exist.
func (l *loader) missingEnvFile(path string) error {
	e := cluster.NotFound("compose", "file %s not found", l.shown(path))
	if example := l.example(path); example != "" {
		return e.WithHint(fmt.Sprintf("copy its example, and fill it in: cp %s %s", format.ShellQuote(example), format.ShellQuote(l.shown(path))))
	}
	return e.WithHint("create it with one KEY=value per line")
}

// markUnset replaces the unset variables of an env file with placeholders, or refuses them. Their names are never shown,
// because they may be parts of passwords.
func (l *loader) markUnset(path, text string, unset func(name string) bool) (string, error) {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		if strings.HasPrefix(strings.TrimSpace(line), "#") || strings.HasPrefix(strings.TrimSpace(value), "'") ||
			!slices.ContainsFunc(plainVariables(value), unset) {
			continue
		}
		if !l.AllowUnset {
			return "", invalid("%s line %d uses a variable that is not set", l.shown(path), i+1).
				WithFixes(l.allowUnset("set the variable, put the value in single quotes to keep its $, or "))
		}
		place := fmt.Sprintf("line_%d_of_%s", i+1, strings.Trim(nonWordRE().ReplaceAllString(filepath.Base(path), "_"), "_"))
		lines[i] = key + "=" + variableRE().ReplaceAllStringFunc(value, func(use string) string {
			if slices.ContainsFunc(plainVariables(use), unset) {
				return "${" + unsetPrefix + place + "}"
			}
			return use
		})
	}
	return strings.Join(lines, "\n"), nil
}
