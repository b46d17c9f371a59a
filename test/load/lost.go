package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// loss counts requests that were sent in one second of the run and lost for one reason.
type loss struct {
	second   int
	why      string
	n        int
	shortest time.Duration // until they ended
	longest  time.Duration
}

// losses are sorted by second, then by reason.
type losses []loss

// lossesOf groups the requests that failed.
func lossesOf(responses []response, began time.Time) losses {
	type group struct {
		second int
		why    string
	}
	found := map[group]loss{}
	for _, a := range responses {
		if a.lost == "" {
			continue
		}
		g := group{int(a.at.Sub(began).Seconds()), a.lost}
		l, known := found[g]
		if !known {
			l = loss{second: g.second, why: g.why, shortest: a.took}
		}
		l.n, l.shortest, l.longest = l.n+1, min(l.shortest, a.took), max(l.longest, a.took)
		found[g] = l
	}
	var all losses
	for _, l := range found {
		all = append(all, l)
	}
	slices.SortFunc(all, func(a, b loss) int { return cmp.Or(cmp.Compare(a.second, b.second), cmp.Compare(a.why, b.why)) })
	return all
}

func (all losses) all() (n int) {
	for _, l := range all {
		n += l.n
	}
	return n
}

// String has a line for each second and reason; it is empty if nothing was lost.
func (all losses) String() string {
	if len(all) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("\nlost requests by the second of the run in which they were sent\n\n")
	for _, l := range all {
		fmt.Fprintf(&b, "| %d s | %d by %s after %.1f to %.1f s |\n", l.second, l.n, l.why, l.shortest.Seconds(),
			l.longest.Seconds())
	}
	return b.String()
}
