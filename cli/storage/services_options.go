package storage

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cluster"
	"paas/services"
)

const (
	extensionsAbout = "With --extensions, paas builds an image with those packages on top of the official one, which needs\n" +
		"access to Debian's package mirrors and PostgreSQL's. Apps can then run CREATE EXTENSION vector or postgis.\n" +
		"Standbys, restores and upgrades keep the extensions. They cannot be removed.\n\n" +
		"CREATE EXTENSION postgis runs as the superuser, which PostGIS does not declare safe: a hostile app might\n" +
		"gain control of its Postgres server. Only the user postgres can run ALTER EXTENSION postgis UPDATE."
	scaleAbout = "The database restarts. The connection limit is at most 1 per 2 MiB of the plan, and Postgres reserves 3\n" +
		"connections for paas. A limit that you set outlasts changes of the plan. paas warns if the replicas of\n" +
		"linked apps, at the maximum of autoscaling, would exceed the limit with 10 connections each."
)

func extensionsFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "extensions", Usage: "`NAMES`: Postgres extensions to install: pgvector, postgis, pgbouncer"}
}

func connectionsFlag() cli.Flag {
	return &cli.IntFlag{Name: "connections", Usage: "`N`: connection limit of an SQL database; 0 means that of the plan"}
}

func databaseFlag() cli.Flag {
	return &cli.StringFlag{Name: "database", Usage: "`DATABASE`: database inside the server, except for Valkey; defaults to app"}
}

var databaseRE = cluster.Pattern(`^\w[\w.-]{0,62}$`)

// chosenDatabase returns the value of --database; "" if it is not set.
func (s service) chosenDatabase(in *command.Invocation) (string, error) {
	switch name := in.String("database"); {
	case !in.IsSet("database"):
		return "", nil
	case !s.recipe.Has(services.AddDatabases):
		return "", cluster.Invalid("service_kind", "%s has no named databases", s.Service.Kind).WithHint("omit --database")
	case !databaseRE().MatchString(name):
		return "", cluster.Invalid("service", "database name %.70q is not valid", name).
			Because("a name must be at most 63 letters, digits, underscores, dots and hyphens").
			WithHint("for example: --database app_queue")
	default:
		return name, nil
	}
}

// optionFields returns the lines about a service's connection limit, extensions and settings.
func (s service) optionFields() (fields [][2]string) {
	if s.Release != nil && s.recipe.LimitsConnections {
		limit := services.PlanOf(*s.Service, s.Release).ConnectionLimit()
		fields = append(fields, [2]string{"Connections", "at most " + strconv.Itoa(limit)})
	}
	if len(s.Service.Extensions) > 0 {
		fields = append(fields, [2]string{"Extensions", strings.Join(s.Service.Extensions, ", ")})
	}
	if names := slices.Sorted(maps.Keys(s.Service.AllSettings())); len(names) > 0 {
		fields = append(fields, [2]string{"Settings", strings.Join(names, ", ") + "; see: paas databases config " + string(s.Name)})
	}
	return fields
}

// addExtensions restarts the database on an image with further extensions.
func addExtensions(ctx context.Context, in *command.Invocation, names []string) error {
	d, began := &deploy.Rollout{Invocation: in}, time.Now()
	err := in.Follow(ctx, d.Leave, func(ctx context.Context, report func(api.Progress)) error {
		return d.Run(ctx, report, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return in.Client.UpgradeService(ctx, in.App, api.UpgradeService{Action: api.UpgradeExtend, Extensions: names}, report)
		})
	})
	if err != nil {
		return err
	}
	if d.Result != nil && d.Result.Release == 0 && !in.Out.JSON && !in.JSONStream() {
		in.Out.Done("%s already has %s", in.App, strings.Join(names, ", "))
		return nil
	}
	return in.Report(d.Result, time.Since(began))
}
