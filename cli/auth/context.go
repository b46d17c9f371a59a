package auth

import (
	"context"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/identity"
)

// ContextVerb returns the command "paas context".
func ContextVerb() *command.Verb {
	return &command.Verb{Name: "context", Aliases: []string{"contexts"}, Group: command.GroupSelf,
		Summary:  "clusters that this tool knows",
		Examples: []string{"paas context", "paas context use prod"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list contexts", Examples: []string{"paas context list"},
				Run: listContexts},
			{Name: "use", Summary: "make a context the current one", Args: "NAME", Takes: command.One,
				Examples: []string{"paas context use prod"}, Run: useContext},
			{Name: "add", Summary: "add a cluster by address, authority and token", Args: "NAME", Takes: command.One,
				Run: addContext,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "server", Usage: "`URL`: https://HOST:7443"},
					&cli.StringFlag{Name: "ca",
						Usage: "`FILE` with the cluster's authority (PEM); without it the system's roots count"},
					&cli.StringFlag{Name: "token", Usage: "`TOKEN`, or - for stdin"},
					&cli.BoolFlag{Name: "use", Usage: "make it the current one"},
				},
				Examples: []string{"paas context add prod --server https://192.0.2.10:7443 --ca ca.pem --token - < token"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "forget a context and its token", Args: "NAME", Takes: command.One,
				Examples: []string{"paas context remove old"}, Run: removeContext},
		}}
}

// contextLine is a context as "context list --json" shows it.
type contextLine struct {
	Name    string `json:"name"`
	Current bool   `json:"current"`
	command.ContextRecord
}

func listContexts(_ context.Context, in *command.Invocation) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	f, err := files.Contexts()
	if err != nil {
		return err
	}
	lines := []contextLine{}
	for _, name := range slices.Sorted(maps.Keys(f.Context)) {
		lines = append(lines, contextLine{name, name == f.Current, f.Context[name]})
	}
	return in.Print(lines, func(o *display.Output) {
		if len(lines) == 0 {
			o.Notef("No contexts yet.\n")
			o.Next("paas up", "paas login https://HOST:7443 --ca-fingerprint … --token …")
			return
		}
		var rows [][]string
		for _, l := range lines {
			state := o.State(display.Idle, "known")
			if l.Current {
				state = o.State(display.Live, "current")
			}
			rows = append(rows, []string{l.Name, state, l.Server})
		}
		o.Table([]string{"CONTEXT", "STATE", "SERVER"}, rows)
	})
}

func useContext(_ context.Context, in *command.Invocation) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t, err := files.Lookup(in.Arg(0))
	if err != nil {
		return err
	}
	err = files.Change(func(f *command.ContextFile, _ *command.CredentialFile) error {
		f.Current = t.Name
		return nil
	})
	if err != nil {
		return err
	}
	return in.Print(contextLine{t.Name, true, t.Record()}, func(o *display.Output) { o.Done("context is %s  %s", t.Name, t.Server) })
}

func addContext(_ context.Context, in *command.Invocation) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t := &command.Target{Name: in.Arg(0), Server: in.String("server")}
	if t.Server == "" {
		return cluster.Invalid("server", "the cluster's address is missing").WithHint("give it: --server https://HOST:7443")
	}
	if t.Token, err = readToken(in.String("token"), in.Stdin); err != nil {
		return err
	}
	if file := in.String("ca"); file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return cluster.Invalid("ca", "%s cannot be read", file).Because("%v", err)
		}
		t.CA = string(pem)
	}
	if _, err := t.Client(in.Version); err != nil {
		return err
	}
	use := command.KeepCurrent
	if in.Bool("use") {
		use = command.MakeCurrent
	}
	if err := files.Put(t, use); err != nil {
		return err
	}
	return in.Print(contextLine{t.Name, use == command.MakeCurrent, t.Record()}, func(o *display.Output) {
		o.Done("context %s added  %s", t.Name, t.Server)
		if use == command.KeepCurrent {
			o.Next("paas context use " + t.Name)
		}
	})
}

// readToken is the flag's value, or stdin's when that is "-". Its form is checked
// and never shown.
func readToken(text string, stdin io.Reader) (cluster.Redacted, error) {
	if text == "-" {
		data, err := io.ReadAll(io.LimitReader(stdin, 4096))
		if err != nil {
			return "", cluster.Invalid("token", "stdin cannot be read").Because("%v", err)
		}
		text = strings.TrimSpace(string(data))
	}
	if text == "" {
		return "", cluster.Invalid("token", "the token is missing").
			WithHint("give it: --token TOKEN, or --token - to read it from stdin")
	}
	if _, _, err := identity.ParseToken(text); err != nil {
		return "", cluster.Invalid("token", "this is no token").Because("a token looks like paas_ID_SECRET").
			WithHint("copy the whole of it")
	}
	return cluster.Redacted(text), nil
}

func removeContext(_ context.Context, in *command.Invocation) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t, err := files.Lookup(in.Arg(0))
	if err != nil {
		return err
	}
	if err := files.Drop(t.Name); err != nil {
		return err
	}
	return in.Print(t.Record(), func(o *display.Output) { o.Done("context %s is forgotten", t.Name) })
}
