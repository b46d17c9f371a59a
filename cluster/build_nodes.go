package cluster

// LabelBuilds is the node label that decides where builds and their tests run.
const LabelBuilds = "builds"

// The values of LabelBuilds. Any other value is an ordinary label.
const (
	// BuildsOnly reserves a node for builds, so that it gets no new replicas.
	BuildsOnly = "only"
	// BuildsOn makes a node run builds in addition to replicas.
	BuildsOn = "on"
	// BuildsOff excludes a node from builds.
	BuildsOff = "off"
)

// BuildMode returns the value of LabelBuilds, or "".
func (n *Node) BuildMode() string {
	mode, _ := n.Label(LabelBuilds)
	return mode
}

// IsBuildNode reports whether an operator has chosen n for builds.
func (n *Node) IsBuildNode() bool { return n.BuildMode() == BuildsOnly || n.BuildMode() == BuildsOn }

// OpenForBuilds reports whether n can take builds from another node, regardless of its label and its health.
func (n *Node) OpenForBuilds() bool {
	return n.Schedule() == ScheduleOpen && (n.Apps || n.Server) && n.Supports(LevelBuildNodes)
}

// Reserved reports whether n is reserved for builds.
func (n *Node) Reserved() bool { return n.BuildMode() == BuildsOnly }
