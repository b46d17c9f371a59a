package rehearsal

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/tempcopy"
)

// countedRows is a database that prints output, and then fails with err.
type countedRows struct {
	Databases
	output string
	err    error
}

func (d countedRows) TableRows(_ context.Context, _ cluster.AppName, out io.Writer) error {
	_, _ = io.WriteString(out, d.output)
	return d.err
}

func TestTheResultNamesTheTablesThatLostRows(t *testing.T) {
	before := countedRows{output: "rows 10 users\nrows 5 old orders\nrows 0 unused\n"}
	for after, want := range map[countedRows]string{
		{output: "rows 11 users\nrows 5 old orders\nrows 1 new\n"}:  "",
		{output: "rows 7 users\nrows 5 old orders\n"}:               "; table users of db lost 3 of its 10 rows",
		{output: "rows 10 users\n", err: errors.New("interrupted")}: "",

		{output: "rows 9 users\n"}: "; table old orders of db was dropped or renamed with its 5 rows, and 1 other table lost rows",
	} {
		r := &run{Manager: New(nil, Config{Databases: before}), report: control.NewReport(nil),
			copies: []databaseCopy{{Copy: tempcopy.Copy{Of: "db", Service: &cluster.Service{Kind: "mysql"}}}}}
		r.countRows(t.Context())
		r.config.Databases = after
		r.reportLostRows(t.Context())
		if r.result.Summary() != "the rehearsal passed"+want {
			t.Errorf("%q: %s", after.output, r.result.Summary())
		}
	}
}

func FuzzParseRows(f *testing.F) {
	f.Add("rows 1 \x1b[31m\nrows x y\nrows")
	f.Fuzz(func(t *testing.T, output string) {
		for table := range parseRows(output) {
			if strings.ContainsAny(table, "\x1b\n") {
				t.Errorf("%q", table)
			}
		}
	})
}

func TestTheDocumentsOfMongoDBAreCounted(t *testing.T) {
	r := &run{Manager: New(nil, Config{Databases: countedRows{output: "rows 3 users\n"}}), report: control.NewReport(nil),
		copies: []databaseCopy{{Copy: tempcopy.Copy{Of: "db", Service: &cluster.Service{Kind: "mongodb"}}}}}
	r.countRows(t.Context())
	if r.copies[0].rows["users"] != 3 {
		t.Errorf("the counts are %v", r.copies[0].rows)
	}
}
