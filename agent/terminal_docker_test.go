//go:build docker

package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"paas/agent/calls"
	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/await"
)

// screen is the caller's end of a terminal.
type screen struct {
	input chan mesh.Frame // closed when the caller goes

	mu       sync.Mutex
	out, err strings.Builder // guarded by mu
}

func newScreen(frames ...mesh.Frame) *screen {
	s := &screen{input: make(chan mesh.Frame, 100)}
	for _, f := range frames {
		s.input <- f
	}
	return s
}

func (s *screen) Recv(ctx context.Context) (mesh.Frame, error) {
	select {
	case f, ok := <-s.input:
		if !ok {
			return f, io.EOF
		}
		return f, nil
	case <-ctx.Done():
		return mesh.Frame{}, ctx.Err()
	}
}

func (s *screen) Send(_ context.Context, f mesh.Frame) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch f.Kind {
	case mesh.FrameStdout:
		s.out.Write(f.Data)
	case mesh.FrameStderr:
		s.err.Write(f.Data)
	default:
		return fmt.Errorf("frame of kind %d", f.Kind)
	}
	return nil
}

func (s *screen) text() (stdout, stderr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.String(), s.err.String()
}

func (s *screen) sees(text string) func() bool {
	return func() bool { out, _ := s.text(); return strings.Contains(out, text) }
}

// runRequest is a one-off of the given command.
func (h *host) runRequest(command ...string) mesh.RunRequest {
	a := h.assignment("", "")
	a.Type, a.Process.Port = "run", 0
	a.Env["FROM_CONFIG"] = "yes"
	return mesh.RunRequest{App: "blog", Command: command, Assignment: &a}
}

func (h *host) none(what string) {
	h.t.Helper()
	await.True(h.t, what, func() bool { all, err := h.d.List(h.t.Context()); return err == nil && len(all) == 0 })
}

func TestDockerRun(t *testing.T) {
	h := newHost(t)
	h.begin(enginetest.SetOf())
	in := h.runRequest("sh", "-c", "cat; echo err >&2; echo $FROM_CONFIG $EXTRA; env | wc -l; exit 42")
	in.Env = map[string]cluster.Redacted{"EXTRA": "too"}
	s := newScreen(mesh.Frame{Kind: mesh.FrameStdin, Data: []byte("typed\n")}, mesh.Frame{Kind: mesh.FrameEOF})
	code, err := h.calls.Run(t.Context(), in, s)
	if err != nil || code != 42 {
		t.Fatalf("got %d, %v", code, err)
	}
	// PORT, FROM_CONFIG, EXTRA; HOME, HOSTNAME, PATH, PWD and SHLVL are the engine's and the shell's.
	if out, errs := s.text(); out != "typed\nyes too\n8\n" || errs != "err\n" {
		t.Errorf("stdout %q, stderr %q", out, errs)
	}
	h.none("one-off is removed")
}

func TestDockerRunTTY(t *testing.T) {
	h := newHost(t)
	h.begin(enginetest.SetOf())
	in := h.runRequest("sh")
	in.TTY, in.Rows, in.Cols = true, 33, 99
	s := newScreen()
	done := make(chan int, 1)
	go func() {
		code, err := h.calls.Run(t.Context(), in, s)
		if err != nil {
			t.Error(err)
		}
		done <- code
	}()
	await.True(t, "prompt", s.sees("# "))
	s.input <- mesh.Frame{Kind: mesh.FrameStdin, Data: []byte("until stty size | grep -q 33; do sleep 0.1; done; stty size; echo $TERM\n")} // the engine sets it after the start
	await.True(t, "size and TERM", func() bool { return s.sees("33 99")() && s.sees("xterm-256color")() })
	s.input <- mesh.Frame{Kind: mesh.FrameResize, Rows: 44, Cols: 111}
	s.input <- mesh.Frame{Kind: mesh.FrameStdin, Data: []byte("stty size; exit 9\n")}
	if code := <-done; code != 9 || !s.sees("44 111")() {
		out, _ := s.text()
		t.Errorf("code %d, screen:\n%s", code, out)
	}
	h.none("one-off is removed")
}

func TestDockerRunSignals(t *testing.T) {
	for signal, want := range map[string]int{"TERM": 143, "INT": 130, "KILL": 137} {
		t.Run(signal, func(t *testing.T) {
			h := newHost(t)
			h.begin(enginetest.SetOf())
			s := newScreen()
			done := make(chan int, 1)
			go func() {
				code, _ := h.calls.Run(t.Context(), h.runRequest("sh", "-c", "echo up; exec sleep 3600"), s)
				done <- code
			}()
			await.True(t, "started", s.sees("up"))
			s.input <- mesh.Frame{Kind: mesh.FrameSignal, Data: []byte("NONSENSE; rm")}
			s.input <- mesh.Frame{Kind: mesh.FrameSignal, Data: []byte(signal)}
			if code := <-done; code != want {
				t.Errorf("code %d, want %d", code, want)
			}
		})
	}
}

func TestDockerRunDiesWithItsCaller(t *testing.T) {
	h := newHost(t)
	h.begin(enginetest.SetOf())
	s := newScreen()
	done := make(chan error, 1)
	go func() {
		_, err := h.calls.Run(t.Context(), h.runRequest("sh", "-c", "echo up; sleep 3600"), s)
		done <- err
	}()
	await.True(t, "started", s.sees("up"))
	close(s.input)
	if err := <-done; !errors.Is(err, calls.ErrCallerGone) {
		t.Errorf("got %v", err)
	}
	h.none("one-off is removed")
}

