// Command peers benchmarks the router against HAProxy, nginx and Caddy: in turns, in front of the same two replicas, on
// one machine. The main figure is the proxy's CPU time per completed request, because it depends least on the machine's
// other load.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

func main() {
	serve := flag.String("serve", "", "internal: serve as the router for these replicas")
	listen := flag.String("listen", "", "internal: where")
	seconds := flag.Duration("for", 2*time.Second, "how long each proxy is measured in a round")
	rounds := flag.Int("rounds", 9, "rounds; medians are printed")
	only := flag.String("only", "", "measure only the scenarios whose names contain this")
	pair := flag.Bool("pair", false, "measure only HAProxy and paas")
	flag.Parse()
	err := error(nil)
	if *serve != "" {
		err = route(*listen, *serve)
	} else {
		most := len(configured) + 1
		if *pair {
			most = 2
		}
		err = compare(*only, most, *rounds, *seconds)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// result holds the figures of one proxy in one scenario and round.
type result struct {
	cpu      time.Duration // for each request
	gap      time.Duration // between two responses, on average
	p50, p99 time.Duration
	failed   int
}

func compare(only string, most, rounds int, seconds time.Duration) error {
	dir, err := os.MkdirTemp("", "peers")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	proxies, err := startAll(dir, replicas())
	defer func() {
		for _, p := range proxies {
			p.stop()
		}
	}()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "scenario\tproxy\tCPU time\t÷ HAProxy (quartiles)\tper second\tp50\tp99\tfailed\tmemory")
	for _, s := range scenarios {
		if !strings.Contains(s.name, only) {
			continue
		}
		all := map[*proxy][]result{}
		for range rounds {
			for _, p := range proxies[:most] {
				r, err := s.measure(p, dir, seconds)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", s.name, p.name, err)
				}
				all[p] = append(all[p], r)
				_, _ = fmt.Fprintf(os.Stderr, "%s, %s: %v\n", s.name, p.name, r.cpu)
			}
		}
		for _, p := range proxies[:most] {
			m := median(all[p])
			_, _ = fmt.Fprintf(table, "%s\t%s\t%.1f µs\t%s\t%d\t%v\t%v\t%d\t%d MB\n", s.name, p.name,
				float64(m.cpu.Nanoseconds())/1000,
				ratios(all[p], all[proxies[0]]), time.Second/m.gap, m.p50, m.p99, m.failed, p.memory()>>20)
		}
	}
	return table.Flush()
}

// ratios compares CPU times round by round, because the speed of a shared machine changes within a minute.
func ratios(of, base []result) string {
	var all []float64
	for i := range of {
		all = append(all, float64(of[i].cpu)/float64(base[i].cpu))
	}
	slices.Sort(all)
	return fmt.Sprintf("%.2f (%.2f to %.2f)", all[len(all)/2], all[len(all)/4], all[len(all)*3/4])
}

// median takes the medians of the figures, and all failures.
func median(all []result) (m result) {
	middle := func(of func(result) time.Duration) time.Duration {
		var ds []time.Duration
		for _, r := range all {
			ds = append(ds, of(r))
		}
		slices.Sort(ds)
		return ds[len(ds)/2]
	}
	for _, r := range all {
		m.failed += r.failed
	}
	m.cpu = middle(func(r result) time.Duration { return r.cpu })
	m.gap = middle(func(r result) time.Duration { return r.gap })
	m.p50 = middle(func(r result) time.Duration { return r.p50 })
	m.p99 = middle(func(r result) time.Duration { return r.p99 })
	return m
}
