package oneoff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// LocalVerb returns the command "paas local".
func LocalVerb() *command.Verb {
	return &command.Verb{Name: "local", Group: command.GroupChange, Summary: "run a command here, with an app's variables",
		Args: "[--] COMMAND [ARG]...", Takes: command.OneOrMore,
		Needs: command.NeedsApp, PassThrough: command.FromFirstArg, OwnSignals: true, Changes: true, Run: runLocal,
		About: "COMMAND runs on this machine, with the environment variables of the app's current release. Their\n" +
			"URLs lead through tunnels to the linked databases and apps, so COMMAND reads and changes real data.\n" +
			"No file is written. It needs the developer role, or the operator role in a protected project, and is\n" +
			"recorded in paas events. paas exits with COMMAND's exit code.",
		Flags: []cli.Flag{&cli.StringSliceFlag{Name: "env", Aliases: []string{"e"},
			Usage: "`KEY=VALUE`: add or replace a variable; repeatable"}},
		Examples: []string{"paas local -- npm run dev", "paas local -a blog-staging -- python manage.py shell",
			"paas local -e DATABASE_URL=postgres://localhost/blog -- npm run dev"}}
}

func runLocal(ctx context.Context, in *command.Invocation) error {
	overrides, err := in.Variables("PORT")
	if err != nil {
		return err
	}
	program, err := exec.LookPath(in.Args[0])
	if err != nil {
		return &display.CodedError{Err: notFoundLocally(in, err), Code: 127}
	}
	ctx, cancel := context.WithCancel(ctx)
	var forwarders sync.WaitGroup
	defer forwarders.Wait()
	defer cancel()
	port := cmp.Or(overrides["PORT"].Reveal(), in.Env("PORT"))
	delete(overrides, "PORT")
	request := api.LocalRequest{Program: format.Excerpt(filepath.Base(in.Args[0]), 40), Env: overrides}
	if number, err := strconv.ParseUint(port, 10, 16); err == nil {
		request.Port = int(number)
	}
	env, err := openTunnels(ctx, in, request, &forwarders)
	if err != nil {
		return err
	}
	describeLocal(in, env)
	cmd := exec.Command(program, in.Args[1:]...)
	cmd.Env = append(os.Environ(), localVariables(in, env.Variables, overrides)...)
	if port != "" {
		cmd.Env = append(cmd.Env, "PORT="+port)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in.Stdin, in.Out.Out, in.Out.Err
	return runToEnd(cmd, display.IsTerminal(in.Stdin))
}

func notFoundLocally(in *command.Invocation, err error) *cluster.Error {
	e := cluster.Invalid("command", "%s was not run", format.OneLine(in.Args[0])).Because("%v", rest.RootCause(err))
	if strings.ContainsAny(in.Args[0], " \t\n|&;<>()$`*?~=") {
		return e.WithHint("run it in a shell: paas local -a " + string(in.App) + " -- sh -c " +
			display.ShellWord(strings.Join(in.Args, " ")))
	}
	return e.WithHint("install it on this machine\nor run it in the app's image: paas run -a " + string(in.App) + " -- " +
		display.ShellWord(in.Args[0]))
}

// openTunnels listens for each tunnel that the server asks for, and returns the variables. The tunnels end with ctx.
func openTunnels(ctx context.Context, in *command.Invocation, request api.LocalRequest, forwarders *sync.WaitGroup) (*api.LocalEnvironment, error) {
	const attempts = 4 // a deployment may add a link between two of them
	for range attempts {
		env, err := in.Client.LocalEnvironment(ctx, in.App, request)
		if err != nil || env.Variables != nil {
			return env, err
		}
		for _, t := range env.Tunnels {
			if t.Local != 0 {
				continue
			}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return nil, cluster.Invalid("port", "cannot listen on a local port").Because("%v", rest.RootCause(err))
			}
			t.Local = l.Addr().(*net.TCPAddr).Port
			request.Tunnels = append(request.Tunnels, t)
			forwarders.Go(func() {
				if err := ForwardConnections(ctx, in, l, mesh.ConnectRequest{App: in.App, Link: t.Link, Port: t.Port}); err != nil {
					in.Out.Warnf("the tunnel to %s has closed: %v", t.To, err)
				}
			})
		}
	}
	return nil, cluster.Conflict("link", "the links of %s keep changing", in.App).WithHint("try again: " + in.RetryLine())
}

