package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
)

const (
	// checkOutputBytes limits the output of a check that is kept for masking, and checkExcerpt the reported part.
	checkOutputBytes = 4 << 10
	checkExcerpt     = 200
	// setupTime is the time for which a check must pass in a new container that does not listen yet; see
	// commandCheck.setup.
	setupTime = 10 * time.Second
	// cleanupTime limits the calls to Docker after a check has timed out.
	cleanupTime = 2 * time.Second
)

var (
	// errNotChecked means that the check did not run, and counts as neither a pass nor a failure.
	errNotChecked = errors.New("its health check cannot run while the container is paused or Docker is down")
	errSettingUp  = errors.New("its health check passes, but it does not listen on a port yet")
)

// commandCheck runs a health check in a replica's container.
type commandCheck struct {
	r       *replica
	command []string // expanded, so it may contain secrets
	pid     int
	// setup is the time for which passes are ignored while nothing listens. At their first start, database images run a
	// temporary server without a network, which passes their usual checks.
	setup        time.Duration
	passingSince time.Time
}

func (r *replica) newCommandCheck(ctx context.Context, check cluster.Check) *commandCheck {
	c, a := &commandCheck{r: r, command: check.Command, pid: r.pid}, r.assignment()
	if r.phase == phaseStarting && (a.Release == 1 || len(a.Mounts) > 0) {
		if image, err := r.runtime.Images.Config(ctx, r.spec().Image); err == nil && len(image.Ports) > 0 {
			c.setup = min(setupTime, cmp.Or(check.Boot, cluster.DefaultBootLimit)/2)
		}
	}
	return c
}

// run checks once. Its errors are shown to users.
func (c *commandCheck) run(ctx context.Context, o cluster.Observation) error {
	if err := c.exec(ctx, o.ContainerID); err != nil {
		c.passingSince = time.Time{}
		return err
	}
	if c.passingSince.IsZero() {
		c.passingSince = time.Now()
	}
	reachable := func(port string) bool { return isTCP(port) && !strings.HasPrefix(port, "localhost:") }
	if time.Since(c.passingSince) < c.setup && !slices.ContainsFunc(c.r.listening(c.pid), reachable) {
		return errSettingUp
	}
	return nil
}

func (c *commandCheck) exec(ctx context.Context, container string) error {
	var output headWriter
	code := 0
	s, err := c.r.runtime.Terminals.Exec(ctx, container, mesh.ExecRequest{Command: c.command})
	if err == nil {
		_ = s.Close() // it gets no input
		if err = cmp.Or(s.Output(&output, &output), ctx.Err()); err == nil {
			code, err = s.Exit(ctx)
		}
	}
	switch {
	case err == nil && code == 0:
		return nil
	case err == nil:
		err = fmt.Errorf("its health check exited with code %d%s", code, c.excerpt(string(output)))
		if lacksProgram(string(output), c.command, c.r.assignment().Process.Command) {
			return fmt.Errorf("%w: %w", errLacksProgram, err)
		}
		return err
	}
	timedOut := ctx.Err() != nil
	late, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	if s != nil {
		_ = s.Signal(late, "KILL") // best effort, as for paas exec
	}
	if now, unknown := c.r.runtime.Containers.Inspect(late, container); now.Frozen || errors.Is(unknown, engine.ErrDown) {
		return errNotChecked
	}
	if timedOut {
		return fmt.Errorf("its health check did not finish in time%s", c.excerpt(string(output)))
	}
	return fmt.Errorf("its health check could not run%s", c.excerpt(err.Error()))
}

// excerpt returns ": " and the start of a check's output, or "". It is masked, and the leader keeps it out of the state:
// server/fleet/checkoutput.go recognizes it by the words that precede it.
func (c *commandCheck) excerpt(output string) string {
	a := c.r.assignment()
	secrets := secretsOf(&a)
	text := format.Excerpt(mask(output, secrets, cutSecret(output, secrets)), checkExcerpt)
	if text == "" {
		return ""
	}
	return ": " + text
}

// headWriter keeps the first checkOutputBytes that are written to it.
type headWriter []byte

func (w *headWriter) Write(p []byte) (int, error) {
	*w = append(*w, p[:min(len(p), checkOutputBytes-len(*w))]...)
	return len(p), nil
}

var errLacksProgram = errors.New("lacks the program that its health check runs")

// checkSymptom returns what the error of a health check shows.
func checkSymptom(err error) cluster.Symptom {
	return cluster.Symptom{LacksCheckProgram: errors.Is(err, errLacksProgram)}
}
