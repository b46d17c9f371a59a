package upgrade

import (
	"bytes"
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/dist"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity/release/version"
)

// Verb returns the command "paas cluster upgrade".
func Verb() *command.Verb {
	return &command.Verb{Name: "upgrade", Summary: "upgrade paas on all nodes while apps keep running", Args: "[VERSION]",
		Takes: command.UpToOne, Needs: command.NeedsServer, Run: run,
		About: "Backs up the state, then restarts the followers, the leader, and the agents zone by zone. Each node\n" +
			"verifies the release's signature. If one does not become healthy, it returns to its previous binary\n" +
			"and the upgrade stops. The upgrade continues if this command is interrupted.\n" +
			"\n" +
			"A paas that you have built from a clone upgrades the nodes to its own version, signed with your key. If\n" +
			"they do not trust that key yet, it first adds it over SSH, which needs root there. Otherwise VERSION\n" +
			"defaults to the latest release. See: paas help upgrade",
		Flags: []cli.Flag{dist.FromFlag(),
			&cli.StringSliceFlag{Name: "ssh", Usage: "`USER@HOST`: add your signing key on this host; repeatable",
				DefaultText: "root@ADDRESS of each node that lacks it"},
			&cli.StringFlag{Name: "ssh-config", Usage: "`FILE`: configuration file for ssh"},
			&cli.BoolFlag{Name: "dry-run", Usage: "verify the release and list the nodes, without upgrading them"},
			&cli.BoolFlag{Name: "status", Usage: "show the latest upgrade, and follow it if it is running"},
			&cli.BoolFlag{Name: "cancel", Usage: "stop the upgrade after the nodes that are restarting"},
			&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "return without waiting for completion"},
			command.YesFlag(),
		},
		Examples: []string{"paas cluster upgrade", "paas cluster upgrade --from dist/latest --dry-run",
			"paas cluster upgrade --status"}}
}

func run(ctx context.Context, in *command.Invocation) error {
	if !in.Bool("status") && !in.Bool("cancel") {
		return start(ctx, in)
	}
	if in.Bool("status") && in.Bool("cancel") || in.Arg(0) != "" || in.IsSet("from") || in.IsSet("ssh") || in.Bool("dry-run") {
		return cluster.Invalid("arguments", "--status and --cancel cannot be combined with each other or with a release").
			WithHint("for example: paas cluster upgrade --status")
	}
	if in.Bool("cancel") {
		in.Header()
		if err := in.Client.CancelClusterUpgrade(ctx); err != nil {
			return err
		}
	}
	status, err := in.Client.ClusterUpgrade(ctx)
	if err != nil {
		return err
	}
	return follow(ctx, in, status)
}

func start(ctx context.Context, in *command.Invocation) error {
	if dist.FromSource(in) && (in.Arg(0) == "" || in.Arg(0) == in.Version) {
		return startFromSource(ctx, in)
	}
	if in.IsSet("ssh") {
		return cluster.Invalid("arguments", "--ssh cannot be combined with a release").
			Because("it adds the key of your own builds, and a release has its own").
			WithHint("trust the release's key on each node: paas install USER@HOST --release-key FILE")
	}
	r, err := dist.Open(ctx, in, in.Arg(0))
	if err != nil {
		return err
	}
	in.Header()
	plan, err := planUpgrade(ctx, in, r)
	if err != nil {
		return err
	}
	if err := confirmDowngrade(ctx, in, plan); err != nil {
		return err
	}
	return carryOut(ctx, in, r, plan)
}

func signatureOf(r *dist.Release) api.SignedRelease {
	return api.SignedRelease{Sums: r.Sums, Signature: r.Signature}
}

func planUpgrade(ctx context.Context, in *command.Invocation, r *dist.Release) (*api.UpgradePlan, error) {
	plan, err := in.Client.PlanClusterUpgrade(ctx, signatureOf(r))
	if cluster.HasCode(err, "route") {
		return nil, cluster.Conflict("upgrade", "the cluster's version has no rolling upgrades").
			WithHint("upgrade one node at a time, once: paas install USER@HOST")
	}
	return plan, err
}

