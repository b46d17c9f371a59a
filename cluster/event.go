package cluster

import (
	"time"
)

// Event is an entry of the audit log. Every command that makes a change visible to users records one.
type Event struct {
	Index  uint64    `json:"index"` // Raft index: the SSE event id
	At     time.Time `json:"at"`
	Actor  string    `json:"actor"`  // user or token name, "scheduler", "agent NAME", "paas"
	Action string    `json:"action"` // "app.created", "release.created", "deployment.failed", "config.set", …
	App    AppName   `json:"app,omitempty"`
	Target string    `json:"target,omitempty"` // "v7", "web.3", "shop.example.com"
	Text   string    `json:"text"`             // one line for users; never a secret
	// Before and After are the old and the new value, if they are short.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Source is the client's address, and Request the ID of its request, as in the response and the log. Both are "" if
	// no request caused the change.
	Source  string `json:"source,omitempty"`
	Request string `json:"request,omitempty"`
	// Args is zero in events from before LevelCauses, so read it with Arguments.
	Args EventArgs `json:"args,omitzero"`
}
