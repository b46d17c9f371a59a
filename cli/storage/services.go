package storage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/apps"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/cluster/format"
	"paas/services"
)

// ServicesVerb returns the command "paas databases".
func ServicesVerb() *command.Verb {
	return &command.Verb{Name: "databases", Aliases: []string{"services", "service", "database"}, Group: command.GroupChange,
		Summary: "manage databases: " + strings.Join(services.Kinds(), ", "),
		About: "A database stores its data in a volume and is backed up automatically, unless it is a cache. Only linked\n" +
			"apps can reach it, unless you open a public port. App commands also work on databases: paas ps db, paas\n" +
			"metrics -a db, paas restart -a db, paas proxy db 5432.",
		Examples: []string{"paas databases create postgres db && paas links add blog db", "paas databases"},
		Verbs: withOptionalNames(append([]*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list databases",
				Needs: command.NeedsServer, Projects: true, Run: listServices, Examples: []string{"paas databases list"}},
			{Name: "create", Aliases: []string{"new"}, Summary: "create and start a database", Args: "KIND NAME",
				Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Projects: true, Changes: true, Run: createService,
				About: "KIND is one of " + strings.Join(services.Kinds(), ", ") + ". The default plan is " +
					services.DefaultPlan + ".\n\n" + extensionsAbout,
				Flags: command.WaitFlags(planFlag(), connectionsFlag(), extensionsFlag(),
					&cli.StringFlag{Name: "version", Usage: "`VERSION`: major version of the database"},
					&cli.BoolFlag{Name: "standby",
						Usage: "add a standby on another node for automatic failover (Postgres, Valkey)"}, syncFlag(), dataNodeFlag(),
					&cli.StringFlag{Name: "disk", Usage: "`DIR`: store the data in this directory, which a node offers"},
					&cli.BoolFlag{Name: "cache", Usage: "run Valkey as a cache: evict old keys when full, and skip backups"},
					&cli.BoolFlag{Name: "reuse", Usage: "reuse the data of a destroyed database with this name"}),
				Examples: []string{"paas databases create postgres db --version 17 --plan small",
					"paas databases create postgres db --extensions pgvector,postgis", "paas databases create valkey cache",
					"paas databases create postgres db --disk /mnt/big"}},
			{Name: "info", Aliases: []string{"show"}, Summary: "show details of a database", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Run: onService(showService),
				Flags: []cli.Flag{&cli.BoolFlag{Name: "url", Usage: "print only the connection URL, including the password"},
					&cli.BoolFlag{Name: "public-url", Usage: "like --url, but for the port that paas ports open has opened"}},
				Examples: []string{"paas databases info db"}},
			consoleVerb(),
			{Name: "logs", Summary: "show a database's logs", Args: "NAME", Takes: command.One, Needs: command.NeedsServer,
				Run:   onService(serviceLogs),
				Flags: observe.LogsVerb().Flags[:2], Examples: []string{"paas databases logs db -f"}},
			{Name: "scale", Summary: "change a database's plan or connection limit", Args: "NAME", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: onService(scaleService), About: scaleAbout,
				Flags:    command.WaitFlags(planFlag(), connectionsFlag()),
				Examples: []string{"paas databases scale db --plan medium", "paas databases scale db --connections 150"}},
			configVerb(), exportServiceVerb(), importServiceVerb(), pullVerb(),
			{Name: "destroy", Aliases: []string{"delete"}, Summary: "destroy a database, keeping its volume", Args: "NAME",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: onService(destroyService),
				About:    "Unlink all apps first. To confirm, type the database name or pass --yes.",
				Flags:    command.DestroyFlags(),
				Examples: []string{"paas databases destroy db --yes"}},
		}, append(serviceAdminVerbs(), tableVerbs()...)...))}
}

// service is a database app with its recipe.
type service struct {
	*api.AppInfo
	recipe *services.Recipe
}

