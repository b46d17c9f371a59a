package host

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/paging"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// NodesVerb returns the command "paas nodes".
func NodesVerb() *command.Verb {
	return &command.Verb{Name: "nodes", Aliases: []string{"node"}, Group: command.GroupOperate,
		Summary:  "list, label, drain and remove nodes",
		About:    "NODE is a node name, ID or ID prefix.",
		Examples: []string{"paas nodes", "paas nodes drain web-3 --watch", "paas nodes --json"},
		Verbs: []*command.Verb{
			nodesListVerb(),
			{Name: "info", Summary: "show a node and its replicas", Args: "NODE", Takes: command.One,
				Needs: command.NeedsServer, Examples: []string{"paas nodes info web-3"}, Run: showNode},
			nodesDiskVerb(), nodesOfferVerb(), nodesWithdrawVerb(),
			{Name: "label", Summary: "set or remove node labels: disk=ssd rack-", Args: "NODE [KEY=VALUE | KEY-]...",
				Takes: command.Arity{Min: 2, Max: -1}, Needs: command.NeedsServer, Changes: true, Run: labelNode,
				About: "Placement constraints of process types match on labels. Labels set here override those reported by\n" +
					"the node's agent. builds=only reserves a node for builds, builds=on adds builds to its replicas, and\n" +
					"builds=off excludes it from builds.",
				Examples: []string{"paas nodes label web-3 disk=ssd", "paas nodes label h4 builds=only", "paas nodes label web-3 rack-"}},
			{Name: "cordon", Summary: "stop placing new replicas on a node", Args: "NODE", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Run: cordonNode, Examples: []string{"paas nodes cordon web-3"}},
			{Name: "drain", Summary: "move all replicas to other nodes", Args: "NODE",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: drainNode,
				About: "Each replacement starts before the old replica stops, unless the process has stop_first. Volumes do not\n" +
					"move. The command returns immediately unless you pass --watch. If replicas cannot be placed elsewhere,\n" +
					"they keep serving, and --watch reports the reason for each node (exit 7).",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "watch", Aliases: []string{"w"}, Usage: "wait until the node is drained"},
					&cli.DurationFlag{Name: "timeout",
						Usage: "`DURATION`: stop watching after this time, such as 5m (exit 8); the drain continues"},
					&cli.StringFlag{Name: "progress",
						Usage: "`FORMAT`: progress output: auto, tty, plain or json (PAAS_PROGRESS)", Value: "auto"}},
				Examples: []string{"paas nodes drain web-3 --watch"}},
			{Name: "uncordon", Aliases: []string{"undrain"}, Summary: "allow new replicas on a node, and cancel its drain",
				Args: "NODE", Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: uncordonNode,
				Examples: []string{"paas nodes uncordon web-3"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "permanently remove a node from the cluster", Args: "NODE",
				Takes: command.One, Needs: command.NeedsServer, Changes: true, Run: removeNode,
				About: "The node's certificate is revoked, so it must rejoin to come back. A node that is up and runs\n" +
					"replicas must be drained first. With --force, its replicas are replaced on other nodes, except those\n" +
					"with a volume on the node: they stay down until the volume is detached, and the data remains on the\n" +
					"node's disk, unavailable to the cluster.",
				Flags: []cli.Flag{command.YesFlag(),
					&cli.BoolFlag{Name: "force", Usage: "remove the node even if it has replicas or volume data"}},
				Examples: []string{"paas nodes remove web-3"}},
		}}
}

func nodesListVerb() *command.Verb {
	return &command.Verb{Name: "list", Aliases: []string{"ls"}, Summary: "list nodes", Needs: command.NeedsServer, Run: listNodes,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "search", Usage: "`WORDS`: only nodes whose name contains all of them"},
			&cli.StringSliceFlag{Name: "zone", Usage: "`ZONE`: only nodes in this zone; repeatable"},
			&cli.StringSliceFlag{Name: "state", Usage: "`STATE`: only nodes that are up, down, cordoned or draining; repeatable"},
			&cli.StringFlag{Name: "role", Usage: "`ROLE`: only nodes with the role server, agent or router"},
			&cli.StringSliceFlag{Name: "label", Usage: "`KEY=VALUE`: only nodes with this label, or with any value for KEY; repeatable"},
		},
		Examples: []string{"paas nodes list", "paas nodes list --zone fra --state down"}}
}

