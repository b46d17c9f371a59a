package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
)

// EventService shows who changed what.
type EventService interface {
	// ListEvents returns a page of events, oldest first. The first page has the newest ones.
	ListEvents(ctx context.Context, q EventQuery) (paging.Page[cluster.Event], error)
	// FollowEvents sends events after the Raft index since, then new ones until ctx
	// ends. It resumes exactly: events that were dropped meanwhile are announced by
	// one of action "gap".
	FollowEvents(ctx context.Context, app cluster.AppName, since uint64, send func(cluster.Event) error) error
}

// EventQuery selects events. It does not embed paging.Query, because events are always paged.
type EventQuery struct {
	App    cluster.AppName `query:"app" doc:"Filter by app"`
	Limit  int             `query:"limit" minimum:"0" maximum:"1000" doc:"Maximum number of events; 0 means 50"`
	Cursor string          `query:"cursor" maxLength:"2000" doc:"The header Paas-Next-Cursor of the previous page; leads to older events"`
	Search string          `query:"search" maxLength:"200" doc:"Words that the text, actor or app must contain, in any case"`
	Action []string        `query:"action" doc:"Any of these actions, such as config.set, or groups of actions, such as config"`
	// Permanent does not apply to events from before cluster.LevelCauses.
	Permanent bool `query:"permanent" doc:"Omit the events of review apps, tests and rehearsals"`
}

const defaultEventLimit, maxEventLimit = 50, 1000

// Paging returns the parameters that all lists have.
func (q EventQuery) Paging() paging.Query {
	return paging.Query{Limit: cmp.Or(q.Limit, defaultEventLimit), Cursor: q.Cursor, Search: q.Search}
}

var actionRE = cluster.Pattern(`^[a-z][a-z0-9_-]{0,62}(\.[a-z0-9_-]{1,63}){0,3}$`)

// Validate checks the form of the filters.
func (q EventQuery) Validate() error {
	for _, action := range q.Action {
		if !actionRE().MatchString(action) {
			return cluster.Invalid("action", "invalid action").Because("an action is lowercase words joined by dots").
				WithHint("for example: config.set, or config for the whole group")
		}
	}
	return q.Paging().Validate()
}

// Filter returns a function that reports whether an event matches q.
func (q EventQuery) Filter() func(*cluster.Event) bool {
	matches := q.Paging().Matcher()
	return func(e *cluster.Event) bool {
		includes := func(action string) bool { return e.Action == action || strings.HasPrefix(e.Action, action+".") }
		return (q.App == "" || e.App == q.App) && !(q.Permanent && e.Args.Temporary) &&
			(len(q.Action) == 0 || slices.ContainsFunc(q.Action, includes)) &&
			(q.Search == "" || matches(e.Text, e.Actor, string(e.App))) // the call allocates
	}
}

// Select returns the page of all that q asks for. Both are in chronological order.
func (q EventQuery) Select(all []cluster.Event) (paging.Page[cluster.Event], error) {
	pointers := make([]*cluster.Event, len(all))
	for i := range all {
		pointers[i] = &all[i]
	}
	p, err := q.SelectPointers(pointers)
	return paging.Map(p, func(e *cluster.Event) cluster.Event { return *e }), err
}

// SelectPointers is like Select, but copies no event.
func (q EventQuery) SelectPointers(all []*cluster.Event) (paging.Page[*cluster.Event], error) {
	matches := q.Filter()
	p, err := paging.Select("events", q.Paging(), func(yield func(paging.Key, *cluster.Event) bool) {
		// Events that share an index are numbered from the newest, because the oldest are dropped first.
		var index uint64
		n := 0
		for _, e := range slices.Backward(all) {
			if n++; e.Index != index {
				index, n = e.Index, 0
			}
			if matches(e) && !yield(paging.Key{Rank: -int64(index), Name: strconv.Itoa(n)}, e) {
				return
			}
		}
	})
	slices.Reverse(p.Items)
	return p, err
}

type followEventsInput struct {
	App   cluster.AppName `query:"app" doc:"Filter by app"`
	Since uint64          `query:"since" send:"always" doc:"Start after this Raft index"`
	Last  uint64          `header:"Last-Event-ID" doc:"Resume after this event; overrides since"`
}

