package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"paas/api/rest"
	"paas/cluster"
)

// ChangeService notifies clients of changes to the cluster state.
type ChangeService interface {
	// FollowChanges first reports whether anything changed after the Raft index since, then each further change until
	// ctx ends. Changes in quick succession are merged.
	FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error
}

type followChangesInput struct {
	Since uint64 `query:"since" send:"always" doc:"Start after this Raft index"`
	Last  uint64 `header:"Last-Event-ID" doc:"Resume after this event; overrides since"`
}

var followChangesRoute = rest.Declare[followChangesInput, rest.Streamed]("GET /v1/changes", "follow-changes",
	"Stream the names of apps as they change", rest.Filtered(cluster.RoleViewer))

func addChangeRoutes(t *rest.Table, s ChangeService) {
	rest.Stream(t, followChangesRoute, rest.EventStream, func(ctx context.Context, in *followChangesInput, w *rest.StreamWriter) error {
		w.Begin()
		return s.FollowChanges(ctx, max(in.Since, in.Last), func(c cluster.Changes) error {
			body, err := json.Marshal(c)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(w, "id: %d\ndata: %s\n\n", c.Index, body)
			return err
		})
	})
}

// FollowChanges uses one connection, and returns when it closes.
func (c *Client) FollowChanges(ctx context.Context, since uint64, send func(cluster.Changes) error) error {
	q := followChangesRoute.Request(followChangesInput{Since: since})
	q.Header = http.Header{"Accept": {"text/event-stream"}}
	return c.rest.Lines(ctx, q, func(line []byte) error {
		data, ok := bytes.CutPrefix(line, []byte("data: "))
		if !ok {
			return nil
		}
		var e struct {
			cluster.Changes
			Kind string `json:"kind"` // of an error
		}
		if err := json.Unmarshal(data, &e); err != nil {
			return c.rest.InterruptedError(ctx, err)
		}
		if e.Kind != "" {
			failure := &cluster.Error{}
			if err := json.Unmarshal(data, failure); err != nil {
				return c.rest.InterruptedError(ctx, err)
			}
			return failure
		}
		return send(e.Changes)
	})
}
