package command

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cluster"
)

// Verb is one command. It reads like its manual page.
type Verb struct {
	Name    string
	Aliases []string
	Group   string // heading in the root help; "" is listed nowhere
	Args    string // "[NAME]", for the usage line
	Summary string // one line
	About   string // details for the help page
	// Examples are whole command lines.
	Examples []string
	Flags    []cli.Flag
	Takes    Arity
	Needs    needs
	// PassThrough is the position from which the arguments are another program's command line.
	PassThrough passThrough
	Hidden      bool
	// SeveralApps lets --app name more than one: blog,shop.
	SeveralApps bool
	// AllApps lets --all stand for every app and the cluster.
	AllApps bool
	// Projects adds --project, which selects a project in place of an app.
	Projects bool
	// EachApp makes --project run the command once for each app of the project that it accepts. It needs Projects.
	EachApp func(*api.AppInfo) bool
	// NumberFirst means that the first argument begins with a digit, so a name before it is the app.
	NumberFirst bool
	// OwnSignals leaves Ctrl-C to Run.
	OwnSignals bool
	// Changes prints the selected app and context before Run begins.
	Changes bool
	Run     func(ctx context.Context, in *Invocation) error
	Verbs   []*Verb // sub-commands
	Parent  *Verb
}

// Arity is the range of positional arguments that a verb takes. The zero value allows none; a Max of -1 means no limit.
type Arity struct{ Min, Max int }

var (
	One        = Arity{Min: 1, Max: 1}
	UpToOne    = Arity{Min: 0, Max: 1}
	OneOrMore  = Arity{Min: 1, Max: -1}
	ZeroOrMore = Arity{Min: 0, Max: -1}
)

// passThrough is the position at which another program's command line begins.
type passThrough uint8

const (
	NoPassThrough passThrough = iota
	FromFirstArg              // with the first positional argument
	FromSecondArg             // with the second
)

// begins reports whether the next positional argument, after n others, is the
// other program's.
func (h passThrough) begins(n int) bool { return h != NoPassThrough && n >= int(h-FromFirstArg) }

// needs lists the prerequisites of a verb.
type needs uint8

const (
	NeedsNothing needs = iota // works without any server
	NeedsServer               // a context
	NeedsApp                  // a context and an app
)

// Path is the verb's whole name: "apps create".
func (v *Verb) Path() string {
	if v.Parent == nil || v.Parent.Parent == nil {
		return v.Name
	}
	return v.Parent.Path() + " " + v.Name
}

// sub returns the sub-command called name, or nil.
func (v *Verb) sub(name string) *Verb {
	for _, s := range v.Verbs {
		if s.Name == name {
			return s
		}
		if slices.Contains(s.Aliases, name) {
			return s
		}
	}
	return nil
}

// nearestSub is the sub-command that a mistyped word may mean; "" if none is near.
func (v *Verb) nearestSub(word string) string {
	var names []string
	for _, s := range v.Verbs {
		if !s.Hidden {
			names = append(names, s.Name)
		}
	}
	return Nearest(word, names)
}

// Nearest is the name that a mistyped word may mean; "" if none is near. Short names have to share
// all letters but one with it: "docs" is not meant as "down". Of up to three letters all have to be in the
// longer word: "foo" is not meant as "for".
func Nearest(word string, names []string) string {
	for _, name := range cluster.Nearest(word, names) {
		longer, both := max(len(word), len(name)), shared(word, name)
		if longer > 5 || strings.HasPrefix(name, word) || both >= longer-1 && (longer > 3 || both == min(len(word), len(name))) {
			return name
		}
	}
	return ""
}

// shared counts the letters that two words have in common.
func shared(a, b string) (n int) {
	for _, r := range a {
		if i := strings.IndexRune(b, r); i >= 0 {
			b, n = b[:i]+b[i+utf8.RuneLen(r):], n+1
		}
	}
	return n
}

// argument returns the name of argument n in the usage line, from 0 on.
func (v *Verb) argument(n int) string {
	words := strings.FieldsFunc(v.Args, func(r rune) bool { return strings.ContainsRune(" []|.", r) })
	if n < len(words) {
		return words[n]
	}
	return "an argument"
}

// AllFlags are the verb's own flags and those that it shares with others.
func (v *Verb) AllFlags() []cli.Flag {
	flags := append([]cli.Flag{}, v.Flags...)
	if v.Needs >= NeedsApp {
		flags = append(flags, AppFlags()...)
	}
	if v.Projects {
		flags = append(flags, v.projectFlag())
	}
	if v.Needs >= NeedsServer {
		flags = append(flags, ServerFlags()...)
	}
	return append(flags, BaseFlags()...)
}

