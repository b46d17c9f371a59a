package cluster

import (
	"cmp"
	"slices"
	"strings"
)

// UnknownMetric is a metric that a query names but that has never had a sample.
type UnknownMetric struct {
	Name string `json:"name"`
	// Near lists up to three existing names that are similar, the closest first.
	Near []string `json:"near,omitempty"`
}

// NearestMetrics returns up to three of names that are similar to name. It prefers names that differ by a letter or
// two, and falls back to names that share the most words.
func NearestMetrics(name string, names []string) []string {
	if near := Nearest(name, names); len(near) > 0 {
		return near
	}
	words := metricWords(name)
	shared := map[string]int{}
	var found []string
	for _, n := range names {
		for _, w := range metricWords(n) {
			if slices.Contains(words, w) {
				shared[n]++
			}
		}
		if shared[n] > 0 {
			found = append(found, n)
		}
	}
	slices.SortFunc(found, func(a, b string) int {
		return cmp.Or(cmp.Compare(shared[b], shared[a]), cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	})
	return found[:min(3, len(found))]
}

// metricWords splits a metric's name into words, and drops "paas" and "total".
func metricWords(name string) []string {
	return slices.DeleteFunc(strings.Split(name, "_"), func(w string) bool { return w == "" || w == "paas" || w == "total" })
}
