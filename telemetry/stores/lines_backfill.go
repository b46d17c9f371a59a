package stores

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/logline"
)

// addFound stores the lines of another server's search result that are missing here, and returns their number.
func (s *Stores) addFound(ctx context.Context, from io.Reader) (added int, err error) {
	s.logs.storage.DebugFlush() // makes the lines of the previous copy searchable
	s.audit.storage.DebugFlush()
	for dec := json.NewDecoder(from); ; {
		rows, err := readRows(dec)
		if err != nil || len(rows) == 0 {
			return added, err
		}
		db := s.logs
		if rows[0]["source"] == string(cluster.LogSourceAudit) { // a search reads only one database
			db = s.audit
		}
		missing, err := db.missing(ctx, rows)
		if err == nil {
			err = db.add(missing)
		}
		if err != nil {
			return added, err
		}
		added += len(missing)
	}
}

// backfillChunkBytes limits the lines that are compared in memory at once.
const backfillChunkBytes = 1 << 20

// readRows decodes about backfillChunkBytes of lines.
func readRows(dec *json.Decoder) (rows []logRow, err error) {
	for end := dec.InputOffset() + backfillChunkBytes; dec.InputOffset() < end; {
		var row logRow
		switch err := dec.Decode(&row); {
		case errors.Is(err, io.EOF):
			return rows, nil
		case err != nil:
			return nil, fmt.Errorf("read another server's logs: %w", err)
		case row.at().IsZero(): // the error response of a failed search
			return nil, fmt.Errorf("search another server's logs: %s", row["error"])
		}
		rows = append(rows, row.withColors()) // a downgraded server sends coloredField as it is stored
	}
	return rows, nil
}

// missing returns the rows that l does not have. They must be sorted by time.
func (l *lines) missing(ctx context.Context, rows []logRow) (streams []logline.Stream, err error) {
	key := func(row logRow) [2]string { return [2]string{row["_time"], row["_msg"]} }
	candidates, stored := map[[2]string][]int{}, make([]bool, len(rows))
	for i, row := range rows {
		candidates[key(row)] = append(candidates[key(row)], i)
	}
	err = l.all(ctx, logline.Search{Since: rows[0].at(), Until: rows[len(rows)-1].at().Add(1)}, func(own logRow) error {
		own = own.withColors()
		for _, i := range candidates[key(own)] {
			stored[i] = stored[i] || maps.Equal(own, rows[i])
		}
		return nil
	})
	for i, row := range rows {
		if !stored[i] {
			streams = append(streams, row.stream())
		}
	}
	return streams, err
}

// stream converts a found line back to the form in which it was written.
func (f logRow) stream() logline.Stream {
	s := logline.Stream{Lines: []logline.Entry{{At: f.at().UnixNano(), Text: f["_msg"]}}}
	for _, name := range slices.Sorted(maps.Keys(f)) {
		switch {
		case strings.HasPrefix(name, "_"):
		case slices.Contains(streamLabels, name):
			s.Labels = append(s.Labels, name, f[name])
		default:
			s.Lines[0].Fields = append(s.Lines[0].Fields, name, f[name])
		}
	}
	return s
}
