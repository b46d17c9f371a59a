package command

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cluster"
)

// ParsedLine is a command line in the one order that urfave/cli understands: the
// command, its flags, "--", its arguments.
type ParsedLine struct {
	Verb *Verb
	Path []string
	// Flags are "--name=value", each under its first name.
	Flags []string
	Args  []string
	// Stray is the word where a sub-command was expected and none has that name.
	Stray string
	// bare is set if another program's command line began without "--".
	bare bool
	// dashesFirst is set if "--" came before the first argument.
	dashesFirst bool
	// appArg is the argument that was taken as the app.
	appArg string
}

// Line returns the arguments for urfave/cli, without the program's name.
func (a ParsedLine) Line() []string {
	return slices.Concat(a.Path, a.Flags, []string{"--"}, a.Args)
}

// Arrange finds the command in words and sorts the rest into flags and
// arguments. Flags may stand anywhere, also before the command; "--" ends them.
// For commands that carry another program's command line, flags end where that
// begins.
func Arrange(root *Verb, words []string) (ParsedLine, error) {
	v, path, rest, stray := Resolve(root, words)
	if v.Run != nil && v.Takes.Max != 0 { // the word is its own argument
		stray = ""
	}
	a := ParsedLine{Verb: v, Path: path, Stray: stray}
	table := FlagTable(v.AllFlags())
	for len(rest) > 0 {
		word := rest[0]
		switch {
		case word == "--":
			a.dashesFirst = len(a.Args) == 0
			a.Args = append(a.Args, rest[1:]...)
			return onlyApp(a)
		case v.PassThrough.begins(len(a.Args)) && !IsFlag(word):
			a.Args, a.bare = append(a.Args, rest...), true
			return onlyApp(a)
		case !IsFlag(word):
			a.Args = append(a.Args, word)
			rest = rest[1:]
		default:
			flags, left, err := takeFlag(v, table, rest)
			if err != nil {
				return a, err
			}
			a.Flags, rest = append(a.Flags, flags...), left
		}
	}
	return onlyApp(a)
}

// IsFlag reports whether word is a flag. "-" alone and negative numbers are arguments.
func IsFlag(word string) bool {
	return len(word) > 1 && word[0] == '-' && (word[1] < '0' || word[1] > '9')
}

// Resolve walks from root down to the command that words name, and returns words
// without its name, and the word that no sub-command has as its name. Values of
// flags in between are not mistaken for commands.
func Resolve(root *Verb, words []string) (v *Verb, path, rest []string, stray string) {
	v = root
	shared := slices.Concat(AppFlags(), ServerFlags(), BaseFlags())
	table := FlagTable(shared)
	for i := 0; i < len(words); i++ {
		word := words[i]
		if word == "--" || len(v.Verbs) == 0 {
			return v, path, append(rest, words[i:]...), ""
		}
		if !IsFlag(word) {
			s := v.sub(word)
			if s == nil {
				return v, path, append(rest, words[i:]...), word
			}
			v, path, table = s, append(path, s.Name), FlagTable(slices.Concat(shared, s.AllFlags()))
			continue
		}
		rest = append(rest, word)
		if f := table[strings.TrimLeft(word, "-")]; f != nil && TakesValue(f) && i+1 < len(words) {
			i++
			rest = append(rest, words[i])
		}
	}
	return v, path, rest, ""
}

// takeFlag reads the flag at the start of words, with its value, or several
// short ones written together ("-fn50").
func takeFlag(v *Verb, table map[string]cli.Flag, words []string) (flags, rest []string, err error) {
	word, rest := words[0], words[1:]
	if long, ok := strings.CutPrefix(word, "--"); ok {
		name, value, has := strings.Cut(long, "=")
		f := table[name]
		if f == nil || len(name) < 2 {
			return nil, nil, unknownFlag(v, "--"+name)
		}
		return finishFlag(f, "--"+name, value, has, rest)
	}
	for cluster := word[1:]; cluster != ""; {
		name := cluster[:1]
		f := table[name]
		if f == nil {
			return nil, nil, unknownFlag(v, word)
		}
		cluster = cluster[1:]
		value, has := strings.TrimPrefix(cluster, "="), cluster != "" && (TakesValue(f) || cluster[0] == '=')
		if has {
			cluster = ""
		}
		var one []string
		if one, rest, err = finishFlag(f, "-"+name, value, has, rest); err != nil {
			return nil, nil, err
		}
		flags = append(flags, one...)
	}
	return flags, rest, nil
}

