//go:build slow

package hints

import (
	"regexp"
	"strings"
	"testing"

	"paas/server/servertest"
)

// A row provokes one message, and follows its advice.
type row struct {
	name string
	// host starts the cluster; nil is one server on which databases work.
	host func(*testing.T) *servertest.Host
	// given builds the state.
	given func(*world)
	// run is the command line that prints the message. Set provoke instead if that takes more.
	run     string
	provoke func(*world) result
	// warns is set if the command succeeds. says and omits are texts that its output must have and lack.
	warns       bool
	says, omits []string
	// follow has the text that precedes each command to run, in order. nil follows the first line of the error's hint. A hint
	// with only flags repeats the failed command with them.
	follow []string
	// fill has the values of the placeholders, such as NAME.
	fill map[string]string
	// answer is typed at the prompt of a hint's command. With "", that command has no terminal.
	answer string
	// resolved checks that the problem is gone. With nil, the first command must now succeed.
	resolved func(*world)
}

// runRows runs each row on a cluster of its own.
func runRows(t *testing.T, rows []row) {
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			isolate(t)
			servertest.InBubble(t, func(t *testing.T) { r.check(newWorld(t, r.host)) })
		})
	}
}

func (r row) check(w *world) {
	if r.given != nil {
		r.given(w)
	}
	var first result
	if r.provoke != nil {
		first = r.provoke(w)
	} else {
		first = w.run(r.run)
	}
	if (first.exit == 0) != r.warns || strings.Contains(first.output, " --help") { // the latter is a mistake in the row
		w.t.Fatalf("%s exited with %d", first.line, first.exit)
	}
	servertest.WantText(w.t, first.output, r.says...)
	for _, text := range r.omits {
		if strings.Contains(first.output, text) {
			w.t.Errorf("the output has %q", text)
		}
	}
	w.answer = r.answer
	cues := r.follow
	if cues == nil {
		cues = []string{"\n  Do "}
	}
	for _, cue := range cues {
		w.follow(first, cue, r.fill)
	}
	if r.resolved != nil {
		r.resolved(w)
	} else {
		w.must(first.line)
	}
}

// follow runs the commands that a result prints on the line of cue, without a pause, and requires that they succeed.
func (w *world) follow(printed result, cue string, fill map[string]string) {
	w.t.Helper()
	lines := commandsAfter(printed, cue)
	if lines == nil {
		w.t.Fatalf("no command follows %q", cue)
	}
	for _, line := range lines {
		w.must(placeholder.ReplaceAllStringFunc(line, func(name string) string {
			if value, has := fill[name]; has {
				return value
			}
			return name
		}))
	}
}

var (
	placeholder = regexp.MustCompile(`\b[A-Z][A-Z_]+\b`)
	// A command follows a colon, a bracket or the cue, and ends with its line, that bracket or a clause.
	printedCommand = regexp.MustCompile(`(?:^ *|: +|\()(paas [^;)]*(?:; paas [^;)]*)*)`)
	printedFlags   = regexp.MustCompile(`: (--.*)`)
)

func commandsAfter(printed result, cue string) []string {
	_, rest, _ := strings.Cut(printed.output, cue)
	rest, _, _ = strings.Cut(rest, "\n")
	if m := printedCommand.FindStringSubmatch(rest); m != nil {
		return strings.Split(m[1], "; ")
	}
	if m := printedFlags.FindStringSubmatch(rest); m != nil {
		return []string{printed.line + " " + m[1]}
	}
	return nil
}
