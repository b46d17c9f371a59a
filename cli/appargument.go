package cli

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

// People who come from other tools name the app without a flag: "ps blog".

// takesApp reports whether --app names the one app that v is about.
func (v *verb) takesApp() bool {
	f := flagTable(v.allFlags())["app"]
	_, one := f.(*cli.StringFlag)
	return one
}

// readApp takes an argument as the app where it can be nothing else: the only one of a command
// that takes none, and the first of one too many for a command that only looks.
func readApp(a parsedLine) parsedLine {
	most := a.verb.takes.max
	if a.verb.numberFirst && len(a.args) == most {
		most--
	}
	if a.verb.run == nil || most < 0 || len(a.args) != most+1 || !a.verb.takesApp() || a.switchBefore(a.args[0]) != "" || cluster.AppName(a.args[0]).Validate() != nil {
		return a
	}
	if most > 0 && (a.verb.changes || a.verb.needs < needsApp || a.names("app") || a.names("remote")) {
		return a
	}
	if a.stray != "" && a.verb.nearestSub(a.stray) != "" { // a command, mistyped
		return a
	}
	a.appArg, a.stray = a.args[0], ""
	a.args, a.flags = a.args[1:], append(slices.Clone(a.flags), "--app="+a.appArg)
	return a
}

// names reports whether the line has the flag called name.
func (a parsedLine) names(name string) bool {
	return slices.ContainsFunc(a.flags, func(f string) bool { return strings.HasPrefix(f, "--"+name+"=") })
}

// onlyApp makes one --app of several: a list for commands that take one. All others are refused
// two apps, since either could be meant.
func onlyApp(a parsedLine) (parsedLine, error) {
	if !a.verb.takesApp() {
		return a, nil
	}
	for _, name := range []string{"app", "remote"} {
		prefix := "--" + name + "="
		var values, flags []string
		at := -1 // where the first of them stands
		for _, f := range a.flags {
			value, ok := strings.CutPrefix(f, prefix)
			if ok && !slices.Contains(values, value) {
				values = append(values, value)
			}
			if ok && at < 0 {
				at = len(flags)
			}
			if !ok || at == len(flags) {
				flags = append(flags, f)
			}
		}
		switch {
		case at < 0:
			continue
		case len(values) > 1 && (name == "remote" || !a.verb.severalApps):
			return a, cluster.Invalid("app", "two apps are named: %s and %s", display.OneLine(values[0]), display.OneLine(values[1])).
				Because("paas %s is about one", a.verb.path()).WithHint("name one of them: --" + name + " " + display.ShellWord(values[0]))
		}
		flags[at], a.flags = prefix+strings.Join(values, ","), flags
	}
	return a, nil
}

// appLine is the line of a command whose first argument is meant as the app, as it has to be written.
func appLine(v *verb, args []string) string {
	line := "paas " + v.path() + " -a " + args[0]
	if v.belongs != noHandover && len(args) > 1 {
		line += " --"
	}
	for _, word := range args[1:] {
		line += " " + display.ShellWord(word)
	}
	return line
}

// argumentApp is the app that the first argument names, "" if there is none of that name, or if the
// command could not do without the argument.
func (in *invocation) argumentApp(ctx context.Context) cluster.AppName {
	if len(in.args) <= in.verb.takes.min || in.client == nil || !in.verb.takesApp() {
		return ""
	}
	app := cluster.AppName(in.args[0])
	if app.Validate() != nil || app == in.app {
		return ""
	}
	if _, err := in.client.App(ctx, app); err != nil {
		return ""
	}
	return app
}

// shiftApp takes the first argument as the app, if there is one of that name.
func (in *invocation) shiftApp(ctx context.Context) bool {
	app := in.argumentApp(ctx)
	if app == "" {
		return false
	}
	in.app, in.source, in.args = app, "argument", in.args[1:]
	return true
}

// hintApp adds to an error what an argument may have been meant as: an app, or a sub-command if it
// was taken as an app that there is not.
func (in *invocation) hintApp(ctx context.Context, err error) error {
	var e *cluster.Error
	var told *display.CodedError // whose exit code has to stay
	if errors.As(err, &told) || !errors.As(err, &e) || e.Kind != cluster.KindInvalid && e.Kind != cluster.KindNotFound {
		return err
	}
	if e.Code == "app" && in.line.appArg != "" && len(in.verb.verbs) > 0 {
		return display.AsError(in.notACommand(parsedLine{verb: in.verb, stray: in.line.appArg})).Because("no app has that name, either")
	}
	if in.verb.needs < needsApp || in.source == "--app" || strings.Contains(e.Hint, "-a ") {
		return err
	}
	app := in.argumentApp(ctx)
	if app == "" {
		return err
	}
	hint := "an app is named by a flag: -a " + string(app) // the rest of the line may hold secrets
	if len(in.args) == 1 {
		hint = "if the app is meant: " + appLine(in.verb, in.args)
	}
	if e.Hint != "" {
		hint = e.Hint + "\n" + hint
	}
	return e.WithHint(hint)
}
