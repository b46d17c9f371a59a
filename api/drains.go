package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// DrainService manages log drains, which forward logs to servers outside the cluster.
type DrainService interface {
	// Drains lists the drains that the caller may see.
	Drains(ctx context.Context) ([]DrainInfo, error)
	// AddDrain creates a drain. Cluster-wide drains need the operator role.
	AddDrain(ctx context.Context, in AddDrain) (*NewDrain, error)
	// TestDrain sends one line. It returns KindConflict if the destination rejects it.
	TestDrain(ctx context.Context, name cluster.DrainName) (*DrainTest, error)
	RemoveDrain(ctx context.Context, name cluster.DrainName) error
}

// DrainRole returns the minimum role for managing the drains of an app; "" means the whole cluster.
func DrainRole(app cluster.AppName) cluster.Role {
	if app == "" {
		return cluster.RoleOperator
	}
	return cluster.RoleDeveloper
}

// DrainState holds a drain's counters since the servers were started.
type DrainState struct {
	Sent    uint64 `json:"sent"`
	Waiting uint64 `json:"waiting"`
	// Lost counts lines that the destination rejected, or that overflowed the queue while it was unavailable.
	Lost uint64 `json:"lost"`
	// Failing is set if the last attempt failed. Error is the most recent error, which may be older.
	Failing bool      `json:"failing"`
	Error   string    `json:"error,omitempty"`
	ErrorAt time.Time `json:"error_at,omitzero"`
}

// With merges the state that another server reports for the same drain.
func (s DrainState) With(o DrainState) DrainState {
	s.Sent, s.Waiting, s.Lost, s.Failing = s.Sent+o.Sent, s.Waiting+o.Waiting, s.Lost+o.Lost, s.Failing || o.Failing
	if o.ErrorAt.After(s.ErrorAt) {
		s.Error, s.ErrorAt = o.Error, o.ErrorAt
	}
	return s
}

// DrainInfo is a drain with its state.
type DrainInfo struct {
	cluster.Drain
	DrainState
}

// AddDrain describes a drain.
type AddDrain struct {
	// Name "" lets the server choose one.
	Name cluster.DrainName `json:"name,omitempty"`
	// App "" means the whole cluster.
	App     cluster.AppName     `json:"app,omitempty"`
	Sources []cluster.LogSource `json:"sources,omitempty"` // none means all
	URL     cluster.Redacted    `json:"url"`
	// Headers are sent with every request.
	Headers map[string]cluster.Redacted `json:"headers,omitempty"`
	// CA is the PEM text of the only CAs to trust; "" means the host's.
	CA string `json:"ca,omitempty"`
}

// NewDrain is a drain that was just created.
type NewDrain struct {
	cluster.Drain
	// Key checks the signatures of an NDJSON drain's requests; it is shown only here.
	Key string `json:"key,omitempty"`
}

// DrainTest holds the response of a destination that accepted a test line.
type DrainTest struct {
	Name   cluster.DrainName `json:"name"`
	Answer string            `json:"answer"`
	Took   time.Duration     `json:"took_ns"`
}

type drainInput struct {
	Name cluster.DrainName `path:"name" doc:"The log drain's name"`
}

var (
	listDrainsRoute = rest.Declare[noInput, []DrainInfo]("GET /v1/drains", "list-drains",
		"List log drains, without secrets", rest.Filtered(cluster.RoleViewer))
	addDrainRoute = rest.Declare[withBody[AddDrain], *NewDrain]("POST /v1/drains", "add-drain",
		"Add a log drain", rest.Filtered(cluster.RoleDeveloper))
	testDrainRoute = rest.Declare[drainInput, *DrainTest]("POST /v1/drains/{name}/test", "test-drain",
		"Send a test line to a log drain and return the result", rest.Filtered(cluster.RoleDeveloper))
	removeDrainRoute = rest.Declare[drainInput, rest.NoContent]("DELETE /v1/drains/{name}", "remove-drain",
		"Remove a log drain", rest.Filtered(cluster.RoleDeveloper))
)

func addDrainRoutes(t *rest.Table, s DrainService) {
	rest.Handle(t, listDrainsRoute, s.Drains)
	rest.Handle(t, addDrainRoute, s.AddDrain)
	rest.Handle(t, testDrainRoute, s.TestDrain)
	rest.Perform(t, removeDrainRoute, s.RemoveDrain)
}

func (c *Client) Drains(ctx context.Context) ([]DrainInfo, error) {
	return listDrainsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) AddDrain(ctx context.Context, in AddDrain) (*NewDrain, error) {
	return addDrainRoute.Call(ctx, c.rest, withBody[AddDrain]{in})
}

func (c *Client) TestDrain(ctx context.Context, name cluster.DrainName) (*DrainTest, error) {
	return testDrainRoute.Call(ctx, c.rest, drainInput{name})
}

func (c *Client) RemoveDrain(ctx context.Context, name cluster.DrainName) error {
	return removeDrainRoute.Send(ctx, c.rest, drainInput{name})
}
