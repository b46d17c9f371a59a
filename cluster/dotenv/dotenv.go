package dotenv

import (
	"slices"
	"strings"
	"unicode/utf8"

	"paas/cluster"
)

// Parse parses a .env file. It accepts KEY=VALUE lines with an optional "export " prefix, comments, single-quoted
// literals, and double-quoted values with the escapes \n \r \t \" \\ \$. Quoted values may span lines. $NAME is not
// expanded, and the last value of a repeated key wins.
//
// Files from other platforms often have keys that paas sets itself, such as PORT. These are returned in reserved,
// sorted, and not in set.
func Parse(text string) (set map[string]string, reserved []string, err error) {
	d := parser{rest: strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n"), line: 1}
	set = map[string]string{}
	for d.skipBlank() {
		key, err := d.key()
		if err != nil {
			return nil, nil, err
		}
		value, err := d.value()
		switch {
		case err != nil:
			return nil, nil, err
		case cluster.ReservedConfigKey(key):
			reserved = append(reserved, key)
		default:
			set[key] = value
		}
	}
	slices.Sort(reserved)
	return set, slices.Compact(reserved), nil
}

// parser holds the unread text and the number of its first line.
type parser struct {
	rest string
	line int
}

// fail returns an error that names the line but not its content, which may be a secret.
func (d *parser) fail(why string) *cluster.Error {
	return cluster.Invalid("dotenv", "cannot parse line %d", d.line).Because("%s", why).
		WithHint("a line has the form KEY=VALUE, KEY='VALUE' or KEY=\"VALUE\"")
}

// skipBlank advances to the next assignment, and reports whether there is one.
func (d *parser) skipBlank() bool {
	for d.rest != "" {
		line, _, _ := strings.Cut(d.rest, "\n")
		if t := strings.TrimSpace(line); t != "" && t[0] != '#' {
			return true
		}
		d.nextLine()
	}
	return false
}

// nextLine consumes the rest of the line and returns it.
func (d *parser) nextLine() string {
	line, rest, _ := strings.Cut(d.rest, "\n")
	d.rest = rest
	d.line++
	return line
}

// key reads up to the "=".
func (d *parser) key() (string, error) {
	line, _, _ := strings.Cut(d.rest, "\n")
	i := strings.IndexByte(line, '=')
	if i < 0 {
		return "", d.fail("it has no =")
	}
	key := strings.TrimSpace(line[:i])
	if name, ok := strings.CutPrefix(key, "export"); ok && name != strings.TrimLeft(name, " \t") {
		key = strings.TrimSpace(name)
	}
	if cluster.ValidateConfigKey(key) != nil && !cluster.ReservedConfigKey(key) {
		return "", d.fail("the text before = is not a valid variable name")
	}
	d.rest = strings.TrimLeft(d.rest[i+1:], " \t")
	return key, nil
}

func (d *parser) value() (string, error) {
	if d.rest != "" && (d.rest[0] == '"' || d.rest[0] == '\'') {
		return d.quoted()
	}
	line := d.nextLine()
	// A comment needs a space before it: passwords and URLs hold #.
	for i := range len(line) {
		if line[i] == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			line = line[:i]
			break
		}
	}
	line = strings.TrimSpace(line)
	if inTypographicQuotes(line) {
		d.line--
		return "", d.fail("the value is in typographic quotes, which would become part of it").
			WithHint("use ' or \" instead; if they are part of the value, wrap it in plain quotes: KEY='VALUE'")
	}
	return line, nil
}

// inTypographicQuotes reports whether word processors may have written the quotes around a value.
func inTypographicQuotes(value string) bool {
	begin, _ := utf8.DecodeRuneInString(value)
	end, _ := utf8.DecodeLastRuneInString(value)
	return strings.ContainsRune("\u201c\u201d\u201e\u2018\u2019\u201a", begin) &&
		strings.ContainsRune("\u201c\u201d\u2018\u2019", end)
}

// quoted reads a value in quotes. Only a comment may follow it.
func (d *parser) quoted() (string, error) {
	quote, begin := d.rest[0], d.line
	var b strings.Builder
	for i := 1; i < len(d.rest); i++ {
		c := d.rest[i]
		switch {
		case c == quote:
			d.line += strings.Count(d.rest[:i], "\n")
			d.rest = d.rest[i+1:]
			if tail := strings.TrimSpace(d.nextLine()); tail != "" && tail[0] != '#' {
				d.line--
				return "", d.fail("unexpected text after the closing quote")
			}
			return b.String(), nil
		case c == '\\' && quote == '"' && i+1 < len(d.rest):
			i++
			b.WriteString(unescape(d.rest[i]))
		default:
			b.WriteByte(c)
		}
	}
	d.line = begin
	return "", d.fail("the closing quote is missing")
}

// unescape returns the meaning of a backslash and c between double quotes.
func unescape(c byte) string {
	switch c {
	case 'n':
		return "\n"
	case 'r':
		return "\r"
	case 't':
		return "\t"
	case '"', '\\', '$', '\'', '`':
		return string(c)
	}
	return string([]byte{'\\', c}) // c may be the first byte of a multi-byte character
}
