package rehearsal

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/services"
)

const (
	// countTime limits one count of all rows in a copy.
	countTime = 2 * time.Minute
	// maxLosses limits the tables in a result, which a task stores.
	maxLosses = 50
)

// rowCounts has the number of rows by the name of the table.
type rowCounts map[string]int64

// countRows records the rows of the copies before the migration.
func (r *run) countRows(ctx context.Context) {
	for i := range r.copies {
		c := &r.copies[i]
		if recipe, err := services.Find(c.Service.Kind); err == nil && recipe.Has(services.TableRows) {
			c.rows = r.rowsOf(ctx, c)
		}
	}
}

// rowsOf returns nil after a warning if the count fails, because that is no fault of the release.
func (r *run) rowsOf(ctx context.Context, c *databaseCopy) rowCounts {
	limited, cancel := context.WithTimeoutCause(ctx, countTime, fmt.Errorf("that takes more than %s", format.Duration(countTime)))
	defer cancel()
	var out strings.Builder
	err := r.config.Databases.TableRows(limited, c.name, &out)
	if err == nil {
		return parseRows(out.String())
	}
	if ctx.Err() == nil {
		why := control.FailureText(cmp.Or(context.Cause(limited), err))
		r.report.Warn(fmt.Sprintf("the rows in the copy of %s were not counted: %s", c.Of, why))
	}
	return nil
}

// reportLostRows adds the tables that have lost rows to the result. That is no failure, because it may be intended.
func (r *run) reportLostRows(ctx context.Context) {
	var all []api.RowLoss
	for i := range r.copies {
		c := &r.copies[i]
		if len(c.rows) == 0 {
			continue
		}
		r.report.Step("Counting the rows in the copy of %s", c.Of)
		if after := r.rowsOf(ctx, c); after != nil {
			lost := c.rows.losses(c.Of, after)
			all = append(all, lost...)
			if len(lost) == 0 {
				r.report.Line("no table has fewer rows")
			}
			for _, l := range lost {
				r.report.Warn(l.String())
			}
		}
	}
	slices.SortStableFunc(all, compareLosses)
	r.result.LostRows = all[:min(len(all), maxLosses)]
}

func (before rowCounts) losses(database cluster.AppName, after rowCounts) (all []api.RowLoss) {
	for table, had := range before {
		if has, exists := after[table]; has < had {
			all = append(all, api.RowLoss{Database: database, Table: table, Before: had, After: has, Gone: !exists})
		}
	}
	slices.SortFunc(all, compareLosses)
	return all
}

func compareLosses(a, b api.RowLoss) int {
	return cmp.Or(cmp.Compare(b.Before-b.After, a.Before-a.After), cmp.Compare(a.Table, b.Table))
}

// parseRows reads the output of services.TableRows. Tables whose names look the same are added up.
func parseRows(output string) rowCounts {
	all := rowCounts{}
	for line := range strings.SplitSeq(output, "\n") {
		if f := strings.SplitN(line, " ", 3); len(f) == 3 && f[0] == "rows" {
			if n, err := strconv.ParseInt(f[1], 10, 64); err == nil {
				all[format.OneLine(f[2])] += n
			}
		}
	}
	return all
}
