//go:build e2e && bench

package e2e

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"paas/cluster/metric"
)

// simulatedCluster is a simulated cluster. Every router serves all apps.
type simulatedCluster struct{ nodes, replicas, routers, apps int }

// metricSource is one source of a real host's metrics. Its values change as on a busy host.
type metricSource struct {
	metric.SampleSet
	counts []bool // which values are counters
}

// ownLabels distinguish the series of one source. All other labels identify the source.
var ownLabels = []string{"le", "code_class", "code", "state", "resource", "action"}

// sourcesOf parses a host's Prometheus exposition, and groups the series by source.
func sourcesOf(exposition string) (all []*metricSource) {
	counters, known := map[string]bool{}, map[string]*metricSource{}
	lines := bufio.NewScanner(strings.NewReader(exposition))
	for lines.Scan() {
		if f := strings.Fields(lines.Text()); len(f) == 4 && f[1] == "TYPE" {
			counters[f[2]] = f[3] != "gauge"
			continue
		}
		series, text, ok := strings.Cut(lines.Text(), " ")
		value, err := strconv.ParseFloat(text, 64)
		if !ok || err != nil {
			continue // a line of help
		}
		name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
		var own, common []string
		for pair := range strings.SplitSeq(labels, `",`) {
			label, is, ok := strings.Cut(strings.TrimSuffix(pair, `"`), `="`)
			switch {
			case !ok:
			case slices.Contains(ownLabels, label):
				own = append(own, label+`="`+is+`"`)
			default:
				common = append(common, label, is)
			}
		}
		key := strings.Join(common, "\x00")
		s := known[key]
		if s == nil {
			s = &metricSource{SampleSet: metric.SampleSet{Labels: common}}
			known[key], all = s, append(all, s)
		}
		family := name
		for _, part := range []string{"_bucket", "_sum", "_count"} {
			family = strings.TrimSuffix(family, part)
		}
		if len(own) > 0 {
			name += "{" + strings.Join(own, ",") + "}"
		}
		s.Add(name, value)
		s.counts = append(s.counts, counters[family])
	}
	return all
}

// populate multiplies the sources of one host with one app to the size of the cluster.
func (f simulatedCluster) populate(one []*metricSource, app string) (all []*metricSource) {
	for _, s := range one {
		has := func(label string) bool { return slices.Contains(s.Labels, label) } // no value is named so
		switch {
		case has("instance"):
			for i := range f.nodes * f.replicas {
				all = append(all, s.as("app", f.app(i), "instance", fmt.Sprint("web.", i/f.apps+1), "node",
					fmt.Sprint("host-", i%f.nodes)))
			}
		case has("app") && has("node") && !slices.Contains(s.Labels, app):
			for i := range f.routers { // the dashboard
				all = append(all, s.as("node", fmt.Sprint("host-", i)))
			}
		case has("app") && has("node"), has("host"):
			for i := range f.routers * f.apps {
				all = append(all, s.as("app", f.app(i), "host", f.app(i)+".example.org", "node", fmt.Sprint("host-", i/f.apps)))
			}
		case has("app"):
			for i := range f.apps {
				all = append(all, s.as("app", f.app(i)))
			}
		case has("node"):
			for i := range f.nodes {
				all = append(all, s.as("node", fmt.Sprint("host-", i)))
			}
		default:
			all = append(all, s)
		}
	}
	return all
}

func (f simulatedCluster) app(i int) string { return fmt.Sprint("app-", i%f.apps) }

// as returns a copy of s with new values for those of the given labels that it has.
func (s *metricSource) as(changes ...string) *metricSource {
	out := &metricSource{counts: s.counts,
		SampleSet: metric.SampleSet{Labels: slices.Clone(s.Labels), Names: s.Names, Values: slices.Clone(s.Values)}}
	for i := 0; i < len(changes); i += 2 {
		if at := slices.Index(out.Labels, changes[i]); at >= 0 {
			out.Labels[at+1] = changes[i+1]
		}
	}
	return out
}

// move advances by one sample. Values that were zero on the real host stay zero, since most errors never happen.
func (s *metricSource) move() {
	for i, v := range s.Values {
		switch {
		case v == 0 || v == 1:
		case s.counts[i]:
			s.Values[i] += float64(rand.IntN(50))
		case v > 1e6: // memory and free space
			s.Values[i] += float64(4096 * (rand.IntN(65) - 32))
		}
	}
}
