package host

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func warnOfNoBuildNode(ctx context.Context, in *command.Invocation, labelled *cluster.Node) {
	nodes, err := in.Client.Nodes(ctx)
	if err != nil {
		return // the label is set, so the command has succeeded
	}
	if text := noBuildNodeWarning(nodes, labelled); text != "" {
		in.Out.Warnf("%s", text)
	}
}

// noBuildNodeWarning returns "" unless no node may build at all, or for the apps of a node that was just labelled.
func noBuildNodeWarning(nodes []api.NodeInfo, labelled *cluster.Node) string {
	mayBuild := func(n api.NodeInfo) bool {
		return n.BuildMode() != cluster.BuildsOff && (n.Leader || n.OpenForBuilds())
	}
	problem := "no node may build, so deployments from source will fail"
	if slices.ContainsFunc(nodes, mayBuild) {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n api.NodeInfo) bool { return n.Arch != labelled.Arch })
		if !labelled.Apps || slices.ContainsFunc(nodes, mayBuild) {
			return ""
		}
		problem = fmt.Sprintf("no %s node may build, so apps cannot be built for that architecture", labelled.Arch)
	}
	fix := ""
	for _, n := range nodes {
		if (n.Leader || n.OpenForBuilds()) && (fix == "" || n.ID == labelled.ID) {
			fix = "; allow it: paas nodes label " + n.Name + " builds=on"
		}
	}
	if fix == "" {
		fix = "; find one to uncordon or upgrade: paas nodes"
	}
	return problem + fix
}