// onService runs a command on the service that the first argument names.
func onService(run func(context.Context, *command.Invocation, service) error) func(context.Context, *command.Invocation) error {
	return func(ctx context.Context, in *command.Invocation) error {
		in.App, in.Source = cluster.AppName(in.Arg(0)), cmp.Or(in.Source, "argument")
		if err := in.App.Validate(); err != nil {
			return err
		}
		app, err := in.Client.App(ctx, in.App)
		if cluster.KindOf(err) == cluster.KindNotFound {
			return cluster.NotFound("service", "database %s not found", in.App).WithHint("list databases: paas databases")
		}
		if err == nil {
			err = app.IsService()
		}
		if err != nil {
			return err
		}
		recipe, err := services.Find(app.Service.Kind)
		if err != nil {
			return err
		}
		if in.Verb.Changes {
			in.Header()
		}
		return run(ctx, in, service{app, recipe})
	}
}

func createService(ctx context.Context, in *command.Invocation) error {
	wish := api.CreateService{Kind: in.Arg(0), InProject: in.Project, Version: in.String("version"), Reuse: in.Bool("reuse"),
		Cache: in.Bool("cache"), Standby: in.Bool("standby"), Sync: in.Bool("sync"),
		Extensions: in.StringSlice("extensions"), Connections: in.Int("connections"), Disk: hostPath(in, "disk")}
	if in.Bool("detach") && (wish.Standby || wish.Sync) {
		return cluster.Invalid("standby", "cannot create the database").
			Because("a standby can be added only after the database has started").WithHint("omit --detach")
	}
	return makeService(ctx, in, wish)
}

// makeService creates the service that the second argument names.
func makeService(ctx context.Context, in *command.Invocation, wish api.CreateService) error {
	wish.Name, wish.Plan, wish.Node = cluster.AppName(in.Arg(1)), in.String("plan"), in.String("node")
	if err := wish.Name.Validate(); err != nil {
		return err
	}
	if in.Project == "" { // selecting a project has printed it
		in.Header()
	}
	in.App, in.Project = wish.Name, ""
	d, began := &deploy.Rollout{Invocation: in}, time.Now()
	leave := func() command.DetachNotice {
		switch {
		case d.Begun != nil:
			return d.Leave()
		case wish.From != "":
			return command.DetachNotice{Message: "the restore was rolled back", Hint: "try again: " + in.RetryLine()}
		}
		return command.DetachNotice{Message: "the database was not created", Hint: "try again: " + in.RetryLine()}
	}
	err := in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		return d.Run(ctx, report, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return in.Client.CreateService(ctx, wish, report)
		})
	})
	if wish.From != "" {
		err = afterLostConnection(err, in.App)
	}
	if err != nil {
		return err
	}
	if in.Out.JSON || in.JSONStream() || in.Bool("detach") {
		return in.Report(d.Result, time.Since(began))
	}
	in.Out.Done("%s is ready  %s", in.App, in.Out.OutStyle.Dim(format.Elapsed(time.Since(began))))
	in.Out.Next(nextForService(ctx, in, wish)...)
	return nil
}

// nextForService returns the commands that usually follow the creation of a service.
func nextForService(ctx context.Context, in *command.Invocation, wish api.CreateService) []string {
	next := []string{"paas links add APP " + string(wish.Name)}
	if wish.From == "" || wish.InProject != "" {
		return next
	}
	if source, err := in.Client.App(ctx, wish.From); err == nil && source.Project != nil { // it may be destroyed
		next = append(next, fmt.Sprintf("paas projects add %s %s", source.Project.Name, wish.Name))
	}
	return next
}

func listServices(ctx context.Context, in *command.Invocation) error {
	infos, err := in.Client.Apps(ctx)
	if err != nil {
		return err
	}
	list, err := in.InProject(ctx, infos)
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(slices.Clone(list), func(a api.AppInfo) bool { return a.Service == nil })
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No databases yet.\n")
			o.Next("paas databases create postgres db")
			return
		}
		var rows [][]string
		for _, s := range list {
			rows = append(rows, apps.WithStatus(o, &s, string(s.Name), s.Service.String(), planOf(o, &s), apps.State(o, &s),
				cmp.Or(strings.Join(linkedTo(infos, s.Name), ", "), "-")))
		}
		o.Table([]string{"DATABASE", "KIND", "PLAN", "STATE", "LINKED APPS"}, rows)
		for _, s := range list {
			if text := s.NotServingWarning(); text != "" {
				o.Notef("%s\n", text)
			}
		}
	})
}

