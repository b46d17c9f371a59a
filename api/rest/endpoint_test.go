package rest

import (
	"context"
	"testing"
	"time"

	"paas/cluster"
)

type sampleInput struct {
	Key     string                 `path:"key"`
	Version cluster.ReleaseVersion `path:"version"`
	Types   []string               `query:"type,explode"`
	States  []string               `query:"state"`
	Since   time.Time              `query:"since"`
	Confirm string                 `query:"confirm" required:"true"`
	Again   bool                   `query:"again" send:"always"`
	Body    string
}

func TestEndpointEncodesItsInput(t *testing.T) {
	e := Declare[sampleInput, NoContent]("PUT /v1/{key}/{version}", "x", "x", Once()).WithTimeout(time.Hour)
	for want, in := range map[string]sampleInput{
		"/v1/%7Bversion%7D%2F/7?again=false&confirm=": {Key: "{version}/", Version: 7, Since: time.Time{}.Local()},
		"/v1/k/0?again=false&confirm=&since=1970-01-01T00%3A00%3A01Z&state=c%2Cd&type=a&type=b": {
			Key: "k", Types: []string{"a", "b"}, States: []string{"c", "d"}, Since: time.Unix(1, 0), Body: "text",
		},
	} {
		q := e.Request(in)
		if q.Path+"?"+q.Query.Encode() != want || q.Method != "PUT" || q.Timeout != time.Hour || q.Body != in.Body {
			t.Errorf("got %+v, want %s", q, want)
		}
	}
}

func TestBindRefusesMethodsThatDoNotFit(t *testing.T) {
	type input struct {
		App  cluster.AppName
		Body int
	}
	for _, method := range []any{
		nil,
		func(context.Context, cluster.AppName) error { return nil },
		func(context.Context, int, cluster.AppName) error { return nil },
		func(context.Context, string, int) error { return nil },
		func(context.Context, cluster.AppName, int) (int, error) { return 0, nil },
	} {
		tab := &Table{}
		tab.Bind(&Spec{}, new(func(context.Context, *input) error), method)
		if len(tab.errs) != 1 {
			t.Errorf("%T: got %v, want one error", method, tab.errs)
		}
	}
}
