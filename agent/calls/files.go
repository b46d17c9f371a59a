package calls

import (
	"context"
	"errors"
	"io"

	"paas/agent/engine"
	"paas/agent/replica"
	"paas/api/mesh"
	"paas/cluster"
)

// Copy copies a tar stream into or out of a replica's container. The image needs no tar program.
func (c *Handler) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	if c.config.Runtime.Files == nil {
		return 0, engine.ErrNoApps
	}
	o, ok := c.config.Observed(in.Allocation)
	if !ok || !replica.ShouldRun(o.Observation.State) {
		return 0, notRunning(in.App, in.Instance)
	}
	var err error
	if in.In {
		err = c.config.Runtime.Files.CopyIn(ctx, o.Observation.ContainerID, in.Path, mesh.Input(ctx, t))
	} else {
		err = c.config.Runtime.Files.CopyOut(ctx, o.Observation.ContainerID, in.Path, &frameWriter{ctx, t, mesh.FrameStdout})
	}
	switch {
	case err == nil:
		return 0, nil
	case errors.Is(err, engine.ErrNoPath):
		return 0, cluster.NotFound("path", "nothing was copied").Because("%s: %s", in.Instance, oneLine(err.Error()))
	case errors.Is(err, io.ErrUnexpectedEOF):
		return 0, ErrCallerGone
	}
	return 0, terminalError("copy", err)
}
