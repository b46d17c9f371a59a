package cli

import (
	"strings"
	"testing"

	"paas/cli/command"
	"paas/cli/manual"
)

// TestOtherNamesLeadToCommands: each hint can be typed, and no name hides a
// command of ours.
func TestOtherNamesLeadToCommands(t *testing.T) {
	root := verbs()
	for name, ours := range command.OtherNames {
		for _, line := range []string{ours, command.SecondNames[name]} {
			if a, err := command.Arrange(root, strings.Fields(line)); line != "" &&
				(err != nil || a.Verb == root || len(a.Args) > 0 || a.Stray != "") {
				t.Errorf("%s leads to %q, which is no command", name, line)
			}
		}
		if v, _, _, _ := command.Resolve(root, []string{name}); v != root {
			t.Errorf("%s is a command", name)
		}
	}
	for name, topic := range command.TopicNames {
		if _, ok := manual.Topic(topic); !ok || command.OtherNames[name] != "" {
			t.Errorf("%s leads to the topic %q, which is none, or to a command, too", name, topic)
		}
		if v, _, _, _ := command.Resolve(root, []string{name}); v != root {
			t.Errorf("%s is a command", name)
		}
	}
}

func TestOtherFlagsLeadToFlags(t *testing.T) {
	root := verbs()
	for path, flags := range command.OtherFlags {
		v, _, left, _ := command.Resolve(root, strings.Fields(path))
		table := command.FlagTable(v.AllFlags())
		for other, ours := range flags {
			if len(left) > 0 || table[strings.TrimPrefix(ours, "--")] == nil || table[strings.TrimPrefix(other, "--")] != nil {
				t.Errorf("paas %s: %s leads to %s", path, other, ours)
			}
		}
	}
}
