package api

import (
	"context"
	"net/http"

	"github.com/coder/websocket"

	"paas/api/mesh"
)

// The tests that use package apitest are external, because it imports this package. These are the internals they need.

const (
	JSONType        = jsonType
	GzipType        = gzipType
	ProblemType     = problemType
	MaxJSONBody     = maxJSONBody
	MaxPublicBody   = maxPublicBody
	MaxRequestFrame = maxRequestFrame
	ThrottleBurst   = throttleBurst
	HeaderServers   = headerServers
	PinnedHost      = pinnedHost
	StreamGrace     = streamGrace
	StreamHeartbeat = streamHeartbeat
	StreamStall     = streamStall
)

var (
	CompareGolden = compareGolden
	IndentJSON    = indentJSON
	Minute        = formatMinute
)

func (c *Client) SetStale(stale bool) { c.config.Stale = stale }

func (c *Client) Attach(ctx context.Context, path string, in any, t mesh.Terminal) (int, error) {
	return c.attach(ctx, path, in, t)
}

func (c *Client) DialWebSocket(ctx context.Context, path string) (*websocket.Conn, error) {
	options := &websocket.DialOptions{HTTPClient: c.upgrade, HTTPHeader: http.Header{}}
	c.identify(options.HTTPHeader)
	conn, _, err := websocket.Dial(ctx, c.base.String()+path, options)
	return conn, err
}
