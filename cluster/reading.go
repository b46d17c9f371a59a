package cluster

import "time"

// ReadingInterval is the time between two readings of a source.
const ReadingInterval = 5 * time.Second

// Reading holds the metric samples of one source at one moment. A source is a replica, a host, or a router's traffic to
// one app.
type Reading struct {
	// Labels name the source: name, value, name, value…
	Labels []string `json:"l"`
	// Names are the metric names. A name may have labels of its own: `name{le="0.1"}`.
	Names  []string  `json:"n"`
	Values []float64 `json:"v"`
	// Born is App.Born of the app in Labels; 0 if the node does not know it. It is not stored.
	Born int64 `json:"b,omitempty"`
}

// Add appends one value.
func (r *Reading) Add(name string, value float64) {
	r.Names = append(r.Names, name)
	r.Values = append(r.Values, value)
}
