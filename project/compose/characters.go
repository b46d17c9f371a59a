package compose

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"paas/cluster"
)

// strayCharacters are left by editors and web pages, and are hard to see. The patterns skip comments and values.
var strayCharacters = []struct {
	pattern    func() *regexp.Regexp
	name, hint string
}{
	{cluster.Pattern("^(```|~~~)"), "a Markdown code fence", "remove the fences before and after the YAML"},
	{cluster.Pattern(`^[ -]*\t`), "a tab in its indentation", "indent with spaces"},
	{cluster.Pattern(`^[ -]*([\w.-]+:?)?[\x{a0}\x{2007}\x{202f}]|^ *[\w.-]+: +\x{a0}[ \x{a0}]*$`), "a no-break space", "replace it with an ordinary space"},
	{cluster.Pattern(`^[ -]*([\w.-]+:?)?[\x{200b}-\x{200d}\x{2060}]`), "a zero-width character", "type the line again"},
}

var (
	blockScalarRE = cluster.Pattern(`[:-] +[|>][-+0-9]* *(#.*)?$`)
	errorLineRE   = cluster.Pattern(`^yaml: line (\d+)`)
)

// strayCharacter returns an error that names the first stray character of d and its line, or nil.
func (l *loader) strayCharacter(d *document) (*cluster.Error, int) {
	block := -1 // the indentation of the line that has started a block scalar, in which any character is valid
	for i, line := range strings.Split(d.text, "\n") {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		if indent == len(line) || block >= 0 && indent > block {
			continue
		}
		block = -1
		if blockScalarRE().MatchString(line) {
			block = indent
		}
		for _, c := range strayCharacters {
			if c.pattern().MatchString(line) {
				return invalid("%s is not valid YAML", l.shown(d.path)).Because("line %d has %s", i+1, c.name).WithHint(c.hint), i + 1
			}
		}
	}
	return nil, 0
}

// syntaxError explains an error of the YAML parser. It keeps the parser's words if they are about another line.
func (l *loader) syntaxError(d *document, err error) error {
	reason := strings.TrimPrefix(err.Error(), "yaml: ")
	e, line := l.strayCharacter(d)
	if e == nil {
		return invalid("%s is not valid YAML", l.shown(d.path)).Because("%s", reason)
	}
	if m := errorLineRE().FindStringSubmatch(err.Error()); m != nil && m[1] != strconv.Itoa(line) {
		e.Reason += fmt.Sprintf(" (the parser reports %s)", reason)
	}
	return e
}