func listNodes(ctx context.Context, in *command.Invocation) error {
	q := api.NodeQuery{Query: paging.Query{Search: in.Context.String("search")}, Zone: in.StringSlice("zone"),
		State: in.StringSlice("state"), Role: in.Context.String("role"), Labels: in.StringSlice("label")}
	if slices.Contains(slices.Concat(q.Zone, q.State, q.Labels), "") {
		return cluster.Invalid("arguments", "--zone, --state and --label need a value")
	}
	page, err := in.Client.ListNodes(ctx, q)
	if err != nil {
		return err
	}
	list := page.Items
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 && q.Search+q.Role+strings.Join(slices.Concat(q.Zone, q.State, q.Labels), "") != "" {
			o.Notef("No nodes match.\n")
			return
		}
		var rows [][]string
		for _, n := range list {
			rows = append(rows, []string{n.Name, n.Zone, nodeRole(&n), o.State(nodeState(&n)), fmt.Sprint(n.Allocations),
				fmt.Sprintf("%s/%s", gib(n.ReservedBytes), gib(n.MemoryBytes)),
				fmt.Sprintf("%.1f/%.1f", float64(n.ReservedMilli)/1000, float64(n.CPUMilli)/1000),
				n.DockerVersion, n.Version, n.Address, diskUsed(o, n.Space)})
		}
		o.Table([]string{"NODE", "ZONE", "ROLE", "STATE", "REPLICAS", "MEMORY GiB", "CPU", "DOCKER", "VERSION", "ADDRESS",
			"DISK"}, rows)
		for _, mode := range []string{cluster.BuildsOnly, cluster.BuildsOn, cluster.BuildsOff} {
			if names := namesWithBuildMode(list, mode); names != nil {
				o.Notef("builds=%s: %s\n", mode, format.Excerpt(strings.Join(names, ", "), 200))
			}
		}
	})
}

func namesWithBuildMode(nodes []api.NodeInfo, mode string) (names []string) {
	for _, n := range nodes {
		if n.BuildMode() == mode {
			names = append(names, n.Name)
		}
	}
	return names
}

func gib(bytes int64) string { return fmt.Sprintf("%.1f", float64(bytes)/(1<<30)) }

// diskUsed is a node's fullest file system, in percent.
func diskUsed(o *display.Output, all []cluster.Space) string {
	if len(all) == 0 {
		return "-"
	}
	worst := all[0]
	for _, s := range all[1:] {
		if s.Level > worst.Level || s.Level == worst.Level && s.Percent() > worst.Percent() {
			worst = s
		}
	}
	used := fmt.Sprintf("%d%%", worst.Percent())
	switch worst.Level {
	case cluster.SpaceFull:
		return o.State(display.Bad, used)
	case cluster.SpaceTight:
		return o.State(display.Warn, used)
	}
	return used
}

func nodeRole(n *api.NodeInfo) string {
	switch {
	case n.Leader:
		return "leader"
	case n.Server:
		return "server"
	}
	return "agent"
}

func nodeState(n *api.NodeInfo) (display.Glyph, string) {
	switch {
	case n.State == cluster.NodeDown:
		return display.Bad, "down"
	case n.State != cluster.NodeUp:
		return display.Idle, n.State.String()
	case n.Draining:
		return display.Busy, "draining"
	case n.Cordoned:
		return display.Warn, "cordoned"
	case !n.Apps:
		return display.Good, "up, no apps"
	}
	return display.Good, "up"
}

func showNode(ctx context.Context, in *command.Invocation) error {
	n, err := in.Client.Node(ctx, in.Arg(0))
	if err != nil {
		return err
	}
	return in.Print(n, func(o *display.Output) {
		o.Fields(nodeFields(o, n, time.Now()))
		if len(n.Replicas) > 0 {
			o.Table([]string{"APP", "REPLICA", "RELEASE", "STATE", "UP", "REASON"}, nodeRows(o, n, time.Now()))
		}
		switch {
		case n.Draining && len(n.Replicas) == 0:
			o.Next("paas nodes remove "+n.Name, "paas nodes uncordon "+n.Name)
		case n.Draining:
			o.Next("paas nodes drain "+n.Name+" --watch", "paas nodes uncordon "+n.Name)
		case n.Cordoned:
			o.Next("paas nodes uncordon " + n.Name)
		}
	})
}

func nodeFields(o *display.Output, n *api.NodeDetail, now time.Time) [][2]string {
	router := "none"
	if n.Router {
		router = o.Value(format.Reworded("no route table reported yet", "its table was not heard of yet"))
		if n.RouterIndex > 0 {
			router = fmt.Sprintf("serves the table of index %d", n.RouterIndex)
		}
	}
	heard := o.Value(format.Reworded("not since the last election", "not since this leader leads"))
	if !n.LastHeard.IsZero() {
		heard = format.Age(now.Sub(n.LastHeard)) + " ago"
	}
	var labels []string
	for _, k := range slices.Sorted(maps.Keys(n.AllLabels)) {
		text := k + "=" + n.AllLabels[k]
		if _, own := n.OperatorLabels[k]; !own {
			text += " (its agent's)"
		}
		labels = append(labels, text)
	}
	if labels == nil {
		labels = []string{"none"}
	}
	version := n.Version
	if n.DockerVersion != "" {
		version += ", Docker " + n.DockerVersion
	}
	fields := [][2]string{{"Node", n.Name + "  " + string(n.ID)}, {"Zone", n.Zone}, {"Role", nodeRole(&n.NodeInfo)},
		{"State", o.State(nodeState(&n.NodeInfo)) + "  since " + format.Age(now.Sub(n.StateAt))},
		{"Heard", heard}, {"Address", n.Address}, {"Router", router}, {"Labels", strings.Join(labels, ", ")},
		{"Memory", fmt.Sprintf("%s of %s %s reserved", gib(n.ReservedBytes), gib(n.MemoryBytes),
			o.Value(format.Reworded("GiB", "GB")))},
		{"CPU", fmt.Sprintf("%.1f of %.1f reserved, %s", float64(n.ReservedMilli)/1000, float64(n.CPUMilli)/1000, n.Arch)},
		{"Version", version}}
	for _, s := range n.Space {
		fields = append(fields, [2]string{"Disk", s.Path + "  " + o.Value(s.Describe())})
	}
	for _, s := range n.Offered {
		fields = append(fields, [2]string{"Offer", s.Path + "  " + offerState(s)})
	}
	return fields
}

