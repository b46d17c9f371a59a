package tomlfile

import (
	"fmt"
	"strings"

	"github.com/BurntSushi/toml"
)

const (
	// MaxNesting bounds the parts of a key, and the nesting of arrays and inline tables. The parser cannot be interrupted,
	// and its work grows with the third power of the depth: a key of 16,000 parts takes half a minute.
	MaxNesting = 16
	// maxKeyBytes bounds the full names of all keys together. The parser stores each with the tables that enclose it.
	maxKeyBytes = 32 << 20
	// partBytes is what the parser needs for each part of a full name, besides its text.
	partBytes = 16
)

// LimitError names the limit that a file exceeds.
type LimitError struct {
	Line   int
	Reason string
}

func (e *LimitError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

// Decode stores text in v. The error is a *LimitError, or that of toml.Decode.
func Decode(text string, v any) error {
	s := scanner{line: 1}
	for rest := text; rest != ""; {
		rest = rest[s.next(rest):]
		switch {
		case s.dots >= MaxNesting || s.depth > MaxNesting:
			return &LimitError{s.line, fmt.Sprintf("nested more than %d levels deep", MaxNesting)}
		case s.keyBytes > maxKeyBytes:
			return &LimitError{s.line, fmt.Sprintf("the full names of the keys exceed %d MiB", maxKeyBytes>>20)}
		}
	}
	_, err := toml.Decode(text, v)
	return err
}

// scanner measures a file. It reads strings and comments as the parser does; what it takes for something else is an error
// to the parser, which stops there.
type scanner struct {
	line, depth int
	// dots and bytes describe the key or value that is being read.
	dots, bytes int
	// inValue is false in the header of a table, and in a key outside of inline tables.
	inValue bool
	// enclosing has the size of the table's name at each depth, and keys that of the last key, including its table.
	enclosing, keys [MaxNesting + 2]int
	keyBytes        int
}

// next reads the first token of text, and returns its length.
func (s *scanner) next(text string) int {
	name := s.bytes + (s.dots+1)*partBytes
	switch c := text[0]; c {
	case '#':
		comment, _, _ := strings.Cut(text, "\n")
		return len(comment)
	case '"', '\'':
		n := stringLength(text, c)
		s.line, s.bytes = s.line+strings.Count(text[:n], "\n"), s.bytes+n
		return n
	case '.':
		s.dots++
		return 1
	case '\n':
		s.line, s.inValue = s.line+1, s.depth > 0
	case '=':
		s.inValue, s.keys[s.depth] = true, s.enclosing[s.depth]+name
		s.keyBytes += s.keys[s.depth] * (s.dots + 1) // each dot implies a table
	case '[', '{':
		outer := s.keys[s.depth]
		s.depth++
		s.enclosing[s.depth], s.keys[s.depth], s.keyBytes = outer, outer, s.keyBytes+outer
	case ']', '}':
		s.depth = max(s.depth-1, 0)
		if !s.inValue && s.bytes > 0 {
			s.enclosing[0], s.keyBytes = name, s.keyBytes+name*(s.dots+1)
		}
	case ',':
	default:
		s.bytes++
		return 1
	}
	s.dots, s.bytes = 0, 0
	return 1
}

// stringLength is the length of the string that text begins with, its quotes
// included. One line's string ends with the line at the latest.
func stringLength(text string, quote byte) int {
	long := strings.Repeat(string(quote), 3)
	many := strings.HasPrefix(text, long)
	i := 1
	if many {
		i = 3
	}
	for i < len(text) {
		switch {
		case text[i] == '\\' && quote == '"':
			i++
		case text[i] == '\n' && !many:
			return i
		case many && strings.HasPrefix(text[i:], long):
			i += 3
			for extra := 0; extra < 2 && i < len(text) && text[i] == quote; extra++ { // """a""""" ends with two quotes of its own
				i++
			}
			return i
		case text[i] == quote && !many:
			return i + 1
		}
		i++
	}
	return len(text)
}
