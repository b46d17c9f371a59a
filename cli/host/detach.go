//go:build linux

package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

const (
	// stopTime bounds how long a host may take to stop with its containers.
	stopTime = 2 * time.Minute
	// upTime bounds how long a background host may take to get ready.
	upTime = 2 * time.Minute
	// On readyFD a background process tells its parent that it is ready.
	readyFD = 3
)

// upDetached starts this program in the background, unless it is running, and waits until it is ready.
func upDetached(ctx context.Context, in *command.Invocation, dir string) error {
	if r, err := command.ReadRecord(dir); err == nil && r.Alive() {
		return alreadyUp(ctx, in, dir, r)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return cluster.Invalid("data", "cannot create the data directory").Because("%v", err).
			WithHint("choose another one: --data DIR")
	}
	logFile := filepath.Join(dir, "up.log")
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open the log: %w", err)
	}
	defer log.Close()
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(exe, backgroundArgs(in, dir)...)
	cmd.Args[0] = "paas" // the name in process lists
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = log, log, []*os.File{w}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C and the end of the session are not its business
	if err := cmd.Start(); err != nil {
		return errors.Join(fmt.Errorf("start in the background: %w", err), w.Close())
	}
	if err := w.Close(); err != nil {
		return err
	}
	news, err := awaitChild(ctx, r, logFile)
	if err != nil {
		_ = cmd.Process.Signal(syscall.SIGTERM) // half a start is worth nothing
		return err
	}
	switch {
	case news.Ready != nil:
		upScreen(in, news.Ready, "paas down"+command.DataFlag(in, dir))
		return cmd.Process.Release()
	case news.Error != nil:
		e := &cluster.Error{Code: news.Error.Code, Message: news.Error.Message, Reason: news.Error.Reason, Hint: news.Error.Hint}
		if err := e.Kind.UnmarshalText([]byte(news.Error.Kind)); err != nil {
			return err
		}
		return e
	}
	return cluster.Errorf(cluster.KindInternal, "up", "the background process exited before it was ready").
		WithHint("see: " + logFile)
}

// backgroundArgs are this invocation's flags of up, less those for us alone.
func backgroundArgs(in *command.Invocation, dir string) []string {
	args := []string{"up", "--data=" + dir, fmt.Sprintf("--ready-fd=%d", readyFD)}
	for _, f := range UpVerb().Flags {
		name := f.Names()[0]
		if !in.IsSet(name) || slices.Contains([]string{"data", "ready-fd", "detach"}, name) {
			continue
		}
		if _, repeated := f.(*cli.StringSliceFlag); repeated {
			for _, value := range in.StringSlice(name) {
				args = append(args, fmt.Sprintf("--%s=%s", name, value))
			}
			continue
		}
		args = append(args, fmt.Sprintf("--%s=%v", name, in.Value(name)))
	}
	return args
}

// newFlags are the flags among wanted, written by backgroundArgs, that a process with
// the command line running was not started with, be it "--name=value" or "--name value".
func newFlags(wanted, running []string) []string {
	var left []string
	for _, flag := range wanted {
		name, value, _ := strings.Cut(flag, "=")
		apart := slices.Index(running, name)
		if !strings.HasPrefix(flag, "--") || name == "--data" || name == "--ready-fd" || slices.Contains(running, flag) ||
			apart >= 0 && apart+1 < len(running) && running[apart+1] == value {
			continue
		}
		left = append(left, flag)
	}
	return left
}

// commandLine returns the words that a process was started with; none when it has ended.
func commandLine(pid int) []string {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
}

// restartCommand returns the command that restarts a background host with the flags in running. data names its directory.
func restartCommand(data string, running []string) string {
	out := "paas up --detach" + data
	rest := running[slices.Index(running, "up")+1:]
	if !slices.Contains(running, "up") {
		return out
	}
	for i := 0; i < len(rest); i++ {
		switch name, value, joined := strings.Cut(rest[i], "="); name {
		case "--detach", "-d", "--fresh", "--ready-fd", "":
		case "--data":
			if !joined {
				i++ // its value stands apart
			}
		default:
			out += " " + display.ShellWord(name)
			if joined {
				out += "=" + display.ShellWord(value)
			}
		}
	}
	return out
}

