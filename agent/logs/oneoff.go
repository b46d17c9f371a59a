package logs

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/wait"
)

// Capture keeps what a one-off command prints on its way to the caller.
type Capture struct {
	mesh.Terminal

	mu     sync.Mutex
	stdout mesh.Lines // guarded by mu
	stderr mesh.Lines // likewise
}

// Capture wraps the terminal of a command's caller.
func (o *Collector) Capture(t mesh.Terminal, a *mesh.Assignment, command []string) *Capture {
	labels := []string{"app", string(a.App), "process", "run", "release", a.Release.String(), "source", string(cluster.OutputApp)}
	take := func(more ...string) func(string) {
		return func(text string) {
			if o != nil {
				o.note(labels, a.Born, cluster.OutputLine{At: time.Now().UnixNano(), Text: text,
					Fields: append([]string{"level", levelOf(text), "instance", a.Instance(), "command", strings.Join(command, " ")}, more...)})
			}
		}
	}
	return &Capture{Terminal: t, stdout: mesh.Lines{Take: take()}, stderr: mesh.Lines{Take: take("stream", "stderr")}}
}

// Send implements mesh.Terminal.
func (r *Capture) Send(ctx context.Context, f mesh.Frame) error {
	r.mu.Lock()
	switch f.Kind {
	case mesh.FrameStdout:
		_, _ = r.stdout.Write(f.Data) // it never fails
	case mesh.FrameStderr:
		_, _ = r.stderr.Write(f.Data)
	}
	r.mu.Unlock()
	return r.Terminal.Send(ctx, f)
}

// Flush keeps the last lines if they do not end.
func (r *Capture) Flush() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stdout.Flush()
	r.stderr.Flush()
}

// note keeps a line that no container's log has.
func (o *Collector) note(labels []string, born int64, l cluster.OutputLine) {
	o.mu.Lock()
	defer o.mu.Unlock()
	key := fmt.Sprint(labels, born)
	s := o.gathered[key]
	if s == nil {
		s = &cluster.OutputStream{Labels: labels, Born: born}
		o.gathered[key] = s
	}
	s.Lines = append(s.Lines, l)
	if o.size += len(l.Text) + 64; o.size > gatherBytes {
		wait.Notify(o.full)
	}
}
