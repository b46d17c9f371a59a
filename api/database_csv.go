package api

import (
	"encoding/csv"
	"io"
	"strings"

	"paas/cluster"
)

var numberRE = cluster.Pattern(`^[-+]?\d+(\.\d+)?$`)

// WriteCSV writes the columns and the rows. NULL is empty. A value that a spreadsheet would run as a formula gets a leading
// apostrophe, because the visitors of an app may have written it.
func (r *QueryResult) WriteCSV(w io.Writer) error {
	asText := func(value string) string {
		if start := strings.TrimLeft(value, " \t\r\n"); start != "" && strings.Contains("=+-@", start[:1]) && !numberRE().MatchString(value) {
			return "'" + value
		}
		return value
	}
	records := [][]string{nil}
	for _, name := range r.Columns {
		records[0] = append(records[0], asText(name))
	}
	for _, row := range r.Rows {
		record := make([]string, len(row))
		for i, value := range row {
			if value != nil {
				record[i] = asText(*value)
			}
		}
		records = append(records, record)
	}
	return csv.NewWriter(w).WriteAll(records)
}
