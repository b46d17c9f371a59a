package metric

import (
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// CertificateSamples returns the expiry metrics of the certificate that serves host.
func CertificateSamples(host cluster.Hostname, notBefore, notAfter time.Time) SampleSet {
	r := SampleSet{Labels: []string{"host", string(host)}}
	r.Add(CertificateExpiry, float64(notAfter.Unix()))
	r.Add(CertificateLife, notAfter.Sub(notBefore).Seconds())
	return r
}

// SampleInterval is the time between two readings of a source.
const SampleInterval = 5 * time.Second

// SampleSet holds the metric samples of one source at one moment. A source is a replica, a host, or a router's traffic to
// one app.
type SampleSet struct {
	// Labels name the source: name, value, name, value…
	Labels []string `json:"l"`
	// Names are the metric names. A name may have labels of its own: `name{le="0.1"}`; see JoinSeries.
	Names  []string  `json:"n"`
	Values []float64 `json:"v"`
	// Born is App.Born of the app in Labels; 0 if the node does not know it. It is not stored.
	Born int64 `json:"b,omitempty"`
}

// Add appends one value.
func (r *SampleSet) Add(name string, value float64) {
	r.Names = append(r.Names, name)
	r.Values = append(r.Values, value)
}

// JoinSeries returns an element of SampleSet.Names for a metric and its own label pairs. Values are Go string literals
// with \x22 for a quote, because servers of earlier versions end a value at the first quote.
func JoinSeries(metric string, labels []string) string {
	if len(labels) == 0 {
		return metric
	}
	var pairs []string
	for i := 0; i+1 < len(labels); i += 2 {
		value := strconv.Quote(labels[i+1])
		pairs = append(pairs, labels[i]+`="`+strings.ReplaceAll(value[1:len(value)-1], `\"`, `\x22`)+`"`)
	}
	return metric + "{" + strings.Join(pairs, ",") + "}"
}

// SplitSeries is the inverse of JoinSeries. ok is false if the labels are malformed.
func SplitSeries(series string) (metric string, labels []string, ok bool) {
	metric, rest, more := strings.Cut(series, "{")
	for more {
		name, after, opened := strings.Cut(rest, `="`)
		value, after, closed := strings.Cut(after, `"`)
		if !opened || !closed {
			return metric, nil, false
		}
		if strings.Contains(value, `\`) {
			var err error
			if value, err = strconv.Unquote(`"` + value + `"`); err != nil {
				return metric, nil, false
			}
		}
		labels = append(labels, name, value)
		rest, more = strings.CutPrefix(after, ",")
	}
	return metric, labels, true
}

// BoolValue returns 1 for true and 0 for false, as the value of a metric.
func BoolValue(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Label returns the value of a label in a list of name and value pairs, or "".
func Label(labels []string, name string) string {
	for i := 0; i+1 < len(labels); i += 2 {
		if labels[i] == name {
			return labels[i+1]
		}
	}
	return ""
}
