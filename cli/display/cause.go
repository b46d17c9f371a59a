package display

import (
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// causeHead and causeTail are the characters that a table keeps of a long error. Its cause is usually at the end.
const causeHead, causeTail = 50, 110

// Cause returns the cell that explains a row. A terminal gets the headline of e in place of the reason. e may be nil.
func (o *Output) Cause(e *cluster.Excerpt, reason string) string {
	if e == nil || !o.OutTTY {
		return format.OneLine(reason)
	}
	line := []rune(strings.Join(strings.Fields(format.OneLine(e.Headline())), " "))
	if len(line) > causeHead+causeTail {
		return string(line[:causeHead]) + "…" + string(line[len(line)-causeTail:])
	}
	return string(line)
}

// NoteExcerpt prints the lines of an excerpt below a warning. e may be nil.
func (o *Output) NoteExcerpt(e *cluster.Excerpt) {
	for _, line := range e.Text() {
		o.Notef("    %s\n", PlainText(line))
	}
}
