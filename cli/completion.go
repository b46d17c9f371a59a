package cli

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/manual"
	"paas/cluster"
	"paas/project/templates"
	"paas/services"
)

// shells are the scripts that make a shell ask "paas __complete". What it answers
// is only ever a list of words: no shell expands it.
var shells = map[string]string{
	"bash": `# bash completion for paas:  source <(paas completion bash)
_paas() {
  mapfile -t COMPREPLY < <(paas __complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _paas paas
`,
	"zsh": `#compdef paas
# zsh completion for paas:  source <(paas completion zsh)
_paas() {
  local -a found
  found=("${(@f)$(paas __complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  compadd -- "${(@)found:#}"
}
compdef _paas paas
`,
	"fish": `# fish completion for paas:  paas completion fish | source
complete -c paas -f -a '(paas __complete -- (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)'
`,
}

func completionVerb() *command.Verb {
	return &command.Verb{Name: "completion", Group: command.GroupSelf, Summary: "print a shell completion script",
		Args: "bash|zsh|fish", Takes: command.One,
		Examples: []string{"source <(paas completion bash)", "paas completion fish > ~/.config/fish/completions/paas.fish"},
		Run: func(_ context.Context, in *command.Invocation) error {
			script, ok := shells[in.Arg(0)]
			if !ok {
				return cluster.Invalid("shell", "unsupported shell %q", in.Arg(0)).WithHint("use: bash, zsh or fish")
			}
			in.Out.Printf("%s", script)
			return nil
		}}
}

func completeVerb() *command.Verb {
	return &command.Verb{Name: "__complete", Hidden: true, Summary: "list completion candidates", Args: "-- WORD...",
		Takes: command.ZeroOrMore, PassThrough: command.FromFirstArg,
		Run: func(ctx context.Context, in *command.Invocation) error {
			ctx, cancel := context.WithTimeout(ctx, cmp.Or(in.CompletionTimeout, completionTime))
			defer cancel()
			words := in.Args
			if len(words) == 0 {
				words = []string{""}
			}
			last := words[len(words)-1]
			for _, w := range candidates(ctx, in, words[:len(words)-1]) {
				if command.IsFlag(w) && last == "" {
					continue // flags are many; who wants one begins it
				}
				if strings.HasPrefix(w, last) && w == display.PlainText(w) {
					in.Out.Printf("%s\n", w)
				}
			}
			return nil
		}}
}

// completionTime is how long a person waits for a tab.
const completionTime = 300 * time.Millisecond

// candidates are the words that may follow words. Failures offer nothing.
func candidates(ctx context.Context, in *command.Invocation, words []string) []string {
	a, err := command.Arrange(in.Root, words)
	if err != nil { // most likely a flag that waits for its value
		last := words[len(words)-1]
		before, err := command.Arrange(in.Root, words[:len(words)-1]) // it may name the app
		if err != nil {
			return nil
		}
		if f := command.FlagTable(before.Verb.AllFlags())[strings.TrimLeft(last, "-")]; f != nil && command.TakesValue(f) {
			other, err := in.InvocationOf(before)
			if err != nil {
				return nil
			}
			return namesOfKind(ctx, other, f.Names()[0])
		}
		return nil
	}
	var out []string
	for _, s := range a.Verb.Verbs {
		if !s.Hidden && len(a.Args) == 0 {
			out = append(out, s.Name)
		}
	}
	for _, f := range a.Verb.AllFlags() {
		if v, ok := f.(cli.VisibleFlag); !ok || v.IsVisible() {
			out = append(out, "--"+f.Names()[0])
		}
	}
	if kind := argumentKind(a); kind != "" {
		if other, err := in.InvocationOf(a); err == nil {
			out = append(out, namesOfKind(ctx, other, kind)...)
		}
	}
	return out
}

// argumentKind returns what the next argument of a line names, or "".
func argumentKind(a command.ParsedLine) string {
	path := a.Verb.Path()
	switch {
	case !strings.HasPrefix(path, "databases "):
		return positional[path]
	case len(a.Args) > 0 || a.Verb.Takes.Max == 0:
		return ""
	case a.Verb.Name == "create":
		return "database kind"
	}
	return "database"
}

