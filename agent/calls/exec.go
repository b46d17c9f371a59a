package calls

import (
	"context"

	"paas/agent/engine"
	"paas/agent/replica"
	"paas/api/mesh"
	"paas/cluster"
)

// Exec runs a command in a replica's container. If the caller disconnects, the command is killed on a best-effort
// basis: Docker has no call for that, so the agent must run as root on Docker's host, and the command's children may
// survive until the replica stops.
func (c *Handler) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	if c.config.Runtime.Terminals == nil {
		return 0, engine.ErrNoApps
	}
	if len(in.Command) == 0 {
		return 0, cluster.Invalid("command", "no command given")
	}
	o, ok := c.config.Observed(in.Allocation)
	if !ok || !replica.ShouldRun(o.Observation.State) {
		return 0, notRunning(in.App, in.Instance)
	}
	attached, hangup := context.WithCancel(ctx)
	defer hangup()
	opened, err := c.config.Runtime.Terminals.Exec(attached, o.Observation.ContainerID, in)
	if err != nil {
		return 0, terminalError("exec in "+in.Instance, err)
	}
	s := &watched{Stream: opened}
	if in.TTY && in.Rows > 0 {
		_ = s.Resize(ctx, in.Rows, in.Cols) // a wrong size is not fatal
	}
	if err := connect(ctx, t, s, hangup); err != nil {
		late, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = s.Signal(late, "KILL") // best effort
		return 0, err
	}
	if exit, why := refusedCommand(s.said); exit != 0 {
		return tellRefused(ctx, t, in.Command, exit, why)
	}
	if err := s.flush(ctx, t); err != nil {
		return 0, err
	}
	return s.Exit(ctx)
}
