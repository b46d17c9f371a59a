package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

const (
	// rowsShown is the size of a table's page, and resultsShown limits the rows of a query.
	rowsShown, resultsShown = 50, 500
	// valueShown limits the characters of a value on a page. A download has all of them.
	valueShown = 500
)

// dataPage lists the tables of a database. Rows are the response to a form, because links are prefetched and each read
// is audited.
type dataPage struct {
	*api.DatabaseTables
	App *api.AppInfo
	// SQL is the query of the form.
	SQL string
	// Table is nil unless the page shows the rows of one.
	Table     *api.ReadRows
	Operators []string
	// Columns are those of Table, also after a Problem.
	Columns []string
	// Result is nil before a query, and after one that has the Problem.
	Result  *result
	Problem string
}

// result is an api.QueryResult for a page.
type result struct {
	*api.QueryResult
	Cells [][]cell
	// First and Last number the rows from 1. Previous is the offset of the page before.
	First, Last, Previous int
}

type cell struct {
	Text string
	Null bool
}

func resultOf(r *api.QueryResult, offset int) *result {
	page := &result{QueryResult: r, First: offset + 1, Last: offset + len(r.Rows), Previous: max(0, offset-rowsShown)}
	for _, values := range r.Rows {
		cells := make([]cell, len(values))
		for i, value := range values {
			cells[i].Null = value == nil
			if value != nil {
				cells[i].Text = format.Truncate(*value, valueShown)
			}
		}
		page.Cells = append(page.Cells, cells)
	}
	return page
}

// show adds a result to p. The database's own errors stay on the page, next to the form.
func (p *dataPage) show(r *api.QueryResult, offset int, err error) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Kind == cluster.KindInvalid {
		p.Problem = web.Explain(err)
		return nil
	} else if err != nil {
		return err
	}
	p.Result = resultOf(r, offset)
	return nil
}

func showTables(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	name := cmp.Or(v.Request.PostFormValue("database"), v.Request.URL.Query().Get("database"))
	type question struct{ app, database string }
	all, err := web.Cached(ctx, v, question{string(a.Name), name}, func(ctx context.Context) (*api.DatabaseTables, error) {
		return v.API.DatabaseTables(ctx, a.Name, name)
	})
	return v.AppView(a, "data", "Data", "/data").With("paas databases tables "+string(a.Name), &dataPage{DatabaseTables: all, App: a}), err
}

func readQuery(v *web.Visit, limit int) api.QueryDatabase {
	return api.QueryDatabase{Database: v.Request.PostFormValue("database"), SQL: v.Form().Verbatim("sql"), Limit: limit}
}

func runQuery(ctx context.Context, v *web.Visit) (*web.View, error) {
	page, err := showTables(ctx, v)
	if err != nil {
		return nil, err
	}
	p, in := page.Body.(*dataPage), readQuery(v, resultsShown)
	p.SQL, page.Command = in.SQL, fmt.Sprintf("paas databases query %s %s", v.AppName(), format.ShellQuote(in.SQL))
	r, err := v.API.QueryDatabase(ctx, v.AppName(), in)
	return page, p.show(r, 0, err)
}

// readPage reads the form of a table. The button of a column sorts by it, or reverses that order.
func readPage(v *web.Visit) (api.ReadRows, error) {
	f, field := v.Form(), v.Request.PostFormValue
	in := api.ReadRows{Database: field("database"), Schema: field("schema"), Table: field("table"), Column: field("column"),
		Operator: field("operator"), Value: field("value"), Sort: field("sort"), Descending: f.Checked("descending"),
		Offset: f.Int("offset", "Offset"), Limit: rowsShown}
	if by := field("by"); by != "" {
		in.Sort, in.Descending = by, by == in.Sort && !in.Descending
	}
	return in, f.Err()
}

func showRows(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	in, invalid := readPage(v)
	if err := cmp.Or(err, invalid); err != nil {
		return nil, err
	}
	p := &dataPage{App: a, Table: &in, Operators: []string{"=", "contains", "!=", "<", "<=", ">", ">=", "is null", "is not null"}}
	r, err := v.API.ReadRows(ctx, a.Name, in)
	if err == nil {
		p.Columns = r.Columns
	} else if cluster.KindOf(err) == cluster.KindInvalid && in.Column != "" { // the filter may be at fault
		if first, err := v.API.ReadRows(ctx, a.Name, api.ReadRows{Database: in.Database, Schema: in.Schema, Table: in.Table, Limit: 1}); err == nil {
			p.Columns = first.Columns
		}
	}
	return v.AppView(a, "rows", in.Table, "/data").With(fmt.Sprintf("paas databases query %s SQL", a.Name), p), p.show(r, in.Offset, err)
}

// downloadCSV sends the result of a query, or the rows of a table that match its filter. The name of a file that lacks rows says so.
func downloadCSV(ctx context.Context, v *web.Visit, file *web.Attachment) error {
	in, err := readPage(v)
	var r *api.QueryResult
	in.Offset, in.Limit = 0, api.MaxQueryRows
	if err == nil && in.Table != "" {
		r, err = v.API.ReadRows(ctx, v.AppName(), in)
	} else if err == nil {
		r, err = v.API.QueryDatabase(ctx, v.AppName(), readQuery(v, api.MaxQueryRows))
	}
	if err != nil {
		return err
	}
	file.Name = string(v.AppName()) + "-" + cluster.Slug(cmp.Or(in.Table, "query"))
	if r.More {
		file.Name += "-first-" + strconv.Itoa(len(r.Rows))
	}
	file.Name += ".csv"
	return r.WriteCSV(file)
}
