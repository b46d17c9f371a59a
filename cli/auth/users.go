package auth

import (
	"cmp"
	"context"
	"io"
	"strconv"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// UsersVerb returns the command "paas users".
func UsersVerb() *command.Verb {
	return &command.Verb{Name: "users", Aliases: []string{"user"}, Group: command.GroupOperate,
		Summary: "manage users and their cluster-wide roles",
		About: "ROLE is viewer (read-only), developer (deploy, scale, configure), operator (also manage nodes,\n" +
			"certificates and alerts, and destroy apps) or owner (everything). A visitor can only open apps\n" +
			"that require sign-in. For per-app roles, see paas access.",
		Examples: []string{"paas users", "paas users invite maria@example.com --role developer"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list users", Needs: command.NeedsServer,
				Run: listUsers, Examples: []string{"paas users list"}},
			{Name: "invite", Summary: "invite a user, or send a new invitation", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: inviteUser,
				About: "NAME is an email address or a short name. Only the invitation link is written to stdout. It works\n" +
					"once, expires after 7 days, and signs the user in to the dashboard to choose a password. For a user\n" +
					"who already has a role, omit --role to get a password reset link.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: visitor, viewer, developer, operator or owner"},
					&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"},
						Usage: "`APP`: grant the role only in this app; repeatable"},
					&cli.StringSliceFlag{Name: "project", Aliases: []string{"p"},
						Usage: "`PROJECT`: grant the role only in this project; repeatable"},
					&cli.StringFlag{Name: "full-name", Usage: "`NAME`: the user's display name"},
				}, Examples: []string{"paas users invite maria@example.com --role developer",
					"paas users invite sam --role owner --app blog"}},
			{Name: "set", Summary: "change a user's role or name, effective immediately", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: setUser,
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: none, visitor, viewer, developer, operator or owner"},
					&cli.StringFlag{Name: "full-name", Usage: "`NAME`: the user's display name"},
					&cli.BoolFlag{Name: "unlink",
						Usage: "unlink the SSO account; the next one with the same email address is linked instead"},
				}, Examples: []string{"paas users set maria@example.com --role operator"}},
			{Name: "reset-login", Summary: "reset a user's credentials and invite them again", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: resetLogin,
				About: "Use this when a user has lost their device. It resets their password, two-factor authentication and\n" +
					"passkeys, and signs out their browsers. API tokens stay valid. As with paas users invite, only the\n" +
					"link is written to stdout.",
				Examples: []string{"paas users reset-login maria@example.com"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a user and revoke their tokens",
				Args: "NAME", Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: removeUser, Flags: []cli.Flag{command.YesFlag()},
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
			o.Notef("No users. This cluster is accessed only with tokens: paas token list\n")
			o.Next("paas users invite NAME --role owner")
			return
		}
		var rows [][]string
		for _, u := range list {
			rows = append(rows, []string{string(u.Name), cmp.Or(u.FullName, "-"), u.Rights.String(), loginText(&u),
				strconv.Itoa(u.Browsers), strconv.Itoa(u.Tokens)})
		}
		o.Table([]string{"NAME", "FULL NAME", "ROLE", "SIGN-IN", "BROWSERS", "TOKENS"}, rows)
	})
}

// loginText describes how a user can log in.
func loginText(u *api.UserInfo) string {
	with := format.OneLine(u.LogsInWith())
	switch {
	case with != "":
		return with
	case !u.InvitedUntil.IsZero():
		return "invitation until " + format.LocalDate(u.InvitedUntil)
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
	apps, projects := in.StringSlice("app"), in.StringSlice("project")
	if role == cluster.RoleNone && (len(apps)+len(projects) > 0 || in.IsSet("role") || in.IsSet("full-name")) {
		return cluster.Invalid("role", "cannot invite %s", name).Because("no role was specified").
			WithHint("specify one: --role developer")
	}
	in.Header()
	if role > cluster.RoleNone {
		body := api.CreateUser{Name: name, FullName: in.String("full-name"), Role: role}
		if len(apps)+len(projects) > 0 {
			body.Role, body.Apps = cluster.RoleNone, map[cluster.AppName]cluster.Role{}
			body.Projects = map[cluster.ProjectName]cluster.Role{}
		}
		for _, project := range projects {
			body.Projects[cluster.ProjectName(project)] = role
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
	in.Out.Notef("%s Send this link to %s. It works once and expires %s:\n", in.Out.ErrStyle.Mark(display.Good), name,
		format.LocalTime(link.ExpiresAt))
	_, err := io.WriteString(in.Out.Out, link.URL+"\n")
	if link.Command != "" {
		in.Out.Notef("Or log in to the CLI with this command:\n%s\n", link.Command)
	}
	if link.Local() {
		in.Out.Notef("%s Both work only on this machine, because the cluster listens on loopback. For remote users, "+
			"start\n"+
			"  it with paas server --advertise IP (see paas help cluster)\n",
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
		return cluster.Invalid("role", "nothing to change").Because("no setting was specified").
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
	users, err := in.Client.Users(ctx)
	if err == nil {
		err = in.ConfirmOnTerminal(ctx, "Remove "+string(name)+" and revoke their tokens?")
	}
	if err == nil {
		err = in.Client.RemoveUser(ctx, name)
	}
	if err != nil {
		return err
	}
	remaining := api.AutomationsOf(users, name)
	return in.Print(struct {
		Name      cluster.UserName `json:"name"`
		Remaining []api.Automation `json:"remaining,omitempty"`
	}{name, remaining}, func(o *display.Output) {
		o.Done("user %s removed and their tokens revoked, with the unused invitations and join tokens that they created", name)
		for _, a := range remaining {
			o.Warnf("their %s %s keeps working; to remove it: %s", a.Kind, a.Name, a.Remove)
		}
	})
}
