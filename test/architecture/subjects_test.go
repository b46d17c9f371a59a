package architecture

import (
	"slices"
	"strings"
	"testing"
)

// subjects are the folders of server/, from the bottom up. A subject imports only those before it.
var subjects = []string{"control", "auth", "fleet", "network", "observe", "deploy", "git", "data", "readiness", "apps", "projects"}

func TestSubjectsOfTheServerImportOneWay(t *testing.T) {
	for _, s := range code(t) {
		dir, inServer := strings.CutPrefix(s.dir, "server/")
		if !inServer || dir == "servertest" {
			continue
		}
		from, _, _ := strings.Cut(dir, "/")
		rank := slices.Index(subjects, from)
		if rank < 0 {
			t.Errorf("%s: move the package into one of the subjects %v", s.path, subjects)
			continue
		}
		for _, i := range s.file.Imports {
			inner, ours := strings.CutPrefix(importPath(i), "paas/server/")
			if to, _, _ := strings.Cut(inner, "/"); ours && slices.Index(subjects, to) > rank {
				t.Errorf("%s: %s may not import %s: declare an interface, and connect the two in server/features.go", s.at(i), from, to)
			}
		}
	}
}
