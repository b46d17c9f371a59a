package cli

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

func accessVerb() *verb {
	return &verb{name: "access", group: groupChange, summary: "who may do what in an app",
		about:    "A role in one app adds to what a person may do in the whole cluster: see paas users.",
		examples: []string{"paas access", "paas access add maria@example.com --role developer -a blog"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list people and tokens with a role in an app", needs: needsApp, run: listAccess, examples: []string{"paas access list -a blog"}},
			{name: "add", aliases: []string{"set"}, summary: "give a person a role in an app, and print how they log in", args: "NAME", takes: one, needs: needsApp, changes: true, run: addAccess,
				flags:    []cli.Flag{&cli.StringFlag{Name: "role", Usage: "`ROLE`: viewer, developer, operator or owner", Value: "developer"}},
				about:    "A person who is new is invited. The last line is the command with which that person logs in,\nand holds a token that works once if they have no login yet: send it to them alone.",
				examples: []string{"paas access add maria@example.com --role owner -a blog"}},
			{name: "remove", aliases: []string{"rm"}, summary: "take a person's role in an app away", args: "NAME", takes: one, needs: needsApp, changes: true, run: removeAccess,
				examples: []string{"paas access remove maria@example.com -a blog"}},
		}}
}

func listAccess(ctx context.Context, in *invocation) error {
	list, err := in.client.Access(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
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

func removeAccess(ctx context.Context, in *invocation) error {
	name := cluster.UserName(in.arg(0))
	if err := in.client.RemoveAccess(ctx, in.app, name); err != nil {
		return err
	}
	return in.print(struct {
		App  cluster.AppName  `json:"app"`
		User cluster.UserName `json:"user"`
	}{in.app, name}, func(o *display.Output) { o.Done("%s has no role in %s any more", name, in.app) })
}