// awaitChild reads the background process's status line.
func awaitChild(ctx context.Context, r *os.File, logFile string) (*startResult, error) {
	type answer struct {
		news startResult
		err  error
	}
	got := make(chan answer, 1) // sent once; the read ends with r
	go func() {
		var a answer
		a.err = json.NewDecoder(r).Decode(&a.news)
		got <- a
	}()
	timeout := time.NewTimer(upTime)
	defer timeout.Stop()
	select {
	case a := <-got:
		if a.err != nil {
			return &startResult{}, nil // it ended without a word: its log knows
		}
		return &a.news, nil
	case <-timeout.C:
		return nil, notReady(logFile)
	case <-ctx.Done():
		return nil, display.Interrupted("startup was interrupted", "")
	}
}

func notReady(logFile string) error {
	return cluster.Errorf(cluster.KindUnavailable, "up", "paas is not ready after %s", upTime).WithHint("check the log: " + logFile)
}

// notifyParent writes the status line and closes the descriptor.
func notifyParent(fd int, r *command.UpRecord, err error) {
	news := startResult{Ready: r}
	if err != nil {
		news.Error = display.Problem(display.AsError(err))
	}
	if f := os.NewFile(uintptr(fd), "ready"); f != nil {
		_ = json.NewEncoder(f).Encode(news) // the parent is gone, or had its news
		_ = f.Close()
	}
}

// alreadyUp waits until the process that runs is ready, and shows it.
func alreadyUp(ctx context.Context, in *command.Invocation, dir string, r *command.UpRecord) error {
	if in.Bool("fresh") {
		return cluster.Conflict("running", "%s is in use", dir).Because("it is locked by process %d", r.PID).
			WithHint("stop it first: paas down --data " + display.ShellWord(dir))
	}
	err := await(ctx, upTime, func() bool {
		now, err := command.ReadRecord(dir)
		if err == nil {
			r = now
		}
		return err != nil || r.Ready || !r.Alive()
	})
	if ctx.Err() != nil {
		return display.Interrupted(fmt.Sprintf("process %d is still starting in the background", r.PID), "see: "+filepath.Join(dir, "up.log"))
	}
	if err != nil {
		return notReady(filepath.Join(dir, "up.log"))
	}
	if !r.Ready {
		return cluster.Errorf(cluster.KindUnavailable, "up", "the process in %s has exited", dir).
			WithHint("try again: paas up --detach --data " + display.ShellWord(dir))
	}
	if err := renewContext(ctx, in, dir, r); err != nil {
		return err
	}
	in.Out.Notef("paas is already running (process %d).\n", r.PID)
	running := commandLine(r.PID)
	if left := newFlags(backgroundArgs(in, dir), running); len(left) > 0 {
		in.Out.Notef("It keeps its original flags, without %s. To change them, stop it first: paas down%s\n",
			strings.Join(left, " "), command.DataFlag(in, dir))
	}
	if !command.SameFile(fmt.Sprintf("/proc/%d/exe", r.PID), "/proc/self/exe") {
		in.Out.Notef("The running version is %s, but this binary is %s. To switch, which briefly stops the apps:\n"+
			"  paas down%s && %s\n",
			r.Version, in.Version, command.DataFlag(in, dir), restartCommand(command.DataFlag(in, dir), running))
	}
	upScreen(in, r, "paas down"+command.DataFlag(in, dir))
	return nil
}

// await polls until done: other processes do not announce what they do.
func await(ctx context.Context, within time.Duration, done func() bool) error {
	deadline := time.NewTimer(within)
	defer deadline.Stop()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-deadline.C:
			return context.DeadlineExceeded
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
