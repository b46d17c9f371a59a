package logline

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// Search filters stored log lines. A zero field does not filter, so the zero value matches everything.
type Search struct {
	Apps     []cluster.AppName      `json:"apps,omitempty"`
	Sources  []cluster.LogSource    `json:"sources,omitempty"`
	Process  cluster.ProcessType    `json:"process,omitempty"`
	Instance string                 `json:"instance,omitempty"` // "web.3"
	Release  cluster.ReleaseVersion `json:"release,omitempty"`
	Level    string                 `json:"level,omitempty"` // the minimum level: debug, info, warn or error
	Since    time.Time              `json:"since,omitzero"`
	Until    time.Time              `json:"until,omitzero"`  // exclusive
	Grep     string                 `json:"grep,omitempty"`  // a regular expression
	Query    string                 `json:"query,omitempty"` // in LogsQL
	// Last limits the result to the newest N lines. Zero means no limit.
	Last int `json:"last,omitempty"`
	// AppsSince hides the lines logged under each of these names before the given time. Servers set it; it is not part
	// of the API.
	AppsSince map[cluster.AppName]time.Time `json:"apps_since,omitempty"`
}

// Validate checks the filters. The syntax of Query is left to the log database.
func (q *Search) Validate() error {
	if q.Process != "" {
		if err := q.Process.Validate(); err != nil {
			return err
		}
	}
	if kind, slot, ok := strings.Cut(q.Instance, "."); q.Instance != "" {
		if n, err := strconv.Atoi(slot); !ok || err != nil || n < 1 || cluster.ProcessType(kind).Validate() != nil {
			return cluster.Invalid("instance", "replica name %s is not valid", cluster.Quote(q.Instance)).WithHint("replicas are named like web.1")
		}
	}
	if _, err := regexp.Compile(q.Grep); err != nil {
		return cluster.Invalid("grep", "the regular expression is not valid").Because("%v", err).
			WithHint("escape special characters with a backslash")
	}
	if err := cluster.ValidateQuery(q.Grep); err != nil {
		return err
	}
	return cluster.ValidateQuery(q.Query)
}
