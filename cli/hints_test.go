package cli

import (
	"go/ast"
	"go/token"
	"go/types"
	"html"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"paas/cli/command"
	"paas/cli/manual"
	"paas/docs"
	"paas/internal/testutil/fixture"
)

// unknown stands for a part of a hint that is only known at run time.
const unknown = "\u2400"

var (
	// suggested matches a command at the start of a text or a line, or after a colon, a semicolon, a bracket or "with".
	suggested  = regexp.MustCompile("(?m)(?:^ *|[:;&] +|[(`>\"]|\\b(?:with|run|or|then|use) )paas ([^\n;`<()&|]*)")
	formatVerb = regexp.MustCompile(`%[-+#0-9.\[\]]*[a-z]|\{\{.*?\}\}`)
	// fixConstructor matches the functions whose second argument is a command line.
	fixConstructor = regexp.MustCompile(`\b(NewFix|Details|WithFix|WithDetails)$`)
	// endOfCommand matches where prose resumes.
	endOfCommand = regexp.MustCompile(`[,.:"]( |$)| (and|or|to|on|in|for|if|instead|first|there|again|—|·) .*|   .*| (instead|first|again)$`)
	// prose matches sentences about the program, which are not commands.
	prose = regexp.MustCompile(`^[a-z]+(s|ed)\b|^(on|can|cannot|could|did|will|must|may|as|in|of|for|with|and|or|itself|again)\b`)
)

// notCommands are names of certificates and keys that begin with "paas".
var notCommands = []string{"cluster test", "private hosts", "seal key id"}

// TestSuggestedCommandsParse reads every command that a message or a dashboard page suggests, as the program would.
func TestSuggestedCommandsParse(t *testing.T) {
	root, checked := verbs(), 0
	check := func(where, text string) {
		for _, line := range suggestions(root, text) {
			if slices.ContainsFunc(notCommands, func(name string) bool { return strings.HasPrefix(line, name) }) {
				continue
			}
			checked++
			if problem := checkSuggestion(root, line); problem != "" {
				t.Errorf("%s: paas %s: %s", where, strings.ReplaceAll(line, unknown, "%v"), problem)
			}
		}
	}
	fset := token.NewFileSet()
	eachSourceFile(t, fset, func(file *ast.File) {
		ast.Inspect(file, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && len(call.Args) > 0 {
				if sel, ok := call.Fun.(*ast.SelectorExpr); ok && sel.Sel.Name == "Pattern" {
					return false
				}
				if fixConstructor.MatchString(types.ExprString(call.Fun)) && len(call.Args) > 1 {
					line, _ := stringValue(call.Args[1])
					check(fset.Position(n.Pos()).String(), ": "+line) // it must be complete
					if problem := checkReading(root, line); problem != "" {
						t.Errorf("%s: %s: %s", fset.Position(n.Pos()), line, problem)
					}
				}
			}
			text, ok := stringValue(n)
			if ok {
				check(fset.Position(n.Pos()).String(), text)
			}
			return !ok
		})
	})
	pages, _ := filepath.Glob("../ui/pages/*.html")
	features, _ := filepath.Glob("../ui/*/pages/*.html")
	pages = append(pages, features...)
	for _, page := range pages {
		text := fixture.ReadFile(t, page)
		check(page, html.UnescapeString(string(text)))
	}
	if checked < 1000 || len(pages) == 0 {
		t.Errorf("only %d commands and %d pages were found", checked, len(pages))
	}
}

func TestWrongSuggestionsAreFound(t *testing.T) {
	root := verbs()
	for _, text := range []string{
		"deploy again: paas databases create -a %s", "see: paas ps --verbose", "try: paas confg set A=1", "run paas nodes drian %s",
		"see: paas help nonsense", "remove it: paas nodes remove", "Next: paas logs a b c",
	} {
		if lines := suggestions(root, text); len(lines) != 1 || checkSuggestion(root, lines[0]) == "" {
			t.Errorf("%q is accepted as %q", text, lines)
		}
	}
}

// stringValue returns the text of a string literal, or of a concatenation that contains one.
func stringValue(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil && n.Kind == token.STRING
	case *ast.BinaryExpr:
		x, okX := stringValue(n.X)
		y, okY := stringValue(n.Y)
		return x + y, n.Op == token.ADD && (okX || okY)
	}
	return unknown, false
}

// suggestions returns the commands in text, without "paas". One that is only mentioned in a sentence ends in "…".
func suggestions(root *command.Verb, text string) (lines []string) {
	text = quoted.ReplaceAllString(formatVerb.ReplaceAllString(text, unknown), "_")
	for _, found := range suggested.FindAllStringSubmatch(text, -1) {
		line := found[1]
		if at := endOfCommand.FindStringIndex(line + " "); at != nil && !strings.HasPrefix(line[at[0]:], " on") {
			line = line[:at[0]] + " …"
		} else if !strings.Contains(found[0][:len(found[0])-len(line)], ":") {
			line += " …"
		}
		line, _, _ = strings.Cut(line, " >")
		first, _, _ := strings.Cut(line, " ")
		if v, _, _, _ := command.Resolve(root, []string{first}); v != root || first != "" && !prose.MatchString(first) {
			lines = append(lines, line)
		}
	}
	return lines
}

// checkSuggestion returns why line cannot be run, or "". The number of arguments is checked if all of them are known.
func checkSuggestion(root *command.Verb, line string) string {
	words := slices.DeleteFunc(strings.Fields(line), func(w string) bool { return w == "…" })
	if len(words) == 0 || strings.Contains(words[0], unknown) || words[0] == strings.ToUpper(words[0]) {
		return ""
	}
	for i, w := range words {
		if w != unknown {
			words[i] = strings.TrimSuffix(w, unknown) // such as an optional " -a APP"
		}
	}
	partial := strings.ContainsAny(line, "…"+unknown)
	a, err := command.Parse(root, words)
	if err != nil && partial && strings.HasPrefix(words[len(words)-1], "-") {
		a, err = command.Parse(root, append(words, "1")) // a sentence can mention a flag without its value
	}
	if err == nil && !partial && a.Verb.Run != nil && !command.AsksHelp(a, words) {
		err = command.CheckArity(a)
	}
	switch {
	case strings.Contains(a.Stray, unknown):
	case a.Stray != "":
		return "unknown command " + a.Stray
	case err != nil:
		return err.Error()
	case a.Verb.Name == "help" && len(a.Args) > 0 && !hasHelp(root, a.Args[0]):
		return "unknown topic"
	}
	return ""
}

func hasHelp(root *command.Verb, word string) bool {
	_, isTopic := manual.Topic(word)
	_, isPage := docs.Open(word)
	v, _, _, _ := command.Resolve(root, []string{word})
	return isTopic || isPage || v != root || codePage(word) != "" ||
		word == strings.ToUpper(word) || slices.Contains([]string{"code", "codes", "topics"}, word)
}
