// Package upgrade runs rolling upgrades of paas itself.
//
// The client uploads the archives of a signed release, which all servers keep. The leader then has the servers back up
// the state and all nodes verify the new binary, and restarts them in the order of scheduler.NextUpgradeStep. Each
// step is recorded in cluster.RollingUpgrade and every order to a node is idempotent, so a new leader continues.
//
// Nodes do not trust this package: each one verifies the signature itself (agent/upgrade).
package upgrade
