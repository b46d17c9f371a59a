package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

const latencyConnections = 64

// traffic is a way to send requests at a fixed rate.
type traffic struct {
	name string
	// burst is the interval in which the due requests leave together; 0 spaces them evenly.
	burst time.Duration
	// pause precedes each round, and warmUp is not measured.
	pause, warmUp time.Duration
	gcPercent     int
}

// traffics has clients that add no delays of their own, and clients that behave like most programs. Their load also
// begins suddenly, so it includes the requests that a router logs before it samples.
var traffics = []traffic{
	{name: "steady", warmUp: warmUp, gcPercent: -1},
	{name: "bursts", burst: time.Millisecond, pause: time.Second, gcPercent: 100},
}

// compareLatency sends half of HAProxy's peak rate to each proxy. It prints the medians of the rounds, and the p99 of
// all rounds together, which also shows stalls that most rounds miss.
func compareLatency(table io.Writer, proxies []*proxy, o options) error {
	_, _ = fmt.Fprintln(table, "traffic\tproxy\tper second\tp50\tp99\t÷ HAProxy (quartiles)\tp99 of all rounds")
	for _, t := range traffics {
		if err := t.compare(table, proxies, o); err != nil {
			return err
		}
	}
	return nil
}

func (t traffic) compare(table io.Writer, proxies []*proxy, o options) error {
	defer debug.SetGCPercent(debug.SetGCPercent(t.gcPercent))
	clients := make([][]*client, len(proxies))
	for i, p := range proxies {
		defer func() { closeAll(clients[i]) }()
		for range latencyConnections {
			c, err := p.connect(appHost)
			if err != nil {
				return err
			}
			clients[i] = append(clients[i], c)
		}
	}
	peak, err := peakRate(clients[0], o.seconds)
	if err != nil {
		return err
	}
	rounds, all := make([][]result, len(proxies)), make([][]time.Duration, len(proxies))
	for range o.rounds {
		for i, p := range proxies {
			runtime.GC()
			time.Sleep(t.pause)
			took, err := t.sendAtRate(clients[i], peak/2, o.seconds)
			if err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
			r := result{p50: percentile(took, 50), p99: percentile(took, 99)}
			rounds[i], all[i] = append(rounds[i], r), append(all[i], took...)
			_, _ = fmt.Fprintf(os.Stderr, "latency, %s, %s: p50 %v, p99 %v\n", t.name, p.name, r.p50, r.p99)
		}
	}
	for i, p := range proxies {
		m := median(rounds[i])
		_, _ = fmt.Fprintf(table, "%s\t%s\t%d\t%v\t%v\t%s\t%v\n", t.name, p.name, peak/2, m.p50, m.p99,
			ratios(rounds[i], rounds[0], func(r result) time.Duration { return r.p99 }), percentile(all[i], 99))
	}
	return nil
}

func percentile(all []time.Duration, percent int) time.Duration {
	slices.Sort(all)
	return all[len(all)*percent/100].Round(time.Microsecond)
}

func (c *client) getPage() error {
	status, err := c.get("/", "")
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("status %d", status)
	}
	return err
}

// peakRate returns the requests per second of clients that never pause, as the median of 3 runs.
func peakRate(clients []*client, d time.Duration) (int, error) {
	var rates []int
	for range 3 {
		runtime.GC()
		var g errgroup.Group
		var n atomic.Int64
		began := time.Now()
		for _, c := range clients {
			g.Go(func() (err error) {
				for ; err == nil && time.Since(began) < d; n.Add(1) {
					err = c.getPage()
				}
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return 0, err
		}
		rates = append(rates, int(float64(n.Load())/time.Since(began).Seconds()))
	}
	slices.Sort(rates)
	return rates[1], nil
}

// sendAtRate returns the latencies of requests at a fixed rate. Each counts from its planned time, so a stall also counts
// for the requests that it held back.
func (t traffic) sendAtRate(clients []*client, perSecond int, d time.Duration) ([]time.Duration, error) {
	var g errgroup.Group
	took := make([][]time.Duration, len(clients))
	began, gap := time.Now(), time.Second/time.Duration(perSecond)
	for i, c := range clients {
		g.Go(func() error {
			fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
			if err != nil {
				return err
			}
			timer := os.NewFile(uintptr(fd), "timer") // Go's own timers are up to 1 ms late
			defer func() { _ = timer.Close() }()
			for at := gap * time.Duration(i); at < t.warmUp+d; at += gap * time.Duration(len(clients)) {
				if left := at.Truncate(t.burst) + t.burst - time.Since(began); left > 0 {
					if err := unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(left))}, nil); err != nil {
						return err
					}
					if _, err := timer.Read(make([]byte, 8)); err != nil {
						return err
					}
				}
				if err := c.getPage(); err != nil {
					return err
				}
				if at >= t.warmUp {
					took[i] = append(took[i], time.Since(began)-at)
				}
			}
			return nil
		})
	}
	err := g.Wait()
	return slices.Concat(took...), err
}
