package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/cli/command"
	"paas/cluster"
)

// checkReading returns how Fix.Line differs from the CLI's parser for the format of a fix's command, or "".
func checkReading(root *command.Verb, format string) string {
	text := quoted.ReplaceAllString(formatVerb.ReplaceAllString(format, unknown), "_")
	got := cluster.Fix{Command: text}.Line()
	first, _, _ := strings.Cut(text, " && ")
	first, isOurs := strings.CutPrefix(first, "paas ")
	if !isOurs {
		if len(got.Words) > 0 {
			return "Fix.Line reads the command of another program"
		}
		return ""
	}
	parsed, err := command.Parse(root, strings.Fields(first))
	if err != nil {
		return "" // checkSuggestion judges it
	}
	var unit cluster.Unit
	for _, flag := range parsed.Flags {
		switch name, value, _ := strings.Cut(flag, "="); name {
		case "--app":
			unit.App = cluster.AppName(value)
		case "--project":
			unit.Project = cluster.ProjectName(value)
		}
	}
	words := slices.Concat(parsed.Path, parsed.Args)
	if _, program, ok := strings.Cut(first, " -- "); ok {
		words = words[:len(words)-len(strings.Fields(program))]
	}
	// A placeholder after another flag names nothing that a page or a tool could use.
	for len(words) > len(got.Words) && slices.Contains([]string{unknown, "DIR"}, words[len(words)-1]) {
		words = words[:len(words)-1]
	}
	_, path, args, _ := command.Resolve(root, got.Words) // a command can have several names
	if got.Unit != unit || !slices.Equal(slices.Concat(path, args), words) {
		return fmt.Sprintf("Fix.Line reads %q with %#v, and the CLI %q with %#v: use -a, and put the arguments before other flags",
			got.Words, got.Unit, words, unit)
	}
	return ""
}

func TestMisreadFixesAreFound(t *testing.T) {
	root := verbs()
	for _, format := range []string{"paas nodes drain --watch %s-1", "paas ps blog", "paas run ls -a data", "paas ps -ablog"} {
		if checkReading(root, format) == "" {
			t.Errorf("%q is accepted", format)
		}
	}
}
