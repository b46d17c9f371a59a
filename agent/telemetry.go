package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"paas/agent/logs"
	"paas/agent/metrics"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

// serverDialTime bounds a connection to a server, for logs, metrics and images.
const serverDialTime = 2 * time.Second

// sendTime bounds one attempt to send logs.
const sendTime = 10 * time.Second

// openLogs opens the log collector, unless the node runs neither apps nor a router.
func (a *Agent) openLogs() (err error) {
	if !a.config.Apps && a.config.Router == nil {
		return nil
	}
	client := &http.Client{Transport: a.dialer.Transport(mesh.ALPNPeer, serverDialTime)}
	c := logs.Config{Dir: a.config.Dir, Source: a.runtime.Logs, Send: a.sendLogs(client), Logger: a.log}
	if a.config.Router != nil {
		c.Requests = func() []logline.Stream { return a.router.Requests() }
	}
	a.logs, err = logs.New(c)
	return err
}

// sendLogs returns the function that delivers logs: to this host's server, or else to the nearest server that accepts
// them.
func (a *Agent) sendLogs(client *http.Client) func(context.Context, []byte) error {
	if a.config.SendLogs != nil {
		return a.config.SendLogs
	}
	return func(ctx context.Context, lines []byte) error {
		err := errors.New("no known server")
		for _, m := range a.hosts.nearest(a.config.Zone) {
			if err = postLogs(ctx, client, m.ID, lines); err == nil || ctx.Err() != nil {
				return err
			}
		}
		return err
	}
}

func postLogs(ctx context.Context, client *http.Client, server cluster.NodeID, lines []byte) error {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+string(server)+"/output", bytes.NewReader(lines))
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return fmt.Errorf("send logs to server %s: %w", server, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 == 2 {
		return nil
	}
	said, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // a partial text is still useful
	err = fmt.Errorf("send logs to server %s: %s: %s", server, resp.Status, said)
	if resp.StatusCode == http.StatusBadRequest {
		return cluster.Invalid("output", "cannot store the logs").Wrap(err)
	}
	return err
}

// newMeter returns the meter of the host, its replicas and its router.
func (a *Agent) newMeter() *metrics.Meter {
	c := metrics.Config{Assignment: a.reconciler.Assignment, Observed: a.board.Snapshot, Spaces: a.space.last,
		Called: a.called}
	if a.docker != nil { // only as metrics: a full offer is no reason to stop builds
		c.Spaces = func() []cluster.Space { return append(a.docker.OfferedSpaces(), a.space.last()...) }
	}
	if a.gateway != nil {
		c.Sources = append(c.Sources, a.gateway.Samples)
	}
	c.Sources = append(c.Sources, a.disks.Samples)
	if a.router != nil {
		c.Traffic, c.Canaries = a.router.Traffic, a.router.Canaries
		c.Sources = append(c.Sources, a.router.Readings)
	}
	return metrics.New(c)
}
