package command

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// Users of other tools pass the app as an argument: "ps blog".

// takesApp reports whether --app names the one app that v is about.
func (v *Verb) takesApp() bool {
	f := FlagTable(v.AllFlags())["app"]
	_, one := f.(*cli.StringFlag)
	return one
}

// readApp treats an argument as the app if it can mean nothing else: the only argument of a command that takes none, or
// the first argument of a read-only command that got one too many.
func readApp(a ParsedLine) ParsedLine {
	most := a.Verb.Takes.Max
	if a.Verb.NumberFirst && len(a.Args) == most {
		most--
	}
	if a.Verb.Run == nil || most < 0 || len(a.Args) != most+1 || !a.Verb.takesApp() || a.switchBefore(a.Args[0]) != "" ||
		cluster.AppName(a.Args[0]).Validate() != nil {
		return a
	}
	if most > 0 && (a.Verb.Changes || a.Verb.Needs < NeedsApp || a.names("app") || a.names("remote")) {
		return a
	}
	if a.Stray != "" && a.Verb.nearestSub(a.Stray) != "" { // a mistyped sub-command
		return a
	}
	a.appArg, a.Stray = a.Args[0], ""
	a.Args, a.Flags = a.Args[1:], append(slices.Clone(a.Flags), "--app="+a.appArg)
	return a
}

// names reports whether the line has the flag called name.
func (a ParsedLine) names(name string) bool {
	return slices.ContainsFunc(a.Flags, func(f string) bool { return strings.HasPrefix(f, "--"+name+"=") })
}

// onlyApp merges repeated --app flags into one list. It returns an error if a command that takes a single app gets two.
func onlyApp(a ParsedLine) (ParsedLine, error) {
	if !a.Verb.takesApp() {
		return a, nil
	}
	for _, name := range []string{"app", "remote"} {
		prefix := "--" + name + "="
		var values, flags []string
		at := -1 // index of the first occurrence
		for _, f := range a.Flags {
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
		case len(values) > 1 && (name == "remote" || !a.Verb.SeveralApps):
			return a, cluster.Invalid("app", "two apps specified: %s and %s", format.OneLine(values[0]),
				format.OneLine(values[1])).
				Because("paas %s accepts only one app", a.Verb.Path()).
				WithHint("specify only one: --" + name + " " + display.ShellWord(values[0]))
		}
		flags[at], a.Flags = prefix+strings.Join(values, ","), flags
	}
	return a, nil
}

// appLine returns the corrected command line for args whose first element is meant as the app.
func appLine(v *Verb, args []string) string {
	line := "paas " + v.Path() + " -a " + args[0]
	if v.PassThrough != NoPassThrough && len(args) > 1 {
		line += " --"
	}
	for _, word := range args[1:] {
		line += " " + display.ShellWord(word)
	}
	return line
}

// argumentApp returns the app that the first argument names. It returns "" if no such app exists or the command
// requires the argument.
func (in *Invocation) argumentApp(ctx context.Context) cluster.AppName {
	if len(in.Args) <= in.Verb.Takes.Min || in.Client == nil || !in.Verb.takesApp() {
		return ""
	}
	app := cluster.AppName(in.Args[0])
	if app.Validate() != nil || app == in.App {
		return ""
	}
	if _, err := in.Client.App(ctx, app); err != nil {
		return ""
	}
	return app
}

// ShiftApp consumes the first argument as the app if such an app exists, and reports whether it did.
func (in *Invocation) ShiftApp(ctx context.Context) bool {
	app := in.argumentApp(ctx)
	if app == "" {
		return false
	}
	in.App, in.Source, in.Args = app, "argument", in.Args[1:]
	return true
}

// hintApp adds a hint to err if an argument may have been meant as an app, or if an unknown app may have been meant as
// a sub-command.
func (in *Invocation) hintApp(ctx context.Context, err error) error {
	var e *cluster.Error
	var told *display.CodedError // its exit code must be preserved
	if errors.As(err, &told) || !errors.As(err, &e) || e.Kind != cluster.KindInvalid && e.Kind != cluster.KindNotFound {
		return err
	}
	if e.Code == "app" && in.line.appArg != "" && len(in.Verb.Verbs) > 0 {
		unknown := in.notACommand(ParsedLine{Verb: in.Verb, Stray: in.line.appArg})
		return display.AsError(in.withEquivalent(unknown, append(slices.Clone(in.line.Path), in.line.appArg))).
			Because("it is not the name of an app either")
	}
	if in.Verb.Needs < NeedsApp || in.Source == "--app" {
		return err
	}
	app := in.argumentApp(ctx)
	if app == "" || selectsApp(e.AllFixes(), app) {
		return err
	}
	fix := SelectApp(app) // the rest of the line may hold secrets
	if len(in.Args) == 1 {
		fix = cluster.NewFix("if you meant the app", "%s", appLine(in.Verb, in.Args))
	}
	return e.WithFixes(append(e.AllFixes(), fix)...)
}

// SelectApp returns the fix for an app that was passed as an argument.
func SelectApp(app cluster.AppName) cluster.Fix {
	return cluster.FlagFix("to select an app, use", "app="+string(app))
}

// selectsApp reports whether one of the fixes already selects app.
func selectsApp(fixes cluster.Fixes, app cluster.AppName) bool {
	return fixes.OfferFlag("app") || slices.ContainsFunc(fixes, func(f cluster.Fix) bool { return f.Line().App == app })
}
