// Command load measures how replicas follow a load that rises to ten times as much in one
// step, on a server of its own on loopback: make bench-load.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"time"
)

const (
	// perReplica is the policy's target in requests per second: half of the worker's capacity.
	perReplica = 20
	most       = 10
	// little is one replica's load: at its very target the autoscaler would oscillate.
	little = 18
	// p95Target is for the table; only the number of requests decides.
	p95Target = 250 * time.Millisecond
	// Less load has to last for window, for both autoscalers.
	window = time.Minute
)

// scenario offers the load for 1 replica, then for 10, then for 1 again.
var scenario = steps{{30 * time.Second, little}, {120 * time.Second, perReplica * most}, {240 * time.Second, little}}

func main() {
	paas := flag.String("paas", "bin/paas", "the `PROGRAM` to measure")
	chart := flag.String("chart", "autoscaling.svg", "the `FILE` to draw")
	flag.Parse()
	log.SetFlags(0)
	if err := run(*paas, *chart); err != nil {
		log.Fatal(err)
	}
}

func run(paas, chart string) (err error) {
	h, err := startHost(paas)
	if err != nil {
		return err
	}
	defer func() {
		if end := h.stop(); err == nil {
			err = end
		}
	}()
	if err := h.deployWorker(); err != nil {
		return err
	}
	watched := h.watch()
	began := time.Now()
	responses := attack(h.https, scenario)
	replicas := watched()
	seen, err := h.changes(began)
	if err != nil {
		return err
	}
	m := measure(responses, replicas, seen, began)
	fmt.Print(m)
	if len(m.lost) > 0 {
		fmt.Print(h.failures(began))
	}
	return os.WriteFile(chart, []byte(draw(replicas, simulate(scenario, m.serve-m.decision), began)), 0o644)
}
