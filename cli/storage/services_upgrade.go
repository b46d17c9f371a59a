package storage

import (
	"cmp"
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func upgradeVerb() *command.Verb {
	return &command.Verb{Name: "upgrade", Summary: "upgrade to the latest image or a new major version", Args: "NAME",
		Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: onService(upgradeService),
		About: "Without flags, restarts the database on the latest image of its major version, standby first. A database\n" +
			"from an older paas then also gets TLS, additional databases and all time zones.\n\n" +
			"A major upgrade of Postgres has three steps: --version, --switch and --finish. The last two compare the\n" +
			"databases first. paas finishes automatically 24 hours after the copy or the last switch, if both have\n" +
			"the same data. With --offline the upgrade is one step, during which apps cannot connect.\n\n" + extensionsAbout,
		Flags: command.TaskFlags(extensionsFlag(),
			&cli.StringFlag{Name: "version", Usage: "`VERSION`: replicate to a new database with this major version"},
			&cli.StringFlag{Name: "to", Hidden: true}, // for checkVersionSpelling, as is the second argument
			&cli.StringFlag{Name: "as", Usage: "`NEW`: name of the new database; defaults to NAME-VERSION"},
			&cli.BoolFlag{Name: "offline", Usage: "with --version, copy with a dump while apps wait, and then switch"},
			&cli.BoolFlag{Name: api.UpgradeSwitch, Usage: "switch apps to the new database; repeat to switch back"},
			&cli.BoolFlag{Name: api.UpgradeFinish, Usage: "stop replication between the two databases"},
			&cli.BoolFlag{Name: "skip-comparison", Usage: "with --finish, continue even if the databases differ"},
			&cli.BoolFlag{Name: "copy-again", Usage: "replace the data of the database that apps do not use"},
			&cli.StringFlag{Name: "confirm", Usage: "`NAME`: confirm --copy-again with the name of that database"}),
		Examples: []string{"paas databases upgrade db", "paas databases upgrade db --version 18",
			"paas databases upgrade db --switch", "paas databases upgrade db --extensions pgvector"}}
}

func upgradeService(ctx context.Context, in *command.Invocation, s service) error {
	if err := checkVersionSpelling(in, s); err != nil {
		return err
	}
	wish, err := upgradeRequest(in, s)
	switch {
	case err != nil:
		return err
	case wish.Action == "" && in.IsSet("extensions"):
		return addExtensions(ctx, in, wish.Extensions)
	case wish.Action == "":
		return deploy.Rebuild(ctx, in)
	case wish.Action == api.UpgradeCopy && s.Upgrade != nil:
		serving, follower := s.UpgradeRoles()
		warning := fmt.Sprintf("this deletes all data in %s, and copies that of %s", follower, serving)
		if err := in.ConfirmName(ctx, string(follower), warning); err != nil {
			return err
		}
		wish.Confirm = follower
	}
	return takeUpgradeStep(ctx, in, s, wish)
}

var versionRE = cluster.Pattern(`^[0-9][0-9.]*$`)

// checkVersionSpelling refuses a version that is given as an argument or with --to, and prints the right command.
func checkVersionSpelling(in *command.Invocation, s service) error {
	var refusal *cluster.Error
	switch {
	case in.IsSet("to"):
		refusal = cluster.Invalid("flag", "paas databases upgrade has no flag --to")
	case len(in.Args) > 1:
		refusal = cluster.Invalid("arguments", "paas databases upgrade: too many arguments").Because("unexpected argument %q", in.Arg(1))
	default:
		return nil
	}
	version := cmp.Or(in.String("to"), in.Arg(1))
	if !versionRE().MatchString(version) {
		return refusal.WithHint("see: paas databases upgrade --help")
	}
	fix := cluster.NewFix("did you mean", "paas databases upgrade %s --version %s", s.Name, version)
	if in.IsSet("as") {
		fix.Command += " --as " + display.ShellWord(in.String("as"))
	}
	if in.Bool("offline") {
		fix.Command += " --offline"
	}
	return refusal.WithFixes(fix)
}

// upgradeRequest returns the step that the flags ask for. Its action is "" unless that is a step of a major upgrade.
func upgradeRequest(in *command.Invocation, s service) (api.UpgradeService, error) {
	wish := api.UpgradeService{Version: in.String("version"), Name: cluster.AppName(in.String("as")),
		Extensions: in.StringSlice("extensions"), Offline: in.Bool("offline"), SkipComparison: in.Bool("skip-comparison")}
	refusal := cluster.Invalid("service_version", "%s was not upgraded", s.Name)
	if wish.Version != "" || wish.Name != "" {
		wish.Action = api.UpgradeBegin
	}
	for flag, action := range map[string]string{"switch": api.UpgradeSwitch, "finish": api.UpgradeFinish, "copy-again": api.UpgradeCopy} {
		if !in.Bool(flag) {
			continue
		}
		if wish.Action != "" {
			return wish, refusal.WithHint("run one step at a time: --version, then --switch, then --finish")
		}
		wish.Action = action
	}
	switch {
	case wish.Offline && wish.Action != api.UpgradeBegin:
		return wish, refusal.Because("--offline needs --version")
	case wish.SkipComparison && wish.Action != api.UpgradeFinish:
		return wish, refusal.Because("--skip-comparison needs --finish")
	case in.IsSet("confirm") && wish.Action != api.UpgradeCopy:
		return wish, refusal.Because("--confirm needs --copy-again")
	}
	return wish, nil
}

// warnIfNotServing names the database that apps use, if a major upgrade has made that another one.
func (s service) warnIfNotServing(o *display.Output) {
	if text := s.NotServingWarning(); text != "" {
		o.Warnf("%s", text)
	}
}

// upgradeFields returns the lines about a service's major upgrade, if it has one.
func (s service) upgradeFields(o *display.Output) [][2]string {
	u := s.Upgrade
	if u == nil {
		return nil
	}
	active, other := string(u.Other), o.Value(format.Reworded("this database", "this service"))
	if u.Serves {
		active, other = other, active
	}
	phase, r := string(u.Phase), s.Replication
	var details [][2]string
	switch {
	case r == nil:
	case r.State == api.ReplicationWorks:
		details = [][2]string{{"Replication", "works in both directions; the lag is " + format.Bytes(r.LagBytes)}}
	case r.State == api.ReplicationBroken:
		phase, details = "out of sync", [][2]string{{"Replication", "broken: " + format.OneLine(r.Problem)}}
		for _, fix := range r.Fixes.Lines() {
			details = append(details, [2]string{"Next", fix})
		}
	default:
		details = [][2]string{{"Replication", "not confirmed yet; paas is checking it"}}
	}
	summary := fmt.Sprintf("%s %s; %s is %s", active, o.Value(format.Reworded("is active", "serves")), other, phase)
	return append([][2]string{{"Upgrade", summary}}, details...)
}
