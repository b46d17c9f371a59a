// Package databases manages databases: creation, plans, standbys, upgrades, password rotation, and the restore into a new
// database. It also links apps to databases and to other apps. Long operations are phases in the state, so a new leader
// finishes them.
package databases