// describeLocal says whose data the command will use.
func describeLocal(in *command.Invocation, env *api.LocalEnvironment) {
	if len(env.Tunnels) == 0 {
		in.Out.Notef("Using the variables of %s.\n", in.App)
	} else {
		in.Out.Notef("Using the variables of %s, and its real data:\n", in.App)
	}
	for _, t := range env.Tunnels {
		what := "app"
		if t.Kind != "" {
			what = t.Kind + " database"
		}
		in.Out.Notef("  %s %s at 127.0.0.1:%d\n", what, t.To, t.Local)
	}
	if names := env.Unreachable; len(names) > 0 {
		in.Out.Warnf("%s will not work here: a private host name needs a URL or a port variable for its tunnel; see: paas help local.md",
			strings.Join(names, ", "))
	}
}

// localVariables returns the assignments for the command. It leaves out those of the app's variables that describe its
// container, or that make programs load other code.
func localVariables(in *command.Invocation, variables map[string]string, overrides map[string]cluster.Redacted) (assignments []string) {
	var skipped []string
	for _, key := range slices.Sorted(maps.Keys(variables)) {
		if _, chosen := overrides[key]; !chosen && machineVariableRE().MatchString(key) {
			skipped = append(skipped, key)
			continue
		}
		assignments = append(assignments, key+"="+variables[key])
	}
	if len(skipped) > 0 {
		in.Out.Notef("  Left out, because they configure the machine: %s\n", strings.Join(skipped, ", "))
	}
	return assignments
}

// machineVariableRE matches the variables of a machine, and the well-known ones with which programs load other code.
var machineVariableRE = cluster.Pattern(`(?i)^(PATH|HOME|USER|SHELL|TMPDIR|PWD|COMSPEC|WINDIR|USERPROFILE|LD_(PRELOAD|AUDIT|LIBRARY_PATH)|DYLD_.*|` +
	`BASH_ENV|PROMPT_COMMAND|ZDOTDIR|GIT_(SSH.*|CONFIG.*|EXEC_PATH|ASKPASS)|NODE_(OPTIONS|PATH)|NPM_CONFIG_(NODE_OPTIONS|SCRIPT_SHELL)|` +
	`PYTHON(HOME|PATH|STARTUP)|VIRTUAL_ENV|RUBY(OPT|LIB)|GEM_(HOME|PATH)|BUNDLE_(PATH|GEMFILE)|PERL5(OPT|LIB)|` +
	`JAVA_HOME|JAVA_TOOL_OPTIONS|_JAVA_OPTIONS|JDK_JAVA_OPTIONS)$`)

// runToEnd waits for cmd even after a signal, so that it can use the tunnels while it stops. A terminal sends Ctrl-C to cmd
// itself, and many programs take a second one as an order to quit at once.
func runToEnd(cmd *exec.Cmd, onTerminal bool) error {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		e := cluster.Invalid("command", "%s was not run", format.OneLine(cmd.Path)).Because("%v", rest.RootCause(err))
		return &display.CodedError{Err: e, Code: 126}
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case s := <-signals:
			if s != os.Interrupt || !onTerminal {
				_ = cmd.Process.Signal(s) // it may have ended
			}
		case err := <-ended:
			return exitOf(err)
		}
	}
}

// exitOf returns the status with which a shell would report the result of a command.
func exitOf(err error) error {
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return nil
	case !exited:
		return fmt.Errorf("wait for the command: %w", err)
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return display.ExitStatus(128 + int(status.Signal()))
	}
	return display.ExitStatus(exit.ExitCode())
}
