// Package checklist evaluates the production checklist of docs/start/production.md, which paas doctor and the dashboard show.
// It judges how the cluster is set up, and stores nothing. Failures of a running cluster are left to alerts.
package checklist
