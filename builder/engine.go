package builder

import (
	"context"
	"sync/atomic"

	"github.com/docker/docker/client"

	"paas/internal/docker"
)

// engine is the builder's client of the host's Docker Engine. It is safe for concurrent use.
type engine struct {
	negotiated atomic.Pointer[negotiatedClient]
	// containerd is set if the last inspected image was in containerd's store, where each inspection takes about 25 ms.
	containerd atomic.Bool
}

// negotiatedClient is a client together with the result of its API version negotiation.
type negotiatedClient struct {
	client *client.Client
	api    string // the engine's newest API version; "" before the first ping
	system string // "linux", "windows"
}

func newEngine() (*engine, error) {
	c, err := docker.Connect()
	if err != nil {
		return nil, err
	}
	e := &engine{}
	e.negotiated.Store(&negotiatedClient{client: c})
	return e, nil
}

// client returns the client for the API version that was negotiated last.
func (e *engine) client() *client.Client { return e.negotiated.Load().client }

// negotiate negotiates the API version. The engine may be upgraded or downgraded while paas runs, and a client can only
// lower its version, so agree makes a new client when the engine's version changes.
func (e *engine) negotiate(ctx context.Context) (*negotiatedClient, error) {
	before := e.negotiated.Load()
	ping, err := before.client.Ping(ctx)
	if err != nil {
		return nil, unreachable("get the Docker version", err)
	}
	if ping.APIVersion == before.api && before.api != "" {
		return before, nil
	}
	c, err := docker.Connect()
	if err != nil {
		return nil, err
	}
	c.NegotiateAPIVersionPing(ping)
	now := &negotiatedClient{client: c, api: ping.APIVersion, system: ping.OSType}
	if e.negotiated.CompareAndSwap(before, now) {
		_ = before.client.Close() // closes idle connections only; requests in flight continue
	}
	return now, nil
}
