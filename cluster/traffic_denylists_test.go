package cluster

import (
	"slices"
	"testing"
)

func FuzzClientRules(f *testing.F) {
	for _, text := range []string{"ExampleBot", "/wp-admin", "short", "full", "*bot*", "", "a\nb"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var rules TrafficRules
		rules.DenyAgents, _ = ParseDeniedAgents([]string{text})
		rules.DenyPaths, _ = ParseDeniedPaths([]string{text})
		rules.LogAddress, _ = ParseAddressLogging(text)
		if err := rules.Validate(); err != nil || rules.DeniesAgents("") || rules.DeniesPaths("/") {
			t.Errorf("%v: %v", rules, err)
		}
	})
}

func TestEveryDenylistAddsUpWithThatOfAFile(t *testing.T) {
	examples := map[string][2]string{
		"deny": {"192.0.2.1/32", "192.0.2.2/32"}, "deny-agent": {"CommandBot", "FileBot"}, "deny-path": {"/command", "/file"},
	}
	for _, list := range Denylists() {
		t.Run(list.Name, func(t *testing.T) {
			entries := examples[list.Name]
			var command, file TrafficRules
			*list.Entries(&command), *list.Entries(&file) = entries[:1], entries[1:]
			both := command.WithFile(&file)
			if err := both.Validate(); err != nil {
				t.Fatal(err)
			}
			if got := *list.Entries(&both); !slices.Equal(got, entries[:]) {
				t.Errorf("combined entries = %q, want %q", got, entries)
			}
			if lifted := both.Lifted(&file); len(lifted) != 0 {
				t.Errorf("adding an entry lifts %s", lifted[0].Name)
			}
			if lifted := file.Lifted(&both); len(lifted) != 1 || lifted[0].Name != list.Name {
				t.Errorf("removing an entry lifts %v, want only %s", lifted, list.Name)
			}
			if own := (TrafficRules{}).AfterCommand(file, both); !own.Equal(command) {
				t.Errorf("the command owns %v, want %v", own, command)
			}
		})
	}
}