func planOf(o *display.Output, s *api.AppInfo) string {
	if s.Release == nil {
		return "-"
	}
	return o.Value(services.PlanOf(*s.Service, s.Release).Describe())
}

// linkedTo returns the names of the apps that are linked to the app to.
func linkedTo(apps []api.AppInfo, to cluster.AppName) []string {
	names := []string{}
	for _, a := range apps {
		if _, linked := a.LinkTo(to); linked {
			names = append(names, string(a.Name))
		}
	}
	return names
}

func showService(ctx context.Context, in *command.Invocation, s service) error {
	if in.Bool("public-url") {
		return printPublicURL(ctx, in, s)
	}
	if in.Bool("url") {
		url, err := in.Client.ServiceURL(ctx, s.Name)
		if err != nil {
			return err
		}
		return in.Print(url, func(o *display.Output) { o.Printf("%s\n", url.URL) })
	}
	infos, err := in.Client.Apps(ctx)
	if err != nil {
		return err
	}
	volumes, err := in.Client.Volumes(ctx, s.Name)
	if err != nil {
		return err
	}
	archives, err := in.Client.Archives(ctx, s.Name)
	if err != nil {
		return err
	}
	all := struct {
		*api.AppInfo
		Plan    string            `json:"plan"`
		Linked  []string          `json:"linked_apps"`
		Backups []api.ArchiveInfo `json:"backups"`
	}{s.AppInfo, "", linkedTo(infos, s.Name), archives}
	if s.Release != nil {
		all.Plan = services.PlanOf(*s.Service, s.Release).Name
	}
	return in.Print(all, func(o *display.Output) {
		o.Fields(append([][2]string{{o.Value(format.Reworded("Database", "Service")), string(s.Name)},
			{"Kind", s.Service.String()},
			{"State", apps.State(o, s.AppInfo)}, {"Plan", planOf(o, s.AppInfo)},
			{"Address", s.URL}, {"Linked apps", cmp.Or(strings.Join(all.Linked, ", "), "none")}},
			slices.Concat(s.dataFields(o, volumes, archives), s.optionFields())...))
		for _, text := range s.Warnings {
			o.Warnf("%s", text)
		}
	})
}

// healthFields returns the lines about faults and failovers that apply to a service.
func (s service) healthFields(o *display.Output) (fields [][2]string) {
	if s.WriteError != "" {
		fields = append(fields, [2]string{"Writes", "fail: " + format.OneLine(s.WriteError)})
		if strings.Contains(s.WriteError, "maxmemory") {
			fields = append(fields, [2]string{"Next", fmt.Sprintf("delete keys, or: paas databases scale %s --plan PLAN", s.Name)})
		}
	}
	if s.Release != nil && len(services.MissingExtensions(*s.Service, s.Release)) > 0 {
		fields = append(fields, [2]string{"Image", "lacks an extension; to install it: paas databases upgrade " + string(s.Name)})
	} else if s.Release != nil && s.recipe.Outdated(*s.Service, s.Release) {
		fields = append(fields, [2]string{"Scripts",
			"from another version of paas, so features may be missing; to renew them: paas databases upgrade " + string(s.Name)})
	}
	p := s.Pair
	if p == nil {
		return fields
	}
	if p.Paused {
		fields = append(fields, [2]string{"Failover",
			fmt.Sprintf("paused; to resume it: paas databases fail-over %s --resume", s.Name)})
	}
	if p.LeaseTime() > cluster.PairLease {
		fields = append(fields, [2]string{"Lease",
			fmt.Sprintf("%s, because the %s are slow", p.LeaseTime(), o.Value(format.Reworded("nodes", "hosts")))})
	}
	if f := p.Failover; f != nil {
		at := format.Reworded(format.Zoned(f.At.Local()), format.Zoned(f.At.UTC()))
		fields = append(fields, [2]string{"Last failover", o.Value(at) + "; " + f.String()})
	}
	return fields
}

