package drain

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"paas/cluster"
)

// Fields of Prometheus' remote write messages.
const (
	writeSeries   protowire.Number = 1 // of a request
	seriesLabel   protowire.Number = 1
	seriesSample  protowire.Number = 2
	labelName     protowire.Number = 1
	labelValue    protowire.Number = 2
	sampleValue   protowire.Number = 1
	sampleAt      protowire.Number = 2 // in ms
	metricLabel                    = "__name__"
	writeVersion                   = "0.1.0"
	versionHeader                  = "X-Prometheus-Remote-Write-Version"
)

// MetricLine converts a sample to a Line whose fields are the metric names and values.
func MetricLine(r *cluster.SampleSet, at time.Time) Line {
	l := Line{Labels: r.Labels, LogEntry: cluster.LogEntry{At: at.UnixNano(), Fields: make([]string, 0, 2*len(r.Names))}}
	for i, name := range r.Names {
		l.Fields = append(l.Fields, name, strconv.FormatFloat(r.Values[i], 'g', -1, 64))
	}
	return l
}

// encodeRemoteWrite encodes metric lines as a Prometheus remote write request.
func encodeRemoteWrite(lines []Line) []byte {
	var out []byte
	for i := range lines {
		l := &lines[i]
		for f := 0; f+1 < len(l.Fields); f += 2 {
			v, err := strconv.ParseFloat(l.Fields[f+1], 64)
			if l.Fields[f+1] == staleText {
				v = math.Float64frombits(staleNaN)
			} else if err != nil {
				continue // not a metric
			}
			out = protowire.AppendTag(out, writeSeries, protowire.BytesType)
			out = protowire.AppendBytes(out, encodeSeries(l, l.Fields[f], v))
		}
	}
	return out
}

// sortedLabels returns the source's labels, the metric name, and any labels within name, as in `name{le="0.1"}`.
func sortedLabels(source []string, name string) [][2]string {
	name, own, _ := cluster.SplitSeries(name) // the nodes write valid names
	all := [][2]string{{metricLabel, name}}
	for _, pairs := range [][]string{source, own} {
		for i := 0; i+1 < len(pairs); i += 2 {
			all = append(all, [2]string{pairs[i], pairs[i+1]})
		}
	}
	slices.SortFunc(all, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	return all
}

// encodeSeries encodes one value with its labels, which the protocol requires to be sorted.
func encodeSeries(l *Line, name string, v float64) []byte {
	var out []byte
	for _, pair := range sortedLabels(l.Labels, name) {
		var label []byte
		label = protowire.AppendTag(label, labelName, protowire.BytesType)
		label = protowire.AppendString(label, pair[0])
		label = protowire.AppendTag(label, labelValue, protowire.BytesType)
		label = protowire.AppendString(label, pair[1])
		out = protowire.AppendTag(out, seriesLabel, protowire.BytesType)
		out = protowire.AppendBytes(out, label)
	}
	var sample []byte
	sample = protowire.AppendTag(sample, sampleValue, protowire.Fixed64Type)
	sample = protowire.AppendFixed64(sample, math.Float64bits(v))
	sample = protowire.AppendTag(sample, sampleAt, protowire.VarintType)
	sample = protowire.AppendVarint(sample, uint64(l.at().UnixMilli()))
	out = protowire.AppendTag(out, seriesSample, protowire.BytesType)
	return protowire.AppendBytes(out, sample)
}