func nodeRows(o *display.Output, n *api.NodeDetail, now time.Time) [][]string {
	var rows [][]string
	for _, r := range n.Replicas {
		up := "-"
		if !r.Observed.StartedAt.IsZero() && !r.NodeDown {
			up = format.Age(now.Sub(r.Observed.StartedAt))
		}
		rows = append(rows, []string{string(r.App), r.Instance, r.Release.String(),
			o.State(display.AllocationState(&r.AllocationInfo)), up, format.OneLine(strings.Join(r.Stays, "; "))})
	}
	return rows
}

// parseLabels reads "disk=ssd" and "rack-".
func parseLabels(words []string) (set map[string]string, unset []string, err error) {
	set = map[string]string{}
	for _, w := range words {
		key, value, is := strings.Cut(w, "=")
		bare, minus := strings.CutSuffix(w, "-")
		switch {
		case is:
			if err := cluster.ValidateLabels(map[string]string{key: value}); err != nil {
				return nil, nil, err
			}
			set[key] = value
		case minus:
			if err := cluster.ValidateLabelKey(bare); err != nil {
				return nil, nil, err
			}
			unset = append(unset, bare)
		default:
			return nil, nil, cluster.Invalid("label", "invalid label %.80q", w).
				WithHint("use KEY=VALUE to set a label, or KEY- to remove it")
		}
	}
	return set, unset, nil
}

func labelNode(ctx context.Context, in *command.Invocation) error {
	set, unset, err := parseLabels(in.Args[1:])
	if err != nil {
		return err
	}
	n, err := in.Client.UpdateNode(ctx, in.Arg(0), api.UpdateNode{SetLabels: set, UnsetLabels: unset})
	if err != nil {
		return err
	}
	if _, labelled := set[cluster.LabelBuilds]; labelled || slices.Contains(unset, cluster.LabelBuilds) {
		defer warnOfNoBuildNode(ctx, in, &n.Node)
	}
	return in.Print(n, func(o *display.Output) {
		var all []string
		for _, k := range slices.Sorted(maps.Keys(n.AllLabels)) {
			all = append(all, k+"="+n.AllLabels[k])
		}
		if all == nil {
			all = []string{"no labels"}
		}
		o.Done("%s has %s", n.Name, strings.Join(all, ", "))
		explainBuildLabel(o, n, set[cluster.LabelBuilds])
	})
}

func explainBuildLabel(o *display.Output, n *api.NodeDetail, mode string) {
	switch {
	case mode == "" || mode == cluster.BuildsOff:
	case mode != cluster.BuildsOn && mode != cluster.BuildsOnly:
		o.Warnf("%s builds as if it had no label, because %q is not one of \"only\", \"on\" and \"off\"", n.Name, mode)
	case !n.Supports(cluster.LevelBuildNodes):
		o.Warnf("%s gets builds only after an upgrade", n.Name)
	case n.Cordoned || n.Draining:
		o.Warnf("%s gets builds only after: paas nodes uncordon %[1]s", n.Name)
	case mode == cluster.BuildsOnly && len(n.Replicas) > 0:
		o.Notef("It gets no new replicas. Those without a volume move at their next deployment or restart.\n")
	}
}

func cordonNode(ctx context.Context, in *command.Invocation) error {
	return setNodeSchedule(ctx, in, cluster.ScheduleCordoned, func(o *display.Output, n *api.NodeDetail) {
		o.Done("%s cordoned  %s", n.Name, o.OutStyle.Dim("no new replicas; keeping "+replicaCount(len(n.Replicas))))
		o.Next("paas nodes uncordon " + n.Name)
	})
}

func uncordonNode(ctx context.Context, in *command.Invocation) error {
	return setNodeSchedule(ctx, in, cluster.ScheduleOpen, func(o *display.Output, n *api.NodeDetail) {
		o.Done("%s accepts new replicas", n.Name)
	})
}

func replicaCount(n int) string { return format.Count(n, "replica") }

// setNodeSchedule changes a node's scheduling mode and prints the result.
func setNodeSchedule(ctx context.Context, in *command.Invocation, s cluster.NodeSchedule,
	say func(*display.Output, *api.NodeDetail)) error {
	n, err := in.Client.UpdateNode(ctx, in.Arg(0), api.UpdateNode{Schedule: s})
	if err != nil {
		return err
	}
	return in.Print(n, func(o *display.Output) { say(o, n) })
}
