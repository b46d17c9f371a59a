package apitest

import (
	"context"
	"fmt"
	"go/token"
	"io"
	"net/http"
	"reflect"
	"runtime"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

func (f *Fake) stubClient() {
	if f.Client == nil {
		f.Client, _ = api.NewClient(api.ClientConfig{URL: "https://fake.invalid", Stub: f.respond}) // the URL is valid
	}
}

// respond serves the methods that Fake inherits from the client. It records the method with the values of its input,
// and returns an empty response of the type that the route declares.
func (f *Fake) respond(ctx context.Context, q rest.Request) (*http.Response, error) {
	if err := f.record(ctx, call{clientMethod()}.with(reflect.ValueOf(q.Input))...); err != nil {
		return nil, err
	}
	var body string
	switch {
	case q.Output == nil, q.Output == reflect.TypeFor[rest.Streamed]():
	case q.Output == reflect.TypeFor[api.Progress]():
		body = `{"kind": "done", "result": ` + deployResult(q.Input) + "}\n"
	case q.Output == reflect.TypeFor[*api.DeployResult]():
		body = deployResult(q.Input)
	case q.Output.Kind() == reflect.Slice:
		body = "[]"
	default:
		body = "{}"
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// deployResult returns the JSON of a result that has only the app of the input.
func deployResult(input any) string {
	if app := reflect.ValueOf(input).FieldByName("App"); app.IsValid() {
		return fmt.Sprintf(`{"app": %q}`, app)
	}
	return "{}"
}

// clientMethod returns the name of the innermost exported method of api.Client on the stack.
func clientMethod() string {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for {
		frame, more := frames.Next()
		if _, name, _ := strings.Cut(frame.Function, "api.(*Client)."); token.IsExported(name) || !more {
			return name
		}
	}
}

// with appends v, or the fields of a struct. It omits zero values and reveals secrets.
func (c call) with(v reflect.Value) call {
	v = reflect.Indirect(v)
	if !v.IsValid() || v.IsZero() || !v.CanInterface() {
		return c
	}
	if secret, ok := v.Interface().(cluster.Redacted); ok {
		return append(c, secret.Reveal())
	}
	if _, prints := v.Interface().(fmt.Stringer); prints || v.Kind() != reflect.Struct {
		return append(c, v.Interface())
	}
	for _, field := range v.Fields() {
		c = c.with(field)
	}
	return c
}
