package calls

import (
	"context"

	"paas/agent/engine"
	"paas/agent/replica"
	"paas/api/mesh"
	"paas/cluster"
)

// Exec runs a command in a replica's container. When the caller goes the command
// is killed as well as possible: Docker has no call for that, so it takes an
// agent that runs as root on the engine's own host, and what the command itself
// started may survive it until the replica ends.
func (c *Handler) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	if c.config.Runtime.Terminals == nil {
		return 0, engine.ErrNoApps
	}
	if len(in.Command) == 0 {
		return 0, cluster.Invalid("command", "no command was given")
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
		_ = s.Resize(ctx, in.Rows, in.Cols) // a wrong size is no reason to refuse
	}
	if err := connect(ctx, t, s, hangup); err != nil {
		late, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = s.Signal(late, "KILL") // as well as possible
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
