package auth

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func AccessVerb() *command.Verb {
	return &command.Verb{Name: "access", Group: command.GroupChange, Summary: "who may do what in an app",
		About:    "A role in one app adds to what a person may do in the whole cluster: see paas users.",
		Examples: []string{"paas access", "paas access add maria@example.com --role developer -a blog"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list people and tokens with a role in an app", Needs: command.NeedsApp, Run: listAccess, Examples: []string{"paas access list -a blog"}},
			{Name: "add", Aliases: []string{"set"}, Summary: "give a person a role in an app, and print how they log in", Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: addAccess,
				Flags:    []cli.Flag{&cli.StringFlag{Name: "role", Usage: "`ROLE`: viewer, developer, operator or owner", Value: "developer"}},
				About:    "A person who is new is invited. The last line is the command with which that person logs in,\nand holds a token that works once if they have no login yet: send it to them alone.",
				Examples: []string{"paas access add maria@example.com --role owner -a blog"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "take a person's role in an app away", Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: removeAccess,
				Examples: []string{"paas access remove maria@example.com -a blog"}},
		}}
}

func listAccess(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Access(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, a := range list {
			kind, name, of := "person", string(a.User), "this app"
			if a.User == "" {
				kind, name = "token", a.Name
			}
			if a.Everywhere {
				of = "the whole cluster"
			}
			rows = append(rows, []string{kind, name, a.Role.String(), of})
		}
		o.Table([]string{"WHO", "NAME", "ROLE", "IN"}, rows)
	})
}

func removeAccess(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	if err := in.Client.RemoveAccess(ctx, in.App, name); err != nil {
		return err
	}
	return in.Print(struct {
		App  cluster.AppName  `json:"app"`
		User cluster.UserName `json:"user"`
	}{in.App, name}, func(o *display.Output) { o.Done("%s has no role in %s any more", name, in.App) })
}
