package advice

import (
	"strings"

	"paas/cluster"
)

// Some messages have no fixes: warnings, events, the summaries of alerts, and the errors of older versions. If a line
// of one ends as cluster.Fix prints a command, the command still becomes a page. No other words matter, and a line that
// does not match is shown as it is.

// Text returns a message that is only text, with a page in place of the command at the end of a line.
func Text(message string) string {
	var b strings.Builder
	for _, p := range linkCommands(message) {
		b.WriteString(p.Text)
	}
	return b.String()
}

// printedFixRE matches a result of cluster.Fix.String. It captures the text before a command for details or before
// another command, that command, and closing punctuation.
var printedFixRE = cluster.Pattern(`^(?:(.*\b[Ss]ee)|(.+)): (paas(?: [^ ()]*[^ (),;:.])+)([.)]?)$`)

func linkCommands(message string) (all []Part) {
	for i, line := range strings.Split(message, "\n") {
		if i > 0 {
			all = append(all, Part{Text: "\n"})
		}
		all = append(all, linkCommand(line)...)
	}
	return all
}

func linkCommand(line string) []Part {
	m := printedFixRE().FindStringSubmatch(line)
	if m == nil {
		return []Part{{Text: line}}
	}
	f := cluster.Fix{Text: m[1] + m[2], Command: m[3]}
	if link, ok := pageOf(f.Words()); ok && m[1] != "" {
		return []Part{{Text: f.Text + " "}, link, {Text: m[4]}}
	}
	return append(withPage(f), Part{Text: m[4]})
}
