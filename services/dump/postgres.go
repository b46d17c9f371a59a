package dump

import (
	"bytes"
	"fmt"
	"strings"
)

// postgresEnd is the comment with which pg_dump ends plain SQL.
const postgresEnd = "-- PostgreSQL database dump complete"

// postgres splits statements as psql does.
type postgres struct {
	*scanner
	parens, blocks int  // open parentheses, and open BEGIN and CASE of a function body in SQL
	routine        bool // the statement creates a function or a procedure
	backslashes    bool // standard_conforming_strings is off
	restricted     bool // by \restrict: the dump has no commands for psql here
	created        bool // a statement has created something
}

func (p *postgres) between() bool {
	switch {
	case p.has("--"):
		p.lineComment()
	case p.has("/*"):
		p.blockComment()
	case p.has(`\`):
		p.command()
	default:
		return false
	}
	return true
}

// command consumes a line with a command of psql.
func (p *postgres) command() {
	line := p.restOfLine()
	words := strings.Fields(line)
	switch name := words[0]; {
	case name == `\restrict`, name == `\unrestrict`: // enforced here, because older versions of psql lack them
		p.restricted = name == `\restrict`
	case p.restricted, name == `\q`, name == `\quit`, strings.Contains(line, "ON_ERROR_") &&
		!strings.HasSuffix(line, "ON_ERROR_STOP on"):
		p.fail(&Error{fmt.Sprintf("line %d has the psql command %.30s, which could leave the import incomplete", p.line,
			name), "remove that line"})
	case name == `\connect`, name == `\c`:
		p.selected = strings.Join(words[1:], " ")
		p.leaveOut(databases)
	default:
		p.mode = copying
	}
	p.takeUntil("\n")
	if lower := strings.ToLower(strings.Join(words, " ")); strings.HasPrefix(lower, `\copy `) &&
		strings.Contains(lower, " from stdin") {
		p.copyData()
	}
}

func (p *postgres) blockComment() {
	line := p.line
	p.take(2)
	for depth := 1; depth > 0; {
		switch {
		case !p.takeUntil("*/"):
			p.fail(truncated(fmt.Sprintf("the comment that starts on line %d is not closed", line)))
			return
		case p.has("/*"):
			depth++
			p.take(2)
		case p.has("*/"):
			depth--
			p.take(2)
		default:
			p.take(1)
		}
	}
}

func (p *postgres) step() (end bool) {
	switch c := p.at(0); {
	case isSpace(c):
		p.take(1)
	case c == ';' && p.parens == 0 && p.blocks == 0:
		p.take(1)
		return true
	case c == '\\' && p.at(1) == 'g' && !p.restricted: // \g, \gset and \gexec send the statement
		p.takeUntil("\n")
		return true
	case c == '\\':
		p.fail(&Error{fmt.Sprintf("line %d has a backslash outside a string", p.line), "check that the file is SQL for Postgres"})
	case c == '-' && p.at(1) == '-':
		p.takeUntil("\n\r")
	case c == '/' && p.at(1) == '*':
		p.blockComment()
	case c == '\'' && p.backslashes:
		p.token(func() { p.takeQuoted(`'\`) })
	case c|0x20 == 'e' && p.at(1) == '\'':
		p.token(func() { p.take(1); p.takeQuoted(`'\`) })
	case c == '\'', c == '"':
		p.token(func() { p.takeQuoted(string(c)) })
	case c == '$':
		p.token(p.dollarQuoted)
	case isWord(c):
		p.token(func() { p.takeWord("") })
		p.countBlocks()
	default:
		if c == '(' {
			p.parens++
		} else if c == ')' && p.parens > 0 {
			p.parens--
		}
		p.token(func() { p.take(1) })
	}
	return false
}

// countBlocks follows BEGIN ATOMIC … END, in which semicolons do not end the statement.
func (p *postgres) countBlocks() {
	if st := &p.st; p.mode == holding && len(st.tokens) <= 4 {
		p.routine = st.starts("CREATE", "FUNCTION|PROCEDURE") || st.starts("CREATE", "OR", "REPLACE", "FUNCTION|PROCEDURE")
	}
	if !p.routine || p.parens > 0 {
		return
	}
	switch word := strings.ToUpper(string(p.word)); {
	case word == "ATOMIC" && p.st.is(len(p.st.tokens)-2, "BEGIN") && p.blocks == 0, word == "CASE" && p.blocks > 0:
		p.blocks++
	case word == "END" && p.blocks > 0:
		p.blocks--
	}
}

// dollarQuoted consumes $tag$…$tag$, or the $ of a parameter.
func (p *postgres) dollarQuoted() {
	n := 1
	for n < 256 && isWord(p.at(n)) && p.at(n) != '$' {
		n++
	}
	if p.at(n) != '$' || isDigit(p.at(1)) {
		p.take(1)
		return
	}
	tag := string(p.peek(n + 1))
	p.take(len(tag))
	for p.takeUntil("$") && !p.has(tag) {
		p.take(1)
	}
	p.take(len(tag))
}

func (p *postgres) after(st *statement) {
	p.routine = false
	if st.starts("COPY") && st.find("FROM", "STDIN") >= 0 {
		p.copyData()
	}
}

// copyData copies the rows of a COPY, up to the line \. that ends them.
func (p *postgres) copyData() {
	p.mode = copying
	line := p.line
	for p.takeUntil("\n") {
		p.take(1)
		if next := p.peek(4); bytes.HasPrefix(next, []byte("\\.\n")) || string(next) == "\\.\r\n" || string(next) == `\.` {
			p.takeUntil("\n")
			return
		}
	}
	p.fail(truncated(fmt.Sprintf("the data of the COPY on line %d is not terminated", line)))
}

func (p *postgres) classify(st *statement) string {
	switch {
	case st.starts("INSERT|COPY"):
		p.created = true
	case st.starts("SET"):
		return p.setting(st)
	case st.starts("BEGIN|COMMIT|END"), st.starts("START", "TRANSACTION"): // the import is one transaction
		return silently
	case st.starts("ROLLBACK|ABORT") && st.find("TO") < 0, st.starts("PREPARE", "TRANSACTION"):
		p.fail(&Error{fmt.Sprintf("line %d would end the import's transaction", st.line),
			"remove that statement and the statements that it rolls back"})
	case st.starts("GRANT|REVOKE"), st.starts("ALTER", "DEFAULT", "PRIVILEGES"),
		st.starts("RESET", "SESSION", "AUTHORIZATION"), changesOwner(st):
		return owners
	case objectPosition(st, "DATABASE") >= 0, st.starts("ALTER", "ROLE") && st.is(3, "IN", "DATABASE"):
		return databases
	case objectPosition(st, "EVENT", "TRIGGER") >= 0:
		return "event triggers"
	case st.starts("COMMENT", "ON", "EXTENSION"):
		return "comments on extensions"
	case st.name(objectPosition(st, "EXTENSION")) == "pg_stat_statements":
		return "pg_stat_statements"
	case st.starts("CREATE|DROP") && st.name(objectPosition(st, "SCHEMA")) == "public":
		return silently
	case p.unfinished[postgresEnd] > 0 && !p.created && drops(st):
		return silently // of pg_dump --clean, and the database is empty
	case st.starts("CREATE"):
		p.created = true
	}
	return ""
}

const owners = "owners and privileges"

// setting follows the settings that change how SQL is read.
func (p *postgres) setting(st *statement) string {
	switch value := strings.ToLower(st.name(3)); {
	case st.is(1, "SESSION", "AUTHORIZATION"), st.is(1, "ROLE"):
		return owners
	case st.is(1, "standard_conforming_strings"):
		p.backslashes = value == "off" || value == "false"
	case st.is(1, "client_encoding") && p.utf16 && value != "utf8" && value != "utf-8":
		p.fail(&Error{"it is UTF-16, but was written as " + strings.ToUpper(value),
			"let pg_dump write the file: pg_dump -f FILE"})
	}
	return ""
}

// objectPosition returns the position of the object's name if st creates, alters, drops or comments on an object of the
// given type. Otherwise it returns -1.
func objectPosition(st *statement, objectType ...string) int {
	at := 1
	if st.starts("COMMENT", "ON") {
		at = 2
	} else if !st.starts("CREATE|ALTER|DROP") {
		return -1
	}
	if !st.is(at, objectType...) {
		return -1
	}
	at += len(objectType)
	if st.is(at, "IF", "NOT", "EXISTS") {
		return at + 3
	} else if st.is(at, "IF", "EXISTS") {
		return at + 2
	}
	return at
}

func drops(st *statement) bool {
	return st.starts("DROP") || st.starts("ALTER") && st.find("DROP") >= 0 || st.starts("SELECT", "pg_catalog", ".", "lo_unlink")
}

// changesOwner reports whether st is ALTER … OWNER TO role, and does nothing else.
func changesOwner(st *statement) bool {
	return st.whole && st.starts("ALTER") && st.is(len(st.tokens)-3, "OWNER", "TO") && st.find(",") < 0 && st.find("RENAME") < 0
}
