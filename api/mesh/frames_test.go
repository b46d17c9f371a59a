package mesh

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// console is a caller's terminal in memory: input from in, output to out.
type console struct {
	in  chan Frame // closed: the caller went away
	out bytes.Buffer
	err bytes.Buffer
}

func (c *console) Recv(ctx context.Context) (Frame, error) {
	select {
	case f, ok := <-c.in:
		if !ok {
			return Frame{}, io.EOF
		}
		return f, nil
	case <-ctx.Done():
		return Frame{}, ctx.Err()
	}
}

func (c *console) Send(_ context.Context, f Frame) error {
	if f.Kind == FrameStderr {
		c.err.Write(f.Data)
	} else {
		c.out.Write(f.Data)
	}
	return nil
}

// echoCommand copies input to output until its end, and then exits with 7.
func echoCommand(ctx context.Context, t Terminal) (int, error) {
	for {
		f, err := t.Recv(ctx)
		switch {
		case err != nil:
			return 0, err
		case f.Kind == FrameEOF:
			return 7, t.Send(ctx, Frame{Kind: FrameStderr, Data: []byte("bye")})
		case f.Kind == FrameStdin:
			if err := t.Send(ctx, Frame{Kind: FrameStdout, Data: f.Data}); err != nil {
				return 0, err
			}
		}
	}
}

// deafWire is a wire whose peer does not respond to pings.
type deafWire struct{ *streamWire }

func (deafWire) Ping(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// pagedConsole is a caller that blocks on output, as a pager does.
type pagedConsole struct{ console }

func (c *pagedConsole) Send(context.Context, Frame) error {
	time.Sleep(10 * time.Minute) // fake time
	return nil
}

func TestSlowReadersKeepTheirCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer ours.Close()
		go func() {
			defer theirs.Close()
			say := func(err error) *cluster.Error { return cluster.Errorf(cluster.KindInternal, "", "%s", err) }
			_ = ServeTerminal(t.Context(), deafWire{&streamWire{conn: theirs}}, say,
				func(ctx context.Context, term Terminal) (int, error) {
					if err := term.Send(ctx, Frame{Kind: FrameStdout, Data: []byte("page 1")}); err != nil {
						return 0, err
					}
					select {
					case <-time.After(5 * time.Minute):
						return 7, nil
					case <-ctx.Done():
						return 0, errors.New("the command was cut off")
					}
				})
		}()
		code, err := RelayTerminal(t.Context(), &streamWire{conn: ours}, &pagedConsole{console{in: make(chan Frame)}})
		if err != nil || code != 7 {
			t.Errorf("got %d, %v, want the command's own 7", code, err)
		}
	})
}

// mutedWire loses all that is written to it after a time, as a host without power does.
type mutedWire struct {
	in, out chan Frame
	from    time.Time
}

func (m mutedWire) ReadMessage(ctx context.Context, v any) error {
	select {
	case *v.(*Frame) = <-m.in:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (m mutedWire) WriteMessage(ctx context.Context, v any) error {
	if time.Now().After(m.from) {
		return nil
	}
	select {
	case m.out <- v.(Frame):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// mutedSocket is a mutedWire that carries heartbeats.
type mutedSocket struct{ mutedWire }

func (mutedSocket) Ping(context.Context) error { return nil }

func TestACallerNoticesThatTheServerHasFallenSilent(t *testing.T) {
	const quiet = time.Hour // how long the command neither reads nor prints
	socket := func(w mutedWire) FrameWire { return mutedSocket{w} }
	for name, c := range map[string]struct {
		wire       func(mutedWire) FrameWire
		mutedAfter time.Duration
		input      int // frames
		wantErr    error
		wantTime   time.Duration
	}{
		"the server loses power":      {socket, time.Minute + time.Second, 0, ErrSilent, time.Minute + terminalSilence},
		"it loses power at once":      {socket, time.Second, 0, ErrSilent, terminalSilence},
		"the command is quiet":        {socket, 2 * quiet, 0, nil, quiet},
		"the command reads no input":  {socket, 2 * quiet, 100, nil, quiet},
		"an old server does not beat": {func(w mutedWire) FrameWire { return w }, 2 * quiet, 0, nil, quiet},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				up, down, begun := make(chan Frame), make(chan Frame), time.Now()
				go func() {
					wire := c.wire(mutedWire{up, down, begun.Add(c.mutedAfter)})
					_ = ServeTerminal(t.Context(), wire, nil, func(ctx context.Context, _ Terminal) (int, error) {
						_ = wait.Sleep(ctx, quiet) // ends early if the caller has left
						return 0, nil
					})
				}()
				in := make(chan Frame, c.input)
				for range c.input {
					in <- Frame{Kind: FrameStdin, Data: []byte("unread")}
				}
				_, err := RelayTerminal(t.Context(), mutedWire{down, up, begun.Add(2 * quiet)}, &console{in: in})
				if took := time.Since(begun); err != c.wantErr || took != c.wantTime {
					t.Errorf("got %v after %s, want %v after %s", err, took, c.wantErr, c.wantTime)
				}
			})
		})
	}
}

// beatingWire is a caller that reads for a while after the last frame, or is silent.
type beatingWire struct{ beats int }

func (b *beatingWire) ReadMessage(ctx context.Context, v any) error {
	b.beats--
	if b.beats < 0 {
		<-ctx.Done()
		return ctx.Err()
	}
	time.Sleep(terminalBeat) // fake time
	*v.(*Frame) = Frame{}
	return nil
}

func (b *beatingWire) WriteMessage(context.Context, any) error { return nil }

func TestTheLastFrameIsLeftToSlowReaders(t *testing.T) {
	for beats, want := range map[int]time.Duration{0: terminalLinger, 12: 12*terminalBeat + terminalLinger} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			_ = ServeTerminal(t.Context(), &beatingWire{beats: beats}, nil, func(context.Context, Terminal) (int, error) { return 0, nil })
			if took := time.Since(begun); took != want {
				t.Errorf("%d beats: hung up after %s, want %s", beats, took, want)
			}
		})
	}
}