// carryOut uploads the release, and follows the upgrade.
func carryOut(ctx context.Context, in *command.Invocation, r *dist.Release, plan *api.UpgradePlan) error {
	if len(plan.Nodes) == 0 {
		return in.Print(plan, func(o *display.Output) { o.Done("all nodes run %s", plan.Version) })
	}
	if i := slices.IndexFunc(plan.Nodes, isUntrusting); i >= 0 {
		return cluster.Invalid("signature", "node %s does not accept the release", plan.Nodes[i].Name).
			Because("it does not trust the key that has signed it").
			WithFix("if the key is yours, trust it on each node", "paas install USER@HOST --release-key FILE")
	}
	for _, a := range plan.Archives {
		content, err := r.Read(ctx, a)
		if err == nil && !in.Bool("dry-run") {
			in.Out.Notef("  uploading %s …\n", a.Name)
			err = in.Client.UploadArchive(ctx, a.SHA256, bytes.NewReader(content))
		}
		if err != nil {
			return err
		}
	}
	if in.Bool("dry-run") {
		return in.Print(plan, func(o *display.Output) {
			o.Notef("The leader accepts %s. Once each node has checked it too, %s would restart in this order:\n", plan.Version,
				format.Count(len(plan.Nodes), "node"))
			printNodes(o, plan.Nodes)
			in.EndDryRun()
		})
	}
	status, err := in.Client.StartClusterUpgrade(ctx, signatureOf(r))
	if err != nil {
		return err
	}
	return follow(ctx, in, status)
}

func isUntrusting(n api.NodeUpgrade) bool { return n.Untrusting }

// confirmDowngrade asks before a node goes back to an earlier version, as it would with a stale copy of the latest release.
// Nodes themselves refuse a version that cannot read the state.
func confirmDowngrade(ctx context.Context, in *command.Invocation, plan *api.UpgradePlan) error {
	i := slices.IndexFunc(plan.Nodes, func(n api.NodeUpgrade) bool { return version.Older(plan.Version, n.Version) })
	if i < 0 {
		return nil
	}
	in.Out.Warnf("%s is older than %s, which node %s runs", plan.Version, format.OneLine(plan.Nodes[i].Version), plan.Nodes[i].Name)
	if in.Bool("dry-run") {
		return nil
	}
	return in.Confirm(ctx, "Downgrade the cluster?")
}

func printNodes(o *display.Output, nodes []api.NodeUpgrade) {
	var rows [][]string
	for _, n := range nodes {
		rows = append(rows, []string{n.Name, roleOf(n), n.Zone, n.Version, n.State})
	}
	o.Table([]string{"NODE", "ROLE", "ZONE", "VERSION", "STATE"}, rows)
}

func roleOf(n api.NodeUpgrade) string {
	if n.Server {
		return "server"
	}
	return "agent"
}

// conclude prints an upgrade's nodes and returns its failure.
func conclude(in *command.Invocation, s *api.UpgradeStatus) error {
	if err := in.Print(s, func(o *display.Output) { printNodes(o, s.Nodes) }); err != nil {
		return err
	}
	left := 0
	for _, n := range s.Nodes {
		if n.State != api.NodeUpgradeDone {
			left++
		}
	}
	switch {
	case s.Active():
		in.Out.Notef("The upgrade to %s is running.\n", s.Version)
		in.Out.Next("paas cluster upgrade --status")
	case s.Phase == cluster.RollingFailed:
		in.Out.ErrorPrinted = in.Out.JSON
		return cluster.Errorf(cluster.KindRolloutFailed, "cluster_upgrade", "the upgrade to %s failed", s.Version).
			Because("%s", s.Failure).WithHint("fix the cause, then repeat the command; upgraded nodes are skipped")
	case s.Phase == cluster.RollingCancelled:
		in.Out.Notef("The upgrade to %s was cancelled with %s left.\n", s.Version, format.Count(left, "node"))
	case left > 0:
		in.Out.Warnf("%s %s not on %s; run this command again when all nodes are up", format.Count(left, "node"),
			display.IsAre(left), s.Version)
	default:
		in.Out.Notef("%s all nodes run %s\n", in.Out.ErrStyle.Mark(display.Good), s.Version)
	}
	return nil
}
