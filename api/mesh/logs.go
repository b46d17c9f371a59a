package mesh

import (
	"time"

	"paas/cluster"
)

// LogsRequest selects log lines.
type LogsRequest struct {
	App      cluster.AppName     `json:"app"`
	Type     cluster.ProcessType `json:"type,omitempty"`     // "" means all
	Instance string              `json:"instance,omitempty"` // "web.3"
	Lines    int                 `json:"lines,omitempty"`    // last N of each replica; 0 means 100, -1 none
	Follow   bool                `json:"follow,omitempty"`
	// Allocations is set by the server when it forwards the request to an agent.
	Allocations []cluster.AllocationID `json:"allocations,omitempty"`
}

// LogLine is one log line, truncated to 16 KiB.
type LogLine struct {
	At       time.Time `json:"at"`
	Instance string    `json:"instance"` // "web.3"
	// Source is "app" or "paas", or for stored lines any cluster.LogSource.
	Source string `json:"source"`
	Stderr bool   `json:"stderr,omitempty"`
	Text   string `json:"text"`

	// The remaining fields are set for stored lines only.
	App     cluster.AppName   `json:"app,omitempty"`
	Release string            `json:"release,omitempty"` // "v7"
	Level   string            `json:"level,omitempty"`
	Node    string            `json:"node_name,omitempty"`
	Fields  map[string]string `json:"fields,omitempty"`
}