// dataFields returns the locations of a service's data and its copies.
func (s service) dataFields(o *display.Output, volumes []api.VolumeInfo, archives []api.ArchiveInfo) [][2]string {
	fields := [][2]string{{"Data", "-"}, {"Standby", "none"}}
	for _, v := range volumes {
		if v.Name == s.Service.Volume() {
			fields[0][1] = fmt.Sprintf("volume %s on node %s", v.Name, volumeNode(&v))
		} else if v.Attached() && s.Pair != nil {
			fields[1][1] = fmt.Sprintf("on node %s: %s", volumeNode(&v), o.Value(s.Pair.Status()))
		}
	}
	for _, v := range volumes {
		if text := apps.VolumeOperation(&v); text != "" {
			fields = append(fields, [2]string{"Operation", text})
		}
	}
	fields = append(fields, s.healthFields(o)...)
	fields = append(fields, s.upgradeFields(o)...)
	return append(fields, s.backupFields(o, archives)...)
}

func serviceLogs(ctx context.Context, in *command.Invocation, _ service) error {
	in.Args = nil // logs would take the name for a process type
	return observe.Logs(ctx, in)
}

func scaleService(ctx context.Context, in *command.Invocation, s service) error {
	wish := api.ScaleService{Plan: in.String("plan")}
	if in.IsSet("connections") {
		wish.Connections = new(in.Int("connections"))
	} else if wish.Plan == "" {
		return cluster.Invalid("plan", "cannot scale %s", s.Name).Because("no plan or connection limit was specified").
			WithHint("add --connections, or --plan with one of: " + services.Plans())
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.ScaleService(ctx, s.Name, wish)
	})
	if err == nil {
		err = in.Finish(ctx, res)
	}
	if err == nil && !in.Bool("detach") {
		in.ShowWarnings(ctx)
	}
	return err
}

func destroyService(ctx context.Context, in *command.Invocation, s service) error {
	if err := in.ConfirmDestruction(ctx, string(s.Name), "this destroys database "+string(s.Name)+"; its volume is kept"); err != nil {
		return err
	}
	if err := in.Client.DestroyApp(ctx, s.Name, s.Name); err != nil {
		return err
	}
	volumes, _ := in.Client.Volumes(ctx, s.Name) // they only add hints
	return in.Print(map[string]any{"service": s.Name, "destroyed": true, "volume": s.Service.Volume()}, func(o *display.Output) {
		o.Done("Database %s destroyed; its data is kept in volume %s", s.Name, s.Service.Volume())
		o.Notef("  To delete the data:           paas volumes destroy %s -a %s\n", s.Service.Volume(), s.Name)
		if s.Pair != nil {
			o.Notef("  To delete the standby's data: paas volumes destroy %s -a %s\n", s.Service.StandbyVolume(), s.Name)
		}
		for _, v := range volumes {
			if v.Name != s.Service.Volume() && (s.Pair == nil || v.Name != s.Service.StandbyVolume()) {
				o.Notef("  To delete earlier data:       paas volumes destroy %s -a %s\n", v.Name, s.Name)
			}
		}
		o.Notef("  To recreate the database:     %s --reuse\n", s.createLine())
	})
}

// createLine returns the command that creates a service like s, without its standby.
func (s service) createLine() string {
	line := fmt.Sprintf("paas databases create %s %s --version %s", s.Service.Kind, s.Name, s.Service.Version)
	if s.Release != nil {
		plan := services.PlanOf(*s.Service, s.Release)
		line += " --plan " + plan.Name
		if plan.Connections != 0 {
			line += fmt.Sprintf(" --connections %d", plan.Connections)
		}
	}
	if len(s.Service.Extensions) > 0 {
		line += " --extensions " + strings.Join(s.Service.Extensions, ",")
	}
	if s.Service.Cache {
		line += " --cache"
	}
	return line
}
