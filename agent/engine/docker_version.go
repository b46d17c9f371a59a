package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/client"

	"paas/internal/docker"
)

// versionedClient is a client with its API version. A client's own negotiation only lowers the version, so a replaced
// Docker gets a new client.
type versionedClient struct {
	client     *client.Client
	negotiated bool // the version was negotiated with the running Docker
}

// client returns the client with the current API version.
func (d *Docker) client() *client.Client { return d.agreed.Load().client }

// Close closes idle connections.
func (d *Docker) Close() error { return d.client().Close() }

// negotiate negotiates the API version, once per Docker instance. The version is never pinned, because Docker releases
// support different ranges. Each caller sends its own ping, since Docker may hang and deadlines differ.
func (d *Docker) negotiate(ctx context.Context) error {
	before := d.agreed.Load()
	if before.negotiated {
		return nil
	}
	c, err := docker.Connect()
	if err != nil {
		return err
	}
	ping, err := c.Ping(ctx)
	if err != nil {
		_ = c.Close() // idle connections only
		return engineError(err)
	}
	c.NegotiateAPIVersionPing(ping)
	old := c
	if d.agreed.CompareAndSwap(before, &versionedClient{client: c, negotiated: true}) {
		old = before.client
	}
	_ = old.Close() // idle connections only
	return nil
}

// resetNegotiation discards the API version and the cached host properties. After a restart, Docker may have another
// version or run on a smaller machine.
func (d *Docker) resetNegotiation() {
	if before := d.agreed.Load(); before.negotiated {
		d.agreed.CompareAndSwap(before, &versionedClient{client: before.client})
	}
	d.gives.Store(nil)
}

// engineError is like the function engineError. In addition, if Docker rejects the API version, it schedules a new
// negotiation and returns ErrDown.
func (d *Docker) engineError(err error) error {
	if !refusesVersion(err) {
		return engineError(err)
	}
	d.resetNegotiation()
	return fmt.Errorf("%w: %w", ErrDown, err)
}

// refusesVersion reports whether Docker rejected the API version. There is no error code for that, only the text
// "client version 1.41 is too old. Minimum supported API version is 1.44, …", or "… is too new. Maximum …".
func refusesVersion(err error) bool {
	if err == nil {
		return false
	}
	_, text, found := strings.Cut(err.Error(), "client version ")
	return found && (strings.Contains(text, " is too old. ") || strings.Contains(text, " is too new. "))
}

// engineError wraps err in ErrDown if Docker is unreachable.
func engineError(err error) error {
	var op *net.OpError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case client.IsErrConnectionFailed(err), errors.As(err, &op), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF),
		errors.Is(err, syscall.ECONNRESET), cerrdefs.IsUnavailable(err):
		return fmt.Errorf("%w: %w", ErrDown, err)
	}
	return err
}
