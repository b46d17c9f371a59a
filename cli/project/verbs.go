package project

import (
	"github.com/urfave/cli/v2"

	"paas/cli/command"
)

func fileFlags(own ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringSliceFlag{Name: "file", Aliases: []string{"f"}, Usage: "`FILE`: a Compose file; repeat it to merge several (default: COMPOSE_FILE, or compose.yaml and its override)"},
		&cli.StringFlag{Name: "project", Aliases: []string{"p"}, Usage: "`NAME`: the project's name; by default name in the file, or its directory"},
		&cli.StringFlag{Name: "template", Usage: "`NAME`: start from one of paas templates, as NAME or CATALOG/NAME; --file is merged over a built-in one"},
		&cli.StringSliceFlag{Name: "domain", Usage: "`HOST`: serve the template at this domain, and make it the software's own URL"},
		&cli.StringSliceFlag{Name: "env-file", Usage: "`FILE`: read variables from this file instead of .env"},
		&cli.StringSliceFlag{Name: "allow-read", Usage: "`PATH`: let the project read this file or directory outside its own; repeatable"},
		&cli.BoolFlag{Name: "allow-unset", Usage: "accept unset variables as empty; values that an app already has are kept"},
		&cli.BoolFlag{Name: "paths-as-volumes", Usage: "replace data directories of the host, such as /srv/data, with volumes that start empty"},
		&cli.BoolFlag{Name: "managed-databases", Usage: "replace plain database images with managed databases, and give their logins to the other services"},
		&cli.StringSliceFlag{Name: "profile", Usage: "`NAME`: include the services of this profile"},
		&cli.StringSliceFlag{Name: "skip", Usage: "`SERVICE`: leave this service as it is, such as a proxy or an updater"},
		&cli.BoolFlag{Name: "prune", Usage: "destroy the project's services that are not in the file; their volumes are kept"},
		&cli.BoolFlag{Name: "pull", Usage: "pull images and base images again, and release those that are newer"},
	}, own...)
}

func exitCodeFlag() cli.Flag {
	return &cli.BoolFlag{Name: "exit-code", Usage: "with --dry-run, exit with 10 if there are changes"}
}

// planIDFlag was released as --plan, which is also the size of a database.
func planIDFlag(usage string) cli.Flag {
	return &cli.StringFlag{Name: "plan-id", Aliases: []string{"plan"}, Usage: "`ID`: " + usage}
}

// PlanVerb returns the hidden command "paas plan", the earlier spelling of "paas apply --dry-run".
func PlanVerb() *command.Verb {
	return &command.Verb{Name: "plan", Hidden: true, Summary: "show what applying a Compose file would change",
		Needs: command.NeedsServer, Run: showPlan, Flags: fileFlags(exitCodeFlag()), Examples: []string{"paas apply --dry-run"}}
}

// ApplyVerb returns the command "paas apply".
func ApplyVerb() *command.Verb {
	return &command.Verb{Name: "apply", Group: command.GroupChange, Summary: "deploy the services of a Compose file",
		Needs: command.NeedsServer, Run: applyOrPlan,
		About: "Shows the plan and asks. Then it creates apps, databases, volumes, links and domains, and makes one\n" +
			"release for each changed app, in the order of depends_on. A release that fails is rolled back, and\n" +
			"the services that depend on it are left as they are. After a failure or an interruption, run it again.\n\n" +
			"The plan shows no values of variables or files.",
		Flags: fileFlags(command.YesFlag(), planOnlyFlag(), exitCodeFlag(), command.VerboseFlag(),
			&cli.StringFlag{Name: "confirm", Usage: "`PROJECT`: confirm a plan that moves a service to another database or volume"},
			planIDFlag("apply only if the plan still has this ID, as --dry-run has shown it")),
		Examples: []string{"paas apply", "paas apply --dry-run -f compose.yaml -f production.yaml --exit-code", "paas apply --yes --prune",
			"paas apply --template gitea -p code", "paas apply --template coolify/umami --managed-databases"}}
}

// ExportVerb returns the command "paas export".
func ExportVerb() *command.Verb {
	return &command.Verb{Name: "export", Group: command.GroupChange, Summary: "describe apps as a Compose file",
		Args: "[APP...]", Takes: command.Arity{Max: -1}, Needs: command.NeedsServer, Run: export,
		About: "Writes a project, the named apps, or all apps that are in no project. Values of variables and files\n" +
			"are not exported: each is a ${VARIABLE} that keeps the app's value while it is unset. Apps whose code\n" +
			"was pushed are marked, and paas apply leaves their code alone.",
		Flags: []cli.Flag{&cli.StringFlag{Name: "project", Aliases: []string{"p"}, Usage: "`NAME`: the project to export, or the name for the exported apps"},
			&cli.StringSliceFlag{Name: "app", Aliases: []string{"a"}, Usage: "`APP`: an app to export; repeat it for several"}},
		Examples: []string{"paas export", "paas export -p shop", "paas export blog blog-db"}}
}
