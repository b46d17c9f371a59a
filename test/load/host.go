package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// host is a paas of its own, with ports on loopback that were free a moment ago.
type host struct {
	paas, dir, https string
}

func startHost(paas string) (*host, error) {
	paas, err := filepath.Abs(paas)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "paas-load-")
	if err != nil {
		return nil, err
	}
	ports, err := freePorts(3)
	if err != nil {
		return nil, err
	}
	h := &host{paas: paas, dir: dir, https: ports[0]}
	_, err = h.run("up", "--detach", "--data", h.data(), "--https", "127.0.0.1:"+ports[0], "--http",
		"127.0.0.1:"+ports[1], "--listen", "127.0.0.1:"+ports[2])
	if err != nil {
		return nil, errors.Join(err, h.stop())
	}
	return h, nil
}

func (h *host) data() string { return filepath.Join(h.dir, "data") }

// stop removes everything that the host made.
func (h *host) stop() error {
	if _, err := h.run("down", "--purge", "--yes", "--data", h.data()); err != nil {
		return err
	}
	return os.RemoveAll(h.dir)
}

// run runs the command line with a home of its own.
func (h *host) run(args ...string) ([]byte, error) {
	c := exec.Command(h.paas, args...)
	c.Dir, c.Env = h.dir, []string{"HOME=" + h.dir, "PATH=" + os.Getenv("PATH"), "DOCKER_HOST=" + os.Getenv("DOCKER_HOST")}
	var said strings.Builder
	c.Stderr = &said
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("paas %s: %w\n%s%s", strings.Join(args, " "), err, out, said.String())
	}
	return out, nil
}

// deployWorker deploys the app and lets its requests decide over its replicas.
func (h *host) deployWorker() error {
	app := filepath.Join(h.dir, "load")
	build := exec.Command("go", "build", "-o", filepath.Join(app, "worker"), "./worker")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the worker: %w\n%s", err, out)
	}
	if err := os.WriteFile(filepath.Join(app, "Dockerfile"),
		[]byte("FROM scratch\nCOPY worker /worker\nCMD [\"/worker\"]\n"), 0o644); err != nil {
		return err
	}
	for _, args := range [][]string{
		{"apps", "create", "load"}, {"deploy", app, "-a", "load"},
		{"autoscale", "set", "web", "-a", "load", "--min", "1", "--max", fmt.Sprint(most), "--rps",
			fmt.Sprint(perReplica), "--down-window", window.String()},
	} {
		if _, err := h.run(args...); err != nil {
			return err
		}
	}
	return nil
}

// count holds the number of replicas that serve from a time on.
type count struct {
	at time.Time
	n  int
}

// watch counts healthy replicas twice a second until the returned function is called.
func (h *host) watch() (end func() []count) {
	stop, done := make(chan struct{}), make(chan []count)
	go func() {
		var all []count
		for {
			var list struct {
				Allocations []struct {
					Desired  string
					Observed struct{ State string }
				}
			}
			out, err := h.run("ps", "-a", "load", "--json")
			if err == nil && json.Unmarshal(out, &list) == nil {
				c := count{at: time.Now()}
				for _, a := range list.Allocations {
					if a.Desired == "run" && a.Observed.State == "healthy" {
						c.n++
					}
				}
				all = append(all, c)
			}
			select {
			case <-time.After(500 * time.Millisecond):
			case <-stop:
				done <- all
				return
			}
		}
	}()
	return func() []count { close(stop); return <-done }
}

// failures counts the failed requests by the status and code in the router's lines.
func (h *host) failures(since time.Time) string {
	out, err := h.run("logs", "-a", "load", "--since", since.UTC().Format(time.RFC3339), "--source", "router",
		"--query", "level:error | stats by (status, code) count() requests | sort by (requests desc)")
	if err != nil {
		return "\nthe router's lines cannot be read: " + err.Error() + "\n"
	}
	return "\nfailures in the router's lines\n\n" + string(out)
}

// changes lists the moments at which the autoscaler changed the number of replicas.
func (h *host) changes(since time.Time) (all []time.Time, err error) {
	out, err := h.run("autoscale", "history", "-a", "load", "--json")
	if err != nil {
		return nil, err
	}
	var events []struct {
		At     time.Time
		Action string
	}
	if err := json.Unmarshal(out, &events); err != nil {
		return nil, fmt.Errorf("read the history: %w", err)
	}
	for _, e := range events {
		if e.Action == "autoscale.changed" && e.At.After(since) {
			all = append(all, e.At)
		}
	}
	return all, nil
}
