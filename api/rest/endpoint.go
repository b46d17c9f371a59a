package rest

import (
	"context"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Endpoint is the declaration of a route, which its handler and its client share. I is a huma input struct: fields with
// the tag "path" or "query", and Body. O is the response.
//
// Handlers are registered by functions instead of methods, because each package that inlines a client's method would
// compile huma.Register again. Keep the methods few and short: they are compiled once for each route.
type Endpoint[I, O any] struct{ Spec Spec }

// NoContent is the response of a route with status 204.
type NoContent struct{}

// Streamed is the response of a route that writes a stream in some Format.
type Streamed struct{}

// Declare declares a route. pattern is like "GET /v1/apps/{app}", and name is the operation ID.
func Declare[I, O any](pattern, name, summary string, rule Rule) *Endpoint[I, O] {
	return &Endpoint[I, O]{newSpec(pattern, name, summary, rule)}
}

func newSpec(pattern, name, summary string, rule Rule) Spec {
	method, path, _ := strings.Cut(pattern, " ")
	return Spec{Method: method, Path: path, Name: name, Summary: summary, Rule: rule}
}

// WithTimeout sets Spec.Timeout in a declaration.
func (e *Endpoint[I, O]) WithTimeout(d time.Duration) *Endpoint[I, O] {
	e.Spec.Timeout = d
	return e
}

// AsClusterResource sets Spec.ClusterResource in a declaration.
func (e *Endpoint[I, O]) AsClusterResource() *Endpoint[I, O] {
	e.Spec.ClusterResource = true
	return e
}

// Call requests the route and decodes its JSON response.
func (e *Endpoint[I, O]) Call(ctx context.Context, c *Client, in I) (out O, err error) {
	err = c.call(ctx, e.Request(in), &out)
	return out, err
}

// Send requests a route whose response is NoContent.
func (e *Endpoint[I, O]) Send(ctx context.Context, c *Client, in I) error {
	return c.Send(ctx, e.Request(in))
}

// Request encodes an input.
func (e *Endpoint[I, O]) Request(in I) Request { return e.Spec.request(in, (*O)(nil)) }

func (s *Spec) request(in, out any) Request {
	q := s.At()
	q.Query, q.Input, q.Output = parametersOf(in), in, reflect.TypeOf(out).Elem()
	for f, v := range reflect.ValueOf(in).Fields() {
		if name := f.Tag.Get("path"); name != "" {
			q.Path = strings.Replace(q.Path, "{"+name+"}", url.PathEscape(formatParameter(v)), 1)
		} else if f.Name == "Body" {
			q.Body = v.Interface()
		}
	}
	return q
}

// At returns a request for a raw route, with these values for the parameters of its path.
func (s *Spec) At(values ...string) Request {
	q := Request{Method: s.Method, Path: s.Path, Timeout: s.Timeout}
	for _, value := range values {
		before, _, _ := strings.Cut(q.Path, "{")
		_, after, _ := strings.Cut(q.Path, "}")
		q.Path = before + url.PathEscape(value) + after
	}
	return q
}

// parametersOf encodes the fields of a struct that have the tag "query". It omits a zero value, unless the field is
// required or has the tag send:"always".
func parametersOf(in any) url.Values {
	values, v := url.Values{}, reflect.ValueOf(in)
	for _, f := range reflect.VisibleFields(v.Type()) {
		name, explode := strings.CutSuffix(f.Tag.Get("query"), ",explode")
		switch field := v.FieldByIndex(f.Index); {
		case name == "", isZero(field) && f.Tag.Get("required") != "true" && f.Tag.Get("send") != "always":
		case field.Kind() == reflect.Slice:
			for _, item := range field.Seq2() {
				values.Add(name, formatParameter(item))
			}
			if !explode {
				values.Set(name, strings.Join(values[name], ","))
			}
		default:
			values.Set(name, formatParameter(field))
		}
	}
	return values
}

// isZero also accepts the zero time in another time zone.
func isZero(v reflect.Value) bool {
	t, isTime := reflect.TypeAssert[time.Time](v)
	return v.IsZero() || isTime && t.IsZero()
}

// formatParameter ignores the String methods of numbers and strings, which are for display: release 7 prints as v7.
func formatParameter(v reflect.Value) string {
	switch t, isTime := reflect.TypeAssert[time.Time](v); {
	case isTime:
		return t.UTC().Format(time.RFC3339Nano)
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10)
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10)
	case v.Kind() == reflect.String:
		return v.String()
	}
	return fmt.Sprint(v)
}

// Bind sets *handler, a function whose first parameters are a context and a pointer to an input struct. method is
// either such a function, or takes the struct's fields in order in place of the pointer. It may omit a last field that
// is an empty struct. Any other method makes Handler fail.
func (t *Table) Bind(s *Spec, handler, method any) {
	fn := reflect.ValueOf(handler).Elem()
	if reflect.TypeOf(method) == fn.Type() {
		fn.Set(reflect.ValueOf(method))
	} else if spread := spreadInput(fn.Type(), reflect.ValueOf(method)); spread != nil {
		fn.Set(reflect.ValueOf(spread))
	} else {
		t.errs = append(t.errs, fmt.Errorf("route %s %s: %T does not fit %s", s.Method, s.Path, method, fn.Type()))
	}
}

// spreadInput returns a function of the handler type that calls method, or nil if the types do not fit.
func spreadInput(handler reflect.Type, method reflect.Value) any {
	if method.Kind() != reflect.Func {
		return nil
	}
	var fields []reflect.Type
	for f := range handler.In(1).Elem().Fields() {
		fields = append(fields, f.Type)
	}
	given, wanted := slices.Collect(handler.Ins()), slices.Collect(method.Type().Ins())
	if last := len(fields) - 1; last >= 0 && fields[last].Size() == 0 && !slices.Contains(wanted, fields[last]) {
		fields = fields[:last]
	}
	if !slices.EqualFunc(slices.Replace(given, 1, 2, fields...), wanted, reflect.Type.AssignableTo) ||
		!slices.Equal(slices.Collect(handler.Outs()), slices.Collect(method.Type().Outs())) {
		return nil
	}
	return reflect.MakeFunc(handler, func(args []reflect.Value) []reflect.Value {
		spread := []reflect.Value{args[0]}
		for i := range fields {
			spread = append(spread, args[1].Elem().Field(i))
		}
		return method.Call(append(spread, args[2:]...))
	}).Interface()
}
