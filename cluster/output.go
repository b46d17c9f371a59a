package cluster

import (
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// OutputSource says who wrote a line of output.
type OutputSource string

// The sources of output.
const (
	OutputApp      OutputSource = "app"      // a replica
	OutputRouter   OutputSource = "router"   // one line for each request
	OutputBuild    OutputSource = "build"    // a build or a release command
	OutputPlatform OutputSource = "platform" // what the cluster did
	OutputAudit    OutputSource = "audit"    // who changed what
)

// OutputSources lists them.
func OutputSources() []OutputSource {
	return []OutputSource{OutputApp, OutputRouter, OutputBuild, OutputPlatform, OutputAudit}
}

// MaxOutputText bounds a line's text, in bytes.
const MaxOutputText = 16 << 10

// OutputStream holds lines of one source.
type OutputStream struct {
	// Labels name the source: name, value, name, value… See OutputLabels.
	Labels []string     `json:"l"`
	Lines  []OutputLine `json:"m"`
	// Born is App.Born of the app in Labels; 0 if the node does not know it. It is not stored.
	Born int64 `json:"b,omitempty"`
}

// OutputLine is one line.
type OutputLine struct {
	At   int64  `json:"t"` // Unix time in ns
	Text string `json:"x"`
	// Fields describe the line further: name, value, name, value…
	Fields []string `json:"f,omitempty"`
}

// OutputSearch chooses lines that are kept. Zero fields choose nothing, so that the zero
// value finds everything.
type OutputSearch struct {
	Apps     []AppName      `json:"apps,omitempty"`
	Sources  []OutputSource `json:"sources,omitempty"`
	Process  ProcessType    `json:"process,omitempty"`
	Instance string         `json:"instance,omitempty"` // "web.3"
	Release  ReleaseVersion `json:"release,omitempty"`
	Level    string         `json:"level,omitempty"` // this one or a worse one: debug, info, warn, error
	Since    time.Time      `json:"since,omitzero"`
	Until    time.Time      `json:"until,omitzero"`  // not included
	Grep     string         `json:"grep,omitempty"`  // a regular expression
	Query    string         `json:"query,omitempty"` // in LogsQL
	// Last chooses the newest N lines; 0 chooses all.
	Last int `json:"last,omitempty"`
	// AppsSince hides the lines that each of these names got before a time. Servers set it; the API does not have it.
	AppsSince map[AppName]time.Time `json:"apps_since,omitempty"`
}

// Validate reports why q cannot be searched for. Whether Query can be read is for the database
// to say.
func (q *OutputSearch) Validate() error {
	if q.Process != "" {
		if err := q.Process.Validate(); err != nil {
			return err
		}
	}
	if kind, slot, ok := strings.Cut(q.Instance, "."); q.Instance != "" {
		if n, err := strconv.Atoi(slot); !ok || err != nil || n < 1 || ProcessType(kind).Validate() != nil {
			return Invalid("instance", "%s is no replica", quote(q.Instance)).WithHint("replicas are named like web.1")
		}
	}
	if _, err := regexp.Compile(q.Grep); err != nil {
		return Invalid("grep", "the regular expression cannot be read").Because("%v", err).WithHint("put a backslash before a character that is meant as it is")
	}
	if err := ValidateQuery(q.Grep); err != nil {
		return err
	}
	return ValidateQuery(q.Query)
}

// ValidateQuery reports why no database can read a query.
func ValidateQuery(text string) error {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return Invalid("query", "the query cannot be read").Because("it is not UTF-8, or holds a NUL byte")
	}
	return nil
}

// OutputLevels are the levels of lines, the least first.
func OutputLevels() []string { return []string{"debug", "info", "warn", "error"} }
