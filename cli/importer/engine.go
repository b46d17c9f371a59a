package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/ssh"
	"paas/cluster"
	"paas/cluster/format"
)

// engine runs programs on the old host.
type engine struct {
	// ssh is nil for this machine.
	ssh *ssh.Client
	// sudo comes before each command line; it is nil if the user may use Docker.
	sudo []string
}

// exitError is the failure of a program on the old host.
type exitError struct {
	code     int
	messages string
}

func (e *exitError) Error() string { return cmp.Or(e.messages, "it failed without a message") }

// openEngine connects to a host, or to the local engine for "". The caller must call close.
func openEngine(ctx context.Context, in *command.Invocation, destination string) (e *engine, err error) {
	e = &engine{}
	if file := in.String("ssh-config"); file != "" {
		if _, err := os.Stat(file); err != nil {
			return nil, cluster.Invalid("file", "cannot read %.200q", file).Because("%v", rest.RootCause(err)).WithHint("correct --ssh-config, or omit it")
		}
	}
	if destination != "" {
		if e.ssh, err = ssh.New(in, destination); err != nil {
			return nil, err
		}
		in.Out.Notef("Connecting to %s …\n", destination)
	}
	probe := []string{"docker", "version", "--format", "{{.Server.Version}}"}
	err = e.run(ctx, "", io.Discard, probe...)
	if _, ran := errors.AsType[*exitError](err); ran && e.ssh != nil {
		e.sudo = []string{"sudo", "-n"}
		if e.run(ctx, "", io.Discard, probe...) == nil {
			return e, nil
		}
	}
	if err != nil {
		e.close()
		return nil, e.explain(err, "cannot use Docker", "use an account that may run docker, or sudo without a password")
	}
	return e, nil
}

func (e *engine) close() {
	if e.ssh != nil {
		e.ssh.Close()
	}
}

func (e *engine) name() string {
	if e.ssh == nil {
		return "this machine"
	}
	return e.ssh.Destination
}

// explain turns the failure of a program into an error for the user. It returns other errors as they are.
func (e *engine) explain(err error, failure, hint string) error {
	if _, ours := errors.AsType[*cluster.Error](err); ours || errors.Is(err, context.Canceled) {
		return err
	}
	return cluster.Conflict("import", "%s on %s", failure, e.name()).Because("%s", format.Excerpt(err.Error(), 600)).WithHint(hint)
}

// run runs a program with input, and copies its output to w. If the program fails, the error is an *exitError.
func (e *engine) run(ctx context.Context, input string, w io.Writer, argv ...string) (err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	messages, code := &ssh.Tail{}, 0
	out := cancellingWriter{w, cancel}
	argv = slices.Concat(e.sudo, argv)
	if e.ssh != nil {
		for i, word := range argv {
			argv[i] = format.ShellQuote(word)
		}
		code, err = e.ssh.Pipe(ctx, strings.NewReader(input), out, messages, strings.Join(argv, " "))
	} else {
		cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), out, messages
		err = cmd.Run()
		if cmd.ProcessState != nil && cmd.ProcessState.ExitCode() > 0 {
			code, err = cmd.ProcessState.ExitCode(), nil
		}
	}
	if err = cmp.Or(context.Cause(ctx), err); err == nil && code != 0 {
		return &exitError{code, messages.String()}
	}
	return err
}

// cancellingWriter stops the program that writes to it after the first error.
type cancellingWriter struct {
	w      io.Writer
	cancel context.CancelCauseFunc
}

func (c cancellingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	if err != nil {
		c.cancel(err)
	}
	return n, err
}

var errTooLarge = errors.New("its output is too large")

// boundedBuffer holds untrusted output.
type boundedBuffer struct {
	buffer   bytes.Buffer
	maxBytes int64
}

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if int64(b.buffer.Len()+len(p)) > b.maxBytes {
		return 0, errTooLarge
	}
	return b.buffer.Write(p)
}

// output runs a program, and returns what it has printed, also after a failure.
func (e *engine) output(ctx context.Context, maxBytes int64, argv ...string) ([]byte, error) {
	b := &boundedBuffer{maxBytes: maxBytes}
	err := e.run(ctx, "", b, argv...)
	return b.buffer.Bytes(), err
}

// errStopped is what a producer gets after the consumer has returned.
var errStopped = errors.New("the copy was stopped")

// pipe connects two functions, and returns the first error. consume sees the end of its input only if produce succeeds.
func pipe(ctx context.Context, produce func(context.Context, io.Writer) error, consume func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		err := produce(ctx, w)
		if err != nil {
			cancel(err)
		}
		w.CloseWithError(err)
	}()
	err := consume(r)
	if err == nil { // the exit code of the producer follows its output
		_, err = io.Copy(io.Discard, r)
	}
	if err != nil {
		cancel(err)
	}
	r.CloseWithError(errStopped)
	<-done
	return context.Cause(ctx)
}