var (
	listEventsRoute = rest.Declare[EventQuery, []cluster.Event]("GET /v1/events", "list-events",
		"List recent events visible to the token", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
	followEventsRoute = rest.Declare[followEventsInput, rest.Streamed]("GET /v1/events/stream", "follow-events",
		"Stream events visible to the token", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
)

func addEventRoutes(t *rest.Table, s EventService) {
	rest.HandleList(t, listEventsRoute, func(ctx context.Context, q EventQuery) (paging.Page[cluster.Event], error) {
		if err := mayFilter(ctx, q.App); err != nil {
			return paging.Page[cluster.Event]{}, err
		}
		return s.ListEvents(ctx, q)
	})
	rest.Stream(t, followEventsRoute, rest.EventStream, func(ctx context.Context, in *followEventsInput, w *rest.StreamWriter) error {
		if err := mayFilter(ctx, in.App); err != nil {
			return err
		}
		since := in.Since
		if in.Last != 0 {
			since = in.Last
		}
		w.Begin()
		return s.FollowEvents(ctx, in.App, since, func(e cluster.Event) error {
			body, err := json.Marshal(e)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(w, "id: %d\ndata: %s\n\n", e.Index, body)
			return err
		})
	})
}

// mayFilter refuses a filter for what is no app, or for one that the caller may
// not see. Without a filter the service leaves such apps out.
func mayFilter(ctx context.Context, app cluster.AppName) error {
	if app == "" {
		return nil
	}
	if err := app.Validate(); err != nil {
		return err // no event will ever be of it
	}
	return rest.ActorFrom(ctx).Need(cluster.RoleViewer, app)
}

// ListEvents searches only the newest 1,000 events of a server that has no paging.
func (c *Client) ListEvents(ctx context.Context, q EventQuery) (paging.Page[cluster.Event], error) {
	p, err := rest.CallList(ctx, c.rest, listEventsRoute, q)
	if !lacksPaging(err) {
		return p, err
	}
	all, err := c.Events(ctx, q.App, maxEventLimit)
	if err != nil {
		return p, err
	}
	return q.Select(all)
}

// Events returns the newest events, oldest first. An empty app selects the whole cluster.
func (c *Client) Events(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Event, error) {
	p, err := rest.CallList(ctx, c.rest, listEventsRoute, EventQuery{App: app, Limit: limit})
	return p.Items, err
}

// FollowEvents implements EventService. A connection that breaks is made again,
// until ctx ends, and goes on with the event after the last one.
func (c *Client) FollowEvents(ctx context.Context, app cluster.AppName, since uint64, send func(cluster.Event) error) error {
	f := follower{client: c, app: app, since: since, send: send}
	backoff := wait.Backoff{First: followPause, Limit: maxFollowPause}
	for {
		before := f.received
		err := f.once(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case f.sendErr != nil:
			return f.sendErr
		case !f.connected, err != nil && cluster.KindOf(err) != cluster.KindUnavailable:
			return err
		}
		if f.received > before {
			backoff.Reset()
		}
		if err := wait.Sleep(ctx, backoff.Next()); err != nil {
			return err
		}
	}
}

const (
	followPause    = 250 * time.Millisecond
	maxFollowPause = 5 * time.Second
)

// follower remembers exactly how far it came. Several events may share a Raft
// index, so it resumes before the last index and skips what it had of it.
type follower struct {
	client *Client
	app    cluster.AppName
	send   func(cluster.Event) error

	since     uint64 // the last index that is complete for sure
	last      uint64 // the newest index
	had       int    // events of last already sent
	received  int
	connected bool
	sendErr   error
}

// once follows over one connection until it ends.
func (f *follower) once(ctx context.Context) error {
	h := http.Header{"Accept": {"text/event-stream"}}
	if f.since != 0 {
		h.Set("Last-Event-ID", strconv.FormatUint(f.since, 10))
	}
	skip := f.had
	var failed bool
	q := followEventsRoute.Request(followEventsInput{App: f.app, Since: f.since}).WithHeader(h)
	q.Opened = func() { f.connected = true }
	return f.client.rest.Lines(ctx, q, func(line []byte) error {
		name, value, _ := bytes.Cut(line, []byte(": "))
		switch string(name) {
		case "event":
			failed = string(value) == "error"
		case "data":
			if failed {
				e := &cluster.Error{}
				if json.Unmarshal(value, e) != nil {
					return f.client.rest.InterruptedError(ctx, io.ErrUnexpectedEOF)
				}
				return e
			}
			var e cluster.Event
			if err := json.Unmarshal(value, &e); err != nil {
				return f.client.rest.InterruptedError(ctx, err)
			}
			if e.Index == f.last && skip > 0 {
				skip--
				return nil
			}
			return f.take(e)
		}
		return nil
	})
}

// take sends one event on and remembers it.
func (f *follower) take(e cluster.Event) error {
	if err := f.send(e); err != nil {
		f.sendErr = err
		return err
	}
	if e.Index != f.last {
		if f.last != 0 {
			f.since = f.last
		}
		f.last, f.had = e.Index, 0
	}
	f.had++
	f.received++
	return nil
}
