package cli

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"paas/builder/detect"
	"paas/cli/command"
)

// each calls f for every command.
func each(v *command.Verb, f func(*command.Verb)) {
	for _, s := range v.Verbs {
		f(s)
		each(s, f)
	}
}

func TestEveryCommandHasAManualPage(t *testing.T) {
	each(verbs(), func(v *command.Verb) {
		if v.Hidden {
			return
		}
		if v.Summary == "" || len(v.Examples) == 0 {
			t.Errorf("paas %s has no summary or no example", v.Path())
		}
		if v.Parent.Parent == nil && v.Group == "" {
			t.Errorf("paas %s is in no group", v.Path())
		}
		if v.Run == nil && len(v.Verbs) == 0 {
			t.Errorf("paas %s does nothing", v.Path())
		}
		if (v.Takes.Max != 0) != (v.Args != "") {
			t.Errorf("paas %s takes %v and says %q", v.Path(), v.Takes, v.Args)
		}
	})
}

// TestEveryExampleIsACommand reads the examples as the program would.
func TestEveryExampleIsACommand(t *testing.T) {
	root := verbs()
	each(root, func(v *command.Verb) {
		for _, example := range v.Examples {
			for _, line := range commandLines(example) {
				a, err := command.Arrange(root, line)
				if err != nil || a.Stray != "" || command.CheckArity(a) != nil {
					t.Errorf("paas %s shows %q: %v %q %v", v.Path(), strings.Join(line, " "), err, a.Stray, command.CheckArity(a))
				}
			}
		}
	})
}

var (
	quoted  = regexp.MustCompile(`'[^']*'`)
	between = regexp.MustCompile(`[\s;|&<>$]`)
)

// commandLines are the arguments of every "paas …" in a shell line.
func commandLines(shell string) [][]string {
	shell = quoted.ReplaceAllStringFunc(shell, func(s string) string { return "_" + between.ReplaceAllString(strings.Trim(s, "'"), "_") })
	for _, cut := range []string{"$(", "<("} {
		if before, inner, ok := strings.Cut(shell, cut); ok {
			inner, _, _ = strings.Cut(inner, ")")
			shell = before + " && " + inner
		}
	}
	var lines [][]string
	for part := range strings.SplitSeq(strings.NewReplacer("&&", "\n", "|", "\n", ";", "\n").Replace(shell), "\n") {
		part, _, _ = strings.Cut(part, ">")
		part, _, _ = strings.Cut(part, "< ")
		if words := strings.Fields(part); len(words) > 0 && words[0] == "paas" {
			lines = append(lines, words[1:])
		}
	}
	return lines
}

func TestNamesAndFlagsAreUnambiguous(t *testing.T) {
	each(verbs(), func(v *command.Verb) {
		seen := map[string]bool{}
		for _, s := range v.Verbs {
			for _, n := range append([]string{s.Name}, s.Aliases...) {
				if seen[n] {
					t.Errorf("paas %s has two commands %s", v.Path(), n)
				}
				seen[n] = true
			}
		}
		flags := map[string]bool{}
		for _, f := range v.AllFlags() {
			for _, n := range f.Names() {
				if flags[n] {
					t.Errorf("paas %s has two flags %s", v.Path(), n)
				}
				flags[n] = true
			}
		}
	})
}

func TestManualsExampleFilesParse(t *testing.T) {
	fence, count := regexp.MustCompile("(?s)```(toml|procfile|json)\n(.*?)```"), map[string]int{}
	for file, text := range documents(t) {
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			var err error
			switch kind, data := block[1], []byte(block[2]); {
			case kind == "toml":
				_, err = detect.ParseManifest(data)
			case kind == "procfile":
				_, err = detect.ParseProcfile(data)
			case strings.HasSuffix(file, "from-heroku.md"):
				_, err = detect.ParseAppJSON(data)
			default:
				err = json.Unmarshal(data, new(any))
			}
			if count[block[1]]++; err != nil {
				t.Errorf("%s: %v:\n%s", file, err, block[2])
			}
		}
	}
	if len(count) != 3 {
		t.Errorf("examples by kind: %v", count)
	}
}
