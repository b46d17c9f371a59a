package routing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// LinksVerb returns the command "paas links".
func LinksVerb() *command.Verb {
	return &command.Verb{Name: "links", Group: command.GroupChange, Summary: "connect apps to databases and to each other",
		Examples: []string{"paas links -a blog", "paas links add blog db"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list an app's linked databases and apps", Needs: command.NeedsApp,
				Run: listLinks, Examples: []string{"paas links list -a blog"}},
			addLinkVerb(), removeLinkVerb(),
		}}
}

func addLinkVerb() *command.Verb {
	return &command.Verb{Name: "add",
		Summary: "connect an app to a database or another app", Args: "[APP] OTHER",
		Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: linkApp,
		About: "APP can then reach OTHER at OTHER.internal on the private network. Its URL is set in an environment\n" +
			"variable, which creates a release: DATABASE_URL, REDIS_URL or MONGODB_URI for a database, and OTHER_URL\n" +
			"for an app. Links are one-way. On an existing link, --as renames the variable.\n\n" +
			"For each NAME, --databases creates the database app_NAME in any kind but Valkey, and sets\n" +
			"NAME_DATABASE_URL. Rails 8 needs cache, queue and cable. paas links remove keeps their data.\n" +
			"On an existing link, --databases sets only the missing variables, unless you add --replace.\n\n" +
			"If --replace takes the variable from a database of the same kind, the app's other variables that refer\n" +
			"to that database move too, and so do its additional databases.\n\n" +
			"For PGHOST, MYSQLHOST and DB_HOST, see: paas help databases.md\n\n" +
			"Java apps also get JDBC_DATABASE_URL, _USERNAME and _PASSWORD, and the same for SPRING_DATASOURCE,\n" +
			"except for a group of which they set a variable themselves. JDBC_SOURCE names the variable that\n" +
			"these are derived from: set it to DATABASE_URL for a Dockerfile, or to off. For .NET, convert\n" +
			"the URL to Host=OTHER.internal;Database=app;Username=USER;Password=PASSWORD.",
		Flags: command.WaitFlags(append(command.AppFlags(), command.DryRunFlag(),
			&cli.StringFlag{Name: "as", Usage: "`NAME`: environment variable for the URL"},
			&cli.StringSliceFlag{Name: "databases", Usage: "`NAMES`: additional databases, separated by commas"},
			&cli.BoolFlag{Name: "pool", Usage: "connect through the connection pool of a Postgres database; --pool=false undoes it"},
			&cli.BoolFlag{Name: "replace", Usage: "overwrite variables that are already set"})...),
		Examples: []string{"paas links add blog db", "paas links add blog shop", "paas links add blog archive --as ARCHIVE_URL",
			"paas links add blog db --databases cache,queue,cable", "paas links add blog db --pool"}}
}

func removeLinkVerb() *command.Verb {
	return &command.Verb{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a link and its environment variable",
		Args: "[APP] OTHER", Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: unlinkApp,
		About: "The app is first deployed without the variable; if that fails, the link is kept. With --now or\n" +
			"--detach, new connections are refused almost immediately. Open connections last until their\n" +
			"containers stop.",
		Flags: command.WaitFlags(append(command.AppFlags(), command.DryRunFlag(),
			&cli.BoolFlag{Name: "now", Usage: "remove the link without waiting for the deployment"})...),
		Examples: []string{"paas links remove blog db"}}
}

// linkEnds chooses the app, and returns the other end of its link.
func linkEnds(ctx context.Context, in *command.Invocation) (cluster.AppName, error) {
	other, choose := cluster.AppName(in.Args[len(in.Args)-1]), in.FindApp
	if len(in.Args) == 2 {
		choose = in.ChooseApp
	}
	if err := other.Validate(); err != nil {
		return "", err
	}
	if err := choose(ctx); err != nil {
		return "", err
	}
	in.Header()
	return other, nil
}

func linkApp(ctx context.Context, in *command.Invocation) error {
	if in.IsSet("as") {
		if err := cluster.ValidateConfigKey(in.String("as")); err != nil {
			return err
		}
	}
	if err := cluster.ValidateLinkedDatabases(in.StringSlice("databases")); err != nil {
		return err
	}
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	request := api.CreateLink{To: to, Variable: in.String("as"), Replace: in.Bool("replace"), Databases: in.StringSlice("databases")}
	if in.IsSet("pool") {
		request.Pool = new(in.Bool("pool"))
	}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Link: &request})
	}
	if err := in.ConfirmFileLoss(ctx); err != nil {
		return err
	}
	err = warnOfRenamedVariable(ctx, in, request)
	if err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) { return in.Client.Link(ctx, in.App, request) })
	if err != nil {
		return err
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(to)
	for _, text := range app.Warnings {
		in.Out.Warnf("%s", text)
	}
	where := "the URL is in " + cmp.Or(link.Variable, "no variable")
	if len(link.Databases) > 0 {
		where = "the URLs are in " + strings.Join(app.VariablesOf(link), ", ")
	}
	if link.Pool {
		where += "; connections go through the pool"
	}
	if request.Replace && isDatabase(ctx, in, to) {
		where += "; all variables that referred to a replaced database follow"
	}
	err = finishLink(ctx, in, res, string(in.App)+" can reach "+string(to)+" at "+string(link.Host)+"; "+where)
	if app.Current == 0 && cluster.KindOf(err) == cluster.KindRolloutFailed {
		return reportFailedRetry(in, res, err)
	}
	return err
}

// isDatabase reports whether name is known to be a database.
func isDatabase(ctx context.Context, in *command.Invocation, name cluster.AppName) bool {
	app, err := in.Client.App(ctx, name)
	return err == nil && app.Service != nil
}

