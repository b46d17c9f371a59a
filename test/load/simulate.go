package main

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// point is a number of replicas from a time since the beginning on.
type point struct {
	at time.Duration
	n  int
}

// simulate is Kubernetes' HorizontalPodAutoscaler with its defaults, but for the window: every
// 15 s it looks at the load, which it knows without delay here; it adds four replicas or doubles
// them, whichever is more; and a replica needs start to serve.
func simulate(load steps, start time.Duration) (serving []point) {
	const sync, tolerance = 15 * time.Second, 0.1
	n, end := 1, load[len(load)-1].until
	serving = []point{{0, n}}
	var wanted []int // of the last window
	for at := sync / 2; at < end; at += sync {
		want := n
		if ratio := load.Rate(at) / perReplica / float64(n); math.Abs(ratio-1) > tolerance {
			want = min(most, int(math.Ceil(float64(n)*ratio)))
		}
		wanted = append(wanted, want)
		if len(wanted) > int(window/sync) {
			wanted = wanted[1:]
		}
		switch {
		case want > n:
			n = min(want, max(n+4, 2*n))
			serving = append(serving, point{at + start, n})
		case want < n:
			for _, w := range wanted {
				want = max(want, w)
			}
			if want < n {
				n = want
				serving = append(serving, point{at, n})
			}
		}
	}
	return append(serving, point{end, n})
}

// draw makes an SVG of the replicas that serve, of both, over those that the load needs.
func draw(replicas []count, other []point, began time.Time) string {
	const width, height, left, top = 760, 300, 40, 30
	end := scenario[len(scenario)-1].until
	x := func(at time.Duration) float64 { return left + float64(width-left-15)*float64(at)/float64(end) }
	y := func(n float64) float64 { return height - 35 - float64(height-35-top)*n/(most+1) }
	stairs := func(points []point) string {
		var b strings.Builder
		for i, p := range points {
			if i == 0 {
				fmt.Fprintf(&b, "M%.1f %.1f", x(p.at), y(float64(p.n)))
				continue
			}
			fmt.Fprintf(&b, "H%.1fV%.1f", x(p.at), y(float64(p.n)))
		}
		return b.String()
	}
	var own []point
	for _, c := range replicas {
		if at := min(c.at.Sub(began), end); at >= 0 && (len(own) == 0 || own[len(own)-1].n != c.n) {
			own = append(own, point{at, c.n})
		}
	}
	own = append(own, point{end, own[len(own)-1].n})
	needed := []point{{0, 1}, {scenario[0].until, most}, {scenario[1].until, 1}, {end, 1}}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="system-ui,sans-serif" font-size="12" fill="#57606a">
<title>Replicas that serve while the load rises to ten times as much and falls again</title>
<rect width="100%%" height="100%%" fill="#fff"/>
<path d="%sV%.1fH%dZ" fill="#eaeef2"/>
`, width+10, height, stairs(needed), y(0), left)
	for n := 0; n <= most; n += 2 {
		fmt.Fprintf(&b, `<path d="M%d %.1fH%d" stroke="#d0d7de" stroke-width=".5"/><text x="%d" y="%.1f" text-anchor="end">%d</text>`+
			"\n", left, y(float64(n)), width-15, left-6, y(float64(n))+4, n)
	}
	for at := time.Duration(0); at <= end; at += 30 * time.Second {
		fmt.Fprintf(&b, `<text x="%.1f" y="%d" text-anchor="middle">%.0f s</text>`+"\n", x(at), height-18, at.Seconds())
	}
	fmt.Fprintf(&b, `<path d="%s" fill="none" stroke="#bc4c00" stroke-width="2" stroke-dasharray="5 3"/>
<path d="%s" fill="none" stroke="#0969da" stroke-width="2.5"/>
<text x="%d" y="16">replicas that serve:</text><text x="%d" y="16" fill="#0969da">paas, measured</text>
<text x="%d" y="16" fill="#bc4c00">Kubernetes' HPA, simulated</text><text x="%d" y="16">grey: needed for the load</text>
</svg>
`, stairs(other), stairs(own), left, left+130, left+240, left+420)
	return b.String()
}
