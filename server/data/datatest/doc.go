// Package datatest gives the tests of volumes and databases a cluster without a server. It has a real store, scheduler,
// deployer and backups, and fake nodes that are called directly. It needs a synctest bubble.
//
// Tests of routes, tasks and sessions need package servertest instead.
package datatest
