package logdrain

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"paas/cluster/logline"
	"paas/cluster/metric"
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
func MetricLine(r *metric.SampleSet, at time.Time) Line {
	l := Line{Labels: r.Labels, Entry: logline.Entry{At: at.UnixNano(), Fields: make([]string, 0, 2*len(r.Names))}}
	for i, name := range r.Names {
		l.Fields = append(l.Fields, name, strconv.FormatFloat(r.Values[i], 'g', -1, 64))
	}
	return l
}

// encodeRemoteWrite encodes metric lines as a Prometheus remote write request.
func encodeRemoteWrite(lines []Line) []byte {
	var out, series []byte
	var labels [][2]string
	for i := range lines {
		l := &lines[i]
		for f := 0; f+1 < len(l.Fields); f += 2 {
			v, err := strconv.ParseFloat(l.Fields[f+1], 64)
			if l.Fields[f+1] == staleText {
				v = math.Float64frombits(staleNaN)
			} else if err != nil {
				continue // not a metric
			}
			labels = sortedLabels(labels[:0], l.Labels, l.Fields[f])
			series = appendSeries(series[:0], labels, v, l.at())
			out = protowire.AppendTag(out, writeSeries, protowire.BytesType)
			out = protowire.AppendBytes(out, series)
		}
	}
	return out
}

// sortedLabels fills the empty buffer all with the source's labels, the metric name, and any labels within name, as in
// `name{le="0.1"}`.
func sortedLabels(all [][2]string, source []string, name string) [][2]string {
	name, own, _ := metric.SplitSeries(name) // the nodes write valid names
	all = append(all, [2]string{metricLabel, name})
	for _, pairs := range [][]string{source, own} {
		for i := 0; i+1 < len(pairs); i += 2 {
			all = append(all, [2]string{pairs[i], pairs[i+1]})
		}
	}
	slices.SortFunc(all, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	return all
}

// appendSeries appends one value with its labels, which the protocol requires to be sorted.
func appendSeries(out []byte, labels [][2]string, v float64, at time.Time) []byte {
	const tagBytes = 1
	for _, pair := range labels {
		out = protowire.AppendTag(out, seriesLabel, protowire.BytesType)
		out = protowire.AppendVarint(out, uint64(2*tagBytes+protowire.SizeBytes(len(pair[0]))+protowire.SizeBytes(len(pair[1]))))
		out = protowire.AppendString(protowire.AppendTag(out, labelName, protowire.BytesType), pair[0])
		out = protowire.AppendString(protowire.AppendTag(out, labelValue, protowire.BytesType), pair[1])
	}
	ms := uint64(at.UnixMilli())
	out = protowire.AppendTag(out, seriesSample, protowire.BytesType)
	out = protowire.AppendVarint(out, uint64(2*tagBytes+protowire.SizeFixed64()+protowire.SizeVarint(ms)))
	out = protowire.AppendFixed64(protowire.AppendTag(out, sampleValue, protowire.Fixed64Type), math.Float64bits(v))
	return protowire.AppendVarint(protowire.AppendTag(out, sampleAt, protowire.VarintType), ms)
}
