package query

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"

	"paas/cluster"
)

// Dialect has the SQL of one kind of database.
type Dialect struct {
	// Databases lists the databases of apps. Tables lists those of the current one, with the columns schema, name,
	// estimated rows, bytes, and 1 if it can be counted: it is no view, is not known to be locked, and hides no rows.
	Databases, Tables string
	// SlowQueries has the columns statement, calls, total milliseconds and slowest milliseconds. Sessions has the ID, the
	// state, seconds, the statement, 1 if it waits for a lock, the IDs that it waits for, and the locks that it holds.
	SlowQueries, Sessions string

	// columns takes the literals of a schema and a table, and cancel the ID of a session.
	columns, cancel string
	// contains takes a column and a literal.
	contains string
	quote    string
	literal  func(string) string
	parse    func(output, mark string) (Result, bool)
	// check is nil if the server enforces all limits of a statement itself.
	check func(statement string) error
	// explain is nil if the client's errors need no rewording.
	explain func(output string) string
}

// For returns the dialect of a kind of database, or nil if it has no SQL.
func For(kind string) *Dialect {
	switch kind {
	case "postgres":
		return postgres()
	case "mysql", "mariadb":
		return mysql(kind)
	}
	return nil
}

// Check returns a KindInvalid error for a statement that cannot be a read-only query.
func (d *Dialect) Check(statement string) error {
	switch {
	case strings.Trim(statement, " \t\r\n;") == "":
		return cluster.Invalid("sql", "the query is empty").WithHint("for example: select * from users")
	case strings.ContainsRune(statement, 0):
		return cluster.Invalid("sql", "the query has a NUL character")
	case d.check != nil:
		return d.check(statement)
	}
	return nil
}

// Explain returns the reason for a failed statement, given the client's error output as one line.
func (d *Dialect) Explain(output string) string {
	if d.explain == nil {
		return output
	}
	return d.explain(output)
}

// Input returns the input of a script that runs a statement. The encoding hides it from the commands of the database's client.
func Input(statement string) string {
	return hex.EncodeToString([]byte(strings.TrimRight(statement, " \t\r\n;"))) + "\n"
}

// Table names a table. Schema is empty in MySQL and MariaDB, where it is the database.
type Table struct{ Schema, Name string }

// Columns returns the statement that lists a table's columns, each with its position in the primary key or 0.
func (d *Dialect) Columns(t Table) string {
	return fmt.Sprintf(d.columns, d.literal(t.Schema), d.literal(t.Name))
}

func (d *Dialect) qualified(t Table) string {
	if t.Schema == "" {
		return d.identifier(t.Name)
	}
	return d.identifier(t.Schema) + "." + d.identifier(t.Name)
}

// Counts returns the statement that counts at most limit rows of each table. Its only row has a column for each.
func (d *Dialect) Counts(tables []Table, limit int) string {
	var counts []string
	for i, t := range tables {
		counts = append(counts, fmt.Sprintf("(select count(*) from (select 1 from %s limit %d) head) as n%d", d.qualified(t), limit, i))
	}
	return "select " + strings.Join(counts, ", ")
}

// Cancel returns the statement that interrupts a session of an app. It has a row if there is such a session. The value
// of that row is a further statement that must run, or empty.
func (d *Dialect) Cancel(session uint64) string { return fmt.Sprintf(d.cancel, session) }

// Page selects rows of a table.
type Page struct {
	// Column, Operator and Value are the filter, unless Column is empty.
	Column, Operator, Value string
	// Order has the columns to sort by.
	Order      []string
	Descending bool
	Offset     int
	Limit      int
}

// Rows returns the statement that reads a page of a table. It counts nothing, so the table's size does not matter.
func (d *Dialect) Rows(t Table, p Page) (string, error) {
	statement := "select * from " + d.qualified(t)
	if p.Column != "" {
		condition, err := d.condition(d.identifier(p.Column), cmp.Or(p.Operator, "="), d.literal(p.Value))
		if err != nil {
			return "", err
		}
		statement += " where " + condition
	}
	clause := " order by "
	for _, column := range p.Order {
		statement, clause = statement+clause+d.identifier(column), ", "
		if p.Descending {
			statement += " desc"
		}
	}
	return fmt.Sprintf("%s limit %d offset %d", statement, p.Limit, p.Offset), nil
}

func (d *Dialect) condition(column, operator, value string) (string, error) {
	switch operator {
	case "=", "!=", "<", "<=", ">", ">=":
		return column + " " + operator + " " + value, nil
	case "contains":
		return fmt.Sprintf(d.contains, column, value), nil
	case "is null", "is not null":
		return column + " " + operator, nil
	}
	return "", cluster.Invalid("sql", "unknown operator %s", cluster.Quote(operator))
}

func (d *Dialect) identifier(name string) string {
	return d.quote + strings.ReplaceAll(name, d.quote, d.quote+d.quote) + d.quote
}

// Result has the rows of a statement. A value is nil for NULL.
type Result struct {
	Columns []string
	Rows    [][]*string
}

// Parse reads the output of a script that got mark as an argument. If the output was cut off, it returns the complete
// rows and false.
func (d *Dialect) Parse(output, mark string) (r Result, whole bool) { return d.parse(output, mark) }

// valueRE matches the beginning of a string, a number, a parameter or a comment.
var valueRE = cluster.Pattern(`['"$#]|\b\d|--|/\*`)

// Summary returns the beginning of a statement, up to its first value. Values may be secret.
func Summary(statement string) string {
	if at := valueRE().FindStringIndex(statement); at != nil {
		statement = statement[:at[0]] + "…"
	}
	return fmt.Sprintf("%.150s", strings.Join(strings.Fields(statement), " "))
}
