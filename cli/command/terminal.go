package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"sync/atomic"
	"syscall"

	"golang.org/x/term"

	"paas/api/mesh"
	"paas/cli/display"
	"paas/cluster"
)

// Terminal is the local mesh.Terminal of a remote command. It sends input, window sizes and signals, and prints the
// output.
type Terminal struct {
	out, err   io.Writer
	TTY        bool
	Rows, Cols uint16

	frames     chan mesh.Frame // sent by read, which closes it after the last
	signals    chan os.Signal  // sent by package signal
	forwarded  chan os.Signal  // sent by heed: those for the command
	done       chan struct{}   // closed by Close
	restore    func()
	fd         int         // has the window size, if TTY
	gotOutput  bool        // the command has printed something
	heldOutput []byte      // output held back because it may be an error of the container's init
	Missing    string      // why the command could not be started: "No such file or directory"
	attached   atomic.Bool // input, including Ctrl-C, goes to the command
	// interrupt ends the wait for a command that has not begun.
	interrupt func()
	note      func(format string, args ...any)
}

// OpenTerminal puts the terminal into raw mode if stdin and stdout are one, so that every key reaches the command.
// Until the command starts, Ctrl-C calls interrupt.
func OpenTerminal(in *Invocation, interrupt func()) (*Terminal, error) {
	t := &Terminal{out: in.Out.Out, err: in.Out.Err, frames: make(chan mesh.Frame), signals: make(chan os.Signal, 8),
		forwarded: make(chan os.Signal, 8), done: make(chan struct{}), restore: func() {}, interrupt: interrupt, note: in.Out.Notef}
	t.TTY = display.IsTerminal(in.Stdin) && in.Out.OutTTY && !in.Bool("no-tty")
	if t.TTY {
		input := int(in.Stdin.(*os.File).Fd())
		if t.fd = input; runtime.GOOS == "windows" { // where only the output handle has a size
			t.fd = int(os.Stdout.Fd())
		}
		before, err := term.MakeRaw(input)
		if err != nil {
			return nil, fmt.Errorf("set the terminal to raw mode: %w", err)
		}
		t.restore = func() { _ = term.Restore(input, before) } // the error cannot be reported
		t.Rows, t.Cols = t.size()
	}
	signal.Notify(t.signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	t.notifyResize()
	go t.read(in.Stdin)
	go t.forwardSignals()
	return t, nil
}

func (t *Terminal) Close() {
	if len(t.heldOutput) > 0 {
		_, _ = t.err.Write(t.heldOutput) // the command ended with it, so it was its own
	}
	signal.Stop(t.signals)
	close(t.done)
	t.restore()
}

// forwardSignals forwards signals to the command. It stops waiting on SIGINT or SIGTERM before the command has started,
// and on a second SIGINT, because the command may ignore it or the server may be gone. Keys in raw mode are not
// signals.
func (t *Terminal) forwardSignals() {
	asked := false
	for {
		var s os.Signal
		select {
		case s = <-t.signals:
		case <-t.done:
			return
		}
		switch {
		case s == syscall.SIGINT && asked:
			t.restore()
			os.Exit(display.ExitInterrupted)
		case (s == syscall.SIGINT || s == syscall.SIGTERM) && !t.attached.Load():
			asked = true
			t.interrupt()
			continue
		case s == syscall.SIGINT:
			asked = true
			t.note("Ctrl-C was sent to the command; press it again to stop waiting.\n")
		}
		select {
		case t.forwarded <- s:
		default: // the queue is full
		}
	}
}

func (t *Terminal) size() (rows, cols uint16) {
	w, h, err := term.GetSize(t.fd)
	if err != nil {
		return 0, 0
	}
	return uint16(h), uint16(w)
}

// keyCtrlC is the byte that a raw terminal sends instead of SIGINT.
const keyCtrlC = 3

// read sends stdin until EOF. A terminal read cannot be cancelled, so the goroutine ends with the program.
func (t *Terminal) read(stdin io.Reader) {
	defer close(t.frames)
	for {
		buf := make([]byte, 32<<10)
		n, err := stdin.Read(buf)
		if t.TTY && !t.attached.Load() && bytes.IndexByte(buf[:n], keyCtrlC) >= 0 {
			t.interrupt()
		}
		if n > 0 {
			t.frames <- mesh.Frame{Kind: mesh.FrameStdin, Data: buf[:n]}
		}
		if err != nil {
			t.frames <- mesh.Frame{Kind: mesh.FrameEOF}
			return
		}
	}
}

// signalNames are the signals that a remote command can get.
var signalNames = map[os.Signal]string{syscall.SIGINT: "INT", syscall.SIGTERM: "TERM", syscall.SIGHUP: "HUP",
	syscall.SIGQUIT: "QUIT"}

// Recv returns the next input, resize or signal frame.
func (t *Terminal) Recv(ctx context.Context) (mesh.Frame, error) {
	t.attached.Store(true)
	frames := t.frames
	for {
		select {
		case f, ok := <-frames:
			if ok {
				return f, nil
			}
			t.frames, frames = nil, nil // input ended; size and signals still come
		case s := <-t.forwarded:
			if name := signalNames[s]; name != "" {
				return mesh.Frame{Kind: mesh.FrameSignal, Data: []byte(name)}, nil
			}
			if rows, cols := t.size(); t.TTY && rows > 0 {
				return mesh.Frame{Kind: mesh.FrameResize, Rows: rows, Cols: cols}, nil
			}
		case <-ctx.Done():
			return mesh.Frame{}, ctx.Err()
		}
	}
}

// initRE matches the error of Docker's init for a command that it cannot start. The init's name and PID mean nothing to
// the user.
var initRE = cluster.Pattern(`^\[FATAL tini \(\d+\)\] exec .* failed: ([A-Z][A-Za-z ]*)\r?\n$`)

// formerRefusalRE matches the message of released agents about a command that did not start. Their frames have no code.
var formerRefusalRE = cluster.Pattern(`^paas: .*: command (not found in the image|not executable)\r?\n$`)

// startErrors has the reason for each code of a command that did not start, in the words of the init.
var startErrors = map[int]string{mesh.ExitNotFound: "No such file or directory", mesh.ExitNotExecutable: "Permission denied"}

// initErrorPrefix begins the init's own message about it. The rest may come later.
const initErrorPrefix = "[FATAL tini ("

// Send prints the command's output.
func (t *Terminal) Send(_ context.Context, f mesh.Frame) error {
	w := t.out
	switch f.Kind {
	case mesh.FrameStdout:
	case mesh.FrameStderr:
		if why := startErrors[f.Code]; why != "" {
			t.Missing = why
			return nil
		}
		w = t.err
	default:
		return nil
	}
	text := f.Data
	if !t.gotOutput {
		t.heldOutput = append(t.heldOutput, text...)
		if bytes.HasPrefix(t.heldOutput, []byte(initErrorPrefix)) && !bytes.HasSuffix(t.heldOutput, []byte("\n")) &&
			len(t.heldOutput) < maxHeldOutput {
			return nil
		}
		t.gotOutput, text, t.heldOutput = true, t.heldOutput, nil
		if t.Missing = parseStartError(text); t.Missing != "" {
			return nil
		}
	}
	if _, err := w.Write(text); err != nil {
		return errors.Join(errors.New("cannot write the output"), err)
	}
	return nil
}

// maxHeldOutput limits the held-back output, in bytes. The init's error repeats the command.
const maxHeldOutput = 4096

// parseStartError extracts why a command could not start. It returns "" if said is the command's own output.
func parseStartError(said []byte) string {
	if m := initRE().FindSubmatch(said); m != nil {
		return string(m[1])
	}
	if m := formerRefusalRE().FindSubmatch(said); m != nil {
		if string(m[1]) == "not executable" {
			return startErrors[mesh.ExitNotExecutable]
		}
		return startErrors[mesh.ExitNotFound]
	}
	return ""
}
