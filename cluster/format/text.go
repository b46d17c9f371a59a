package format

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// OneLine is PlainText on one line.
func OneLine(s string) string {
	return strings.ReplaceAll(strings.TrimRight(PlainText(s), "\n"), "\n", " ")
}

// Excerpt is like OneLine, but collapses spaces, and truncates to limit characters and an ellipsis.
func Excerpt(s string, limit int) string {
	s = strings.Join(strings.Fields(OneLine(s)), " ")
	if r := []rune(s); len(r) > limit {
		return string(r[:limit]) + "…"
	}
	return s
}

// PlainText removes escape sequences and control characters, so that untrusted text is safe to print on a terminal. If
// carriage returns overwrite a line, only its last version remains.
func PlainText(s string) string {
	var lines []string
	for line := range strings.SplitSeq(s, "\n") {
		line = strings.TrimRight(line, "\r")
		if i := strings.LastIndexByte(line, '\r'); i >= 0 {
			line = line[i+1:]
		}
		lines = append(lines, stripControl(line))
	}
	return strings.Join(lines, "\n")
}

// stripControl removes escape sequences and control characters from one line.
func stripControl(s string) string {
	var b strings.Builder
	rest := []rune(s)
	for len(rest) > 0 {
		r := rest[0]
		switch {
		case r == 0x1b:
			rest = rest[escapeLength(rest):]
			continue
		case r == '\t':
			b.WriteString("    ")
		case r == utf8.RuneError:
			b.WriteRune('\ufffd')
		case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r), unicode.Is(unicode.Zl, r), unicode.Is(unicode.Zp, r):
		default:
			b.WriteRune(r)
		}
		rest = rest[1:]
	}
	return b.String()
}

// escapeLength is how many runes the escape sequence at the start of s has.
func escapeLength(s []rune) int {
	if len(s) < 2 {
		return len(s)
	}
	switch s[1] {
	case '[': // CSI: up to a final byte
		for i := 2; i < len(s); i++ {
			if s[i] >= 0x40 && s[i] <= 0x7e {
				return i + 1
			}
		}
		return len(s)
	case ']', 'P', 'X', '^', '_': // strings: up to BEL or ST
		for i := 2; i < len(s); i++ {
			if s[i] == 0x07 {
				return i + 1
			}
			if s[i] == 0x1b && i+1 < len(s) && s[i+1] == '\\' {
				return i + 2
			}
		}
		return len(s)
	}
	return 2
}

// Truncate cuts s after limit bytes, without splitting a character, and marks the cut with an ellipsis.
func Truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "…"
}

// Strings converts names to plain strings.
func Strings[T ~string](names []T) []string {
	var out []string
	for _, name := range names {
		out = append(out, string(name))
	}
	return out
}