// positional says what the arguments of a command name.
var positional = map[string]string{
	"apps info": "app", "apps destroy": "app", "git remote": "app", "git clone": "app", "context use": "context",
	"context remove": "context",
	"config get":     "key", "config unset": "key", "domains remove": "host",
	"volumes backup": "volume", "volumes restore": "volume", "volumes clone": "volume", "volumes move": "volume",
	"volumes import": "volume", "volumes export": "volume",
	"volumes info": "volume", "volumes attach": "volume", "volumes detach": "volume", "volumes destroy": "volume",
	"volumes accept-loss": "volume", "releases info": "release", "releases output": "release", "rollback": "release",
	"ps stop": "process", "ps start": "process", "scale": "scale", "restart": "process", "cp": "file", "runs stop": "run",
	"jobs cancel": "run", "links add": "app", "links remove": "app",
	"jobs run": "job", "jobs remove": "job", "jobs history": "job", "tasks watch": "task", "tasks cancel": "task",
	"exec": "instance", "completion": "shell", "help": "command", "templates": "template", "link": "app", "unlink": "app",
	"builds log": "build", "builds cancel": "build", "deployments watch": "deployment", "deployments cancel": "deployment",
}

// namesOfKind lists the names of one kind.
func namesOfKind(ctx context.Context, in *command.Invocation, kind string) []string {
	switch kind {
	case "shell":
		return slices.Sorted(maps.Keys(shells))
	case "command":
		out := manual.Topics()
		for _, v := range in.Root.Verbs {
			if !v.Hidden && !slices.Contains(out, v.Name) {
				out = append(out, v.Name)
			}
		}
		return out
	case "database kind":
		return services.Kinds()
	case "template":
		var out []string
		for _, t := range templates.All() {
			out = append(out, t.Name)
		}
		return out
	case "progress":
		return []string{"auto", "tty", "plain", "json"}
	case "color":
		return []string{"auto", "always", "never"}
	case "scope":
		return []string{"read", "deploy", "admin"}
	case "context":
		return in.ContextNames()
	}
	var err error
	if in.Target, err = in.FindTarget(); err != nil {
		return nil
	}
	if in.Client, err = in.Target.Client(in.Version); err != nil {
		return nil
	}
	if kind == "app" || kind == "database" {
		apps, err := in.Client.Apps(ctx)
		if err != nil {
			return nil
		}
		var out []string
		for _, a := range apps {
			if kind == "app" || a.Service != nil {
				out = append(out, string(a.Name))
			}
		}
		return out
	}
	if in.FindApp(ctx) != nil {
		return nil
	}
	return namesInApp(ctx, in, kind)
}

// namesInApp lists names that belong to the app; an error is an empty list.
func namesInApp(ctx context.Context, in *command.Invocation, kind string) (out []string) {
	switch kind {
	case "key":
		if list, err := in.Client.Config(ctx, in.App); err == nil {
			for _, k := range list.Keys {
				out = append(out, k.Key)
			}
		}
	case "volume":
		list, _ := in.Client.Volumes(ctx, in.App)
		for _, v := range list {
			out = append(out, string(v.Name))
		}
	case "host":
		list, _ := in.Client.Domains(ctx, in.App)
		for _, d := range list {
			out = append(out, d.HostPath())
		}
	case "release":
		list, _ := in.Client.Releases(ctx, in.App, 0)
		for _, r := range list {
			out = append(out, r.Version.String())
		}
	case "build":
		list, _ := in.Client.Builds(ctx, in.App)
		for _, b := range list {
			out = append(out, string(b.ID))
		}
	case "deployment":
		list, _ := in.Client.Deployments(ctx, in.App)
		for _, d := range list {
			out = append(out, string(d.ID))
		}
	case "job":
		list, _ := in.Client.Jobs(ctx, in.App)
		for _, j := range list {
			out = append(out, string(j.Name))
		}
	case "task":
		list, _ := in.Client.Tasks(ctx)
		for _, t := range list {
			out = append(out, string(t.ID))
		}
	case "run":
		list, _ := in.Client.Runs(ctx, in.App)
		for _, r := range list {
			out = append(out, r.Instance)
		}
	case "file":
		for _, name := range processNames(ctx, in, "instance") {
			out = append(out, name+":/")
		}
		return out
	case "process", "scale", "instance":
		return processNames(ctx, in, kind)
	}
	return out
}

func processNames(ctx context.Context, in *command.Invocation, kind string) (out []string) {
	list, err := in.Client.Processes(ctx, in.App)
	if err != nil {
		return nil
	}
	if kind == "instance" {
		for _, a := range list.Allocations {
			out = append(out, a.Instance)
		}
		return out
	}
	for _, t := range slices.Sorted(maps.Keys(list.Formation)) {
		word := string(t)
		if kind == "scale" {
			word += "="
		}
		out = append(out, word)
	}
	return out
}
