package stores

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/VictoriaLogs/lib/logstorage"
	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/telemetry"
)

const (
	// flushEvery limits the time that lines are only in memory. It is the database's minimum.
	flushEvery = time.Second
	// The log database exits if less than minReserve is free.
	minReserve = 64 << 20
	// Lines are refused if their time is more than futureTime ahead.
	futureTime = 24 * time.Hour
)

// streamLabels are the labels that identify a stream. Other labels are stored as fields of each line, because a label
// that changes with each release would create a stream per release.
var streamLabels = []string{"app", "source", "process", "instance"}

// coloredField holds the original text of a line with color codes. Its _msg is stored without them, for searches.
const coloredField = "_colored"

// lines is one log database.
type lines struct {
	storage *logstorage.Storage
	dir     string

	mu   sync.Mutex
	rows *logstorage.LogRows // guarded by mu
}

// openLines opens the log database in a folder. It exits the process on failure.
func openLines(dir string, keep time.Duration, reserve int64) *lines {
	return &lines{dir: dir, rows: logstorage.GetLogRows(nil, nil, nil, nil, ""),
		storage: logstorage.MustOpenStorage(dir, &logstorage.StorageConfig{
			Retention: keep, FlushInterval: flushEvery,
			MinFreeDiskSpaceBytes: max(reserve, minReserve), FutureRetention: futureTime})}
}

// add stores log lines. They are searchable a second later.
func (l *lines) add(streams []logline.Stream) error {
	if l.storage.IsReadOnly() {
		return telemetry.ErrFull
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range streams {
		if len(s.Labels)%2 != 0 {
			return fmt.Errorf("a stream has %d label parts", len(s.Labels))
		}
		common, inStream := fieldsOf(s.Labels)
		for _, line := range s.Lines {
			f := common
			for i := 0; i+1 < len(line.Fields); i += 2 {
				f = append(f, logstorage.Field{Name: line.Fields[i], Value: line.Fields[i+1]})
			}
			text := line.Text
			if len(text) > logline.MaxText {
				text = strings.ToValidUTF8(text[:logline.MaxText], "")
			}
			if plain := logline.StripColors(text); plain != text && plain != "" {
				f, text = append(f, logstorage.Field{Name: coloredField, Value: text}), plain
			}
			f = append(f, logstorage.Field{Name: "_msg", Value: text})
			l.rows.MustAdd(logstorage.TenantID{}, line.At, f, inStream)
			if l.rows.NeedFlush() {
				l.storage.MustAddRows(l.rows)
				l.rows.ResetKeepSettings()
			}
		}
	}
	l.storage.MustAddRows(l.rows)
	l.rows.ResetKeepSettings()
	return nil
}

// fieldsOf converts labels to fields with the stream labels first, and returns the number of those.
func fieldsOf(labels []string) (fields []logstorage.Field, inStream int) {
	for i := 0; i+1 < len(labels); i += 2 {
		f := logstorage.Field{Name: labels[i], Value: labels[i+1]}
		if slices.Contains(streamLabels, f.Name) {
			fields = slices.Insert(fields, inStream, f)
			inStream++
		} else {
			fields = append(fields, f)
		}
	}
	return slices.Clip(fields), inStream // clipped, so that appending a line's fields copies it
}

// close must come after the last search.
func (l *lines) close() { l.storage.MustClose() }

// openLogs opens the apps' logs, and the audit log, which is kept longer.
func (s *Stores) openLogs() {
	s.logs = openLines(filepath.Join(s.cfg.Dir, "logs"), s.cfg.Retention, s.cfg.ReserveBytes)
	s.audit = openLines(filepath.Join(s.cfg.Dir, "audit"), s.cfg.AuditRetention, s.cfg.ReserveBytes)
}

// addLogs decodes log streams from CBOR and stores them.
func (s *Stores) addLogs(from io.Reader) error {
	var streams []logline.Stream
	if err := cbor.NewDecoder(from).Decode(&streams); err != nil {
		return fmt.Errorf("read lines: %w", err)
	}
	return s.store(streams)
}

// store puts each stream into the audit database or the apps' log database.
func (s *Stores) store(streams []logline.Stream) error {
	var output, audit []logline.Stream
	for _, st := range streams {
		if metric.Label(st.Labels, "source") == string(cluster.LogSourceAudit) {
			audit = append(audit, st)
		} else {
			output = append(output, st)
		}
	}
	return errors.Join(s.logs.add(output), s.audit.add(audit))
}

// logRow is a line in a search result, as a map from field names to values.
type logRow map[string]string

// withColors returns the line with its original text.
func (f logRow) withColors() logRow {
	if colored, ok := f[coloredField]; ok {
		f = maps.Clone(f)
		delete(f, coloredField)
		if f["_msg"] == logline.StripColors(colored) { // a query may have changed it
			f["_msg"] = colored
		}
	}
	return f
}

// emitter returns a function that writes each line as one row of JSON.
func emitter(w io.Writer) func(logRow) error {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	return func(f logRow) error {
		buf.Reset()
		if err := enc.Encode(f.withColors()); err != nil {
			return err
		}
		_, err := w.Write(buf.Bytes())
		return err
	}
}

// rowOf returns a copy of one row of a block.
func rowOf(columns []logstorage.BlockColumn, i int) logRow {
	f := make(logRow, len(columns))
	for _, c := range columns {
		if v := c.Values[i]; v != "" && !strings.HasPrefix(c.Name, "_stream") {
			f[strings.Clone(c.Name)] = strings.Clone(v)
		}
	}
	return f
}
