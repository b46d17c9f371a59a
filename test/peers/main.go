// Command peers benchmarks the router against HAProxy, nginx and Caddy: in turns, in front of the same two replicas, on
// one machine. The main figure is the proxy's CPU time per completed request, because it depends least on the machine's
// other load. It also compares latency at a fixed rate, the memory of idle WebSockets, and the responses to a flood.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// The host names of the measured app, and of one that must not suffer from it.
const appHost, otherHost = "app.localhost", "other.localhost"

type options struct {
	seconds time.Duration
	rounds  int
	only    string
	pair    bool
	dir     string // for temporary files

	// A running node, which replaces the router and the replicas of this program.
	node, replica string
	pid           int
}

func main() {
	serve := flag.String("serve", "", "internal: serve as the router for these replicas")
	listen := flag.String("listen", "", "internal: where")
	var o options
	flag.DurationVar(&o.seconds, "for", 2*time.Second, "how long each proxy is measured in a round")
	flag.IntVar(&o.rounds, "rounds", 9, "rounds; medians are printed")
	flag.StringVar(&o.only, "only", "", "measure only the scenarios whose names contain this, such as HTTP/2, latency, WebSockets or flood")
	flag.BoolVar(&o.pair, "pair", false, "measure only HAProxy and paas")
	flag.StringVar(&o.node, "node", "", "for drills: the HTTPS address of a node that serves the probe sample as "+appHost+" and "+otherHost)
	flag.StringVar(&o.replica, "replica", "", "for drills: the address of that node's replica")
	flag.IntVar(&o.pid, "pid", 0, "for drills: that node's process")
	flag.Parse()
	err := error(nil)
	if *serve != "" {
		err = route(*listen, *serve)
	} else {
		err = compareAll(o)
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

// comparison measures proxies, of which HAProxy is the first, and writes rows of cells that tabs separate.
type comparison func(table io.Writer, proxies []*proxy, o options) error

func compareAll(o options) error {
	if slices.ContainsFunc(scenarios, func(s scenario) bool { return strings.Contains(s.name, o.only) }) {
		if err := compare(compareCPU, o); err != nil {
			return err
		}
	}
	o.pair = true
	for _, c := range []struct {
		name string
		run  comparison
	}{{"latency", compareLatency}, {"WebSockets", compareWebSockets}, {"flood", compareFlood}} {
		if !strings.Contains(c.name, o.only) {
			continue
		}
		if err := compare(c.run, o); err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

// compare runs a comparison on new processes, which have no memory left from another one.
func compare(run comparison, o options) (err error) {
	if o.dir, err = os.MkdirTemp("", "peers"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(o.dir) }()
	proxies, err := startAll(o)
	defer func() {
		for _, p := range proxies {
			p.stop()
		}
	}()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	return errors.Join(run(table, proxies, o), table.Flush())
}

func compareCPU(table io.Writer, proxies []*proxy, o options) error {
	_, _ = fmt.Fprintln(table, "scenario\tproxy\tCPU time\t÷ HAProxy (quartiles)\tper second\tp50\tp99\tfailed\tmemory")
	for _, s := range scenarios {
		if !strings.Contains(s.name, o.only) {
			continue
		}
		all := map[*proxy][]result{}
		for range o.rounds {
			for _, p := range proxies {
				r, err := s.measure(p, o.dir, o.seconds)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", s.name, p.name, err)
				}
				all[p] = append(all[p], r)
				_, _ = fmt.Fprintf(os.Stderr, "%s, %s: %v\n", s.name, p.name, r.cpu)
			}
		}
		for _, p := range proxies {
			m := median(all[p])
			_, _ = fmt.Fprintf(table, "%s\t%s\t%.1f µs\t%s\t%d\t%v\t%v\t%d\t%d MB\n", s.name, p.name,
				float64(m.cpu.Nanoseconds())/1000,
				ratios(all[p], all[proxies[0]], func(r result) time.Duration { return r.cpu }),
				time.Second/m.gap, m.p50, m.p99, m.failed, p.memory()>>20)
		}
	}
	return nil
}

// ratios compares a figure round by round, because the speed of a shared machine changes within a minute.
func ratios(of, base []result, figure func(result) time.Duration) string {
	var all []float64
	for i := range of {
		all = append(all, float64(figure(of[i]))/float64(figure(base[i])))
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
