package cluster

import (
	"slices"
	"testing"
)

func TestDeniedAgentsAndPathsKeepTheirOrigins(t *testing.T) {
	file := &TrafficRules{DenyAgents: []string{"FileBot"}, DenyPaths: []string{"/file"}}
	was := TrafficRules{}.WithFile(file)
	now := was
	now.DenyAgents, now.DenyPaths = []string{"FileBot", "OwnBot"}, []string{"/file", "/own"}
	own := TrafficRules{}.AfterCommand(was, now)
	if !own.WithFile(file).Equal(now) || !slices.Equal(slices.Concat(own.DenyAgents, own.DenyPaths), []string{"OwnBot", "/own"}) {
		t.Errorf("the command owns %v, and the app has %v", own, own.WithFile(file))
	}
}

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
