package source

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
)

// githubVerb returns "paas source github".
func githubVerb() *command.Verb {
	return &command.Verb{Name: "github", Summary: "manage the cluster's GitHub App",
		About:    "With a GitHub App, sources need no personal token and no webhook of their own.",
		Examples: []string{"paas source github create --organization acme", "paas source github"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the GitHub App and the apps that use it", Needs: command.NeedsServer,
				Run: showGitHubApp, Examples: []string{"paas source github show"}},
			{Name: "create", Summary: "create a GitHub App in a browser", Needs: command.NeedsServer, Run: createGitHubApp,
				About: "Opens a page of the dashboard, which sends you to GitHub to confirm the App and then to install it.\n" +
					"The App reads contents, metadata, pull requests, checks and Actions, and writes commit statuses. The\n" +
					"servers must trust the certificate of a GitHub Enterprise server. The link signs you in, and works once.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "organization", Usage: "`NAME`: organization that owns the App; defaults to your account"},
					&cli.StringFlag{Name: "url", Usage: "`URL`: GitHub Enterprise server", DefaultText: "https://github.com"},
					&cli.BoolFlag{Name: "print", Usage: "print the URL instead of opening it"}},
				Examples: []string{"paas source github create", "paas source github create --url https://github.example.com --organization acme"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "delete the GitHub App's credentials from the cluster",
				Needs: command.NeedsServer, Changes: true, Run: removeGitHubApp, Flags: []cli.Flag{command.YesFlag()},
				About:    "Sources that use the App stop deploying until there is another one. Delete the App itself at GitHub.",
				Examples: []string{"paas source github remove"}},
		}}
}

func showGitHubApp(ctx context.Context, in *command.Invocation) error {
	a, err := in.Client.GitHubApp(ctx)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		hook, users := a.HookURL, display.Join(a.Apps)
		hook = cmp.Or(hook, "off; sources are polled")
		if len(a.Apps) == 0 {
			users = "none"
		}
		o.Fields([][2]string{{"name", a.Name}, {"owner", a.Owner}, {"install", a.InstallURL}, {"webhook", hook}, {"apps", users}})
	})
}

func createGitHubApp(ctx context.Context, in *command.Invocation) error {
	// The page requests its own manifest. This one reports a mistake before a browser opens.
	if _, err := in.Client.GitHubManifest(ctx, api.GitHubManifestRequest{URL: in.String("url"),
		Organization: in.String("organization"), Redirect: in.Target.Server + api.GitHubCallbackPath}); err != nil {
		return err
	}
	link, err := in.Client.CreateLoginLink(ctx)
	if err != nil {
		return err
	}
	page := "/github?" + url.Values{"url": {in.String("url")}, "organization": {in.String("organization")}}.Encode()
	link.URL, link.Command = link.URL+"&to="+url.QueryEscape(page), ""
	if in.Out.JSON {
		return in.Out.Object(link)
	}
	in.Out.Notef("Create the App in a browser:\n")
	in.Out.Printf("%s\n", link.URL)
	return in.Browse(ctx, link.URL)
}

func removeGitHubApp(ctx context.Context, in *command.Invocation) error {
	a, err := in.Client.GitHubApp(ctx)
	if err != nil {
		return err
	}
	question := fmt.Sprintf("Remove the GitHub App %s?", a.Name)
	if len(a.Apps) > 0 {
		question += " The sources of " + display.Join(a.Apps) + " will stop deploying."
	}
	if err := in.Confirm(ctx, question); err != nil {
		return err
	}
	if err := in.Client.RemoveGitHubApp(ctx); err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		o.Done("GitHub App %s removed", a.Name)
		o.Notef("  Delete it at GitHub too: %s\n", a.PageURL)
	})
}
