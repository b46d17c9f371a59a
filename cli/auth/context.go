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
		Summary:  "manage saved clusters and their credentials",
		Examples: []string{"paas context", "paas context use prod"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list contexts", Examples: []string{"paas context list"},
				Run: listContexts},
			{Name: "use", Summary: "switch to another context", Args: "NAME", Takes: command.One,
				Examples: []string{"paas context use prod"}, Run: useContext},
			{Name: "add", Summary: "add a context from a URL, CA and token", Args: "NAME", Takes: command.One,
				Run: addContext,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "server", Usage: "`URL`: server address, such as https://HOST:7443"},
					&cli.StringFlag{Name: "ca",
						Usage: "`FILE`: the cluster's CA certificate (PEM); defaults to the system roots"},
					&cli.StringFlag{Name: "token", Usage: "`TOKEN`: API token, or - to read it from stdin"},
					&cli.BoolFlag{Name: "use", Usage: "switch to the new context"},
				},
				Examples: []string{"paas context add prod --server https://192.0.2.10:7443 --ca ca.pem --token - < token"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a context and its saved token", Args: "NAME", Takes: command.One,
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
	return in.Print(contextLine{t.Name, true, t.Record()}, func(o *display.Output) { o.Done("switched to context %s  %s", t.Name, t.Server) })
}

func addContext(_ context.Context, in *command.Invocation) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	t := &command.Target{Name: in.Arg(0), Server: in.String("server")}
	if t.Server == "" {
		return cluster.Invalid("server", "missing server URL").WithHint("specify it: --server https://HOST:7443")
	}
	if t.Token, err = readToken(in.String("token"), in.Stdin); err != nil {
		return err
	}
	if file := in.String("ca"); file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return cluster.Invalid("ca", "cannot read %s", file).Because("%v", err)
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
			return "", cluster.Invalid("token", "cannot read stdin").Because("%v", err)
		}
		text = strings.TrimSpace(string(data))
	}
	if text == "" {
		return "", cluster.Invalid("token", "missing token").
			WithHint("pass --token TOKEN, or --token - to read it from stdin")
	}
	if _, _, err := identity.ParseToken(text); err != nil {
		return "", cluster.Invalid("token", "invalid token").Because("tokens have the form paas_ID_SECRET").
			WithHint("check that you copied the entire token")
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
	return in.Print(t.Record(), func(o *display.Output) { o.Done("context %s removed", t.Name) })
}
