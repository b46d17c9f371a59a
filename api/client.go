package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// ClientConfig holds a server's address and the caller's credentials.
type ClientConfig = rest.ClientConfig

// Client implements every interface of Services over HTTP. It is safe for concurrent use.
type Client struct{ rest *rest.Client }

// NewClient returns a client, which connects on first use.
func NewClient(cfg ClientConfig) (*Client, error) {
	c, err := rest.NewClient(cfg)
	if err != nil {
		return nil, err
	}
	return &Client{c}, nil
}

// As returns a client for one page view of another user. See [rest.Client.As].
func (c *Client) As(token cluster.Redacted, source string, lastKnown func(why error)) *Client {
	return &Client{c.rest.As(token, source, lastKnown)}
}

// ServerVersion returns the version in the latest response, or "" if it is unknown.
func (c *Client) ServerVersion() string { return c.rest.ServerVersion() }

// LastServer returns the host:port of the latest connection, or "".
func (c *Client) LastServer() string { return c.rest.LastServer() }

// Close closes idle connections.
func (c *Client) Close() { c.rest.Close() }

// Services returns the client as every interface of the API.
func (c *Client) Services() Services { return ServicesOf(c) }

// Routes lists the server's routes with the right that each demands.
func (c *Client) Routes(ctx context.Context) ([]rest.Route, error) {
	return listRoutesRoute.Call(ctx, c.rest, noInput{})
}
