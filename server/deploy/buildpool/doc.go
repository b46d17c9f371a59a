// Package buildpool runs builds on the nodes of the cluster.
//
// The leader queues a build for each architecture, sends it to the node that the scheduler chooses, and copies the image
// from there. If that node is lost, the build is repeated on another one. The queue is only in the leader's memory; the
// state names the nodes of each build, so that the next leader finds those that still run.
package buildpool
