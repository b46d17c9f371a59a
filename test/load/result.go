package main

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// result holds the figures of the table; durations are since the step up, but for least, which is
// since the step down.
type result struct {
	decision, serve, all, calm, least time.Duration
	sent                              int
	lost                              losses
}

func measure(responses []response, replicas []count, changes []time.Time, began time.Time) (r result) {
	r.lost = lossesOf(responses, began)
	up, down := began.Add(scenario[0].until), began.Add(scenario[1].until)
	slices.SortFunc(changes, time.Time.Compare)
	if i := slices.IndexFunc(changes, up.Before); i >= 0 {
		r.decision = changes[i].Sub(up)
	}
	first := func(after time.Time, is func(n int) bool) time.Duration {
		i := slices.IndexFunc(replicas, func(c count) bool { return c.at.After(after) && is(c.n) })
		if i < 0 {
			return -1
		}
		return replicas[i].at.Sub(after)
	}
	r.serve = first(up, func(n int) bool { return n > 1 })
	r.all = first(up, func(n int) bool { return n == most })
	r.least = first(down, func(n int) bool { return n == 1 })
	seconds := map[int][]time.Duration{}
	for _, a := range responses {
		r.sent++
		if after := a.at.Sub(up); after >= 0 && a.at.Before(down) {
			seconds[int(after.Seconds())] = append(seconds[int(after.Seconds())], a.took)
		}
	}
	for s, took := range seconds {
		slices.Sort(took)
		if took[len(took)*95/100] > p95Target {
			r.calm = max(r.calm, time.Duration(s+1)*time.Second)
		}
	}
	return r
}

// String is the table.
func (r result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "load from %d to %d requests/s in one step, %d for each replica\n\n", little, perReplica*most, perReplica)
	for _, line := range []struct {
		what string
		d    time.Duration
	}{
		{"first decision", r.decision}, {"the first new replica serves", r.serve},
		{fmt.Sprintf("all %d replicas serve", most), r.all},
		{fmt.Sprintf("p95 stays below %v", p95Target), r.calm},
		{fmt.Sprintf("back at 1 replica after the load fell (window %v)", window), r.least},
	} {
		text := "never"
		if line.d >= 0 {
			text = fmt.Sprintf("%.1f s", line.d.Seconds())
		}
		fmt.Fprintf(&b, "| %s | %s |\n", line.what, text)
	}
	fmt.Fprintf(&b, "| requests lost | %d of %d |\n%s", r.lost.all(), r.sent, r.lost)
	return b.String()
}

// freePorts finds ports of loopback that nothing listens on.
func freePorts(n int) (ports []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // only then, or one could come twice
		_, port, err := net.SplitHostPort(l.Addr().String())
		if err != nil {
			return nil, err
		}
		ports = append(ports, port)
	}
	return ports, nil
}
