package advice

import (
	"strings"

	"paas/cluster"
)

// Text returns a message, such as a warning, for a place that shows no links. If it ends with the command of one of
// fixes, it names the page instead. Any other message stays as it is.
func Text(message string, fixes cluster.Fixes) string {
	for _, f := range fixes.Commands() {
		if f.IsExample() {
			continue
		}
		f.Text = "" // the message may be capitalized, or have a prefix
		if before, ok := strings.CutSuffix(message, f.String()); ok {
			return before + Plain(withPage(f))
		}
	}
	return message
}

// Plain returns the text of parts without their links.
func Plain(parts []Part) string {
	var b strings.Builder
	for _, p := range parts {
		b.WriteString(p.Text)
	}
	return b.String()
}
