// Package host holds the commands that run a node and administer the cluster: up, down, server, agent, join, nodes
// and backup. It is the only group of commands that composes the server and the agent. The files that do
// so are built for Linux only; the client for other systems has their help and refuses to run them.
package host
