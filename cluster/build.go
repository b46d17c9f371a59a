package cluster

import (
	"time"
)

// Build is one attempt to make an image from source.
type Build struct {
	ID         BuildID    `json:"id"`
	App        AppName    `json:"app"`
	State      BuildState `json:"state"`
	Method     string     `json:"method,omitempty"` // "dockerfile", "go", "node", "python", "static", "image"
	Reason     string     `json:"reason,omitempty"` // why this method
	Commit     string     `json:"commit,omitempty"`
	Image      Image      `json:"image"`
	CreatedAt  time.Time  `json:"created_at"`
	CreatedBy  string     `json:"created_by"`
	FinishedAt time.Time  `json:"finished_at,omitzero"`
	Failure    string     `json:"failure,omitempty"` // one line for users
	Node       NodeID     `json:"node"`              // where its log lies
	// Bases are the images that it began with, in the order of the Dockerfile. A static site has none.
	Bases []Base `json:"bases,omitempty"`
}
