package cluster

import (
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// LogSource is the origin of a log line.
type LogSource string

// The sources of logs.
const (
	LogSourceApp      LogSource = "app"      // a replica
	LogSourceRouter   LogSource = "router"   // one line for each request
	LogSourceBuild    LogSource = "build"    // a build or a release command
	LogSourcePlatform LogSource = "platform" // actions of the cluster
	LogSourceAudit    LogSource = "audit"    // the audit log
)

// LogSources returns all log sources.
func LogSources() []LogSource {
	return []LogSource{LogSourceApp, LogSourceRouter, LogSourceBuild, LogSourcePlatform, LogSourceAudit}
}

// MaxLogText bounds a line's text, in bytes.
const MaxLogText = 16 << 10

// LogStream holds log lines from one source.
type LogStream struct {
	// Labels name the source: name, value, name, value…
	Labels []string   `json:"l"`
	Lines  []LogEntry `json:"m"`
	// Born is App.Born of the app in Labels; 0 if the node does not know it. It is not stored.
	Born int64 `json:"b,omitempty"`
}

// LogEntry is one log line.
type LogEntry struct {
	At   int64  `json:"t"` // Unix time in ns
	Text string `json:"x"`
	// Fields describe the line further: name, value, name, value…
	Fields []string `json:"f,omitempty"`
}

// LogSearch filters stored log lines. A zero field does not filter, so the zero value matches everything.
type LogSearch struct {
	Apps     []AppName      `json:"apps,omitempty"`
	Sources  []LogSource    `json:"sources,omitempty"`
	Process  ProcessType    `json:"process,omitempty"`
	Instance string         `json:"instance,omitempty"` // "web.3"
	Release  ReleaseVersion `json:"release,omitempty"`
	Level    string         `json:"level,omitempty"` // the minimum level: debug, info, warn or error
	Since    time.Time      `json:"since,omitzero"`
	Until    time.Time      `json:"until,omitzero"`  // exclusive
	Grep     string         `json:"grep,omitempty"`  // a regular expression
	Query    string         `json:"query,omitempty"` // in LogsQL
	// Last limits the result to the newest N lines. Zero means no limit.
	Last int `json:"last,omitempty"`
	// AppsSince hides the lines logged under each of these names before the given time. Servers set it; it is not part
	// of the API.
	AppsSince map[AppName]time.Time `json:"apps_since,omitempty"`
}

// Validate checks the filters. The syntax of Query is left to the log database.
func (q *LogSearch) Validate() error {
	if q.Process != "" {
		if err := q.Process.Validate(); err != nil {
			return err
		}
	}
	if kind, slot, ok := strings.Cut(q.Instance, "."); q.Instance != "" {
		if n, err := strconv.Atoi(slot); !ok || err != nil || n < 1 || ProcessType(kind).Validate() != nil {
			return Invalid("instance", "replica name %s is not valid", quote(q.Instance)).WithHint("replicas are named like web.1")
		}
	}
	if _, err := regexp.Compile(q.Grep); err != nil {
		return Invalid("grep", "the regular expression is not valid").Because("%v", err).
			WithHint("escape special characters with a backslash")
	}
	if err := ValidateQuery(q.Grep); err != nil {
		return err
	}
	return ValidateQuery(q.Query)
}

// ValidateQuery checks that a query is UTF-8 without NUL bytes.
func ValidateQuery(text string) error {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return Invalid("query", "the query is not valid").Because("it is not UTF-8, or contains a NUL byte")
	}
	return nil
}

// LogLevels returns the log levels, lowest first.
func LogLevels() []string { return []string{"debug", "info", "warn", "error"} }

// colorRE matches the escape sequences that set a color or style, or erase the rest of a line.
var colorRE = Pattern(`\x1b\[[0-9;:]*[mK]`)

// StripColors returns a log line without its color codes.
func StripColors(text string) string {
	if strings.IndexByte(text, 0x1b) < 0 {
		return text
	}
	return colorRE().ReplaceAllLiteralString(text, "")
}
