package dump

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// A statement is held in memory until it ends or reaches one of these limits. It is then classified by its start.
const (
	maxHeldBytes = 1 << 20
	maxTokens    = 8 << 10 // more than a COPY of a table with the most columns has
)

// dialect has the rules of one database.
type dialect interface {
	// between consumes a comment or a command of the client before a statement; false if a statement starts here.
	between() bool
	// step consumes the next piece of a statement, and reports whether that was its end.
	step() (end bool)
	// classify returns the name of the statement's kind if it is to be left out, else "".
	classify(st *statement) string
	// after consumes the data that follows a finished statement.
	after(st *statement)
}

// scanner copies SQL statement by statement. After the first error, the input appears to have ended.
type scanner struct {
	in      *bufio.Reader
	out     *bufio.Writer
	dialect dialect
	utf16   bool // the input was decoded from it
	err     error
	line    int

	st   statement
	mode mode
	word []byte

	statements int
	unfinished map[string]int // by their last line: dumps that have begun and not ended
	selected   string         // the database that the dump has selected
	filled     string         // the database that got content
	leftOut    []string
}

// mode selects the destination of consumed input.
type mode uint8

const (
	dropping mode = iota // only line breaks are written
	holding
	copying
)

func (s *scanner) run() error {
	s.unfinished = map[string]int{}
	for s.more() {
		s.mode = dropping
		if isSpace(s.at(0)) {
			s.take(1)
		} else if !s.dialect.between() {
			s.statement()
		}
	}
	for _, last := range []string{postgresEnd, mysqlEnd, mysqlRestore} {
		if s.unfinished[last] > 0 {
			s.fail(truncated(fmt.Sprintf("its closing line %q is missing", last)))
		}
	}
	if s.statements == 0 {
		s.fail(&Error{"it has no SQL statements", "use a dump file, such as one from paas databases export"})
	}
	if s.err != nil {
		return s.err
	}
	return s.out.Flush()
}

func (s *scanner) statement() {
	s.st, s.mode = statement{text: s.st.text[:0], tokens: s.st.tokens[:0], line: s.line}, holding
	for {
		if !s.more() {
			s.fail(truncated(fmt.Sprintf("the statement that starts on line %d is not terminated", s.st.line)))
			return
		}
		if s.dialect.step() {
			break
		}
	}
	s.st.whole = s.mode == holding
	s.decide()
	s.statements++
	s.dialect.after(&s.st)
}

// decide writes or drops the held text. The rest of the statement is treated the same way.
func (s *scanner) decide() {
	if s.mode != holding {
		return
	}
	s.mode = copying
	if kind := s.dialect.classify(&s.st); kind != "" {
		s.mode = dropping
		s.leaveOut(kind)
	} else if s.st.starts("CREATE|INSERT|COPY|REPLACE") {
		s.fill()
	}
	s.emit(s.st.text)
}

func (s *scanner) leaveOut(kind string) {
	if kind != silently && !slices.Contains(s.leftOut, kind) {
		s.leftOut = append(s.leftOut, kind)
	}
}

// Kinds of statements that both dialects leave out. Those left out silently have no effect on the result.
const (
	silently  = "-"
	databases = "the database's own name and settings"
)

// fill records that the selected database gets content. Only one database may.
func (s *scanner) fill() {
	if s.filled != "" && s.filled != s.selected {
		s.fail(&Error{fmt.Sprintf("it contains several databases, %.60q and %.60q, but only one can be imported", s.filled, s.selected),
			"dump each database separately, and import each with its own --database"})
	}
	s.filled = s.selected
}

func (s *scanner) fail(err error) {
	if s.err == nil {
		s.err = err
	}
}

// peek returns the next n bytes, or fewer at the end.
func (s *scanner) peek(n int) []byte {
	if s.err != nil {
		return nil
	}
	p, err := s.in.Peek(n)
	if err != nil && !errors.Is(err, io.EOF) {
		s.fail(err)
	}
	return p
}

func (s *scanner) more() bool { return len(s.peek(1)) > 0 }

// at returns the byte at an offset; 0 beyond the end.
func (s *scanner) at(i int) byte {
	if p := s.peek(i + 1); i < len(p) {
		return p[i]
	}
	return 0
}

