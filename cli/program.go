package cli

import (
	"context"
	"errors"
	"flag"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

// program is the world that one invocation runs in.
type program struct {
	stdin io.Reader
	out   *display.Output
	env   func(string) string
	root  *verb
	// version is the version of the running program.
	version string
	// completionTimeout replaces completionTime in tests.
	completionTimeout time.Duration
}

// run finds the command in words and runs it.
func (p *program) run(ctx context.Context, words []string) error {
	// What goes wrong before the flags are read is told as the flags ask for.
	head := words
	if i := slices.Index(words, "--"); i >= 0 {
		head = words[:i]
	}
	p.out.JSON = slices.Contains(head, "--json") || p.env("PAAS_OUTPUT") == "json"
	words, ours := withoutColon(p.root, words)
	a, err := arrange(p.root, words)
	if err == nil {
		a, err = onlyApp(readApp(a))
	}
	if a.stray != "" {
		return p.notACommand(a)
	}
	if asksHelp(a, words) {
		return p.help(a)
	}
	if err != nil {
		return err
	}
	if ours != "" && p.out.ErrTTY {
		p.out.Notef("%s\n", p.out.ErrStyle.Dim("read as: paas "+ours))
	}
	if a.verb == p.root && slices.Contains(a.flags, "--version") {
		a = parsedLine{verb: p.root.sub("version"), path: []string{"version"}}
	}
	if a.verb.run == nil {
		return p.help(a)
	}
	if err := checkArity(a); err != nil {
		return err
	}
	return p.dispatch(ctx, a)
}

// dispatch hands the line to urfave/cli, which reads the flags' values.
func (p *program) dispatch(ctx context.Context, a parsedLine) error {
	var failure error
	run := func(ctx context.Context, _ *verb, c *cli.Context) error {
		failure = p.invoke(ctx, a, c)
		return nil
	}
	app := &cli.App{Name: "paas", Writer: io.Discard, ErrWriter: io.Discard, HideHelp: true, HideVersion: true, DisableSliceFlagSeparator: true, // see StringSlice
		ExitErrHandler: func(*cli.Context, error) {}}
	if top := p.root.sub(a.path[0]); top != nil { // the only one that the line needs
		app.Commands = []*cli.Command{top.command(run)}
	}
	if err := app.RunContext(ctx, append([]string{"paas"}, a.line()...)); err != nil {
		return err
	}
	return failure
}

// invoke runs one command.
func (p *program) invoke(ctx context.Context, a parsedLine, c *cli.Context) error {
	v := a.verb
	if err := display.ParseColor(c.String("color")); err != nil {
		return err
	}
	o := *p.out
	o.JSON = o.JSON || c.Bool("json")
	o.Quiet = c.Bool("quiet")
	o.Paint(p.env, c.String("color"))
	p.out = &o // errors are told in the same way
	if !v.ownSignals {
		var stop func()
		ctx, stop = p.interruptible(ctx)
		defer stop()
	}
	in := &invocation{program: p, Context: c, verb: v, line: a, args: c.Args().Slice()}
	if err := in.checkWait(); err != nil {
		return err
	}
	if err := in.prepare(ctx); err != nil {
		return in.explain(in.target, err)
	}
	err := v.run(ctx, in)
	if err == nil {
		err = in.aged()
	}
	err = in.explain(in.target, in.hintApp(ctx, err))
	var told *display.CodedError
	var quiet display.ExitStatus
	if isDone(ctx, err) && err != nil && !errors.As(err, &told) && !errors.As(err, &quiet) {
		return in.unanswered()
	}
	return err
}

// unanswered is Ctrl-C before a server said what became of a request.
func (in *invocation) unanswered() error {
	hint := ""
	if in.app != "" {
		hint = "see what became of it: paas status -a " + string(in.app)
	}
	return display.Interrupted("interrupted before there was an answer", hint)
}

// checkArity refuses too few and too many arguments.
func checkArity(a parsedLine) error {
	n, takes := len(a.args), a.verb.takes
	usage := strings.TrimSpace("paas " + a.verb.path() + " " + a.verb.args)
	such := ""
	if len(a.verb.examples) > 0 {
		such = "\nsuch as: " + a.verb.examples[0]
	}
	own := a.args
	if a.verb.belongs != noHandover { // another program may want empty ones
		own = a.args[:min(n, takes.min)]
	}
	empty := slices.Index(own, "")
	switch {
	case n < takes.min:
		return cluster.Invalid("arguments", "paas %s: an argument is missing", a.verb.path()).WithHint("usage: " + usage + such)
	case empty >= 0: // a script's empty variable, and not "the usual one"
		return cluster.Invalid("arguments", "paas %s: %s is empty", a.verb.path(), a.verb.argument(empty)).
			Because("that is what a shell variable leaves that is not set").WithHint("usage: " + usage)
	case takes.max >= 0 && n > takes.max:
		if flag := a.switchBefore(a.args[takes.max]); flag != "" {
			return cluster.Invalid("arguments", "paas %s: --%s takes its yes or no with a =", a.verb.path(), flag).WithHint("write it like: --" + flag + "=false")
		}
		return cluster.Invalid("arguments", "paas %s: too many arguments", a.verb.path()).
			Because("%q is one more than it takes", a.args[takes.max]).WithHint("usage: " + usage + appFlagHint(a))
	}
	return nil
}

// switchBefore is the last flag of a line that is on or off, if word says which: "--sticky no".
func (a parsedLine) switchBefore(word string) string {
	if !slices.Contains([]string{"yes", "no", "on", "off", "true", "false"}, strings.ToLower(word)) {
		return ""
	}
	for _, flag := range slices.Backward(a.flags) {
		if !strings.Contains(flag, "=") {
			return strings.TrimPrefix(flag, "--")
		}
	}
	return ""
}

// appFlagHint is for those who give the app as an argument, as other tools want it.
func appFlagHint(a parsedLine) string {
	if a.verb.needs < needsApp || a.verb.takes.max == 0 || cluster.AppName(a.args[0]).Validate() != nil {
		return ""
	}
	if len(a.args) > a.verb.takes.max+1 || a.names("app") {
		return "\nan app is named by a flag: -a APP"
	}
	return "\nan app is named by a flag: " + appLine(a.verb, a.args)
}

// notACommand says what the first word that is no command may have meant.
func (p *program) notACommand(a parsedLine) error {
	word, prefix := a.stray, "paas"
	if a.verb != p.root {
		prefix += " " + a.verb.path()
	}
	e := cluster.Invalid("command", "no command %q", strings.TrimSpace(strings.TrimPrefix(prefix+" "+word, "paas ")))
	if ours := p.otherCommand(a); ours != "" {
		return e.WithHint("did you mean: paas " + ours)
	}
	noun, _, _ := strings.Cut(word, ":")
	if topic := topicNames[noun]; topic != "" && a.verb == p.root {
		return e.WithHint("see: paas help " + topic)
	}
	if near := a.verb.nearestSub(word); near != "" {
		return e.WithHint("did you mean: paas " + p.withSub(strings.TrimPrefix(prefix+" "+near, "paas "), a.next()))
	}
	return e.WithHint("see: " + prefix + " --help")
}

// isDone reports whether err is only ctx's end.
func isDone(ctx context.Context, err error) bool {
	return ctx.Err() != nil && (err == nil || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded))
}

// invocationOf is an invocation of another line, as far as it is typed.
func (p *program) invocationOf(a parsedLine) (*invocation, error) {
	set := flag.NewFlagSet("paas", flag.ContinueOnError)
	for _, f := range a.verb.allFlags() {
		if err := f.Apply(set); err != nil {
			return nil, err
		}
	}
	if err := set.Parse(a.flags); err != nil {
		return nil, err
	}
	return &invocation{program: p, Context: cli.NewContext(&cli.App{}, set, nil), verb: a.verb, line: a, args: a.args}, nil
}
