package project

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/source"
	"paas/cluster"
	"paas/cluster/format"
)

func catalogVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "catalogs", Summary: "list the catalogs of templates", Needs: command.NeedsServer, Run: listCatalogs,
			Examples: []string{"paas templates catalogs"}},
		{Name: "add", Summary: "add a Git repository of templates as a catalog", Args: "NAME [URL]",
			Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Run: addCatalog,
			About: "The names dokploy and coolify need no URL. The server fetches the repository, and keeps its current\n" +
				"commit until you update the catalog. It requires the operator role.",
			Flags: append(source.AccessFlags(),
				&cli.StringFlag{Name: "branch", Usage: "`BRANCH`: the branch to read; by default the repository's default branch"}),
			Examples: []string{"paas templates add dokploy", "paas templates add acme https://git.example.com/acme/templates.git"}},
		{Name: "update", Summary: "fetch the newest commit of a catalog, or of all", Args: "[NAME]", Takes: command.UpToOne,
			Needs: command.NeedsServer, Run: updateCatalogs, About: "Running projects do not change.",
			Examples: []string{"paas templates update", "paas templates update dokploy"}},
		{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a catalog", Args: "NAME", Takes: command.One,
			Needs: command.NeedsServer, Run: removeCatalog, About: "The projects that were installed from it keep running.",
			Examples: []string{"paas templates remove dokploy"}},
	}
}

func listCatalogs(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Catalogs(ctx)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No catalogs.\n")
			o.Next("paas templates add dokploy")
			return
		}
		var rows [][]string
		for _, c := range all {
			accepted, refused := fmt.Sprint(c.Accepted), fmt.Sprint(c.Refused)
			if c.Error != nil {
				accepted, refused = "-", "-"
				o.Warnf("%s", summary(c.Error))
			}
			rows = append(rows, []string{string(c.Name), accepted, refused, cmp.Or(c.Layout, "-"), fmt.Sprintf("%.7s", c.Commit), c.URL})
		}
		o.Table([]string{"NAME", "ACCEPTED", "REFUSED", "LAYOUT", "COMMIT", "URL"}, rows)
	})
}

func addCatalog(ctx context.Context, in *command.Invocation) error {
	request := api.AddCatalog{Name: cluster.CatalogName(in.Arg(0)), Branch: in.String("branch")}
	if err := request.Name.Validate(); err != nil {
		return err
	}
	if url := cmp.Or(in.Arg(1), api.KnownCatalogs()[request.Name]); url != "" { // the server refuses a request without one
		access, ref, err := source.ReadAccess(in, url)
		if err != nil {
			return err
		}
		if ref != "" && in.IsSet("branch") {
			return cluster.Invalid("flag", "the branch is given twice").WithHint("remove --branch, or the # of the URL")
		}
		request.URL, request.Token, request.Username, request.CA = access.URL, access.Token, access.Username, access.CA
		request.Branch = cmp.Or(request.Branch, ref)
		in.Out.Notef("Fetching %s and checking its templates.\n", access.URL)
	}
	c, err := in.Client.AddCatalog(ctx, request)
	if err != nil {
		return err
	}
	return in.Print(c, func(o *display.Output) {
		o.Done("added catalog %s at commit %.7s: %s", c.Name, c.Commit, counts(c))
		o.Next("paas templates --catalog " + string(c.Name))
	})
}

func counts(c *api.CatalogInfo) string {
	return fmt.Sprintf("%s accepted, %d refused", format.Count(c.Accepted, "template"), c.Refused)
}

// updateCatalogs continues after a failure, so that one unreachable repository does not hold back the others.
func updateCatalogs(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Catalogs(ctx)
	if err != nil {
		return err
	}
	if name := cluster.CatalogName(in.Arg(0)); len(in.Args) > 0 {
		if all = slices.DeleteFunc(all, func(c api.CatalogInfo) bool { return c.Name != name }); len(all) == 0 {
			return cluster.NotFound("catalog", "no catalog %.63q", name).WithHint("list them with: paas templates catalogs")
		}
	}
	updated := []api.CatalogInfo{}
	var failure error
	for _, old := range all {
		switch c, err := in.Client.UpdateCatalog(ctx, old.Name); {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			failure = cmp.Or(failure, err)
			if len(all) > 1 {
				in.Out.Warnf("catalog %s was not updated: %s", old.Name, summary(err))
			}
		case in.Out.JSON:
			updated = append(updated, *c)
		case c.Commit == old.Commit:
			in.Out.Done("catalog %s is up to date at commit %.7s", c.Name, c.Commit)
		default:
			in.Out.Done("updated catalog %s from %.7s to %.7s: %s", c.Name, old.Commit, c.Commit, counts(c))
		}
	}
	if failure != nil {
		return failure
	}
	return in.Print(updated, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No catalogs.\n")
		}
	})
}

func removeCatalog(ctx context.Context, in *command.Invocation) error {
	name := cluster.CatalogName(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	if err := in.Client.RemoveCatalog(ctx, name); err != nil {
		return err
	}
	return in.Print(struct {
		Name cluster.CatalogName `json:"name"`
	}{name}, func(o *display.Output) { o.Done("removed catalog %s", name) })
}
