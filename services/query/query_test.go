package query

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestRowsQuotesNamesAndValues(t *testing.T) {
	page := Page{Column: "a\"`b", Operator: "contains", Value: `o'\`, Order: []string{"x", "y"}, Descending: true, Offset: 100, Limit: 51}
	for kind, want := range map[string]string{
		"postgres": `select * from "t" where strpos(lower("a""` + "`" + `b"::text), lower(E'o''\\')) > 0 order by "x" desc, "y" desc limit 51 offset 100`,
		"mysql":    "select * from `t` where instr(lower(convert(`a\"``b` using utf8mb4)), lower(_utf8mb4 x'6f275c')) > 0 order by `x` desc, `y` desc limit 51 offset 100",
	} {
		if got, err := For(kind).Rows(Table{Name: "t"}, page); got != want || err != nil {
			t.Errorf("%s:\n got %s, %v\nwant %s", kind, got, err, want)
		}
	}
	if _, err := For("postgres").Rows(Table{Name: "t"}, Page{Column: "a", Operator: "; drop"}); err == nil {
		t.Error("an unknown operator was accepted")
	}
}

func TestMySQLRunsOnlyStatementsThatBeginLikeAQuery(t *testing.T) {
	for statement, want := range map[string]bool{
		"SELECT 1": true, " (select 1) union (select 2)": true, "-- why\n# and\n/* more */ show tables": true, "desc t": true,
		"": false, ";": false, "selection()": false, "set password = 'x'": false, "call p()": false, "begin not atomic end": false,
		"set statement tx_read_only = 0 for select f()": false, "/*! set statement tx_read_only = 0 for */ select f()": false,
		"/*M! set statement tx_read_only = 0 for */ select f()": false, "-- select\ndelete from t": false,
	} {
		if err := For("mariadb").Check(statement); (err == nil) != want {
			t.Errorf("%q: got %v", statement, err)
		}
	}
}

func TestParseKeepsValuesAndDropsAnIncompleteRow(t *testing.T) {
	const row = "<row>\n\t<field name=\"a\">&lt;b&gt;\r\n&amp;lt;</field>\n\t<field name=\"b\" xsi:nil=\"true\" />\n  </row>"
	for _, c := range []struct {
		kind, output, want string
		whole              bool
	}{
		{"postgres", "a@fb@r@f@n@rx\n@fNULL\n@e\n", `{"Columns":["a","b"],"Rows":[["",null],["x\n","NULL"]]}`, true},
		{"postgres", "a\n@e\n", `{"Columns":["a"],"Rows":null}`, true},
		{"postgres", "a@r1@r2", `{"Columns":["a"],"Rows":[["1"]]}`, false},
		{"mysql", row + "</resultset>\n@e\n", `{"Columns":["a","b"],"Rows":[["<b>\r\n&lt;",null]]}`, true},
		{"mysql", row + row[:50], `{"Columns":["a","b"],"Rows":[["<b>\r\n&lt;",null]]}`, false},
	} {
		r, whole := For(c.kind).Parse(c.output, "@")
		var got strings.Builder
		e := json.NewEncoder(&got)
		e.SetEscapeHTML(false)
		if err := e.Encode(r); err != nil || got.String() != c.want+"\n" || whole != c.whole {
			t.Errorf("%q: got %s, %t, %v", c.output, &got, whole, err)
		}
	}
}

func TestASummaryHasNoValues(t *testing.T) {
	for statement, want := range map[string]string{
		"select  *\nfrom users2":              "select * from users2",
		"select * from t where a = 'hunter2'": "select * from t where a = …",
		"select 4111 -- x":                    "select …",
		"select $$hunter2$$":                  "select …",
	} {
		if got := Summary(statement); got != want {
			t.Errorf("%q: got %q, want %q", statement, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("a@fb@r@f@n\n@e\n<row><field name=\"a\">1</field></row>")
	f.Fuzz(func(t *testing.T, output string) {
		for _, kind := range []string{"postgres", "mysql"} {
			if r, _ := For(kind).Parse(output, "@"); len(r.Rows) > len(output) {
				t.Errorf("%d rows", len(r.Rows))
			}
		}
	})
}

func TestPostgresErrorsOmitTheCursorAndTheStatement(t *testing.T) {
	for output, want := range map[string]string{
		`ERROR: syntax error at or near "selec" LINE 1: selec 1 ^ QUERY: selec 1`:                                                   `syntax error at or near "selec"`,
		`ERROR: column "nam" does not exist LINE 1: select nam from t ^ HINT: Perhaps you meant "t.name". QUERY: select nam from t`: `column "nam" does not exist HINT: Perhaps you meant "t.name".`,
		"ERROR: cannot open multi-query plan as cursor":                                                                             "only one statement can run at a time",
		"ERROR: cannot open DELETE query as cursor":                                                                                 "only statements that read are allowed; to change data, use the database's console",
	} {
		if got := For("postgres").Explain(output); got != want {
			t.Errorf("%s: got %q", output, got)
		}
	}
}