// warnOfRenamedVariable warns if a request gives an existing link another variable, which removes its present one.
func warnOfRenamedVariable(ctx context.Context, in *command.Invocation, request api.CreateLink) error {
	if request.Variable == "" {
		return nil
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(request.To)
	if link.Variable != request.Variable && slices.Contains(app.VariablesOf(link), link.Variable) {
		in.Out.Warnf("this removes %s: the link to %s has one variable, which is renamed to %s", link.Variable, request.To, request.Variable)
		in.Out.Notef("  to have both: paas config set '%s:=${%s}' -a %s\n", link.Variable, request.Variable, in.App)
	}
	return nil
}

// reportFailedRetry ends a link that has retried the app's first release in vain. The link and its variable stay, so the
// command has succeeded, and a script can then link the next database.
func reportFailedRetry(in *command.Invocation, res *api.DeployResult, failure error) error {
	in.Out.Warnf("the link is set, but %s still does not start: %v", in.App, failure)
	if in.Out.JSON && !in.JSONStream() {
		return in.Out.Object(res)
	}
	return nil
}

func unlinkApp(ctx context.Context, in *command.Invocation) error {
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Unlink: to})
	}
	if err := in.ConfirmFileLoss(ctx); err != nil {
		return err
	}
	before, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	link, _ := before.LinkTo(to)
	variables := before.VariablesOf(link)
	if !in.Bool("now") && !in.Bool("detach") {
		if err := releaseWithout(ctx, in, to, variables); err != nil {
			return err
		}
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) { return in.Client.Unlink(ctx, in.App, to) })
	if err != nil {
		return err
	}
	if before.Project != nil {
		warnOfSharedValues(ctx, in, variables)
	}
	text := string(in.App) + " unlinked from " + string(to)
	if app, err := in.Client.App(ctx, in.App); err == nil { // the link has changed either way
		for _, warning := range app.Warnings {
			in.Out.Warnf("%s", warning)
		}
		if _, kept := app.LinkTo(to); kept && app.Project != nil {
			text = fmt.Sprintf("variables removed; %s still reaches %s, because both are in project %s", in.App, to, app.Project.Name)
		}
	}
	return finishLink(ctx, in, res, text)
}

// warnOfSharedValues names those variables of a removed link for which the app now has the value of its project.
func warnOfSharedValues(ctx context.Context, in *command.Invocation, variables []string) {
	list, err := in.Client.Config(ctx, in.App)
	if err != nil { // the link has changed either way
		return
	}
	for _, k := range list.Keys {
		if k.Project != "" && slices.Contains(variables, k.Key) {
			in.Out.Warnf("%s now gets the shared %s of project %s instead", in.App, k.Key, k.Project)
		}
	}
}

// releaseWithout deploys a release without the link's variable, so that removing the link fails no request.
func releaseWithout(ctx context.Context, in *command.Invocation, to cluster.AppName, variables []string) error {
	if len(variables) == 0 {
		return nil
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.ChangeConfig(ctx, in.App, api.ChangeConfig{Unset: variables})
	})
	if err != nil || res.Deployment == "" {
		return err
	}
	if err = in.Watch(ctx, res); err != nil {
		in.Out.Warnf("the link is kept because %s is not yet running without %s; to remove it anyway: paas links remove "+
			"%[1]s %[3]s --now", in.App, strings.Join(variables, ", "), to)
	}
	return err
}

// finishLink prints text, and follows the resulting deployment if there is one.
func finishLink(ctx context.Context, in *command.Invocation, res *api.DeployResult, text string) error {
	if !in.Out.JSON && !in.JSONStream() {
		in.Out.Done("%s", text)
		if res.Deployment == "" {
			return nil
		}
	}
	return in.Finish(ctx, res)
}

func listLinks(ctx context.Context, in *command.Invocation) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	aliases, err := projectAliases(ctx, in, &app.App)
	if err != nil {
		return err
	}
	return in.Print(append([]cluster.Link{}, app.Links...), func(o *display.Output) {
		if len(app.Links) == 0 {
			o.Notef("No links.\n")
			o.Next("paas links add " + string(in.App) + " OTHER")
			return
		}
		var rows [][]string
		for _, l := range app.Links {
			rows = append(rows, []string{string(l.To), string(l.Host), cmp.Or(l.Variable, "-")})
		}
		o.Table([]string{"TO", "HOST", "VARIABLE"}, rows)
		for _, l := range app.Links {
			if l.Pool {
				o.Notef("The link to %s goes through its connection pool.\n", l.To)
			}
		}
		if len(aliases) > 0 {
			o.Notef("Project %s links its services to each other. They also have these names:\n  %s\n",
				app.Project.Name, strings.Join(aliases, "\n  "))
		}
		for _, l := range app.Links {
			var variables []string
			for _, name := range l.Databases {
				variables = append(variables, cluster.DatabaseVariable(name))
			}
			if len(variables) > 0 {
				o.Notef("Additional databases in %s: %s\n", l.To, strings.Join(variables, ", "))
			}
		}
	})
}

// projectAliases returns a line with the aliases of each service of its project that app is linked to.
func projectAliases(ctx context.Context, in *command.Invocation, app *cluster.App) (lines []string, err error) {
	if app.Project == nil {
		return nil, nil
	}
	all, err := in.Client.Apps(ctx)
	for _, other := range all {
		if _, linked := app.LinkTo(other.Name); linked && app.SameProject(&other.App) && len(other.Project.Aliases) > 0 {
			lines = append(lines, fmt.Sprintf("%s: %s", other.Name, strings.Join(other.Project.Aliases, ", ")))
		}
	}
	return lines, err
}
