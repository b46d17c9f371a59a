package auth

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// UsersVerb returns the command "paas users".
func UsersVerb() *command.Verb {
	return &command.Verb{Name: "users", Aliases: []string{"user"}, Group: command.GroupOperate,
		Summary: "people, and what they may do in the whole cluster",
		About: "ROLE is viewer (see), developer (deploy, scale, configure), operator (also hosts, certificates,\n" +
			"alerts; destroy apps) or owner (everything). See paas access for roles in one app.",
		Examples: []string{"paas users", "paas users invite maria@example.com --role developer"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list the people", Needs: command.NeedsServer,
				Run: listUsers, Examples: []string{"paas users list"}},
			{Name: "invite", Summary: "let a person in, or send them another invitation", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: inviteUser,
				About: "NAME is an email address or a short name. The link alone goes to stdout: it opens the dashboard\n" +
					"once, within a week, as that person, who then chooses a password. A person who has a\nrole needs no --role: the link is for a forgotten password then.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: viewer, developer, operator or owner"},
					&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"},
						Usage: "the role is for this `APP` only; may be repeated"},
					&cli.StringFlag{Name: "full-name", Usage: "`NAME` for lists"},
				}, Examples: []string{"paas users invite maria@example.com --role developer",
					"paas users invite sam --role owner --app blog"}},
			{Name: "set", Summary: "change what a person may do, at once", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setUser,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: none, viewer, developer, operator or owner"},
					&cli.StringFlag{Name: "full-name", Usage: "`NAME` for lists"},
					&cli.BoolFlag{Name: "unlink",
						Usage: "forget the account at the identity provider: the next one with the same email address is theirs"},
				}, Examples: []string{"paas users set maria@example.com --role operator"}},
			{Name: "reset-login", Summary: "void what a person logs in with, and invite them again", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: resetLogin,
				About: "For a person who lost the device that they log in with. Password, second factor and passkeys are\n" +
					"void, and their browsers are logged out. Tokens stay. The link alone goes to stdout, as with paas users invite.",
				Examples: []string{"paas users reset-login maria@example.com"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "end a person's access, and all of their tokens",
				Args: "NAME", Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: removeUser,
				Examples: []string{"paas users remove sam"}},
			providerVerb(),
		}}
}

func listUsers(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Users(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No users. This cluster is used with tokens alone: paas token list\n")
			o.Next("paas users invite NAME --role owner")
			return
		}
		var rows [][]string
		for _, u := range list {
			rows = append(rows, []string{string(u.Name), cmp.Or(u.FullName, "-"), u.Rights.String(), loginText(&u),
				strconv.Itoa(u.Browsers), strconv.Itoa(u.Tokens)})
		}
		o.Table([]string{"NAME", "FULL NAME", "ROLE", "LOGS IN WITH", "BROWSERS", "TOKENS"}, rows)
	})
}

// loginText describes how a user can log in.
func loginText(u *api.UserInfo) string {
	with := api.OneLine(u.LogsInWith())
	switch {
	case with != "":
		return with
	case !u.InvitedUntil.IsZero():
		return "invitation until " + u.InvitedUntil.Local().Format(time.DateOnly)
	case u.Browsers+u.Tokens > 0:
		return "no password yet"
	}
	return "nothing yet"
}

// roleFlag reads --role; RoleNone if it is not given.
func roleFlag(in *command.Invocation) (role cluster.Role, err error) {
	if text := in.String("role"); text != "" {
		err = role.UnmarshalText([]byte(text))
	}
	return role, err
}

func inviteUser(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	role, err := roleFlag(in)
	if err != nil {
		return err
	}
	apps := in.StringSlice("app")
	if role == cluster.RoleNone && (len(apps) > 0 || in.IsSet("role") || in.IsSet("full-name")) {
		return cluster.Invalid("role", "%s is not invited", name).Because("it is not said what they may do").
			WithHint("say it with: --role developer")
	}
	in.Header()
	if role > cluster.RoleNone {
		body := api.CreateUser{Name: name, FullName: in.String("full-name"), Role: role}
		if len(apps) > 0 {
			body.Role, body.Apps = cluster.RoleNone, map[cluster.AppName]cluster.Role{}
		}
		for _, app := range apps {
			body.Apps[cluster.AppName(app)] = role
		}
		if _, err := in.Client.CreateUser(ctx, body); err != nil {
			return err
		}
	}
	link, err := in.Client.InviteUser(ctx, name)
	if err != nil {
		return err
	}
	return printInvitation(in, name, link)
}

func resetLogin(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	in.Header()
	link, err := in.Client.ResetLogin(ctx, name)
	if err != nil {
		return err
	}
	return printInvitation(in, name, link)
}

func printInvitation(in *command.Invocation, name cluster.UserName, link *api.LoginLink) error {
	if in.Out.JSON {
		return in.Out.Object(link)
	}
	in.Out.Notef("%s Send this link to %s. It works once, until %s:\n", in.Out.ErrStyle.Mark(display.Good), name,
		link.ExpiresAt.Local().Format(time.DateTime))
	_, err := io.WriteString(in.Out.Out, link.URL+"\n")
	if link.Command != "" {
		in.Out.Notef("Or, to log in a command line instead, this command:\n%s\n", link.Command)
	}
	if link.Local() {
		in.Out.Notef("%s Both work on this machine only, because its cluster listens on loopback. For people elsewhere start\n  it with paas server and --advertise IP (paas help cluster)\n",
			in.Out.ErrStyle.Mark(display.Warn))
	}
	return err
}

func setUser(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	body := api.UpdateUser{Unlink: in.Bool("unlink")}
	if in.String("role") != "" {
		role, err := roleFlag(in)
		if err != nil {
			return err
		}
		body.Role = &role
	}
	if in.IsSet("full-name") {
		full := in.String("full-name")
		body.FullName = &full
	}
	if body.Role == nil && body.FullName == nil && !body.Unlink {
		return cluster.Invalid("role", "nothing is changed").Because("it is not said what").
			WithHint("for example: paas users set " + string(name) + " --role operator")
	}
	in.Header()
	u, err := in.Client.UpdateUser(ctx, name, body)
	if err != nil {
		return err
	}
	return in.Print(u, func(o *display.Output) { o.Done("%s: %s", u.Name, u.Rights) })
}

func removeUser(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	in.Header()
	if err := in.Client.RemoveUser(ctx, name); err != nil {
		return err
	}
	return in.Print(struct {
		Name cluster.UserName `json:"name"`
	}{name}, func(o *display.Output) { o.Done("%s is out, and so are all of their tokens", name) })
}
