package install

import (
	"context"
	"slices"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/service"
	"paas/cli/ssh"
	"paas/cluster"
)

// target is the host to work on.
type target interface {
	// name is the host's name in messages.
	name() string
	// installed reports whether the host has the unit of paas.
	installed() bool
	// locate adds how this machine reaches the host to r.
	locate(ctx context.Context, r *service.Request)
	// perform carries r out. version is the one that a new node should run.
	perform(ctx context.Context, r *service.Request, version string) (*service.Result, error)
	close()
}

func openTarget(ctx context.Context, in *command.Invocation) (target, error) {
	if in.Arg(0) == "" {
		return openLocal(in)
	}
	client, err := ssh.New(in, in.Arg(0))
	if err != nil {
		return nil, err
	}
	return openRemote(ctx, in, client)
}

func install(ctx context.Context, in *command.Invocation) error {
	if dir := in.String("handoff"); dir != "" {
		return serveHandoff(ctx, in, dir)
	}
	r, err := readRequest(in)
	if err != nil {
		return err
	}
	if err := checkTransport(in); err != nil {
		return err
	}
	j, err := prepareJoin(ctx, in, r)
	if err != nil {
		return err
	}
	t, err := openTarget(ctx, in)
	if err != nil {
		return err
	}
	defer t.close()
	if name := in.String("context"); r.Restore != nil && slices.Contains(in.ContextNames(), name) {
		return cluster.Conflict("context", "context %s already exists", name).
			WithHint("omit --context; the contexts of the restored cluster follow it automatically")
	}
	if name := in.String("context"); !t.installed() && r.Join == "" && slices.Contains(in.ContextNames(), name) {
		return cluster.Conflict("context", "context %s already exists", name).
			Because("without --join, the host would become a new cluster with that name").
			WithHint("add --join server or --join agent, or choose another name")
	}
	if err := checkResetLogin(in, r, t); err != nil {
		return err
	}
	t.locate(ctx, r)
	if !t.installed() && r.Join == "" && r.Restore == nil && r.Values("domain") == nil && !r.DryRun && in.MayAsk() {
		if err := askForDomain(ctx, in, r); err != nil {
			return err
		}
	}
	if r.Restore == nil && !in.IsSet("reset-login") { // otherwise the saved token may not be valid
		r.LoggedIn = loggedIn(in)
	}
	if err := addOwnKey(in, r, t); err != nil {
		return err
	}
	if err := j.admit(ctx, r, t); err != nil {
		return err
	}
	defer j.revokeUnused(ctx)
	result, err := t.perform(ctx, r, j.version)
	if err != nil {
		return err
	}
	if r.DryRun {
		if j.addsSecondServer(r, t) {
			host.WarnTwoServers(in.Out)
		}
		return printSteps(in, result)
	}
	return finish(ctx, in, r, result, j)
}

func uninstall(ctx context.Context, in *command.Invocation) error {
	if err := checkTransport(in); err != nil {
		return err
	}
	if in.IsSet("handoff") {
		return cluster.Invalid("flag", "paas uninstall has no flag --handoff")
	}
	t, err := openTarget(ctx, in)
	if err != nil {
		return err
	}
	defer t.close()
	r := &service.Request{Uninstall: true, Purge: in.Bool("purge"), Force: in.Bool("force"), DryRun: in.Bool("dry-run")}
	question := "Stop paas and all apps on " + t.name() + ", and remove the service?"
	if r.Purge {
		question = "Permanently delete all apps, state and local backups of paas on " + t.name() + "?"
	}
	if !r.DryRun {
		if err := in.Confirm(ctx, question); err != nil {
			return err
		}
	}
	result, err := t.perform(ctx, r, in.Version)
	if err != nil {
		return err
	}
	if r.DryRun {
		return printSteps(in, result)
	}
	return in.Print(result, func(o *display.Output) {
		if len(result.Steps) == 0 {
			o.Notef("paas is not installed on %s.\n", t.name())
			return
		}
		o.Done("paas is removed from %s", t.name())
		o.Notef("  If its cluster still lists it: paas nodes remove NODE\n  If it was the last node: paas context remove NAME\n")
	})
}

func printSteps(in *command.Invocation, result *service.Result) error {
	return in.Print(result, func(o *display.Output) {
		if len(result.Steps) == 0 {
			o.Notef("Nothing to do.\n")
			return
		}
		o.Notef("Nothing was changed. Without --dry-run, this command would:\n")
		for _, text := range result.Steps {
			o.Printf("  %s\n", text)
		}
	})
}
