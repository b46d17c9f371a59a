package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/paging"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/project"
	"paas/project/catalog"
	"paas/project/templates"
)

// TemplatesVerb returns the command "paas templates".
func TemplatesVerb() *command.Verb {
	return &command.Verb{Name: "templates", Group: command.GroupStart, Summary: "list Compose files for popular software",
		Args: "[NAME]", Takes: command.UpToOne, Run: showTemplates, Verbs: catalogVerbs(),
		About: "Without NAME, lists the built-in templates and those of the cluster's catalogs, and how far each was\n" +
			"checked. With NAME or CATALOG/NAME, prints its Compose file. The built-in templates need no server.\n" +
			"Deploy one with: paas apply --template NAME",
		Flags: append(command.ServerFlags(),
			&cli.StringFlag{Name: "search", Usage: "`WORDS`: list the templates that have all of these in their name, description or tags"},
			&cli.StringFlag{Name: "catalog", Usage: "`NAME`: list only the templates of this catalog"},
			&cli.StringFlag{Name: "save", Usage: "`DIR`: write the template's files to this new directory, to edit them"}),
		Examples: []string{"paas templates", "paas templates gitea", "paas templates add dokploy",
			"paas templates --search analytics", "paas templates dokploy/plausible --save plausible"}}
}

// connect gives in a client. It returns false if the user has no cluster.
func connect(in *command.Invocation) (connected bool, err error) {
	in.Target, err = in.FindTarget()
	if cluster.KindOf(err) == cluster.KindUnauthenticated {
		return false, nil
	}
	if err == nil {
		in.Client, err = in.Target.Client(in.Version)
	}
	return err == nil, err
}

func showTemplates(ctx context.Context, in *command.Invocation) error {
	if in.IsSet("context") { // even if the template needs none
		if _, err := in.FindTarget(); err != nil {
			return err
		}
	}
	switch named := len(in.Args) > 0; {
	case named && (in.IsSet("search") || in.IsSet("catalog")):
		return cluster.Invalid("flag", "--search and --catalog take no template name").
			WithHint("put several words in quotes: paas templates --search 'web analytics'")
	case named:
		return showTemplate(ctx, in)
	case in.IsSet("save"):
		return cluster.Invalid("flag", "--save needs a template").WithHint("name one: paas templates NAME --save DIR")
	}
	q := api.TemplateQuery{Query: paging.Query{Search: in.String("search")}, Catalog: cluster.CatalogName(in.String("catalog"))}
	if err := q.Validate(); err != nil {
		return err
	}
	all, err := listTemplates(ctx, in, q)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No template matches.\n")
			o.Next("paas templates catalogs")
			return
		}
		status := testedWith
		if o.OutTTY {
			status = howChecked
		}
		var rows [][]string
		for _, t := range all {
			rows = append(rows, []string{t.Name, t.Description, status(t)})
		}
		o.Table([]string{"NAME", "DESCRIPTION", "STATUS"}, rows)
		o.Next("paas apply --template NAME")
	})
}

func howChecked(t api.Template) string {
	switch {
	case t.Status == api.TemplateRefused:
		return testedWith(t)
	case t.Tested != "":
		return "tested with " + t.Tested
	case t.Compared != "":
		return "not run; compared with " + t.Compared
	}
	return "not run; only translated"
}

// testedWith returns the cell of a piped table, which scripts match.
func testedWith(t api.Template) string {
	switch {
	case t.Status == api.TemplateRefused:
		return "refused: " + t.Reason
	case t.Catalog != "":
		return cmp.Or(t.Tested, "accepted, not run")
	}
	return cmp.Or(t.Tested, "not run")
}

// listTemplates asks the cluster. Without a response from one, it lists the built-in templates.
func listTemplates(ctx context.Context, in *command.Invocation, q api.TemplateQuery) ([]api.Template, error) {
	connected, err := connect(in)
	if connected {
		var all []api.Template
		if all, err = clusterTemplates(ctx, in, q); err == nil {
			return all, nil
		}
	}
	switch {
	case q.Catalog != "" && err == nil:
		_, err = in.FindTarget()
		return nil, err
	case q.Catalog != "" || ctx.Err() != nil:
		return nil, err
	case err != nil && !project.LacksCatalogs(err):
		in.Out.Warnf("only the built-in templates are listed: %s", summary(err))
	}
	page, err := q.Select(catalog.BuiltIn())
	return page.Items, err
}

func clusterTemplates(ctx context.Context, in *command.Invocation, q api.TemplateQuery) ([]api.Template, error) {
	catalogs, err := in.Client.Catalogs(ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range catalogs {
		if c.Error != nil && q.Catalog == "" {
			in.Out.Warnf("%s", summary(c.Error))
		}
	}
	page, err := in.Client.Templates(ctx, q)
	return page.Items, err
}

// summary returns the failure and its reason on one line.
func summary(err error) string {
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		return format.OneLine(strings.TrimSuffix(e.Message+": "+e.Reason, ": "))
	}
	return format.OneLine(err.Error())
}

func findTemplate(ctx context.Context, in *command.Invocation, name string) (*api.Template, error) {
	if t := project.BuiltInTemplate(name); t != nil {
		return t, nil
	}
	switch connected, err := connect(in); {
	case connected:
		return project.FindTemplate(ctx, in.Client, name)
	case err != nil:
		return nil, err
	case strings.Contains(name, "/"):
		_, err = in.FindTarget()
		return nil, err
	}
	_, err := templates.Find(name)
	return nil, err
}

func showTemplate(ctx context.Context, in *command.Invocation) error {
	t, err := findTemplate(ctx, in, in.Arg(0))
	if err != nil {
		return err
	}
	if t.Compose == "" && t.Status == api.TemplateRefused {
		return catalog.Refusal(t)
	} else if t.Status == api.TemplateRefused {
		in.Out.Warnf("template %s is refused: %s", t.Name, t.Reason)
	}
	if dir := in.String("save"); in.IsSet("save") {
		if err := saveTemplate(t, dir); err != nil {
			return err
		}
		return in.Print(t, func(o *display.Output) {
			o.Done("saved template %s in %s", t.Name, dir)
			o.Next("paas apply --dry-run -f " + format.ShellQuote(filepath.Join(dir, "compose.yaml")))
		})
	}
	return in.Print(t, func(o *display.Output) {
		if t.Catalog != "" && o.OutTTY {
			t.Compose = format.PlainText(t.Compose)
		}
		o.Printf("%s", t.Compose)
		if len(t.Files) > 0 {
			o.Notef("It also has %s.\n", strings.Join(slices.Sorted(maps.Keys(t.Files)), ", "))
			o.Next("paas templates " + t.Name + " --save DIR")
		}
	})
}

// saveTemplate writes the files of a template to a new directory, and leaves nothing behind after an error.
func saveTemplate(t *api.Template, dir string) (err error) {
	if err := cluster.ValidateLine("file", dir); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return cluster.Invalid("file", "cannot create directory %.200q", dir).Because("%v", errors.Unwrap(err)).
			WithHint("name a directory that does not exist yet")
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("save template %s: %w", t.Name, err), os.RemoveAll(dir))
		}
	}()
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	files := map[string]string{"compose.yaml": t.Compose}
	maps.Copy(files, t.Files)
	for name, text := range files {
		if err := root.WriteFile(name, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
