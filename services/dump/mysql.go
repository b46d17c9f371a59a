package dump

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// mysqlEnd begins the comment with which mysqldump ends.
	mysqlEnd = "-- Dump completed"
	// mysqlRestore is among the last statements of a dump, also of one without comments.
	mysqlRestore = "SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT"
)

// mysql splits statements as the clients of MySQL and MariaDB do.
type mysql struct {
	*scanner
	delimiter   string
	oracle      bool // the dump is for MySQL, not for MariaDB
	conditional bool // inside /*! … */, whose content is SQL
	noEscapes   bool // sql_mode has NO_BACKSLASH_ESCAPES
}

func (m *mysql) between() bool {
	switch {
	case m.has("--"), m.has("#"):
		m.lineComment()
	case m.has("/*") && m.conditionalStart() == 0:
		m.blockComment()
	case strings.EqualFold(string(m.peek(len("delimiter"))), "delimiter") && isSpace(m.at(len("delimiter"))):
		if words := strings.Fields(m.restOfLine()); len(words) > 1 && strings.Trim(words[1], "'\"`") != "" {
			m.delimiter = strings.Trim(words[1], "'\"`")
		}
		m.mode = copying
		m.takeUntil("\n")
	default:
		return false
	}
	return true
}

// conditionalStart returns the length of /*!VERSION or /*M!VERSION; 0 if none follows. Version 999999 marks a command
// for the client, which older clients refuse, and is treated as a comment.
func (m *mysql) conditionalStart() int {
	for _, start := range [...]string{"/*!", "/*M!"} {
		if m.has(start) && !m.has(start+"999999") {
			n := len(start)
			for n < len(start)+6 && isDigit(m.at(n)) {
				n++
			}
			return n
		}
	}
	return 0
}

func (m *mysql) blockComment() {
	line := m.line
	m.take(2)
	for m.takeUntil("*") && !m.has("*/") {
		m.take(1)
	}
	if !m.has("*/") {
		m.fail(truncated(fmt.Sprintf("the comment that starts on line %d is not closed", line)))
	}
	m.take(2)
}

func (m *mysql) step() (end bool) {
	if m.mode != holding && !m.takeUntil("'\"`#-/*"+m.delimiter[:1]) { // tokens are no longer needed
		return false
	}
	switch c := m.at(0); {
	case c == m.delimiter[0] && m.has(m.delimiter):
		m.take(len(m.delimiter))
		return true
	case isSpace(c):
		m.take(1)
		return c == '\n' && len(m.st.tokens) == 2 && m.st.starts("USE") // it needs no delimiter
	case c == '#', c == '-' && m.at(1) == '-' && m.at(2) <= ' ':
		m.takeUntil("\n")
	case c == '/' && m.conditionalStart() > 0:
		m.conditional = true
		m.take(m.conditionalStart())
	case c == '/' && m.at(1) == '*':
		m.blockComment()
	case c == '*' && m.at(1) == '/' && m.conditional:
		m.conditional = false
		m.take(2)
	case c == '`', m.noEscapes && (c == '\'' || c == '"'):
		m.token(func() { m.takeQuoted(string(c)) })
	case c == '\'':
		m.token(func() { m.takeQuoted(`'\`) })
	case c == '"':
		m.token(func() { m.takeQuoted(`"\`) })
	case isWord(c):
		m.token(func() { m.takeWord(m.delimiter) })
	default:
		m.token(func() { m.take(1) })
	}
	return false
}

func (m *mysql) after(*statement) { m.conditional = false }

const replication = "replication settings"

func (m *mysql) classify(st *statement) string {
	switch {
	case st.starts("USE"):
		m.selected = st.name(1)
		return databases
	case st.starts("CREATE|ALTER|DROP", "DATABASE|SCHEMA"):
		return databases
	case st.starts("CHANGE", "MASTER|REPLICATION"), st.starts("START|STOP", "SLAVE|REPLICA"):
		return replication
	case st.starts("SET"):
		return m.setting(st)
	case st.starts("CREATE"):
		if removeDefiner(st) {
			m.leaveOut("definers")
		}
	}
	return ""
}

// setting leaves out the variables that need a superuser, and follows those that change how SQL is read.
func (m *mysql) setting(st *statement) string {
	at := 1
	if st.is(at, "@", "@") {
		at += 2
	}
	if st.is(at, "GLOBAL|SESSION") {
		at++
		if st.is(at, ".") {
			at++
		}
	}
	if i := st.find("sql_mode", "="); i >= 0 && (!st.is(i-1, "@") || st.is(i-2, "@")) {
		m.noEscapes = strings.Contains(strings.ToUpper(st.token(i+2)), "NO_BACKSLASH_ESCAPES")
		if m.oracle {
			removeObsoleteMode(st, i+2)
		}
	}
	switch {
	case st.is(at, "sql_log_bin|gtid_purged|gtid_slave_pos") && st.find(",") < 0:
		return replication
	case st.is(1, "@", "OLD_CHARACTER_SET_CLIENT", "="):
		m.unfinished[mysqlRestore] = 1
	case st.is(1, "CHARACTER_SET_CLIENT", "=", "@", "OLD_CHARACTER_SET_CLIENT"):
		m.finish(mysqlRestore)
	case st.is(1, "NAMES"):
		m.checkCharset(strings.ToLower(st.name(2)))
	}
	return ""
}

// removeObsoleteMode removes NO_AUTO_CREATE_USER from the string at a token. MySQL 5.7 and MariaDB dump it with every
// trigger and routine. MySQL 8 always behaves that way, and rejects the name.
func removeObsoleteMode(st *statement, at int) {
	const obsolete = "NO_AUTO_CREATE_USER"
	if at >= len(st.tokens) || !strings.Contains(st.token(at), obsolete) {
		return
	}
	modes := strings.NewReplacer(obsolete+",", "", ","+obsolete+"'", "'", obsolete, "").Replace(st.token(at))
	st.text, st.tokens = slices.Replace(st.text, st.tokens[at].from, st.tokens[at].to, []byte(modes)...), st.tokens[:at]
}

// checkCharset refuses character sets in which a byte of a character can look like a backslash, and text that was
// converted after it was dumped.
func (m *mysql) checkCharset(name string) {
	switch {
	case name == "sjis", name == "cp932", name == "gbk", name == "gb18030", name == "big5", m.utf16 &&
		!strings.HasPrefix(name, "utf8"):
		m.fail(&Error{fmt.Sprintf("its character set %.20q cannot be read safely", name),
			"dump it as UTF-8: mysqldump --default-character-set=utf8mb4 --result-file=FILE DATABASE"})
	}
}

// removeDefiner removes the definer of a view, trigger, routine or event, because the importing user may not name
// another definer.
func removeDefiner(st *statement) bool {
	at := 1
	if st.is(at, "OR", "REPLACE") {
		at += 2
	}
	if st.is(at, "ALGORITHM", "=") {
		at += 3
	}
	if !st.is(at, "DEFINER", "=") || st.is(at+2, "CURRENT_USER|CURRENT_ROLE") {
		return false
	}
	last := at + 2
	for st.is(last+1, "@|.") {
		last += 2
	}
	if last >= len(st.tokens) {
		return false
	}
	st.cut(at, last)
	return true
}
