package architecture

import (
	"go/ast"
	"go/build/constraint"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

// selection is the set of tests that one command runs.
type selection struct {
	tags     []string
	names    *regexp.Regexp
	files    *regexp.Regexp // matches the build constraints of their files
	packages []string       // as "go test" takes them
}

// tier is a group of commands that run together.
type tier struct {
	name       string
	selections []selection
}

// TestEveryTestHasTheTierOfItsBuildTags asks make for the commands of each tier, and works out which tests they run.
// With -v, it prints the number of tests in each tier.
func TestEveryTestHasTheTierOfItsBuildTags(t *testing.T) {
	tiers := []tier{
		{"the gate", selectionsOf(t, append(suitesIn(t, "test/gate.mk"), "test"))},
		{"make nightly", selectionsOf(t, suitesIn(t, "scripts/nightly"))},
		{"make bench", selectionsOf(t, targetsOf(t, "test/benchmarks.mk"))},
	}
	counts, tierOfTags := map[string]int{}, map[string]string{}
	for _, s := range tree(t) {
		tags := s.constraint()
		for _, test := range s.tests() {
			i := slices.IndexFunc(tiers, func(tier tier) bool { return tier.runs(s, test.Name.Name) })
			if i < 0 {
				t.Errorf("%s: no command runs %s: give it the name that its suite in test/suites.mk selects", s.at(test), test.Name)
				continue
			}
			name := tiers[i].name
			if other, seen := tierOfTags[tags]; seen && other != name {
				t.Errorf("%s: %s is in %s, but other tests with %q are in %s: choose by a tag", s.at(test), test.Name, name, tags, other)
				continue
			}
			tierOfTags[tags] = name
			counts[name]++
		}
	}
	t.Log(counts)
}

func TestTheGateSelectsNoTestsByName(t *testing.T) {
	if found := regexp.MustCompile(`\b(RUN|SKIP)=`).FindString(readUncommented(t, "test/gate.mk")); found != "" {
		t.Errorf("test/gate.mk sets %s: choose a test's tier by its build tags", found)
	}
}

func (t tier) runs(s *source, test string) bool {
	return slices.ContainsFunc(t.selections, func(c selection) bool { return c.includes(s, test) })
}

func (c selection) includes(s *source, test string) bool {
	inPackage := func(pattern string) bool {
		root, recursive := strings.CutSuffix(pattern, "/...")
		root = filepath.Clean(root)
		return s.dir == root || recursive && (root == "." || within(s.dir, root))
	}
	if !c.names.MatchString(test) || !c.files.MatchString(s.constraint()) || !slices.ContainsFunc(c.packages, inPackage) {
		return false
	}
	expression, err := constraint.Parse(s.constraint())
	return err != nil || expression.Eval(func(tag string) bool { return slices.Contains(c.tags, tag) })
}

// constraint returns the go:build line of s, or "".
func (s *source) constraint() string {
	if len(s.file.Comments) > 0 && constraint.IsGoBuild(s.file.Comments[0].List[0].Text) {
		return s.file.Comments[0].List[0].Text
	}
	return ""
}

// tests returns the tests and fuzz targets of s.
func (s *source) tests() (tests []*ast.FuncDecl) {
	for _, d := range s.file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !s.test || !ok || f.Recv != nil || f.Name.Name == "TestMain" {
			continue
		}
		if strings.HasPrefix(f.Name.Name, "Test") || strings.HasPrefix(f.Name.Name, "Fuzz") {
			tests = append(tests, f)
		}
	}
	return tests
}

func readUncommented(t *testing.T, file string) string {
	return regexp.MustCompile(`(?m)(^|\s)#.*$`).ReplaceAllString(string(fixture.ReadFile(t, filepath.Join(moduleDir, file))), "")
}

// targetsOf returns the targets that a makefile defines.
func targetsOf(t *testing.T, file string) (targets []string) {
	for _, m := range regexp.MustCompile(`(?m)^([a-z][a-z0-9-]*):`).FindAllStringSubmatch(readUncommented(t, file), -1) {
		targets = append(targets, m[1])
	}
	return targets
}

// suitesIn returns the suites that a file names.
func suitesIn(t *testing.T, file string) []string {
	words := regexp.MustCompile(`[\w-]+`).FindAllString(readUncommented(t, file), -1)
	return slices.DeleteFunc(targetsOf(t, "test/suites.mk"), func(suite string) bool { return !slices.Contains(words, suite) })
}

// selectionsOf returns the selections of the commands that make would run for the targets.
func selectionsOf(t *testing.T, targets []string) (selections []selection) {
	if _, err := exec.LookPath("make"); err != nil {
		fixture.Missing(t, "needs make")
	}
	fixture.ReadFile(t, filepath.Join(moduleDir, "Makefile")) // so that a change of it outdates a cached result
	dryRun := exec.Command("make", append([]string{"--dry-run", "--no-print-directory", "-C", moduleDir}, targets...)...)
	dryRun.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")} // without the variables of an outer make
	for line := range strings.Lines(strings.ReplaceAll(fixture.Run(t, dryRun), "\\\n", " ")) {
		if strings.HasPrefix(line, "scripts/faults ") {
			line = "go test -tags e2e,faults -run ^TestFault ./test/e2e"
		}
		// A command substitution chooses among tests that other commands run too.
		if strings.Contains(line, "go test ") && !strings.Contains(line, "git grep") {
			selections = append(selections, parseSelection(t, line))
		}
	}
	return selections
}

func parseSelection(t *testing.T, command string) selection {
	all := regexp.MustCompile("")
	c := selection{tags: []string{"linux", "unix", "amd64"}, names: all, files: all}
	words := strings.Fields(command)
	for i, word := range words {
		value := ""
		if i+1 < len(words) {
			value = strings.Trim(words[i+1], `'"`)
		}
		switch {
		case word == "-tags":
			c.tags = append(c.tags, strings.Split(value, ",")...)
		case word == "-race":
			c.tags = append(c.tags, "race")
		case word == "-run":
			top, subtests, _ := strings.Cut(value, "/")
			if subtests != "" && !strings.Contains(top, "Bench") {
				t.Errorf("%s: selects subtests: move the others to a file with a build tag", command)
			}
			c.names = regexp.MustCompile(top)
		case word == "-skip":
			t.Errorf("%s: skips tests: choose a test's tier by its build tags", command)
		case word == "scripts/tagged":
			c.files, c.packages = regexp.MustCompile(`\b(`+value+`)\b`), []string{"./..."}
		case strings.HasPrefix(word, "./"):
			c.packages = append(c.packages, word)
		}
	}
	return c
}
