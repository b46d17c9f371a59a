// Package databases manages databases, links and volumes: creation, standbys, upgrades, password rotation, backups,
// restores and moves. Long operations are phases in the state, so a new leader finishes them.
package databases