func TestDockerExec(t *testing.T) {
	h := newHost(t)
	a := h.assignment("a-1", "sleep 3600")
	a.Process.Port = 0
	h.begin(enginetest.SetOf(a))
	o := h.await("a-1", cluster.AllocationHealthy)
	in := mesh.ExecRequest{App: "blog", Instance: "web.1", Allocation: "a-1", Command: []string{"sh", "-c", "echo $PORT; cat; exit 6"}}
	s := newScreen(mesh.Frame{Kind: mesh.FrameStdin, Data: []byte("in")}, mesh.Frame{Kind: mesh.FrameEOF})
	code, err := h.calls.Exec(t.Context(), in, s)
	if out, _ := s.text(); err != nil || code != 6 || out != "8080\nin" {
		t.Errorf("got %d, %v, %q", code, err, out)
	}
	in.Command = []string{"no-such-program"}
	if code, err := h.calls.Exec(t.Context(), in, newScreen()); err == nil && code != 127 && code != 126 {
		t.Errorf("a program that does not exist: %d, %v", code, err)
	}
	in.Allocation = "a-77"
	if _, err := h.calls.Exec(t.Context(), in, newScreen()); cluster.KindOf(err) != cluster.KindConflict {
		t.Errorf("exec in what does not run: %v", err)
	}
	in.Allocation, in.Command, in.TTY, in.Rows, in.Cols = "a-1", []string{"sh", "-c", "stty size; exec sleep 1234"}, true, 20, 70
	s = newScreen()
	done := make(chan error, 1)
	go func() { _, err := h.calls.Exec(t.Context(), in, s); done <- err }()
	await.True(t, "terminal", func() bool { out, _ := s.text(); return out != "" })
	close(s.input)
	if err := <-done; !errors.Is(err, calls.ErrCallerGone) {
		t.Errorf("got %v", err)
	}
	await.True(t, "the command died with its caller", func() bool {
		out, _ := h.exec(o.Observation.ContainerID, "ps")
		return !strings.Contains(out, "sleep 1234")
	})
}

func TestDockerLogs(t *testing.T) {
	h := newHost(t)
	one := h.assignment("a-1", "echo one 1; until [ -e /tmp/crash ]; do sleep 0.1; done; for i in $(seq 2 12); do echo one $i; done; exit 1")
	two := h.assignment("a-2", "i=0; while :; do i=$((i+1)); echo two $i >&2; sleep 0.1; done")
	two.Slot = 2
	one.Process.Port, two.Process.Port = 0, 0
	h.begin(enginetest.SetOf(one, two))
	crash := func(o mesh.Observed) {
		_ = exec.Command("docker", "exec", o.Observation.ContainerID, "touch", "/tmp/crash").Run() // it may end with its container
	}
	crash(h.await("a-1", cluster.AllocationHealthy))
	second := h.awaitWhere("a-1", "restarted", func(o cluster.Observation) bool { return o.Restarts == 1 && o.State == cluster.AllocationHealthy })
	in := mesh.LogsRequest{App: "blog", Lines: 5, Allocations: []cluster.AllocationID{"a-1", "a-2"}}
	var lines []mesh.LogLine
	await.True(t, "both replicas have printed", func() bool {
		lines = nil
		if err := h.calls.Logs(t.Context(), in, func(l mesh.LogLine) error { lines = append(lines, l); return nil }); err != nil {
			t.Fatal(err)
		}
		return len(lines) >= 10 && slices.ContainsFunc(lines, func(l mesh.LogLine) bool { return l.Text == "one 1" })
	})
	if len(lines) != 10 || !slices.IsSortedFunc(lines, func(x, y mesh.LogLine) int { return x.At.Compare(y.At) }) {
		t.Errorf("backlog: %v", lines)
	}
	if !slices.ContainsFunc(lines, func(l mesh.LogLine) bool { return l.Text == "one 12" && l.Instance == "web.1" && !l.Stderr }) {
		t.Errorf("the crashed container's last line is lost: %v", lines)
	}
	// Following goes on into the next container, and no line comes twice.
	in.Follow, in.Lines = true, 1
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	done := errors.New("seen enough")
	var seen []string
	err := h.calls.Logs(ctx, in, func(l mesh.LogLine) error {
		if l.Instance == "web.1" {
			if seen = append(seen, l.Text); len(seen) == 1 {
				crash(second)
			}
		}
		if len(seen) > 1 && l.Text == "one 1" {
			return done
		}
		return nil
	})
	if !errors.Is(err, done) {
		t.Errorf("following ended with %v after %q", err, seen)
	}
	for i := 1; i < len(seen); i++ {
		if seen[i] == seen[i-1] {
			t.Errorf("twice: %q", seen)
		}
	}
}

func TestDockerLongLinesAreCut(t *testing.T) {
	h := newHost(t)
	a := h.assignment("a-1", "head -c 40000 /dev/zero | tr '\\0' x; echo; printf 'a\\377b\\r\\n'; sleep 3600")
	a.Process.Port = 0
	h.begin(enginetest.SetOf(a))
	h.await("a-1", cluster.AllocationHealthy)
	var texts []string
	await.True(t, "the last line", func() bool {
		texts = nil
		if err := h.calls.Logs(t.Context(), mesh.LogsRequest{Allocations: []cluster.AllocationID{"a-1"}}, func(l mesh.LogLine) error { texts = append(texts, l.Text); return nil }); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(strings.Join(texts, ""), "b")
	})
	if len(texts) != 4 || len(texts[0]) != engine.MaxLogText || len(strings.Join(texts[:3], "")) != 40000 || texts[3] != "a\uFFFDb" {
		t.Errorf("%d lines, first of %d bytes, last %q", len(texts), len(texts[0]), texts[len(texts)-1])
	}
}
