package builder

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	control "github.com/moby/buildkit/api/services/control"
	"google.golang.org/protobuf/types/known/timestamppb"

	"paas/builder/plain"
	"paas/builder/recipe"
	"paas/cluster/logline"
	"paas/internal/testutil/fixture"
)

var update = flag.Bool("update", false, "write the golden files")

func TestOutputIsCleanAndBounded(t *testing.T) {
	var b bytes.Buffer
	o := newOutput(&b, 60, strings.NewReplacer())
	o.line("\x1b[31mred\x1b[0m \x1b]0;title\x07and\x00 \x9bplain\u202f")
	o.line("10%\r50%\r100%\r\n")
	o.line("tab\tstays \xff")
	want := "red and plain\u202f\n100%\ntab\tstays \ufffd\n"
	if b.String() != strings.ReplaceAll(want, "and plain", "and \ufffdplain") {
		t.Errorf("%q", b.String())
	}
	for range 10 {
		o.line("0123456789")
	}
	if n := strings.Count(b.String(), "log limit reached"); n != 1 || strings.Count(b.String(), "0123456789") > 2 {
		t.Errorf("%q", b.String())
	}
}

func TestLineBuffer(t *testing.T) {
	var got []string
	l := logline.Writer{MaxBytes: plain.MaxLineBytes, Line: func(s string) { got = append(got, s) }}
	for _, s := range []string{"a", "b\nc", "\n\n", "d"} {
		if _, err := l.Write([]byte(s)); err != nil {
			t.Fatal(err)
		}
	}
	l.Flush()
	l.Flush()
	if strings.Join(got, "|") != "ab|c||d" {
		t.Errorf("%q", got)
	}
}

func TestTrace(t *testing.T) {
	var b bytes.Buffer
	tr := newTrace(newOutput(&b, 1<<20, strings.NewReplacer()))
	now := timestamppb.Now()
	send := func(s *control.StatusResponse) {
		t.Helper()
		data, err := s.MarshalVT()
		if err != nil {
			t.Fatal(err)
		}
		if err := tr.decode(data); err != nil {
			t.Fatal(err)
		}
	}
	send(&control.StatusResponse{Vertexes: []*control.Vertex{
		{Digest: "i", Name: "[internal] load metadata", Started: now},
		{Digest: "1", Name: "[1/3] FROM x", Cached: true, Completed: now},
		{Digest: "2", Name: "[2/3] RUN  make \\\n all", Started: now},
		{Digest: "3", Name: "[3/3] RUN test", Started: now},
	}})
	send(&control.StatusResponse{Logs: []*control.VertexLog{
		{Vertex: "2", Msg: []byte("one\ntw")}, {Vertex: "3", Msg: []byte("other\n")}, {Vertex: "2", Msg: []byte("o\n")}, {Vertex: "unknown", Msg: []byte("x\n")},
	}})
	send(&control.StatusResponse{Vertexes: []*control.Vertex{
		{Digest: "3", Name: "[3/3] RUN test", Started: now, Completed: now, Error: "executor failed running [/bin/sh -c test]: exit code: 1"},
	}, Logs: []*control.VertexLog{{Vertex: "2", Msg: []byte("no newline")}}})
	tr.finish()
	if *update {
		fixture.WriteFile(t, "testdata/trace.golden", b.Bytes())
	}
	want := fixture.ReadFile(t, "testdata/trace.golden")
	if diff := cmp.Diff(string(want), b.String()); diff != "" {
		t.Error(diff)
	}
	if err := tr.decode([]byte{0xff}); err == nil {
		t.Error("garbage was decoded")
	}
}

func TestReadMessages(t *testing.T) {
	var streams []string
	err := readMessages(strings.NewReader(`{"stream":"a"}{"stream":"b"}{"error":"it broke","errorDetail":{"message":"it really broke"}}`), func(m message) error {
		streams = append(streams, m.Stream)
		return nil
	})
	var ended *engineError
	if !errors.As(err, &ended) || ended.text != "it really broke" || strings.Join(streams, "") != "ab" {
		t.Errorf("%v %v", err, streams)
	}
	if err := readMessages(strings.NewReader(`{"stream":`), func(message) error { return nil }); err == nil || errors.As(err, &ended) {
		t.Errorf("a cut stream: %v", err)
	}
	if _, err := decodeAux(json.RawMessage(`"%%"`)); err == nil {
		t.Error("garbage was decoded")
	}
}

func TestFailedCommandsAreNamedOnce(t *testing.T) {
	for text, want := range map[string]string{
		`process "/bin/sh -c make all" did not complete successfully: exit code: 2`:                 "make all ended with exit code: 2",
		"executor failed running [/bin/sh -c " + recipe.LoadConfig + "npm run build]: exit code: 1": "npm run build ended with exit code: 1",
		"failed to solve: no such stage": "no such stage",
	} {
		if got := plainBuildError(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}
