package api

import (
	"context"
	"time"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/logline"
)

// LogService reads the output of an app's replicas.
type LogService interface {
	// Logs sends lines in time order; with Follow until ctx ends. A gap or a replica
	// that cannot be asked is announced as a line of source "paas". With Follow at most
	// 2,000 lines and 1 MiB a second of each replica are sent, after bursts of five
	// times as much, and no more than the caller reads; what is left out is a gap.
	Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error
}

type logsInput struct {
	App      cluster.AppName     `path:"app" doc:"The app's name"`
	Type     cluster.ProcessType `query:"type" doc:"Filter by process type"`
	Instance string              `query:"instance" doc:"Filter by replica, such as web.3"`
	Lines    int                 `query:"lines" minimum:"-1" maximum:"10000" doc:"Number of recent lines per replica; 0 means 100, -1 none"`
	Follow   bool                `query:"follow" doc:"Stream new lines until the client disconnects"`
}

var readLogsRoute = rest.Declare[logsInput, rest.Streamed]("GET /v1/apps/{app}/logs", "read-logs",
	"Read the logs of an app's replicas", rest.OnApp(cluster.RoleDeveloper))

func addLogRoutes(t *rest.Table, s LogService) {
	rest.Stream(t, readLogsRoute, rest.NDJSON, func(ctx context.Context, in *logsInput, w *rest.StreamWriter) error {
		return s.Logs(ctx, mesh.LogsRequest{App: in.App, Type: in.Type, Instance: in.Instance, Lines: in.Lines,
			Follow: in.Follow},
			func(l mesh.LogLine) error { return w.Encode(l) })
	})
}

// Logs implements LogService. The server alone fills in.Allocations.
func (c *Client) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	return rest.ReadNDJSON(ctx, c.rest, readLogsRoute.Request(logsInput{
		App: in.App, Type: in.Type, Instance: in.Instance, Lines: in.Lines, Follow: in.Follow,
	}), send)
}

// OutputService searches the stored logs of apps, routers, builds and the platform. They outlive replicas and hosts.
type OutputService interface {
	// SearchOutput sends the matching lines, oldest first. It covers the apps that the caller may see. A query with a
	// pipe ("* | stats count()") sends rows that have only Fields.
	SearchOutput(ctx context.Context, q logline.Search, send func(mesh.LogLine) error) error
}

type outputInput struct {
	App      []cluster.AppName   `query:"app,explode" doc:"Filter by apps"`
	Source   []cluster.LogSource `query:"source,explode" enum:"app,router,build,platform,audit" doc:"Filter by sources"`
	Type     cluster.ProcessType `query:"type" doc:"Filter by process type"`
	Instance string              `query:"instance" doc:"Filter by replica, such as web.3"`
	Release  int                 `query:"release" minimum:"0" doc:"Filter by release"`
	Level    string              `query:"level" enum:"debug,info,warn,error" doc:"Minimum log level"`
	Since    time.Time           `query:"since" doc:"Start time, inclusive"`
	Until    time.Time           `query:"until" doc:"End time, exclusive"`
	Grep     string              `query:"grep" maxLength:"1000" doc:"A regular expression"`
	Query    string              `query:"query" maxLength:"10000" doc:"LogsQL query"`
	Last     int                 `query:"last" minimum:"0" maximum:"10000" doc:"Number of most recent lines; 0 means all"`
}

var searchLogsRoute = rest.Declare[outputInput, rest.Streamed]("GET /v1/logs", "search-logs",
	"Search stored app, router, build and platform logs", rest.Filtered(cluster.RoleDeveloper))

func addOutputRoutes(t *rest.Table, s OutputService) {
	rest.Stream(t, searchLogsRoute, rest.NDJSON, func(ctx context.Context, in *outputInput, w *rest.StreamWriter) error {
		return s.SearchOutput(ctx, logline.Search{Apps: in.App, Sources: in.Source, Process: in.Type,
			Instance: in.Instance, Release: cluster.ReleaseVersion(in.Release),
			Level: in.Level, Since: in.Since, Until: in.Until, Grep: in.Grep, Query: in.Query, Last: in.Last}, func(l mesh.LogLine) error { return w.Encode(l) })
	})
}

func (c *Client) SearchOutput(ctx context.Context, in logline.Search, send func(mesh.LogLine) error) error {
	return rest.ReadNDJSON(ctx, c.rest, searchLogsRoute.Request(outputInput{
		App: in.Apps, Source: in.Sources, Type: in.Process, Instance: in.Instance, Release: int(in.Release),
		Level: in.Level, Since: in.Since, Until: in.Until, Grep: in.Grep, Query: in.Query, Last: in.Last,
	}), send)
}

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
