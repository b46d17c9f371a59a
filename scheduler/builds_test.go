package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// buildCluster returns a state with a node for each description, which is its ID and its properties.
func buildCluster(descriptions ...string) *cluster.State {
	s := cluster.Snapshot{Settings: cluster.Settings{FeatureLevel: cluster.FeatureLevel}}
	for _, text := range descriptions {
		words := strings.Fields(text)
		n := cluster.Node{ID: cluster.NodeID(words[0]), Name: words[0], Apps: true, State: cluster.NodeUp, Arch: "amd64",
			FeatureLevel: cluster.FeatureLevel, MemoryBytes: 1 << 30}
		for _, word := range words[1:] {
			switch word {
			case "server":
				n.Server = true
			case "no-apps":
				n.Apps = false
			case "arm64":
				n.Arch = word
			case "down":
				n.State = cluster.NodeDown
			case "cordoned":
				n.Cordoned = true
			case "old":
				n.FeatureLevel = cluster.LevelOrigins - 1
			default:
				n.OperatorLabels = map[string]string{cluster.LabelBuilds: word}
			}
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s.State()
}

func TestBuildNodesAreTheFirstUsableGroup(t *testing.T) {
	for _, c := range []struct{ nodes, arch, want string }{
		{"leader server, s server, a", "amd64", "[leader]"},
		{"leader cordoned, a", "amd64", "[leader]"},
		{"leader, a only, b on, c, d yes", "amd64", "[a b]"},
		{"leader on, a only", "", "[a leader]"},
		{"leader, a only down, b only cordoned, c only old", "amd64", "[leader]"},
		{"leader off, s server no-apps, a", "amd64", "[s]"},
		{"leader off, a, b, c off", "amd64", "[a b]"},
		{"leader, a only, b arm64, c arm64 off", "arm64", "[b]"},
		{"leader off, a off", "", "[]"},
	} {
		up := func(n *cluster.Node) bool { return n.State == cluster.NodeUp }
		if got := fmt.Sprint(BuildNodes(buildCluster(strings.Split(c.nodes, ",")...), "leader", c.arch, up)); got != c.want {
			t.Errorf("%s, for %q: got %s, want %s", c.nodes, c.arch, got, c.want)
		}
	}
}

func TestOwnersTakeTurnsAndReviewsWait(t *testing.T) {
	var queue []QueuedBuild
	for owner := range strings.FieldsSeq("review shop shop shop blog wiki blog") {
		queue = append(queue, QueuedBuild{Owner: owner, Review: owner == "review", Nodes: []cluster.NodeID{"a"}})
	}
	var order []string
	for served := map[string]int{}; len(queue) > 0; {
		i, _ := NextBuild(queue, served, 1)
		order = append(order, queue[i].Owner)
		served[queue[i].Owner] = len(order)
		queue = slices.Delete(queue, i, i+1)
	}
	if got := strings.Join(order, " "); got != "shop blog wiki shop blog shop review" {
		t.Errorf("the builds ran in the order %s", got)
	}
}

func TestNextBuildChoosesItsNode(t *testing.T) {
	a, b, both, onA := []cluster.NodeID{"a"}, []cluster.NodeID{"b"}, []cluster.NodeID{"a", "b"}, QueuedBuild{Owner: "x", Node: "a"}
	for name, c := range map[string]struct {
		queue []QueuedBuild
		want  string
	}{
		"the least busy one":           {[]QueuedBuild{onA, {Nodes: both}}, "1b"},
		"the cache before an idle one": {[]QueuedBuild{onA, {Nodes: both, Cached: a}}, "1a"},
		"a free one before the cache":  {[]QueuedBuild{onA, onA, {Nodes: both, Cached: a}}, "2b"},
		"no cache that is excluded":    {[]QueuedBuild{{Nodes: b, Cached: a}}, "0b"},
		"none if all are busy":         {[]QueuedBuild{onA, onA, {Nodes: a}}, "-1"},
		"a review takes what is left":  {[]QueuedBuild{onA, onA, {Nodes: a}, {Nodes: b, Review: true}}, "3b"},
		"an owner without a slot":      {[]QueuedBuild{onA, {Owner: "x", Nodes: a}, {Owner: "y", Nodes: a}}, "2a"},
	} {
		if got := fmt.Sprint(NextBuild(c.queue, nil, 2)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestTestsFollowTheLabelsOfBuilds(t *testing.T) {
	for _, c := range []struct{ nodes, builtOn, want string }{
		{"a, b only, c only", "c", "c"}, {"a, b only", "a", "b"}, {"a, b on", "a", "b"}, {"a off, b, c no-apps", "c", "b"},
	} {
		s := buildCluster(strings.Split(c.nodes, ",")...)
		got, err := PickNode(s, cluster.Process{Constraints: TestOnAnyNode(s, cluster.NodeID(c.builtOn), "")}, "")
		if err != nil || string(got) != c.want {
			t.Errorf("%s: got %s, %v, want %s", c.nodes, got, err, c.want)
		}
	}
}

func TestAReservedNodeKeepsOnlyProcessesWithVolumes(t *testing.T) {
	s := buildCluster("a only")
	if _, err := PickNode(s, cluster.Process{}, ""); !strings.Contains(fmt.Sprint(err), "reserved for builds") {
		t.Errorf("a process got %v", err)
	}
	if f := refused(&newWorld(s).hosts[0], demand{pin: "a"}); f != nil {
		t.Errorf("a process with a volume is refused: %s", f.name)
	}
}
