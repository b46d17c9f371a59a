package releaseplan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"paas/builder"
	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/format"
)

// Architectures returns those for which an app's image is wanted, best first: that of its volume's node, that of its
// current image, then the most common. A database gets only the first, because its files and replication are not
// portable, and so does any app while a server could not store variants.
func Architectures(st *cluster.State, app *cluster.App) []string {
	count := nodesFor(st, nil)
	rank := map[string]int{}
	if r, err := st.Release(app.Name, app.Current); err == nil {
		rank[r.Image.Arch] = 1
	}
	for _, n := range VolumeNodes(st, app.Name) {
		rank[n.Arch] = 2
		if n.Reserved() { // the volume keeps its replica there
			count[n.Arch]++
		}
	}
	all := slices.SortedFunc(maps.Keys(count), func(a, b string) int {
		return cmp.Or(cmp.Compare(rank[b], rank[a]), cmp.Compare(count[b], count[a]), cmp.Compare(a, b))
	})
	if app.Service != nil || !st.Supports(cluster.LevelVariants) {
		return all[:min(1, len(all))]
	}
	return all
}

// VolumeNodes returns the node of each volume that an app mounts.
func VolumeNodes(st *cluster.State, app cluster.AppName) (nodes []*cluster.Node) {
	for _, v := range slices.AppendSeq(guestVolumes(st, app), st.VolumesOf(app)) {
		if n, err := st.Node(v.Node); err == nil && v.Attached() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// BuildArchitectures returns those of Architectures that have a node for one of the processes of a source. declared may
// be nil.
func BuildArchitectures(st *cluster.State, app *cluster.App, source detect.Settings, declared *cluster.Declaration) []string {
	processes := map[cluster.ProcessType]cluster.Process{}
	for t, constraints := range source.Constraints() {
		processes[t] = cluster.Process{Constraints: constraints}
	}
	if app.IsReview() { // it has the constraints of its parent
		processes = cmp.Or(st.ParentRelease(app), &cluster.Release{}).Processes
	} else if declared != nil {
		processes = declared.Processes
	}
	all, nodes, allowed := Architectures(st, app), nodesFor(st, nil), nodesFor(st, processes)
	excluded := func(arch string) bool { return nodes[arch] > 0 && allowed[arch] == 0 } // a reserved node may have its volume
	if wanted := slices.DeleteFunc(slices.Clone(all), excluded); len(wanted) > 0 {
		all = wanted
	}
	proven := slices.DeleteFunc(slices.Clone(all), func(arch string) bool { return needsConsent(st, app, arch) })
	for t, p := range processes {
		own := nodesFor(st, map[cluster.ProcessType]cluster.Process{t: p})
		if len(own) > 0 && !slices.ContainsFunc(proven, func(arch string) bool { return own[arch] > 0 }) {
			return all
		}
	}
	return proven
}

// needsConsent reports whether an app with its own Dockerfile would gain an architecture for which no operator has chosen
// a build node. A Dockerfile that copies a binary builds anywhere, so a running app could then fail on its next node.
func needsConsent(st *cluster.State, app *cluster.App, arch string) bool {
	app = cmp.Or(st.RootOf(app), app)
	current := currentRelease(st, app)
	if app.Current == 0 || current.Origin != nil && current.Origin.Method != string(detect.MethodDockerfile) {
		return false
	}
	for r := range st.Releases(app.Name) {
		if _, runs := r.ImageFor(arch); runs && r.State != cluster.ReleaseFailed {
			return false
		}
	}
	for n := range st.Nodes() {
		if n.Arch == arch && n.IsBuildNode() {
			return false
		}
	}
	return true
}

// nodesFor counts the nodes on which one of the processes may run, by their architecture; nil is any process. A release
// command without constraints runs wherever the image can, so it does not count.
func nodesFor(st *cluster.State, processes map[cluster.ProcessType]cluster.Process) map[string]int {
	count := map[string]int{}
	for n := range st.Nodes() {
		admits := len(processes) == 0
		for t, p := range processes {
			admits = admits || (t != cluster.ProcessRelease || len(p.Constraints) > 0) && p.RefusedBy(n) == nil
		}
		if admits && n.Apps && n.Arch != "" && !n.Reserved() {
			count[n.Arch]++
		}
	}
	return count
}

// ChooseImages reduces a build's images to those that the app needs.
func ChooseImages(st *cluster.State, app *cluster.App, made *builder.Result) {
	keepVariants(made, currentRelease(st, app))
	selectImages(made, Architectures(st, app))
}

// keepVariants adds the current release's images to a build that has one of them again, so that a failed pull does not
// take an architecture away.
func keepVariants(made *builder.Result, current *cluster.Release) {
	if slices.ContainsFunc(current.Images(), func(i cluster.Image) bool { return i.Digest == made.Image.Digest }) {
		made.Variants = slices.Concat(made.Variants, slices.DeleteFunc(current.Images(), func(i cluster.Image) bool {
			return i.Arch == made.Image.Arch
		}))
	}
}

// selectImages keeps the images of a build that are for one of archs, in that order. If none is, it changes nothing,
// and the deployment reports that no node can run the image.
func selectImages(made *builder.Result, archs []string) {
	var wanted []cluster.Image
	for _, arch := range archs {
		if image, _ := (&cluster.Release{Image: made.Image, Variants: made.Variants}).ImageFor(arch); image.Arch == arch {
			wanted = append(wanted, image)
		}
	}
	if len(wanted) > 0 {
		made.Image, made.Variants = wanted[0], append([]cluster.Image(nil), wanted[1:]...)
	}
}

// architectureWarnings names the nodes that cannot run a build's images.
func architectureWarnings(st *cluster.State, made *builder.Result) (warnings cluster.Fixes) {
	count := nodesFor(st, made.Processes)
	for _, arch := range slices.Sorted(maps.Keys(count)) {
		if _, runs := (&cluster.Release{Image: made.Image, Variants: made.Variants}).ImageFor(arch); runs {
			continue
		}
		w := cluster.Details("no "+arch+" node has built it", "paas help build nodes")
		if made.Method == string(detect.MethodImage) || made.Method == builder.MethodArchive {
			w = cluster.Fix{Text: "it is only for " + made.Image.Arch + "; to use all nodes, deploy a multi-platform image from a registry with --image"}
		}
		w.Text = fmt.Sprintf("the image cannot run on %s, because %s", format.Count(count[arch], arch+" node"), w.Text)
		warnings = append(warnings, w)
	}
	return warnings
}
