// Package logs collects the logs of replicas and one-off commands and sends them to the servers, spooling them on disk
// while no server is reachable. It also rate-limits logs and keeps the last lines of removed containers.
package logs
