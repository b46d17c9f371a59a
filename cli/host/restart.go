//go:build linux

package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"

	"paas/agent"
	"paas/agent/upgrade"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/service"
	"paas/cluster"
	"paas/identity/release"
	"paas/internal/wait"
)

const (
	// soakTime is how long a new binary must keep running after it has become healthy.
	soakTime = 5 * time.Second
	// stopLimit equals TimeoutStopSec of the unit.
	stopLimit = 45 * time.Second
)

// lifecycle runs the process of a node under a service manager: it reports readiness, announces restarts, and switches
// to the binary of an upgrade.
type lifecycle struct {
	in       *command.Invocation
	log      *slog.Logger
	dir      string // the data directory
	ports    *portStore
	upgrader *upgrade.Upgrader
	// describe responds to the console.
	describe func(context.Context, service.ConsoleQuery) service.Node
}

// releaseKeys returns the built-in key and those of --release-key.
func releaseKeys(in *command.Invocation) (keys []release.Key, err error) {
	texts := in.Context.StringSlice("release-key")
	if in.ReleaseKey != "" {
		texts = append(texts, in.ReleaseKey)
	}
	for _, text := range texts {
		key, err := release.ParseKey(text)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func upgradeDir(dataDir string) string { return filepath.Join(dataDir, "upgrade") }

// newLifecycle prepares the process that has locked dir.
func newLifecycle(in *command.Invocation, dir string, keys []release.Key, ports *portStore, log *slog.Logger) (*lifecycle, error) {
	exe, err := executable()
	if err != nil {
		return nil, err
	}
	l := &lifecycle{in: in, log: log, dir: dir, ports: ports}
	l.upgrader, err = upgrade.Open(upgrade.Config{Dir: upgradeDir(dir), Executable: exe, Running: "/proc/self/exe",
		Keys: keys, Logger: log})
	if err == nil && l.upgrader.OnTrial() {
		reapInheritedChildren()
	}
	return l, err
}

// run calls serve until ctx ends or an upgrade restarts the process. serve calls ready when the node is healthy.
func (l *lifecycle) run(ctx context.Context, a *agent.Agent, serve func(ctx context.Context, ready func() error) error) error {
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	g, running := errgroup.WithContext(running)
	healthy, upgrading := make(chan struct{}), false
	g.Go(func() error {
		defer stop()
		return serve(running, func() error {
			close(healthy)
			return notify(l.in.Env, "READY=1")
		})
	})
	g.Go(func() error {
		if err := service.ServeConsole(running, l.dir, l.console(a)); err != nil {
			l.log.Warn("no console socket; paas install cannot query this node", "err", err)
		}
		return nil
	})
	defer paceCollector(running, a)()
	g.Go(func() error { return l.confirmTrial(running, healthy) })
	g.Go(func() error {
		defer stop()
		select {
		case <-running.Done():
		case <-ctx.Done():
			a.Withdraw(running)
			if l.in.Env("NOTIFY_SOCKET") != "" && service.Restarting(running) {
				a.AnnounceRestart(running)
			}
		case <-l.upgrader.Restart():
			upgrading = true
			a.Withdraw(running)
			time.AfterFunc(stopLimit, func() { // the service manager's own limit does not apply
				l.log.Error("the node did not stop in time for its upgrade")
				os.Exit(display.ExitFailed)
			})
			l.ports.hold()
			a.AnnounceRestart(running)
		}
		return nil
	})
	err := g.Wait()
	if upgrading && ctx.Err() == nil {
		if err != nil {
			l.log.Warn("error while stopping for an upgrade", "err", err)
		}
		return l.execStaged()
	}
	_ = notify(l.in.Env, "STOPPING=1") // systemd sees the exit anyway
	return err
}

// confirmTrial installs the running binary once it has been healthy for soakTime, if it is on trial.
func (l *lifecycle) confirmTrial(ctx context.Context, healthy <-chan struct{}) error {
	if !l.upgrader.OnTrial() {
		return nil
	}
	wait.For(ctx, healthy)
	if wait.Sleep(ctx, soakTime) != nil {
		return nil
	}
	installed, err := l.upgrader.Commit()
	if err != nil {
		return err
	}
	if err := service.RefreshUnit(ctx, installed); err != nil {
		l.log.Warn("systemd unit not updated; run paas install", "err", err)
	}
	return nil
}

// execStaged replaces this process with the binary on trial. The process ID and the router's ports stay the same, so
// neither the service manager nor visitors notice. It returns only an error.
func (l *lifecycle) execStaged() error {
	watchdog := exec.Command("/proc/self/exe", watchdogCommand, "--data", l.dir, "--pid", strconv.Itoa(os.Getpid()))
	watchdog.Stderr = os.Stderr
	if err := watchdog.Start(); err != nil {
		return fmt.Errorf("start the watchdog of the upgrade: %w", err)
	}
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "LISTEN_") || strings.HasPrefix(v, portsVariable+"=")
	})
	err := syscall.Exec(l.upgrader.Staged(), command.WithoutSecretFlags(os.Args), append(env, l.ports.passOn()))
	return fmt.Errorf("run %s: %w", l.upgrader.Staged(), err)
}

// reapInheritedChildren waits for the processes that the previous binary started: its watchdog and its carrier of links.
// It must be called before this program starts any that outlives the call.
func reapInheritedChildren() {
	lists, _ := filepath.Glob("/proc/self/task/*/children") // the pattern is valid
	for _, list := range lists {
		pids, _ := os.ReadFile(list) // without it they stay as zombies
		for _, text := range strings.Fields(string(pids)) {
			if pid, err := strconv.Atoi(text); err == nil {
				child, _ := os.FindProcess(pid) // never fails on Linux
				go func() { _, _ = child.Wait() }()
			}
		}
	}
}

const watchdogCommand = "upgrade-watchdog"

// watchdogVerb returns the command "paas upgrade-watchdog".
func watchdogVerb() *command.Verb {
	return &command.Verb{Name: watchdogCommand, Hidden: true, Summary: "end a new binary that does not become healthy",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "`DIR`: data directory"},
			&cli.IntFlag{Name: "pid", Usage: "`PID`: the parent process"},
		},
		Run: func(ctx context.Context, in *command.Invocation) error {
			parent := in.Int("pid")
			if parent <= 0 || in.String("data") == "" {
				return cluster.Invalid("command", "only a node can start this command").
					WithHint("upgrade all nodes: paas cluster upgrade")
			}
			if !upgrade.Overdue(ctx, upgradeDir(in.String("data")), func() bool { return os.Getppid() == parent }) {
				return nil
			}
			return errors.Join(errors.New("the new binary is not healthy; ending it"), syscall.Kill(parent, syscall.SIGKILL))
		}}
}

// console returns the handler of the console socket.
func (l *lifecycle) console(a *agent.Agent) func(context.Context, service.ConsoleQuery) service.Node {
	return func(ctx context.Context, q service.ConsoleQuery) service.Node {
		n := l.describe(ctx, q)
		if q.Check {
			n.Checks = a.CheckHost(ctx)
		}
		return n
	}
}
