package metrics

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"

	"paas/cluster/metric"
)

// platformLabels are set by paas. An app's labels of these names get the prefix "exported_", as in Prometheus.
var platformLabels = []string{"app", "process", "instance", "release", "node", "zone"}

// parseExposition parses the Prometheus text format and adds up to most samples to r. It returns the number of dropped
// samples, including malformed lines.
func parseExposition(from io.Reader, r *metric.SampleSet, most int) (left int, err error) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, 64<<10)
	var line []byte
	for lines.Scan() {
		line = append(line[:0], bytes.TrimSpace(lines.Bytes())...) // the parser appends to its input
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		if len(r.Names) >= most {
			left++
			continue
		}
		name, value, ok := parseSample(line)
		if !ok || len(name) > maxSeriesName || strings.HasPrefix(name, "paas_") { // reserved for the platform
			left++
			continue
		}
		r.Add(name, value)
	}
	return left, lines.Err()
}

// parseSample parses one line, because Prometheus' parser cannot continue after an error. It ignores the timestamp.
// Quoted UTF-8 names get underscores, so that Prometheus 2 can receive them.
func parseSample(line []byte) (name string, value float64, ok bool) {
	p := textparse.NewPromParser(line, labels.NewSymbolTable(), false)
	if entry, err := p.Next(); err != nil || entry != textparse.EntrySeries {
		return "", 0, false
	}
	var all labels.Labels
	p.Labels(&all)
	var pairs []string
	seen, ok := map[string]bool{}, true
	all.Range(func(l labels.Label) {
		label := strings.ReplaceAll(model.EscapeName(l.Name, model.UnderscoreEscaping), ":", "_")
		if slices.Contains(platformLabels, label) {
			label = "exported_" + label
		}
		switch {
		case seen[label], label == "", strings.HasPrefix(label, "__") && l.Name != model.MetricNameLabel:
			ok = false
		case l.Name == model.MetricNameLabel:
			name = model.EscapeName(l.Value, model.UnderscoreEscaping)
		case l.Value != "": // an empty label is the same as none
			pairs = append(pairs, label, l.Value)
		}
		seen[label] = true
	})
	_, _, value = p.Series()
	return strings.Clone(metric.JoinSeries(name, pairs)), value, ok && name != ""
}
