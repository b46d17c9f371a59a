package rest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humaecho"

	"paas/api/paging"
	"paas/cluster"
)

// ListQuery is a struct that embeds paging.Query, and has a field with the tag "query" for each filter.
type ListQuery interface {
	Paging() paging.Query
	Validate() error
}

// pageResponse is a JSON array. Its headers are set only if the request has a limit or a cursor.
type pageResponse[T any] struct {
	Total    string `header:"Paas-Total" doc:"Number of items that match the filters"`
	Offset   string `header:"Paas-Offset" doc:"Number of those before this page"`
	Next     string `header:"Paas-Next-Cursor" doc:"Cursor of the next page; absent on the last one"`
	Previous string `header:"Paas-Previous-Cursor" doc:"Cursor of the previous page; absent on the first two"`
	Body     []T
}

// HandleList registers a list with paging and filters.
func HandleList[Q ListQuery, T any](t *Table, e *Endpoint[Q, []T], fn func(context.Context, Q) (paging.Page[T], error)) {
	handler := func(ctx context.Context, q *Q) (*pageResponse[T], error) {
		if err := (*q).Validate(); err != nil {
			return nil, problemOf(err, RequestID(ctx))
		}
		p, err := fn(ctx, *q)
		if err != nil {
			return nil, problemOf(err, RequestID(ctx))
		}
		out := &pageResponse[T]{Body: p.Items, Next: p.Next, Previous: p.Previous}
		if out.Body == nil {
			out.Body = []T{}
		}
		if in := (*q).Paging(); in.Limit > 0 || in.Cursor != "" {
			out.Total, out.Offset = strconv.Itoa(p.Total), strconv.Itoa(p.Offset)
		}
		return out, nil
	}
	t.register(&e.Spec, func(api huma.API) {
		op := e.Spec.operation(http.StatusOK)
		op.Middlewares = huma.Middlewares{refuseRepeatedParameters}
		huma.Register(api, op, handler)
	})
}

// refuseRepeatedParameters keeps huma from ignoring all values of a parameter but the first. Released versions
// accepted that for events, so it stays accepted there.
func refuseRepeatedParameters(hc huma.Context, next func(huma.Context)) {
	u := hc.URL()
	query := u.Query()
	for _, p := range hc.Operation().Parameters {
		released := hc.Operation().OperationID == "list-events" && (p.Name == "app" || p.Name == "limit")
		if len(query[p.Name]) > 1 && !released {
			setFailure(humaecho.UnwrapV4(hc), cluster.Invalid("query", "invalid request").
				Because("query.%s is given more than once", p.Name).WithHint("separate the values of a list with commas"))
			return
		}
	}
	next(hc)
}

// CallList requests a page.
func CallList[Q ListQuery, T any](ctx context.Context, c *Client, e *Endpoint[Q, []T], q Q) (p paging.Page[T], err error) {
	if err := ValidateQuery(q); err != nil { // a server without paging never sees the filters
		return p, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	res, err := c.doWithFailover(ctx, e.Request(q))
	if err != nil {
		return p, err
	}
	defer res.Body.Close()
	if err := json.NewDecoder(io.LimitReader(res.Body, maxResponse)).Decode(&p.Items); err != nil {
		return p, c.InterruptedError(ctx, fmt.Errorf("read response: %w", err))
	}
	p.Next, p.Previous = res.Header.Get("Paas-Next-Cursor"), res.Header.Get("Paas-Previous-Cursor")
	p.Offset, _ = strconv.Atoi(res.Header.Get("Paas-Offset")) // a whole list has neither header
	if p.Total, err = strconv.Atoi(res.Header.Get("Paas-Total")); err != nil {
		p.Total = len(p.Items)
	}
	return p, nil
}

// ValidateQuery returns KindInvalid if a filter of a list's query has a value that the server would refuse.
func ValidateQuery(q ListQuery) error {
	values := parametersOf(q)
	for _, f := range reflect.VisibleFields(reflect.TypeOf(q)) {
		name, enum := f.Tag.Get("query"), f.Tag.Get("enum")
		if enum == "" || !values.Has(name) {
			continue
		}
		allowed := strings.Split(enum, ",")
		for value := range strings.SplitSeq(values.Get(name), ",") {
			if !slices.Contains(allowed, value) {
				return cluster.Invalid(name, "%s %q is not valid", name, printable(value)).
					WithHint("use one of " + strings.Join(allowed, ", "))
			}
		}
	}
	return q.Validate()
}
