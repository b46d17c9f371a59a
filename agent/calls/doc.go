// Package calls serves the requests that a server sends to a node: one-off commands, exec, port forwarding, file and
// volume copies, logs, and the router's cache.
package calls
