package logs

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"paas/cluster/format"
)

// field is a member of a JSON line.
type field struct {
	Name string
	// Lines has the value without control characters. A row must have no line break, because that ends it in a stream.
	Lines []string
}

// maxFields and maxValueLines bound the elements of a row. A line with more stays unfolded.
const maxFields, maxValueLines = 64, 200

// jsonFields returns the members of a JSON object in their order, or nil if text is anything else.
func jsonFields(text string) (fields []field) {
	if !strings.HasPrefix(text, "{") || !json.Valid([]byte(text)) {
		return nil
	}
	d, lines := json.NewDecoder(strings.NewReader(text)), 0
	_, _ = d.Token() // the opening brace of a valid object
	for d.More() {
		var raw json.RawMessage
		token, err := d.Token()
		name, _ := token.(string)
		if err != nil || d.Decode(&raw) != nil {
			return nil
		}
		f := field{Name: format.OneLine(name)}
		for line := range strings.SplitSeq(valueText(raw), "\n") {
			f.Lines = append(f.Lines, format.PlainText(line))
		}
		if fields, lines = append(fields, f), lines+len(f.Lines); len(fields) > maxFields || lines > maxValueLines {
			return nil
		}
	}
	return fields
}

// valueText unquotes a string, and indents an object or an array.
func valueText(raw json.RawMessage) string {
	var text string
	if raw[0] == '"' && json.Unmarshal(raw, &text) == nil {
		return text
	}
	var indented bytes.Buffer
	nested := bytes.Count(raw, []byte("{")) + bytes.Count(raw, []byte("[")) // indentation grows with the square of the depth
	if nested > maxFields || json.Indent(&indented, raw, "", "  ") != nil {
		return string(raw)
	}
	return indented.String()
}

// Common loggers use these names for the message, and for what a row shows in its own columns.
var (
	messageNames = []string{"msg", "message", "event", "@m"}
	columnNames  = []string{"time", "ts", "timestamp", "@timestamp", "@t", "level", "lvl", "severity"}
)

// summaryOf returns a folded line: the message, and then the other fields.
func summaryOf(fields []field) []textSpan {
	message, others := "", []string{}
	for _, f := range fields {
		switch name := strings.ToLower(f.Name); {
		case message == "" && slices.Contains(messageNames, name):
			message = f.Lines[0] + " "
		case slices.Contains(columnNames, name):
		case len(f.Lines) > 1:
			others = append(others, f.Name+"=…")
		default:
			others = append(others, f.Name+"="+f.Lines[0])
		}
	}
	if message == "" {
		return []textSpan{{Text: "{" + strings.Join(others, " ") + "}"}}
	}
	return []textSpan{{Text: message}, {"d", strings.Join(others, " ")}}
}
