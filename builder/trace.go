package builder

import (
	"fmt"
	"strings"

	control "github.com/moby/buildkit/api/services/control"

	"paas/builder/plain"
	"paas/builder/recipe"
	"paas/cluster"
	"paas/cluster/logline"
)

// trace turns BuildKit's progress messages into lines that are only appended:
// each step's name when it begins, its output, and CACHED where nothing ran.
type trace struct {
	out     *output
	steps   map[string]*traceStep // by vertex digest
	current *traceStep            // whose name was printed last
}

type traceStep struct {
	name     string // "[build 2/4] RUN make"
	tag      string // "[build 2/4]"
	hidden   bool
	shown    bool
	finished bool
	buffer   logline.Writer
}

func newTrace(out *output) *trace { return &trace{out: out, steps: map[string]*traceStep{}} }

var (
	mountRE = cluster.Pattern(`--mount=\S+ `)
	tagRE   = cluster.Pattern(`^\[[^\]]+\]`)
	exitRE  = cluster.Pattern(`(?s)^.* ended with (exit code: [0-9]+)$`)
	// endedRE matches how versions of BuildKit say that a step's command failed.
	endedRE = cluster.Pattern(`(?s)^(?:process "|running \[)(?:/bin/sh -c )?(.*?)(?:" did not complete successfully|\]): exit code: ([0-9]+)$`)
)

func newTraceStep(name string) *traceStep {
	s := &traceStep{name: strings.Join(strings.Fields(name), " "), hidden: internal(name)}
	s.name = strings.Replace(mountRE().ReplaceAllString(s.name, ""), recipe.LoadConfig, "", 1)
	if s.tag = tagRE().FindString(s.name); s.tag == "" {
		s.tag = s.name
	}
	return s
}

// decode takes one protobuf message.
func (t *trace) decode(message []byte) error {
	var status control.StatusResponse
	if err := status.UnmarshalVT(message); err != nil {
		return fmt.Errorf("decode build progress: %w", err)
	}
	for _, v := range status.Vertexes {
		t.vertex(v)
	}
	for _, l := range status.Logs {
		if s := t.steps[l.Vertex]; s != nil {
			t.show(s)
			_, _ = s.buffer.Write(l.Msg) // never fails
		}
	}
	for _, w := range status.Warnings {
		t.out.linef("       warning: %s", w.Short)
	}
	return nil
}

func (t *trace) vertex(v *control.Vertex) {
	s := t.steps[v.Digest]
	if s == nil {
		s = newTraceStep(v.Name)
		s.buffer.MaxBytes = plain.MaxLineBytes
		s.buffer.Line = func(line string) { t.said(s, line) }
		t.steps[v.Digest] = s
	}
	if v.Started != nil && !v.Cached {
		t.show(s)
	}
	if s.finished || v.Completed == nil && !v.Cached {
		return
	}
	s.finished = true
	s.buffer.Flush()
	switch {
	case v.Error != "" && !s.hidden:
		t.out.linef("       ERROR %s: %s", s.tag, exitRE().ReplaceAllString(plainBuildError(v.Error), "$1"))
	case v.Cached && !s.hidden && !s.shown:
		s.shown, t.current = true, s
		t.out.linef("       %s  CACHED", s.name)
	}
}

func (t *trace) show(s *traceStep) {
	if !s.shown && !s.hidden {
		s.shown, t.current = true, s
		t.out.line("       " + s.name)
	}
}

// said writes a line of a step's output. Steps run side by side: where another
// one spoke last, its number comes again.
func (t *trace) said(s *traceStep, line string) {
	if s.hidden && strings.TrimSpace(line) == "" {
		return
	}
	if t.current != s && !s.hidden {
		t.current = s
		t.out.line("       " + s.tag)
	}
	t.out.line("         " + line)
}

// finish writes what has no newline yet.
func (t *trace) finish() {
	for _, s := range t.steps {
		s.buffer.Flush()
	}
}

// internal reports whether a step is BuildKit's own housekeeping.
func internal(name string) bool {
	return strings.HasPrefix(name, "[internal]") || strings.HasPrefix(name, "exporting ") ||
		strings.HasPrefix(name, "http://buildkit-session") || strings.HasPrefix(name, "upload ") ||
		name == "copy /context /" || strings.HasPrefix(name, "docker-image://")
}

// plainBuildError drops the layers of transport around what went wrong.
func plainBuildError(text string) string {
	for _, prefix := range []string{"failed to solve with frontend dockerfile.v0: ", "failed to solve with frontend gateway.v0: ",
		"failed to solve: ", "failed to build LLB: ", "failed to create LLB definition: ", "rpc error: code = Unknown desc = ",
		"rpc error: code = InvalidArgument desc = ", "rpc error: code = NotFound desc = ", "failed to compute cache key: ",
		"failed to read dockerfile: ", "executor failed "} {
		for strings.HasPrefix(text, prefix) {
			text = strings.TrimPrefix(text, prefix)
		}
	}
	if m := endedRE().FindStringSubmatch(text); m != nil {
		return strings.TrimPrefix(m[1], recipe.LoadConfig) + " ended with exit code: " + m[2]
	}
	return text
}