func (s *scanner) has(prefix string) bool { return string(s.peek(len(prefix))) == prefix }

// take consumes n bytes.
func (s *scanner) take(n int) {
	p := s.peek(n)
	s.line += bytes.Count(p, []byte{'\n'})
	s.emit(p)
	_, _ = s.in.Discard(len(p)) // they are buffered
	if s.mode == holding && len(s.st.text) > maxHeldBytes {
		s.decide()
	}
}

func (s *scanner) emit(p []byte) {
	var err error
	switch s.mode {
	case holding:
		s.st.text = append(s.st.text, p...)
	case copying:
		_, err = s.out.Write(p)
	case dropping:
		for range bytes.Count(p, []byte{'\n'}) {
			err = s.out.WriteByte('\n')
		}
	}
	if err != nil {
		s.fail(err)
	}
}

// takeUntil consumes up to the next of some characters, and reports whether there is one.
func (s *scanner) takeUntil(chars string) bool {
	for s.more() {
		p := s.peek(s.in.Buffered())
		if i := bytes.IndexAny(p, chars); i >= 0 {
			s.take(i)
			return true
		}
		s.take(len(p))
	}
	return false
}

// restOfLine returns the start of the rest of the line, without spaces at its end, and consumes nothing.
func (s *scanner) restOfLine() string {
	line, _, _ := bytes.Cut(s.peek(512), []byte{'\n'})
	return strings.TrimRight(string(line), " \t\r")
}

// lineComment consumes a comment between statements. Dump tools mark the start and the end of a dump with one.
func (s *scanner) lineComment() {
	_, isPostgres := s.dialect.(*postgres)
	switch line := s.restOfLine(); {
	case line == "-- PostgreSQL database cluster dump" && isPostgres:
		s.fail(&Error{"it is a dump of a whole Postgres server, with its roles and databases",
			"dump only the app's database: pg_dump -Fc -f db.dump DATABASE"})
	case line == "-- PostgreSQL database dump":
		s.unfinished[postgresEnd]++
		if !isPostgres {
			s.fail(wrongKind("Postgres", "postgres"))
		}
	case strings.HasPrefix(line, "-- MySQL dump "), strings.HasPrefix(line, "-- MariaDB dump "):
		s.unfinished[mysqlEnd]++
		if isPostgres {
			product := strings.Fields(line)[1]
			s.fail(wrongKind(product, strings.ToLower(product)))
		}
	case line == postgresEnd:
		s.finish(postgresEnd)
	case strings.HasPrefix(line, mysqlEnd):
		s.finish(mysqlEnd)
	}
	s.takeUntil("\n")
}

func (s *scanner) finish(last string) { s.unfinished[last] = max(0, s.unfinished[last]-1) }

// token consumes a token with read, and adds it to the statement.
func (s *scanner) token(read func()) {
	from := len(s.st.text)
	read()
	if s.mode != holding {
		return
	}
	s.st.tokens = append(s.st.tokens, span{from, len(s.st.text)})
	if len(s.st.tokens) >= maxTokens || len(s.st.tokens) == 1 && s.st.starts("INSERT") { // most of a dump needs no tokens
		s.decide()
	}
}

// takeWord consumes a keyword, a name or a number, up to stop if that is not "". s.word gets its first bytes.
func (s *scanner) takeWord(stop string) {
	s.word = s.word[:0]
	for n := 0; isWord(s.at(0)) && (n == 0 || stop == "" || !s.has(stop)); n++ {
		if n < 16 {
			s.word = append(s.word, s.at(0))
		}
		s.take(1)
	}
}

// takeQuoted consumes a string or a quoted name. special is its quote, followed by a backslash if that escapes.
func (s *scanner) takeQuoted(special string) {
	s.take(1)
	for s.takeUntil(special) {
		if s.at(0) != '\\' && s.at(1) != special[0] {
			s.take(1)
			return
		}
		s.take(2) // an escape, or a doubled quote
	}
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWord(c byte) bool {
	return c|0x20 >= 'a' && c|0x20 <= 'z' || isDigit(c) || c == '_' || c == '$' || c >= 0x80
}
