package docs

import (
	"os"
	"strings"
	"testing"
)

// released.txt has the pages of earlier versions, each followed by its anchors.
func TestReleasedReferencesStillOpen(t *testing.T) {
	released, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	var page Section
	name, aliases := "", Aliases()
	for word := range strings.FieldsSeq(string(released)) {
		ref := name + "#" + word
		if strings.HasSuffix(word, ".md") {
			name, ref = word, word
			page, _ = Open(name)
		}
		// The dashboard finds an anchor only if it is in the text of its page, or has an alias.
		if s, ok := Open(ref); !ok || aliases[ref] == "" && !strings.Contains(page.Markdown, s.Markdown) {
			t.Errorf("%s has moved, so it needs a line in aliases.txt", ref)
		}
	}
}

func TestAliasesLeadToSectionsAndHideNone(t *testing.T) {
	aliases := Aliases()
	for alias, ref := range aliases {
		if s, _ := Open(alias); s.Ref != ref {
			t.Errorf("%s opens %q, want %s", alias, s.Ref, ref)
		}
	}
	seen := map[string]bool{}
	for _, file := range files() {
		for _, s := range sections(file) {
			if seen[s.Ref] || aliases[s.Ref] != "" {
				t.Errorf("%s has two meanings", s.Ref)
			}
			seen[s.Ref] = true
		}
	}
}

func TestOpen(t *testing.T) {
	for ref, want := range map[string]string{
		"volumes": "volumes.md", "data/volumes": "volumes.md", "docs/data/volumes.md": "volumes.md", "docs/volumes.md": "volumes.md",
		"review-apps.md": "sources.md#review-apps", "jobs#schedule-syntax": "processes.md#schedule-syntax",
		"deploying.md#rollback": "rollbacks.md#rollback", "from-dokku.md#switch": "from-docker.md#migrating-from-dokku",
		"apps/volumes.md": "", "../volumes.md": "", "jobs#nothing": "", "README.md": "", "*": "", "data": "",
	} {
		if s, ok := Open(ref); s.Ref != want || ok != (want != "") {
			t.Errorf("Open(%q) = %q, %t, want %q", ref, s.Ref, ok, want)
		}
	}
}
