package deploy

import (
	"cmp"
	"context"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// RegistryVerb returns the command "paas registry".
func RegistryVerb() *command.Verb {
	scope := func(more ...cli.Flag) []cli.Flag {
		all := &cli.BoolFlag{Name: "all", Usage: "the login for all apps; requires the operator role"}
		return append(append(command.AppFlags(), all), more...)
	}
	return &command.Verb{Name: "registry", Aliases: []string{"registries"}, Group: command.GroupOperate,
		Summary:  "log in to registries with private images",
		Examples: []string{"paas registry", "paas registry login registry.example.com --username ci -a blog"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list registry logins", Needs: command.NeedsServer,
				Run: listRegistryLogins, Examples: []string{"paas registry list"}},
			{Name: "login", Summary: "save a registry login for an app or all apps", Args: "REGISTRY", Takes: command.One,
				Needs: command.NeedsServer, Run: logInToRegistry,
				About: "REGISTRY is the start of the image's name, or docker.io for Docker Hub. With a path, such as\n" +
					"registry.example.com/team, the login applies only to the images below it. paas asks for the password\n" +
					"or access token, checks it with the registry, and stores it encrypted. Builds use it for --image,\n" +
					"FROM, COPY --from and base images. An app's own login takes precedence over one for all apps. Other\n" +
					"apps cannot use an image that was pulled with it, except Docker Hub's official images. The app need not\n" +
					"exist yet. For Amazon ECR, give the ID of an access key as the user and its secret as the password. The\n" +
					"server then gets a new token for each pull.",
				Flags: scope(&cli.StringFlag{Name: "username", Aliases: []string{"u"}, Usage: "`USER`: user name at the registry"},
					&cli.BoolFlag{Name: "password-stdin", Usage: "read the password from stdin; the default without a terminal"}),
				Examples: []string{"paas registry login registry.example.com --username ci -a blog",
					"paas registry login docker.io --username ci --password-stdin --all"}},
			{Name: "logout", Summary: "remove a registry login", Args: "REGISTRY", Takes: command.One,
				Needs: command.NeedsServer, Run: logOutOfRegistry, Flags: scope(),
				About:    "Running releases and rollbacks are not affected, because the cluster has its own copy of their images.",
				Examples: []string{"paas registry logout registry.example.com -a blog"}},
		}}
}

func listRegistryLogins(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.RegistryLogins(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No registry logins.\n")
			o.Next("paas registry login REGISTRY --username USER -a APP")
			return
		}
		var rows [][]string
		for _, l := range list {
			rows = append(rows, []string{string(l.Registry), cmp.Or(string(l.App), "*"), l.Username, l.CreatedBy})
		}
		o.Table([]string{"REGISTRY", "APP", "USER", "ADDED BY"}, rows)
	})
}

// selectLogin returns the login that the argument and flags select, without credentials.
func selectLogin(ctx context.Context, in *command.Invocation) (l cluster.RegistryLogin, err error) {
	if l.Registry, err = cluster.ParseRegistry(in.Arg(0)); err != nil {
		return l, err
	}
	if in.Bool("all") && in.IsSet("app") {
		return l, cluster.Invalid("all", "--all and --app are mutually exclusive").WithHint("specify only one")
	}
	if !in.Bool("all") {
		err = in.FindApp(ctx)
		l.App = in.App
	}
	return l, err
}

func logInToRegistry(ctx context.Context, in *command.Invocation) error {
	if !in.IsSet("username") {
		return cluster.Invalid("registry_user", "no user name was given").WithHint("add --username USER")
	}
	if err := cluster.ValidateRegistryUser(in.String("username")); err != nil {
		return err
	}
	l, err := selectLogin(ctx, in)
	if err != nil {
		return err
	}
	password, err := readRegistryPassword(in)
	if err != nil {
		return err
	}
	saved, err := in.Client.LogInToRegistry(ctx, api.RegistryCredentials{Registry: string(l.Registry), App: l.App,
		Username: in.String("username"), Password: password})
	if err != nil {
		return err
	}
	return in.Print(saved, func(o *display.Output) {
		o.Done("logged in to %s as %s for %s", saved.Registry, saved.Username, saved.Scope())
		if saved.Username == "AWS" {
			o.Warnf("a token of Amazon ECR expires after 12 hours; to have it renewed, log in with the ID and the secret of an access key")
		}
		if saved.App == "" {
			return
		}
		if _, err := in.Client.App(ctx, saved.App); cluster.KindOf(err) == cluster.KindNotFound {
			o.Warnf("app %s does not exist yet; it gets the login when it is created", saved.App)
		}
	})
}

// readRegistryPassword asks for the password, or reads all of stdin: a service account's key has several lines.
func readRegistryPassword(in *command.Invocation) (cluster.Redacted, error) {
	if in.MayAsk() && !in.Bool("password-stdin") {
		return in.ReadHidden("Password or token")
	}
	data, err := io.ReadAll(io.LimitReader(in.Stdin, 4*cluster.MaxRegistryPasswordBytes))
	password := strings.TrimRight(command.DecodeText(data), "\r\n")
	if err == nil && password == "" {
		err = cluster.Invalid("registry_password", "no password was given").WithHint("pipe the password or token to this command")
	}
	return cluster.Redacted(password), err
}

func logOutOfRegistry(ctx context.Context, in *command.Invocation) error {
	l, err := selectLogin(ctx, in)
	if err != nil {
		return err
	}
	if err := in.Client.LogOutOfRegistry(ctx, string(l.Registry), l.App); err != nil {
		return err
	}
	return in.Print(struct {
		Registry cluster.Registry `json:"registry"`
		App      cluster.AppName  `json:"app,omitempty"`
	}{l.Registry, l.App}, func(o *display.Output) { o.Done("logged out of %s for %s", l.Registry, l.Scope()) })
}
