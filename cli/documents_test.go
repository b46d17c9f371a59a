package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paas/cli/command"
	"paas/docs"
	"paas/internal/testutil/fixture"
)

var (
	// blockLine is a command in a block of a document: behind a prompt, or alone.
	blockLine = regexp.MustCompile(`(?m)^ {4,7}(?:\$ |h\d# )?(?:PAAS_JOIN=\S+ )?((?:.*&& )?paas [^=].*)$`)
	// span is a command in the text.
	span = regexp.MustCompile("`(paas [^`]*)`")
)

// documents are all pages for users and developers, by their paths from here.
func documents(t *testing.T) map[string]string {
	t.Helper()
	files := []string{"../README.md", "../CONTRIBUTING.md", "../SECURITY.md", "../llms.txt", "../docs/README.md"}
	for _, page := range docs.All() {
		files = append(files, "../docs/"+page.File)
	}
	all := map[string]string{}
	for _, file := range files {
		text := fixture.ReadFile(t, file)
		all[file] = string(text)
	}
	return all
}

// TestDocumentsNameCommands reads every command of the documents as the
// program would: it exists, with these flags, and in blocks with so many arguments.
func TestDocumentsNameCommands(t *testing.T) {
	read := 0
	for file, text := range documents(t) {
		read += namesCommands(t, filepath.Base(file), text, blockLine, true)
		namesCommands(t, filepath.Base(file), text, span, false)
	}
	if read < 20 {
		t.Errorf("only %d commands were found in blocks", read)
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^():]*)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// TestDocumentsLinkToPages follows every link to a file or heading of the repository.
func TestDocumentsLinkToPages(t *testing.T) {
	all := documents(t)
	for file, text := range all {
		for _, found := range link.FindAllStringSubmatch(text, -1) {
			path, anchor, _ := strings.Cut(found[1], "#")
			to := file
			if path != "" {
				to = filepath.Join(filepath.Dir(file), path)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s links to %s, which is no file", file, found[1])
			}
			if anchor != "" && !hasHeading(all[to], anchor) {
				t.Errorf("%s links to %s, which is no heading", file, found[1])
			}
		}
	}
}

func hasHeading(text, anchor string) bool {
	for _, found := range heading.FindAllStringSubmatch(text, -1) {
		if docs.Anchor(found[1]) == anchor {
			return true
		}
	}
	return false
}

// namesCommands reads what form finds in text, and returns how many commands it was.
func namesCommands(t *testing.T, where, text string, form *regexp.Regexp, whole bool) (n int) {
	t.Helper()
	root := verbs()
	for _, found := range form.FindAllStringSubmatch(text, -1) {
		for _, line := range commandLines(found[1]) {
			n++
			if last := len(line) - 1; last >= 0 && line[last] == "…" {
				line = line[:last] // and so on
			}
			a, err := command.Arrange(root, line)
			if err == nil && whole {
				err = command.CheckArity(a)
			}
			if err != nil || a.Stray != "" {
				t.Errorf("%s: paas %s: %v %q", where, strings.Join(line, " "), err, a.Stray)
			}
		}
	}
	return n
}

func TestTheGuideForAgentsNamesCommandsThatExist(t *testing.T) {
	if n := namesCommands(t, "the guide for agents", docs.AgentGuide, regexp.MustCompile(`(?m)^    (paas(?: \S+)+)`), true); n < 15 {
		t.Errorf("only %d commands were found", n)
	}
}

func TestTheSamplesPageNamesCommandsThatExist(t *testing.T) {
	page := fixture.ReadFile(t, "../project/sample/site/index.html")
	b, named := &bench{t: t, root: verbs(), env: map[string]string{"HOME": t.TempDir()}}, 0
	for line := range strings.Lines(string(page)) {
		_, command, ok := strings.Cut(line, "<pre>paas ")
		if !ok {
			continue
		}
		named++
		command, _, _ = strings.Cut(command, "<")
		if code, said := b.run(append(strings.Fields(command), "--help")); code != 0 {
			t.Errorf("paas %s: exit %d: %s", command, code, said)
		}
	}
	if named != 4 {
		t.Errorf("the page names %d commands, want scale, rollback, logs and open", named)
	}
}
