// Package host holds the commands that run a node and administer the cluster: up, down, server, agent, join, nodes
// and backup. It is the only group of commands that composes the server and the agent.
package host