// finishFlag writes a flag in its one form, taking its value from the next word
// if it needs one.
func finishFlag(f cli.Flag, shown, value string, has bool, rest []string) (flags, left []string, err error) {
	name := "--" + f.Names()[0]
	switch {
	case !has && !TakesValue(f):
		return []string{name}, rest, nil
	case !has && (len(rest) == 0 || rest[0] == "--"):
		return nil, nil, cluster.Invalid("flag", "flag %s needs a value", shown)
	case !has:
		value, rest = rest[0], rest[1:]
	}
	if value == "" && !MeansNone(f) {
		return nil, nil, cluster.Invalid("flag", "the value of %s is empty", shown).
			Because("a shell variable may be unset").
			WithHint("provide a value, or omit the flag")
	}
	return []string{name + "=" + value}, rest, nil
}

// MeansNone reports whether f accepts an empty value, which its usage then documents.
func MeansNone(f cli.Flag) bool {
	d, ok := f.(cli.DocGenerationFlag)
	return ok && (strings.Contains(d.GetUsage(), "''") || strings.Contains(d.GetUsage(), `""`))
}

// FlagTable indexes flags by all their names. The first flag with a name wins.
func FlagTable(flags []cli.Flag) map[string]cli.Flag {
	table := map[string]cli.Flag{}
	for _, f := range flags {
		for _, name := range f.Names() {
			if table[name] == nil {
				table[name] = f
			}
		}
	}
	return table
}

// TakesValue reports whether f needs a value.
func TakesValue(f cli.Flag) bool {
	d, ok := f.(cli.DocGenerationFlag)
	return ok && d.TakesValue()
}

// unknownFlag returns the error for an unknown flag, and suggests similar flags of v.
func unknownFlag(v *Verb, word string) error {
	var names []string
	for _, f := range v.AllFlags() {
		for _, n := range f.Names() {
			if len(n) > 1 {
				names = append(names, n)
			}
		}
	}
	what := "paas " + v.Path()
	if v.Parent == nil {
		what = "paas"
	}
	e := cluster.Invalid("flag", "%s has no flag %s", what, word)
	if ours := OtherFlags[v.Path()][word]; ours != "" {
		return e.WithHint("did you mean: " + ours)
	}
	if isProjectFlag(word) && v.Needs == NeedsApp && !v.Projects {
		return e.Because("it works on one app, not on a project").WithHint("select the app with: -a NAME")
	}
	// "-app" is meant as "--app".
	if len(word) == 2 { // one letter is near to everything
		return e.WithHint("see: " + what + " --help")
	}
	if near := Nearest(strings.TrimLeft(word, "-"), names); near != "" {
		return e.WithHint("did you mean: --" + near)
	}
	return e.WithHint("see: " + what + " --help")
}

// DurationHint is the hint for every invalid duration.
const DurationHint = "use a value such as 5m or 300s"

// badFlag returns the error for a value that urfave/cli could not parse.
func badFlag(v *Verb, err error) error {
	e := cluster.Invalid("flag", "paas %s: invalid flag value", v.Path())
	_, rest, _ := strings.Cut(err.Error(), " for flag -")
	name, _, _ := strings.Cut(rest, ":")
	for _, f := range v.AllFlags() {
		if !slices.Contains(f.Names(), name) {
			continue
		}
		switch f.(type) {
		case *cli.DurationFlag:
			return cluster.Invalid("flag", "--%s needs a number with a unit: s, m or h", name).WithHint(DurationHint)
		case *cli.IntFlag:
			return e.Because("--%s needs an integer without a unit", name).WithHint("for example: --" + name + " 10")
		}
	}
	return e.Because("%s", err).WithHint("see: paas " + v.Path() + " --help")
}
