package auth

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// AccessVerb returns the command "paas access".
func AccessVerb() *command.Verb {
	return &command.Verb{Name: "access", Group: command.GroupChange, Summary: "manage who has access to an app or a project",
		About: "A role in an app adds to the user's cluster-wide role (see paas users). A role in a project covers\n" +
			"its present and future apps, and its environments.",
		Examples: []string{"paas access", "paas access add maria@example.com --role developer -a blog"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list users and tokens with access to an app or a project",
				Needs: command.NeedsApp, Projects: true, Run: listAccess, Examples: []string{"paas access list -a blog"}},
			{Name: "add", Aliases: []string{"set"}, Summary: "grant a user a role in an app or a project",
				Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Projects: true, Changes: true, Run: addAccess,
				Flags: []cli.Flag{&cli.StringFlag{Name: "role", Usage: "`ROLE`: visitor, viewer, developer, operator or owner",
					Value: "developer"}},
				About: "A cluster owner can also name a new user, who is then invited. The last line of the output is the user's\n" +
					"login command. If they have no login yet, it contains a one-time token, so send it privately.",
				Examples: []string{"paas access add maria@example.com --role owner -a blog"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "revoke a user's role in an app or a project", Args: "NAME",
				Takes: command.One, Needs: command.NeedsApp, Projects: true, Changes: true, Run: removeAccess,
				Examples: []string{"paas access remove maria@example.com -a blog"}},
		}}
}

func listAccess(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.For(in.Unit()).Access(ctx)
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
			} else if a.Project != "" {
				of = "project " + string(a.Project)
			}
			rows = append(rows, []string{kind, name, a.Role.String(), of})
		}
		o.Table([]string{"KIND", "NAME", "ROLE", "SCOPE"}, rows)
	})
}

func removeAccess(ctx context.Context, in *command.Invocation) error {
	name := cluster.UserName(in.Arg(0))
	if err := in.Client.For(in.Unit()).RemoveAccess(ctx, name); err != nil {
		return err
	}
	return in.Print(struct {
		App     cluster.AppName     `json:"app,omitempty"`
		Project cluster.ProjectName `json:"project,omitempty"`
		User    cluster.UserName    `json:"user"`
	}{in.App, in.Project, name}, func(o *display.Output) { o.Done("%s no longer has a role in %s", name, in.Unit().Name()) })
}

// addedAccess is the JSON output of "access add".
type addedAccess struct {
	*api.Access
	// Login is a complete login command. It includes a token if the user has no credentials yet.
	Login string `json:"login"`
}

func addAccess(ctx context.Context, in *command.Invocation) error {
	role, err := roleFlag(in)
	if err != nil {
		return err
	}
	name := cluster.UserName(in.Arg(0))
	a, err := in.Client.For(in.Unit()).SetAccess(ctx, name, api.SetAccess{Role: role})
	if cluster.KindOf(err) == cluster.KindNotFound && display.AsError(err).Code == "user" && name.Validate() == nil {
		a, err = createWithAccess(ctx, in, name, role, err)
	}
	if err != nil {
		return err
	}
	line, link, err := loginLine(ctx, in, name)
	if err != nil {
		return err
	}
	return in.Print(addedAccess{a, line}, func(o *display.Output) {
		o.Done("%s now has the role %s in %s", a.User, a.Role, in.Unit().Name())
		if link != nil {
			o.Notef("  %s can log in with this command. It works once and expires %s:\n", name,
				link.ExpiresAt.Local().Format("2006-01-02 15:04"))
		} else {
			o.Notef("  %s can log in with this command, then approve the login in a browser:\n", name)
		}
		o.Printf("%s\n", line)
		if link != nil {
			o.Notef("  Or sign in to the dashboard with this link:\n%s\n", link.URL)
		}
		if (api.LoginLink{URL: in.Target.Server}).Local() {
			o.Warnf("This works only on this machine, because the cluster listens on loopback. For remote users, start\n" +
				"  it with paas server --advertise IP (see paas help cluster)")
		}
	})
}

// createWithAccess creates a user whose only role is in the app or the project. unknown is the error of the earlier attempt to grant
// the role. A name that is close to an existing user's is treated as a typo and rejected.
func createWithAccess(ctx context.Context, in *command.Invocation, name cluster.UserName, role cluster.Role,
	unknown error) (*api.Access, error) {
	invite := "paas users invite " + string(name) + " --role " + role.String() + " --app " + string(in.App)
	user := api.CreateUser{Name: name, Apps: map[cluster.AppName]cluster.Role{in.App: role}}
	if in.Project != "" {
		invite = "paas users invite " + string(name) + " --role " + role.String() + " --project " + string(in.Project)
		user.Apps, user.Projects = nil, map[cluster.ProjectName]cluster.Role{in.Project: role}
	}
	if near := display.AsError(unknown); near.Reason != "" {
		return nil, near.WithHint("to invite a new user with that name: " + invite)
	}
	u, err := in.Client.CreateUser(ctx, user)
	switch {
	case cluster.KindOf(err) == cluster.KindForbidden:
		return nil, display.AsError(unknown).WithHint("ask a cluster owner to invite the user: " + invite)
	case err != nil:
		return nil, err
	}
	return &api.Access{User: u.Name, Name: string(u.Name), Role: role}, nil
}

// loginLine returns the command with which a user logs in. link is nil if the user already has credentials, or if the
// caller is not a cluster owner and so cannot create a token.
func loginLine(ctx context.Context, in *command.Invocation, name cluster.UserName) (line string, link *api.LoginLink, err error) {
	people, err := in.Client.Users(ctx)
	known, invited := false, false
	if i := slices.IndexFunc(people, func(u api.UserInfo) bool { return u.Name == name }); i >= 0 {
		known, invited = people[i].LogsInWith() != "" || people[i].Tokens > 0, !people[i].InvitedUntil.IsZero()
	}
	switch {
	case cluster.KindOf(err) == cluster.KindForbidden:
		known = true // assumed, because it cannot be checked
	case err != nil:
		return "", nil, err
	}
	if !known {
		if link, err = in.Client.InviteUser(ctx, name); err != nil {
			return "", nil, err
		}
		if invited {
			in.Out.Warnf("The previous invitation for %s is no longer valid", name)
		}
		if link.Command != "" {
			return link.Command, link, nil
		}
	}
	line = "paas login " + display.ShellWord(in.Target.Server)
	if fingerprint, err := command.FingerprintOf(in.Target.CA); err == nil {
		line += " --ca-fingerprint " + fingerprint
	}
	return line, nil, nil
}