// Command is the verb as urfave/cli wants it.
func (v *Verb) Command(run func(context.Context, *Verb, *cli.Context) error) *cli.Command {
	c := &cli.Command{Name: v.Name, Aliases: v.Aliases, Usage: v.Summary, ArgsUsage: v.Args, Description: v.About,
		Category: v.Group, Hidden: v.Hidden, Flags: v.AllFlags(), HideHelp: true,
		Action:       func(c *cli.Context) error { return run(c.Context, v, c) },
		OnUsageError: func(_ *cli.Context, err error, _ bool) error { return badFlag(v, err) },
	}
	for _, s := range v.Verbs {
		c.Subcommands = append(c.Subcommands, s.Command(run))
	}
	return c
}

// Alias adds a hidden command to v that does the same as the command at path. It keeps an earlier spelling working.
func (v *Verb) Alias(name string, path ...string) {
	target := v
	for _, word := range path {
		target = target.sub(word)
	}
	alias := *target
	alias.Name, alias.Aliases, alias.Hidden = name, nil, true
	v.Verbs = append(v.Verbs, &alias)
}

// Adopt sets the parents of all verbs below v. A verb with sub-commands and no function of its own runs its "list" or
// "show".
func (v *Verb) Adopt() *Verb {
	for _, s := range v.Verbs {
		s.Parent = v
		s.Adopt()
		if v.Run == nil && s.Takes.Min == 0 && (s.Name == "list" || s.Name == "show") {
			v.Needs, v.Projects, v.EachApp, v.Run = s.Needs, s.Projects, s.EachApp, s.Run
			if v.Flags == nil {
				v.Flags = s.Flags
			}
		}
	}
	return v
}

// BaseFlags returns the flags of every command.
func BaseFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "json", Usage: "print JSON (NDJSON for streams)", EnvVars: nil},
		&cli.StringFlag{Name: "color", Usage: "`WHEN`: use color: auto, always or never", Value: "auto"},
		&cli.BoolFlag{Name: "quiet", Aliases: []string{"q"}, Usage: "hide headers, hints and progress"},
		&cli.BoolFlag{Name: "no-input", Usage: "never prompt, as in a script"},
		&cli.BoolFlag{Name: "help", Aliases: []string{"h"}, Usage: "show this help"},
	}
}

// ServerFlags returns the flags of commands that need a server.
func ServerFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "context", Aliases: []string{"c"},
			Usage: "`NAME`: context (cluster and credentials) to use (PAAS_CONTEXT)"},
	}
}

// AppFlags returns the flags that select an app.
func AppFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "app", Aliases: []string{"a"},
			Usage: "`NAME`: app to use; defaults to PAAS_APP, paas.toml or the git remote"},
		&cli.StringFlag{Name: "remote", Aliases: []string{"r"}, Usage: "`NAME`: git remote of the app to use"},
	}
}

// WaitFlags returns own plus the flags of commands that follow a long operation.
func WaitFlags(own ...cli.Flag) []cli.Flag {
	return append(own,
		&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "return without waiting for completion"},
		&cli.DurationFlag{Name: "timeout",
			Usage: "`DURATION`: stop waiting after this time, such as 5m (exit 8); a rollout continues, but a build or " +
				"a data copy is cancelled"},
		&cli.StringFlag{Name: "progress", Usage: "`FORMAT`: progress output: auto, tty, plain or json (PAAS_PROGRESS)", Value: "auto"},
		VerboseFlag(),
	)
}

// VerboseFlag returns the flag that shows all details of builds and rollouts.
func VerboseFlag() cli.Flag {
	return &cli.BoolFlag{Name: "verbose", Usage: "show the whole build log and the states of replicas"}
}

// YesFlag returns the flag that skips a confirmation.
func YesFlag() cli.Flag {
	return &cli.BoolFlag{Name: "yes", Aliases: []string{"y"}, Usage: "skip the confirmation prompt"}
}

// Headings of the root help.
const (
	GroupStart   = "Deploy"
	GroupLook    = "Inspect"
	GroupChange  = "Manage"
	GroupOperate = "Cluster"
	GroupRun     = "Servers"
	GroupSelf    = "CLI"
)

// groups is the order of the headings.
var groups = []string{GroupStart, GroupLook, GroupChange, GroupOperate, GroupRun, GroupSelf}
