package cli

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"paas/cli/command"
	"paas/cli/display"
)

// tooLong returns the lines of text that exceed width, except those that are a single word.
func tooLong(text string, width int) (out []string) {
	for line := range strings.SplitSeq(display.Visible(text), "\n") {
		if utf8.RuneCountInString(line) > width && len(strings.Fields(strings.TrimSuffix(line, ` \`))) > 1 {
			out = append(out, line)
		}
	}
	return out
}

// everyVerb calls f for each runnable command.
func everyVerb(f func(v *command.Verb)) {
	var walk func(v *command.Verb)
	walk = func(v *command.Verb) {
		for _, s := range v.Verbs {
			walk(s)
		}
		if v.Run != nil {
			f(v)
		}
	}
	walk(verbs())
}

// No help page is too wide, and wrapping loses no word.
func TestHelpFitsTheTerminal(t *testing.T) {
	p := &command.Program{Root: verbs(), Out: &display.Output{OutStyle: display.Style{Color: true}}}
	pages := map[string]func(width int) string{"paas": func(int) string { return p.RootHelp() }}
	for name, text := range topics {
		pages[name] = func(int) string { return text }
	}
	everyVerb(func(v *command.Verb) {
		pages["paas "+v.Path()] = func(width int) string { return p.VerbHelp(v, width) }
	})
	words := func(text string) []string {
		return slices.DeleteFunc(strings.Fields(display.Visible(text)), func(w string) bool { return w == `\` })
	}
	for name, page := range pages {
		if got := display.FitPage(page(0), 0); got != page(0) {
			t.Errorf("%s: a page for programs was changed", name)
		}
		for _, width := range []int{60, 80, 120} {
			text := display.FitPage(page(width), width)
			if long := tooLong(text, width); long != nil {
				t.Errorf("%s at %d columns: %d lines are too long:\n%s", name, width, len(long), strings.Join(long, "\n"))
			}
			if diff := cmp.Diff(words(page(0)), words(text)); diff != "" {
				t.Errorf("%s at %d columns says something else: %s", name, width, diff)
			}
		}
	}
}
