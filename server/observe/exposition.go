package observe

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/metric"
)

// exposition serves the latest metrics in Prometheus' text format.
type exposition struct{ *collector }

// ServeHTTP writes the latest metrics that the caller may see. The "node" parameter restricts them to one node.
func (e *exposition) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	all, err := e.samples(r.URL.Query().Get(nodeParameter))
	if err != nil {
		rest.WriteProblem(w, err, rest.RequestID(r.Context()))
		return
	}
	seen := rest.ActorFrom(r.Context()).EffectiveRights()
	all = slices.DeleteFunc(all, func(r metric.SampleSet) bool {
		return seen.In(cluster.AppName(metric.Label(r.Labels, "app"))) < cluster.RoleViewer
	})
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	if err := writeExposition(w, all); err != nil {
		panic(http.ErrAbortHandler) // a truncated response must not look complete
	}
}

const (
	nodeParameter = "node"
	// selfNode stands for the node that received the request.
	selfNode = "self"
)

// ResolveSelf replaces node=self in requests for /metrics with this node's ID, because next may forward the request to
// another server.
func ResolveSelf(self cluster.NodeID, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if q := r.URL.Query(); r.URL.Path == "/metrics" && q.Get(nodeParameter) == selfNode {
			q.Set(nodeParameter, string(self))
			r.URL.RawQuery = q.Encode()
		}
		next.ServeHTTP(w, r)
	})
}

// samples returns the latest samples of a node, or all samples if ref is "".
func (e *exposition) samples(ref string) (all []metric.SampleSet, err error) {
	var n *cluster.Node
	if ref != "" {
		if n, err = e.Store.State().FindNode(ref); err != nil { // err would name other nodes
			return nil, cluster.NotFound("node", "%.60q does not match exactly one node", ref).
				WithFix("use the node's ID", "paas nodes --json")
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if n != nil {
		return append(slices.Clone(e.newest[n.ID]), samplesOfNode(e.newest[""], n, e.Self)...), nil
	}
	for _, readings := range e.newest {
		all = append(all, readings...)
	}
	return all, nil
}

// LatestSamples returns the newest samples of the cluster and of all nodes that are up. Only the leader has them.
func (m *Metrics) LatestSamples() []metric.SampleSet {
	all, _ := (&exposition{m.collector}).samples("") // it fails only for a named node
	return all
}

// samplesOfNode selects the cluster-level samples that belong to n. Samples without a node belong to the leader, so
// that a Prometheus that scrapes every node gets each sample exactly once.
func samplesOfNode(whole []metric.SampleSet, n *cluster.Node, leader cluster.NodeID) (own []metric.SampleSet) {
	for _, r := range whole {
		if name := metric.Label(r.Labels, "node"); name == n.Name || name == "" && n.ID == leader {
			own = append(own, r)
		}
	}
	return own
}

// writeExposition writes samples in Prometheus' text format, grouped by metric family.
func writeExposition(out io.Writer, all []metric.SampleSet) error {
	samples := map[string][]string{}
	for _, r := range all {
		common := labelText(r.Labels)
		for i, name := range r.Names {
			name, own, _ := metric.SplitSeries(name) // the nodes write valid names
			labels := common
			if len(own) > 0 {
				labels = strings.TrimPrefix(common+","+labelText(own), ",")
			}
			if labels != "" {
				labels = "{" + labels + "}"
			}
			family := familyOf(name)
			samples[family] = append(samples[family], name+labels+" "+strconv.FormatFloat(r.Values[i], 'g', -1, 64))
		}
	}
	about := map[string]metric.Metric{}
	for _, m := range metric.All() {
		about[m.Name] = m
	}
	w := bufio.NewWriter(out)
	families := slices.Sorted(maps.Keys(samples))
	for _, f := range families {
		if m, ok := about[f]; ok { // an app's own metrics have no description here
			fmt.Fprintf(w, "# HELP %s %s\n# TYPE %s %s\n", f, m.Help, f, m.Kind)
		}
		for _, s := range samples[f] {
			fmt.Fprintln(w, s)
		}
	}
	return w.Flush()
}

// familyOf returns the metric family of name, which strips the suffixes of a histogram.
func familyOf(name string) string {
	for _, part := range []string{"_bucket", "_sum", "_count"} {
		if f, ok := strings.CutSuffix(name, part); ok && f == metric.RouterDurations {
			return f
		}
	}
	return name
}

var labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// labelText formats labels in Prometheus' syntax: a="1",b="2".
func labelText(labels []string) string {
	var all []string
	for i := 0; i+1 < len(labels); i += 2 {
		all = append(all, labels[i]+`="`+labelEscapes.Replace(labels[i+1])+`"`)
	}
	return strings.Join(all, ",")
}
